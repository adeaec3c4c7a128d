/** A store on a simulated disk whose journal reuses its files. */
import type { Index } from '@seriatim/raft';
import type { NodeStore } from '../../src/node-store.ts';
import type { NodeStoreOptions } from '../../src/open-node-store.ts';
import { DIRECTORY, type Machine } from '../mistakes/machine.ts';
import { describeEntry, entries, REPLICA, SHARD, write } from './fixture.ts';
import { chunksOf, meta } from './reading.ts';

/** Each entry makes a frame of three sectors, so old and new frames begin at the same places. */
export const ENTRY_BYTES = 1_200;

/** Opens the store of a node whose cluster has the feature level for reuse. */
export async function openReusing(
  machine: Machine,
  change: Partial<NodeStoreOptions> = {},
): Promise<NodeStore> {
  const { store } = await machine.open(change);
  await machine.wait(store.identity.joinCluster('cluster'));
  await machine.wait(store.identity.update({ featureLevel: 8 }));
  return store;
}

/** Writes one frame for each entry. About four of them fill a file. */
export async function writeEach(store: NodeStore, from: number, to: number): Promise<void> {
  for (const one of entries(from, to, ENTRY_BYTES)) await write(store, [one], { term: 1 });
}

/** Commits entries and writes an image, so that the journal releases their files. */
export function cover(store: NodeStore, from: number, to: number, bytes = ENTRY_BYTES): Promise<void> {
  store.committed(SHARD, entries(from, to, bytes), describeEntry);
  return store.checkpoint(SHARD, REPLICA, meta(to as Index), chunksOf('state'));
}

/** Writes entries, and releases their files. */
export async function writeAndCover(store: NodeStore, from: number, to: number): Promise<void> {
  await writeEach(store, from, to);
  await cover(store, from, to);
}

/** Paths in the journal's directory with this ending, oldest first. */
export function journalPaths(machine: Machine, ending: '.journal' | '.spare'): string[] {
  return machine.disk.paths(`${DIRECTORY}/journal/`).filter((path) => path.endsWith(ending));
}
