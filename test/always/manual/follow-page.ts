/** Does what a page of the manual tells its reader, in an empty project, and checks the output. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { until } from '../../../scripts/lib/node-process.mjs';
import { freePortRange } from '../../support/free-ports.ts';
import { repository } from '../../support/source-files.ts';
import { TOOLS_PATH } from '../../support/tools.ts';
import { type Command, type PageStep, stepsOf } from './page-steps.ts';
import { ShellCommand } from './shell-command.ts';
import { ALWAYS_VARIES, missingLine } from './shown-output.ts';

/** Only a failing test waits so long. */
const WAIT_MILLISECONDS = 90_000;
const PACKAGES = ['@aws-sdk', '@grpc', '@opentelemetry', 'vitest', 'zod'];
const SNIPPET_HEAD = `const cluster = new (await import('seriatim')).Cluster({
  endpoints: process.env.SERIATIM_ENDPOINTS.split(','),
});
const producer = cluster.producer();
`;

export interface FollowOptions {
  /** More variables for each command. */
  readonly env?: Readonly<Record<string, string>>;
  /** Installs what the page expects in the project. */
  readonly prepare?: (project: string) => Promise<void> | void;
  /** Replaces placeholders, such as the path of a clone. */
  readonly edit?: (page: string) => string;
  /** For pages whose commands compile. */
  readonly waitMilliseconds?: number;
}

/** The project and the page's node stay until the test ends. */
export interface FollowedPage {
  readonly project: string;
  readonly endpoint: string;
}

/** Starts `seriatim dev` first, unless the page starts nodes itself. */
export async function followPage(path: string, options: FollowOptions = {}): Promise<FollowedPage> {
  // A node's three ports are 100 apart.
  const port = await freePortRange(210);
  const page = readFileSync(join(repository, path), 'utf8');
  const ownNode = /^\$ .*seriatim(?: dev|-node)/m.test(page) ? '' : DEVELOPMENT_NODE;
  const steps = stepsOf(ownNode + withPorts(options.edit?.(page) ?? page, port));
  const reader = new Reader(path, port, options);
  await options.prepare?.(reader.project);
  for (const step of steps) await reader.follow(step);
  reader.expectNoCrash();
  return { project: reader.project, endpoint: `127.0.0.1:${port}` };
}

const DEVELOPMENT_NODE = '```console\n$ npx seriatim dev # keeps running\n…Console…\n```\n';

/** Moves the ports of nodes, of a web server (8080) and of the SQS endpoint (9324) to free ones. */
function withPorts(page: string, first: number): string {
  return page
    .replace(/\b7([123])0([1-9])\b/g, (_, kind, node) => `${first + (kind - 1) * 100 + (node - 1)}`)
    .replace(/\b8080\b/g, `${first + 50}`)
    .replace(/\b9324\b/g, `${first + 51}`);
}

class Reader {
  readonly project = emptyProject();
  readonly #path: string;
  readonly #port: number;
  readonly #env: NodeJS.ProcessEnv;
  readonly #waitMilliseconds: number;
  readonly #started: { readonly text: string; readonly shell: ShellCommand }[] = [];
  readonly #varies = [...ALWAYS_VARIES];
  /** The commands that keep running, and that the reader has not interrupted. */
  readonly #running = new Set<ShellCommand>();
  #hasTestEnded = false;

  constructor(path: string, port: number, { env, waitMilliseconds = WAIT_MILLISECONDS }: FollowOptions) {
    this.#path = path;
    this.#port = port;
    this.#waitMilliseconds = waitMilliseconds;
    const base: NodeJS.ProcessEnv = { ...process.env, PATH: TOOLS_PATH, CLONE: repository, ...env };
    this.#env = {
      ...base,
      PATH: [join(this.project, '.bin'), base['PATH']].join(delimiter),
      SERIATIM_ENDPOINTS: [0, 1, 2].map((node) => `127.0.0.1:${port + node}`).join(),
      // A node that is killed leaves its data here. Go ignores a module in TMPDIR itself.
      TMPDIR: join(this.project, '.tmp'),
      CURL_HOME: this.project,
      NO_COLOR: '1',
      no_proxy: `127.0.0.1,localhost,${base['no_proxy'] ?? ''}`,
    };
    onTestFinished(async () => {
      this.#hasTestEnded = true;
      await Promise.all(this.#started.map(({ shell }) => shell.end('SIGKILL')));
      rmSync(this.project, { recursive: true, maxRetries: 3 });
    });
  }

