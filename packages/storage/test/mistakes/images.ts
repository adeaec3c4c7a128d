import type { ShardId } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import { expect } from 'vitest';
import type { NodeStore } from '../../src/node-store.ts';
import { describeEntry, entries, REPLICA, SHARD, write } from '../support/fixture.ts';
import { chunksOf, imageText, indexes, meta, readAll } from '../support/reading.ts';
import { DIRECTORY, Machine, stopAnywhere } from './machine.ts';
import type { Library, Mistake } from './mistake.ts';

/** Index of the image that comes from another node. */
const IMAGE = 40;
const OTHER_SHARD = (SHARD + 1) as ShardId;
/** Of an entry, so that the log fills a file of the journal. */
const BYTES = 250;

/** The records below the image, as the leader sends them. */
async function recordsOfLeader(library: Library, to = IMAGE, bytes = 20): Promise<readonly Uint8Array[]> {
  const machine = new Machine(library);
  const { store } = await machine.open();
  await machine.wait(write(store, entries(1, to, bytes, 2), { term: 2 }));
  store.committed(SHARD, entries(1, to, bytes, 2), describeEntry);
  await machine.wait(store.checkpoint(SHARD, REPLICA, meta(to, 2), chunksOf('state')));
  const pieces: Uint8Array[] = [];
  const collect = async (): Promise<void> => {
    for await (const piece of store.records(SHARD, to as Index)) pieces.push(piece);
  };
  await machine.wait(collect());
  return pieces;
}

/**
 * A follower whose log contradicts the leader's, also above the image that it has just received.
 */
async function receiving(
  library: Library,
  term = 1,
): Promise<{ readonly machine: Machine; readonly store: NodeStore }> {
  const pieces = await recordsOfLeader(library);
  const machine = new Machine(library);
  const { store } = await machine.open();
  await machine.wait(write(store, entries(1, IMAGE + 5, 20, term), { term }));
  await machine.wait(receiveImage(store, IMAGE, pieces));
  return { machine, store };
}

async function receiveImage(store: NodeStore, to: number, pieces: readonly Uint8Array[]): Promise<void> {
  const writer = store.receiveImage(SHARD, REPLICA, meta(to, 2));
  for (const chunk of chunksOf('received')) await writer.add(chunk);
  for (const piece of pieces) await writer.addRecords(piece);
  await writer.complete();
}

const reset = (store: NodeStore): Promise<void> =>
  new Promise((durable) => {
    const { index, term } = meta(IMAGE, 2);
    store.write(
      { shard: SHARD, replica: REPLICA, hardState: null, entries: [], reset: { index, term } },
      durable,
    );
  });

