import { execFile } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { repository } from '../../support/source-files.ts';
import type { TestSecurity } from '../../support/test-security.ts';

/** The `console` blocks of a page: their commands, and the lines that these must print. */
export function stepsOf(page: string): { script: string; output: string[] }[] {
  const blocks = readFileSync(join(repository, page), 'utf8').matchAll(/^```console\n([\s\S]*?)\n```$/gm);
  return [...blocks].map(([, block = '']) => {
    const lines = block.replaceAll('\\\n', '').split('\n');
    const commands = lines.filter((line) => line.startsWith('$ '));
    return {
      script: commands.map((line) => line.slice(2)).join('\n'),
      output: lines.filter((line) => !commands.includes(line)),
    };
  });
}

/** Has a shell in a folder with `certificates/`, and copies these to a folder for each node. */
export class Operator {
  readonly #folder = mkdtempSync(join(tmpdir(), 'seriatim-operator-'));
  readonly #security: TestSecurity;

  constructor(security: TestSecurity) {
    this.#security = security;
    symlinkSync(security.directory, this.file('certificates'));
  }

  file(name: string): string {
    return join(this.#folder, name);
  }

  settings(node: number): object {
    const shared = JSON.stringify(this.#security.settings(node));
    return JSON.parse(shared.replaceAll(this.#security.directory, this.file(`machine-${node}`)));
  }

  /** Gives all that the script has printed. Rejects if one of its commands fails. */
  async run(endpoints: readonly string[], script: string): Promise<string> {
    const env = {
      ...this.#security.environment(this.#security.admin.token),
      SERIATIM_ENDPOINTS: endpoints.join(),
      PATH: [join(repository, 'node_modules/.bin'), process.env['PATH']].join(delimiter),
    };
    const { stdout, stderr } = await promisify(execFile)('bash', ['-ec', script], { cwd: this.#folder, env });
    return stdout + stderr;
  }

  /** Brings the files of a node up to date. Returns true if one has changed. */
  copyTo(node: number): boolean {
    const machine = this.file(`machine-${node}`);
    mkdirSync(machine, { recursive: true });
    const secrets = ['admin-token', 'cluster-secret'].flatMap((name) => [name, `${name}.next`]);
    const changed = ['authority.pem', `node-${node}.key`, `node-${node}.pem`, ...secrets]
      .map((name) => ({ from: this.#security.file(name), to: join(machine, name) }))
      .filter(({ from, to }) => contentOf(from) !== contentOf(to));
    for (const { from, to } of changed) {
      if (existsSync(from)) {
        copyFileSync(from, `${to}.copy`);
        renameSync(`${to}.copy`, to);
      } else rmSync(to);
    }
    return changed.length > 0;
  }

  destroy(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

const contentOf = (path: string): string | null => (existsSync(path) ? readFileSync(path, 'utf8') : null);
