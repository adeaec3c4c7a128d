import { cpSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Cluster } from '@seriatim/client';
import { root } from '../../../../scripts/lib/prepare.mjs';
import './probe.cjs';

/** Counters that begin anew with each process: their class, and their private field. */
export const PROCESS_COUNTERS = {
  'peer call id': ['FramedPeerCalls', 'nextId'],
  'Raft write id': ['PendingWrites', 'lastId'],
  'Raft read id': ['Reads', 'nextId'],
  'index request id': ['LevelIndexStore', 'nextId'],
  'client attempt': ['Attempts', 'last'],
  'client send': ['SendQueue', 'calls'],
  'client lease': ['LeaseRegistry', 'arrivals'],
} as const;

/** With 256 commands, hardly a group would sleep long enough to be read from LevelDB. */
const SMALL_INDEX_TABLES = [/indexTableCommandsMax: \d+/, 'indexTableCommandsMax: 4'] as const;

export interface AgedBuild {
  /** `seriatim-node`, with the probe. */
  readonly program: string;
  readonly Cluster: typeof Cluster;
}

/** Copies the built package into `directory`, and lets the probe hold the copy's counters. */
export async function agedBuild(directory: string): Promise<AgedBuild> {
  const dist = join(directory, 'dist');
  cpSync(join(root, 'dist'), dist, { recursive: true, dereference: true });
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
  patchFiles(dist);
  const program = join(dist, 'node_modules/@seriatim/broker/bin/seriatim-node.js');
  const probe = JSON.stringify(fileURLToPath(new URL('probe.cjs', import.meta.url)));
  const start = `\nrequire(${probe}).serveReports(process.argv.at(-1));\n`;
  writeFileSync(
    program,
    readFileSync(program, 'utf8').replace('\n', () => start),
  );
  const sdk = await import(join(dist, 'node_modules/@seriatim/client/dist/index.js'));
  return { program, Cluster: sdk.Cluster };
}

function patchFiles(dist: string): void {
  const missing = new Set(Object.keys(PROCESS_COUNTERS));
  for (const file of readdirSync(dist, { recursive: true, encoding: 'utf8' })) {
    if (!/\.c?js$/.test(file)) continue;
    let text = readFileSync(join(dist, file), 'utf8').replace(...SMALL_INDEX_TABLES);
    for (const [name, [owner, field]] of Object.entries(PROCESS_COUNTERS)) {
      const head = `(?:class ${owner}|\\b${owner} = class) .*\\n`;
      const declaration = new RegExp(`(${head}(?:[\\t ].*\\n)*?[\\t ]+)#${field} = [01];`);
      text = text.replace(declaration, (_, before: string) => {
        missing.delete(name);
        return `${before}#aged = agedCounter('${name}'); get #${field}() { return this.#aged.value; } set #${field}(next) { this.#aged.set(next); }`;
      });
    }
    writeFileSync(join(dist, file), text);
  }
  if (missing.size > 0)
    throw new Error(`Correct PROCESS_COUNTERS: the build lacks ${[...missing].join(', ')}`);
}