/** What images owe: they stand for entries that are nowhere else. */
export const imageMistakes: readonly Mistake[] = [
  {
    title: 'an image outlives a loss of power once it is written',
    check: async (library) => {
      const machine = new Machine(library);
      const { store } = await machine.open();
      await machine.wait(write(store, entries(1, 20), { term: 1 }));
      store.committed(SHARD, entries(1, 20), describeEntry);
      for (const index of [10, 20])
        await machine.wait(store.checkpoint(SHARD, REPLICA, meta(index), chunksOf(`at ${index}`)));
      const again = await machine.reopen();
      expect(again.warnings).toEqual([]);
      expect(await machine.wait(imageText(again.store))).toBe('20:at 20-1,at 20-2');
    },
    mutants: [
      { file: 'images/image-file.ts', find: '    await this.#file.sync();\n', replace: '' },
      {
        file: 'images/image-file.ts',
        find: '    await this.#files.syncDirectory(this.#directory);\n',
        replace: '',
      },
    ],
  },
  {
    title: 'a chunk of an image is given in its own place only',
    check: async (library) => {
      const machine = new Machine(library);
      const { store } = await machine.open();
      await machine.wait(write(store, entries(1, 10), { term: 1 }));
      store.committed(SHARD, entries(1, 10), describeEntry);
      await machine.wait(store.checkpoint(SHARD, REPLICA, meta(10), chunksOf('state')));
      const file = machine.disk.find(machine.disk.paths('.image')[0] ?? '');
      const bytes = 8 + 'state-1'.length;
      const [first, second] = [file.read(0, bytes), file.read(bytes, bytes)];
      file.write(0, second);
      file.write(bytes, first);
      const given: string[] = [];
      const read = async (): Promise<void> => {
        for await (const chunk of (await store.image(SHARD))?.chunks ?? []) given.push(`${chunk}`);
      };
      await machine.wait(read().catch(() => undefined));
      expect(given).toEqual([]);
    },
    mutants: [
      {
        file: 'images/image-format.ts',
        find: 'crc32(chunk, crc32(chunkKey(name, number)))',
        replace: 'crc32(chunk)',
      },
    ],
  },
  {
    title: 'records that come with an image are durable before the image is taken',
    check: async (library) => {
      const { machine } = await receiving(library);
      const { store, warnings } = await machine.reopen();
      expect(warnings).toEqual([]);
      expect(await machine.wait(imageText(store))).toBe(`${IMAGE}:received-1,received-2`);
      const found = await machine.wait(readAll(store, 1));
      expect(found.slice(0, IMAGE)).toEqual(indexes(entries(1, IMAGE)));
    },
    mutants: [{ file: 'segments/incoming-records.ts', find: '    await segments.sync();\n', replace: '' }],
  },
  {
    title: 'records that came with an image stay until those of the log, or of a later image, are durable',
    check: async (library) => {
      const log = entries(1, IMAGE + 1, BYTES, 2);
      const pieces = await recordsOfLeader(library, IMAGE, BYTES);
      const later = await recordsOfLeader(library, IMAGE + 2, BYTES);
      const acts: readonly ((store: NodeStore) => Promise<void>)[] = [
        (store) => store.checkpoint(SHARD, REPLICA, meta(IMAGE + 1, 2), chunksOf('own')),
        (store) => receiveImage(store, IMAGE + 2, later),
      ];
      const prepare = async (machine: Machine): Promise<NodeStore> => {
        const { store } = await machine.open();
        await machine.wait(write(store, log.slice(0, IMAGE), { term: 2 }));
        await machine.wait(write(store, log.slice(IMAGE)));
        await machine.wait(receiveImage(store, IMAGE, pieces));
        // The log went past the image by itself. Another shard's image lets journal files go.
        store.committed(SHARD, log, describeEntry);
        await machine.wait(write(store, entries(1, 10, BYTES), { shard: OTHER_SHARD, term: 1 }));
        store.committed(OTHER_SHARD, entries(1, 10, BYTES), describeEntry);
        await machine.wait(store.checkpoint(OTHER_SHARD, REPLICA, meta(10), chunksOf('other')));
        // The file with the entries up to the image is gone.
        expect(machine.disk.paths(`${DIRECTORY}/journal/`)).toHaveLength(2);
        return store;
      };
      for (const act of acts) {
        await stopAnywhere(library, prepare, act, async (machine) => {
          const { store, warnings } = await machine.open();
          expect(warnings).toEqual([]);
          const found = await machine.wait(readAll(store, 1));
          expect(found.slice(0, log.length)).toEqual(indexes(log));
        });
      }
    },
    mutants: [
      {
        file: 'node-store.ts',
        find: '    await stored.segments.sync();\n    await this.#incoming.discard(shard);\n',
        replace: '    await this.#incoming.discard(shard);\n    await stored.segments.sync();\n',
      },
      {
        file: 'incoming-images.ts',
        find: '        const segments = await records.seal();\n',
        replace: '        await this.discard(shard);\n        const segments = await records.seal();\n',
      },
    ],
  },
  {
    title: 'nothing of the log before is left when it begins anew behind an image',
    check: async (library) => {
      // With a term below the image's, the start would drop the entries even without the reset.
      const { machine, store } = await receiving(library, 3);
      await machine.wait(reset(store));
      expect(await machine.wait(store.read(SHARD, (IMAGE + 1) as Index, 1e6))).toMatchObject({ entries: [] });
      const { recovered } = await machine.reopen();
      expect(recovered).toMatchObject([{ image: { index: IMAGE }, entries: [] }]);
    },
    mutants: [
      {
        file: 'stored-shard.ts',
        find: '    this.#waiting = [];\n    this.#bytesCovered',
        replace: '    this.#bytesCovered',
      },
      {
        file: 'journal/journal-replay.ts',
        find: '        shard.entries = [];\n        shard.last = record.index;\n',
        replace: '        shard.last = record.index;\n',
      },
    ],
  },
  {
    title: 'a shard that is being removed is whole or gone wherever the node stops',
    check: (library) =>
      stopAnywhere(
        library,
        async (machine) => {
          const first = await machine.open();
          await machine.wait(write(first.store, entries(1, 20), { term: 1 }));
          await machine.wait(first.store.close());
          const { store } = await machine.open();
          store.committed(SHARD, entries(1, 20), describeEntry);
          await machine.wait(store.checkpoint(SHARD, REPLICA, meta(20), chunksOf('state')));
          // The first file of the journal is gone: only image and segments have the entries.
          expect(machine.disk.paths(`${DIRECTORY}/journal/`)).toHaveLength(1);
          return store;
        },
        (store) => store.remove(SHARD),
        async (machine) => {
          const { store, recovered, warnings } = await machine.open();
          expect(warnings).toEqual([]);
          if (recovered.length > 0) expect(await machine.wait(readAll(store, 1))).toHaveLength(20);
        },
      ),
    mutants: [
      {
        file: 'node-store.ts',
        find: '    await this.#journal.removeShard(shard);\n    await this.#guard(() => this.#parts.images.remove(shard));\n',
        replace:
          '    await this.#guard(() => this.#parts.images.remove(shard));\n    await this.#journal.removeShard(shard);\n',
      },
    ],
  },
];
