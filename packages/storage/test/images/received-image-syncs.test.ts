import type { Index, ReplicaId, SnapshotMeta, Term } from '@seriatim/raft';
import { expect, test } from 'vitest';
import { nodeFileSystem } from '../../src/files/node-file-system.ts';
import type { FileSystem, OpenFile } from '../../src/files/ports.ts';
import {
  configuration,
  describeEntry,
  entries,
  openWhole,
  REPLICA,
  SHARD,
  temporaryDirectory,
  write,
} from '../support/fixture.ts';

const META: SnapshotMeta = { index: 90 as Index, term: 1 as Term, configuration };

/** Notes which files a loss of power would cut. */
function watched(files: FileSystem, unsynced: Set<string>): FileSystem {
  const wrap = (path: string, file: OpenFile): OpenFile => ({
    write: (position, parts) => {
      unsynced.add(path);
      return file.write(position, parts);
    },
    sync: async () => {
      await file.sync();
      unsynced.delete(path);
    },
    read: (position, length) => file.read(position, length),
    size: () => file.size(),
    truncate: (length) => file.truncate(length),
    preallocate: (length) => file.preallocate(length),
    close: () => file.close(),
  });
  return {
    ...files,
    create: async (path) => wrap(path, await files.create(path)),
    open: async (path, mode) =>
      mode === 'durable' ? files.open(path, mode) : wrap(path, await files.open(path, mode)),
  };
}

test('an image and its records are synced, each part of them, before they are complete', async () => {
  const { store: leader } = await openWhole(temporaryDirectory());
  await write(leader, entries(1, 100), { term: 1 });
  leader.committed(SHARD, entries(1, 100), describeEntry);
  await leader.checkpoint(SHARD, REPLICA, META, [Buffer.from('state')]);

  const unsynced = new Set<string>();
  const { store } = await openWhole(temporaryDirectory(), { files: watched(nodeFileSystem(), unsynced) });
  const writer = store.receiveImage(SHARD, 4 as ReplicaId, META);
  for (let n = 0; n < 40; n += 1) await writer.add(Buffer.alloc(60_000, n));
  for await (const piece of leader.records(SHARD, META.index)) await writer.addRecords(piece);
  expect([...unsynced]).not.toEqual([]);
  await writer.complete();
  expect([...unsynced]).toEqual([]);
  await leader.close();
  await store.close();
});