  async follow(step: PageStep): Promise<void> {
    switch (step.type) {
      case 'file':
        return this.#save(step.name, step.text);
      case 'snippet':
        return this.#runSnippet(step.text);
      case 'command':
        return this.#run(step);
      case 'output':
        return this.#awaitOutput(step.command, this.#latest(step.command), step.output);
      case 'interrupt':
        return this.#interrupt(step.command, this.#latest(step.command));
      case 'varies':
        this.#varies.push(step.pattern);
        return;
      case 'tested elsewhere':
        expect(readFileSync(join(repository, step.test), 'utf8'), step.test).toContain(this.#path);
        return;
    }
  }

  /** A command that keeps running may end only with code 0, as a removed node does. */
  expectNoCrash(): void {
    const crashed = [...this.#running].filter(({ exitCode }) => exitCode !== undefined && exitCode !== 0);
    expect(crashed.map(({ printed }) => printed)).toEqual([]);
  }

  #save(name: string, text: string): void {
    mkdirSync(dirname(join(this.project, name)), { recursive: true });
    writeFileSync(join(this.project, name), text);
  }

  /** The snippet gets `cluster` and `producer`. It may declare them itself, so it is in a block. */
  #runSnippet(text: string): Promise<void> {
    const imports = /^import .*;\n/gm;
    const head = `${text.match(imports)?.join('') ?? ''}${SNIPPET_HEAD}`;
    const name = `snippet-${this.#started.length}.mts`;
    this.#save(name, `${head}{\n${text.replace(imports, '')}}\nprocess.exit(0);\n`);
    const command = `node --import ${import.meta.resolve('tsx')} ${name}`;
    return this.#run({ type: 'command', text: command, output: [], end: 0, mayRepeat: false });
  }

  async #run({ text, output, end, mayRepeat }: Command): Promise<void> {
    if (typeof end === 'number') {
      const runOnce = async (): Promise<boolean> => {
        const shell = this.#start(text);
        await this.#until(text, shell, () => shell.exitCode !== undefined);
        expect(shell.exitCode, `${text} printed:\n${shell.printed}`).toBe(end);
        this.#expectOutput(text, shell, output);
        return true;
      };
      await (mayRepeat ? until(`the output of ${text}`, this.#waitMilliseconds, runOnce) : runOnce());
      return;
    }
    const shell = this.#start(text);
    this.#running.add(shell);
    await this.#awaitOutput(text, shell, output);
    if (end === 'interrupted') await this.#interrupt(text, shell);
  }

  async #interrupt(text: string, shell: ShellCommand): Promise<void> {
    this.expectNoCrash();
    this.#running.delete(shell);
    void shell.end('SIGINT');
    await this.#until(`the end of ${text}`, shell, () => shell.exitCode !== undefined);
  }

  #start(text: string): ShellCommand {
    // After a timeout the steps go on, but nobody would end this command.
    if (this.#hasTestEnded) throw new Error('the test has ended');
    const command = text
      .replace(/seriatim dev(?!.*--(?:port|test-clock))/, `$& --port ${this.#port}`)
      .replace(/seriatim sqs(?!.*--port)/, `$& --port ${this.#port + 51}`);
    const shell = new ShellCommand(command, this.project, this.#env);
    this.#started.push({ text, shell });
    return shell;
  }

  #latest(command: string): ShellCommand {
    const found = this.#started.findLast(({ text }) => text.includes(command));
    if (found === undefined) throw new Error(`the page has not started "${command}"`);
    return found.shell;
  }

  async #awaitOutput(text: string, shell: ShellCommand, output: readonly string[]): Promise<void> {
    const isComplete = (): boolean => missingLine(output, shell.printed, this.#varies) === undefined;
    await this.#until(text, shell, () => shell.exitCode !== undefined || isComplete());
    this.#expectOutput(text, shell, output);
  }

  #expectOutput(text: string, { printed }: ShellCommand, output: readonly string[]): void {
    const missing = missingLine(output, printed, this.#varies);
    if (missing !== undefined) throw new Error(`${text}\ndid not print: ${missing}\nbut:\n${printed}`);
    // An extra line could be a repeated event. In a stream, this sees only the lines so far.
    if (text.startsWith('curl ') && output.length > 0 && !output.includes('…')) {
      const count = (lines: readonly string[]): number => lines.filter((line) => line.trim() !== '').length;
      expect(count(printed.split('\n')), `the lines of ${text}:\n${printed}`).toBe(count(output));
    }
  }

  async #until(text: string, shell: ShellCommand, check: () => boolean): Promise<void> {
    await until(text, this.#waitMilliseconds, check).catch(() => {
      const running = this.#started.filter((one) => one.shell === shell || one.shell.exitCode !== 0);
      const outputs = running.map((one) => `$ ${one.text}\n${one.shell.printed.slice(-2_000)}`);
      throw new Error(`waited in vain for ${text}\n\n${outputs.join('\n')}`);
    });
  }
}

/** It has the packages that the pages install, and an `npx` that saves the start of npm. */
function emptyProject(): string {
  const project = mkdtempSync(join(tmpdir(), 'seriatim-manual-'));
  for (const folder of ['node_modules', '.bin', '.tmp']) mkdirSync(join(project, folder));
  writeFileSync(join(project, 'package.json'), '{ "private": true }\n');
  // On a terminal, curl shows no progress either.
  writeFileSync(join(project, '.curlrc'), 'silent\nshow-error\n');
  symlinkSync(repository, join(project, 'node_modules/seriatim'));
  for (const name of PACKAGES) {
    symlinkSync(join(repository, 'node_modules', name), join(project, 'node_modules', name));
  }
  const npx = `#!/bin/sh\nprogram=$1\nshift\nexec "${repository}/node_modules/.bin/$program" "$@"\n`;
  writeFileSync(join(project, '.bin/npx'), npx, { mode: 0o755 });
  return project;
}
