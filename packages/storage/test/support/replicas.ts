/**
 * Three replicas of one shard for tests of damage: a sound one, one that lags, and any number to be
 * damaged.
 */
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import type { NodeStore } from '../../src/node-store.ts';
import type { ReplicaLinks } from '../../src/segments/other-replicas.ts';
import { describeEntry, entries, openWhole, REPLICA, SHARD, temporaryDirectory, write } from './fixture.ts';
import { meta, readAll } from './reading.ts';

/** Last entry; all of them lie in segments, below the image. */
export const LAST = 60;
export const END_OFFSET: number = LAST * 2;

/** What the tests of a file share. */
export interface Replicas {
  /** Directory of a closed replica, as it was filled. */
  readonly template: string;
  readonly sound: NodeStore;
  /** Has only the first entries. */
  readonly behind: NodeStore;
  /** {@link everything} of the sound one. */
  readonly genuine: unknown;
}

/** Opens the replicas before the tests of a file, and removes them behind. */
export function useReplicas(): () => Replicas {
  let replicas: Replicas;
  beforeAll(async () => {
    const template = mkdtempSync(join(tmpdir(), 'seriatim-storage-'));
    await fill(template);
    cpSync(template, `${template}-sound`, { recursive: true });
    const { store: sound } = await openWhole(`${template}-sound`);
    const { store: behind } = await openWhole(`${template}-behind`);
    await write(behind, entries(1, 5, 60), { term: 1 });
    behind.committed(SHARD, entries(1, 5, 60), describeEntry);
    replicas = { template, sound, behind, genuine: await everything(sound) };
  });
  afterAll(async () => {
    const { template, sound, behind } = replicas;
    await sound.close();
    await behind.close();
    for (const name of ['', '-sound', '-behind']) rmSync(`${template}${name}`, { recursive: true });
  });
  return () => replicas;
}

/** The directory of one more replica, to be damaged. */
export function copyOf({ template }: Replicas): string {
  const directory = temporaryDirectory();
  cpSync(template, directory, { recursive: true });
  return directory;
}

/** Entries in segments, all of them below the image. */
async function fill(directory: string): Promise<void> {
  const { store } = await openWhole(directory);
  await write(store, entries(1, LAST, 60), { term: 1 });
  store.committed(SHARD, entries(1, LAST, 60), describeEntry);
  await store.checkpoint(SHARD, REPLICA, meta(LAST), [Buffer.from('state')]);
  await store.close();
}

/** Reaches these stores; null: a replica that does not answer. */
export const links = (...others: (NodeStore | null)[]): ReplicaLinks => ({
  async *ask(_shard, question) {
    for (const other of others) yield other === null ? null : await other.answer(question);
  },
});

/** Everything that readers of all kinds get, from every position. */
export async function everything(store: NodeStore): Promise<unknown> {
  const { segments } = store;
  const found: unknown[] = [await readAll(store, 1)];
  for (let offset = 0; offset < END_OFFSET; offset += 13) {
    const read = await segments.readByOffset(SHARD, offset, 1);
    found.push(read.type === 'records' ? read.records[0] : read);
    const group = await segments.readGroup(SHARD, 2, offset, 1);
    found.push(group.type === 'records' ? group.records[0] : group);
    found.push(await segments.offsetAtTime(SHARD, offset * 5));
  }
  return found;
}

/** Paths of the shard's segments and index files. */
export const filesIn = (directory: string): string[] =>
  readdirSync(join(directory, 'segments', String(SHARD))).map((name) =>
    join(directory, 'segments', String(SHARD), name),
  );
/** What is in them, by name. */
export const contents = (directory: string): Map<string, string> =>
  new Map(filesIn(directory).map((path) => [path.slice(directory.length), readFileSync(path, 'latin1')]));

/** Changes one bit. */
export const flip = (path: string, at: number): void => {
  const bytes = readFileSync(path);
  bytes[at] = (bytes[at] ?? 0) ^ 4;
  writeFileSync(path, bytes);
};
/** What a test does to the files of a shard, each list from the oldest on. */
export type Damage = (segments: readonly string[], indexes: readonly string[]) => void;

/** Does it. */
export function inflict(directory: string, damage: Damage): void {
  const files = filesIn(directory);
  damage(
    files.filter((path) => path.endsWith('.segment')),
    files.filter((path) => path.endsWith('.index')),
  );
}
