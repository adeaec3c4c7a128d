import type { RecoveredShard } from '@seriatim/multiraft';
import type { Entry, Term } from '@seriatim/raft';
import { expect } from 'vitest';
import { FRAME_HEADER_BYTES } from '../../src/journal/journal-format.ts';
import type { NodeStore } from '../../src/node-store.ts';
import type { OpenedNodeStore } from '../../src/open-node-store.ts';
import { describeEntry, entries, entry, REPLICA, SHARD, write } from '../support/fixture.ts';
import { chunksOf, indexes, meta } from '../support/reading.ts';
import { DIRECTORY, Machine, stopAnywhere } from './machine.ts';
import type { Library, Mistake } from './mistake.ts';

/** Longer than any check runs. */
const NEVER = 1e9;
/** Bytes before an entry's data in a frame. */
const ENTRY_HEADER_BYTES = 26;
const JOURNAL = `${DIRECTORY}/journal/`;

function shardOf({ recovered }: OpenedNodeStore): RecoveredShard {
  const found = recovered.find(({ shard }) => shard === SHARD);
  expect(found).toBeDefined();
  return found as RecoveredShard;
}

/** Has entries written, and kills the process before they are synced. */
async function killBeforeSync(
  library: Library,
  machine: Machine,
  store: NodeStore,
  written: readonly Entry[],
): Promise<void> {
  machine.disk.speed = { ...library.FAST_DISK, syncMin: NEVER, syncMax: NEVER };
  void write(store, written);
  await machine.run(10);
  machine.killProcess();
  machine.disk.speed = library.FAST_DISK;
}

/** What the journal owes to votes and entries that were confirmed. */
export const journalMistakes: readonly Mistake[] = [
  {
    title: 'what was confirmed outlives a loss of power',
    check: async (library) => {
      const machine = new Machine(library);
      const { store } = await machine.open();
      await machine.wait(write(store, entries(1, 3), { term: 5, vote: 2 }));
      const shard = shardOf(await machine.reopen());
      expect(shard.hardState).toEqual({ term: 5, vote: 2 });
      expect(indexes(shard.entries)).toEqual([1, 2, 3]);
    },
    mutants: [
      { file: 'journal/journal.ts', find: 'file.durable.write(', replace: 'file.handle.write(' },
      { file: 'journal/journal-file.ts', find: '  await files.syncDirectory(directory);\n', replace: '' },
    ],
  },
  {
    title: 'a file that was made ahead and never used is no loss',
    check: async (library) => {
      const machine = new Machine(library);
      const { store } = await machine.open();
      await machine.wait(write(store, entries(1, 1, 5_000), { term: 1 }));
      await machine.run(100);
      expect(machine.disk.paths(JOURNAL)).toHaveLength(2);
      expect(indexes(shardOf(await machine.reopen()).entries)).toEqual([1]);
    },
    mutants: [
      {
        file: 'journal/journal-file.ts',
        find: '  await handle.preallocate(bytes);\n  await handle.sync();\n',
        replace: '  await handle.preallocate(bytes);\n',
      },
    ],
  },
  {
    title: 'what a killed process wrote and did not sync is synced before anything rests on it',
    check: async (library) => {
      const machine = new Machine(library);
      const { store } = await machine.open();
      await machine.wait(write(store, entries(1, 3), { term: 1 }));
      await killBeforeSync(library, machine, store, entries(4, 5));
      expect(indexes(shardOf(await machine.open()).entries)).toEqual([1, 2, 3, 4, 5]);
      expect(indexes(shardOf(await machine.reopen()).entries)).toEqual([1, 2, 3, 4, 5]);
    },
    mutants: [
      { file: 'journal/journal.ts', find: '    await this.#guard(() => this.#syncLast());\n', replace: '' },
    ],
  },
  {
    title: 'a vote does not fall back when the journal begins a new file',
    check: async (library) => {
      const machine = new Machine(library);
      const { store } = await machine.open();
      await machine.wait(write(store, entries(1, 1), { term: 4, vote: 1 }));
      await machine.wait(write(store, [], { term: 5, vote: 2 }));
      for (let n = 2; n < 8; n += 1) await machine.wait(write(store, entries(n, n, 3_000)));
      expect(shardOf(await machine.reopen()).hardState).toEqual({ term: 5, vote: 2 });
    },
    mutants: [
      {
        file: 'journal/journal-ledger.ts',
        find: '{ ...(before ?? fresh), replica, term, vote });\n',
        replace: '{ replica, term, vote, ...(before ?? fresh) });\n',
      },
    ],
  },
  {
    title: 'the frame that proves the last one takes no number and no place',
    check: async (library) => {
      const machine = new Machine(library);
      const { store } = await machine.open();
      for (let n = 1; n <= 3; n += 1) {
        await machine.wait(write(store, entries(n, n), { term: 1 }));
        await machine.run(100);
      }
      expect(indexes(shardOf(await machine.reopen()).entries)).toEqual([1, 2, 3]);
    },
    mutants: [
      {
        file: 'journal/journal.ts',
        find: 'encodeFrame([], this.#nextFrame, ',
        replace: 'encodeFrame([], this.#nextFrame++, ',
      },
    ],
  },
  {
    title: 'a frame that was torn while it was written is cut, and is no loss',
    check: async (library) => {
      const machine = new Machine(library);
      const { store } = await machine.open();
      await machine.wait(write(store, entries(1, 1), { term: 1 }));
      await killBeforeSync(library, machine, store, entries(2, 2, 1_000));
      const file = machine.disk.find(machine.disk.paths(JOURNAL)[0] ?? '');
      const end = Buffer.from(file.read(0, file.size)).findLastIndex((byte) => byte !== 0);
      file.write(end - 100, Buffer.alloc(101));
      expect(indexes(shardOf(await machine.open()).entries)).toEqual([1]);
    },
    mutants: [{ file: 'journal/journal-scan.ts', find: '!isZero(bytes, end)', replace: 'true' }],
  },
  {
    title: 'a frame of another file inside a message proves nothing',
    check: async (library) => {
      const machine = new Machine(library);
      const before = await machine.open();
      await machine.wait(write(before.store, entries(1, 1), { term: 1 }));
      await machine.wait(before.store.close());
      const [older = ''] = machine.disk.paths(JOURNAL);
      const frame = machine.disk.find(older).read(512, 512);

      const { store } = await machine.open();
      const path = machine.disk.paths(JOURNAL).at(-1) ?? '';
      const file = machine.disk.find(path);
      const position = Buffer.from(file.read(0, file.size)).findLastIndex((byte) => byte !== 0);
      const start = Math.ceil((position + 1) / 512) * 512;
      // The copy begins where a frame may begin: at the second sector of the frame around it.
      const data = Buffer.concat([Buffer.alloc(512 - FRAME_HEADER_BYTES - ENTRY_HEADER_BYTES), frame]);
      await killBeforeSync(library, machine, store, [{ ...entry(2), data }]);
      // A torn write: the sector with the frame's header is the one that is missing.
      file.write(start, Buffer.alloc(512));
      expect(indexes(shardOf(await machine.open()).entries)).toEqual([1]);
    },
    mutants: [{ file: 'journal/journal.ts', find: 'salt: salt()', replace: 'salt: 0' }],
  },
  {
    title: 'a journal file stays while an entry in it is above the image',
    check: async (library) => {
      const machine = new Machine(library);
      const { store } = await machine.open();
      await machine.wait(write(store, entries(1, 10), { term: 1 }));
      await machine.wait(write(store, entries(11, 12, 5_000)));
      store.committed(SHARD, entries(1, 9), describeEntry);
      await machine.wait(store.checkpoint(SHARD, REPLICA, meta(9), chunksOf('state')));
      expect(indexes(shardOf(await machine.reopen()).entries)).toEqual([10, 11, 12]);
    },
    mutants: [
      {
        file: 'journal/journal.ts',
        find: 'highest > coveredTo(shard))',
        replace: 'highest > coveredTo(shard) + 1)',
      },
    ],
  },
  {
    title: 'entries that were overwritten are not found again',
    check: async (library) => {
      const machine = new Machine(library);
      const { store } = await machine.open();
      await machine.wait(write(store, entries(1, 6), { term: 1 }));
      await machine.wait(write(store, entries(3, 4, 20, 2), { term: 2 }));
      const terms: [number, Term][] = [
        [1, 1 as Term],
        [2, 1 as Term],
        [3, 2 as Term],
        [4, 2 as Term],
      ];
      const read = await machine.wait(store.read(SHARD, entry(1).index, NEVER));
      expect(read).toMatchObject({ type: 'entries' });
      if (read.type === 'entries')
        expect(read.entries.map(({ index, term }) => [index, term])).toEqual(terms);
      const { entries: found } = shardOf(await machine.reopen());
      expect(found.map(({ index, term }) => [index, term])).toEqual(terms);
    },
    mutants: [
      { file: 'stored-shard.ts', find: '    this.#waiting.length = keep;\n', replace: '' },
      {
        file: 'journal/journal-replay.ts',
        find: 'shard.entries.length = Math.min(shard.entries.length, index - first);',
        replace: 'shard.entries.splice(index - first, 1);',
      },
    ],
  },
  {
    title: 'the journal is whole wherever the node stops while it goes on in a new file',
    check: (library) =>
      stopAnywhere(
        library,
        async (machine) => {
          const { store } = await machine.open();
          await machine.wait(write(store, entries(1, 3, 1_000), { term: 1 }));
          return { store, confirmed: 3 };
        },
        async (progress) => {
          await write(progress.store, entries(4, 4, 6_000));
          progress.confirmed = 4;
        },
        async (machine, { confirmed }) => {
          expect(shardOf(await machine.open()).entries.length).toBeGreaterThanOrEqual(confirmed);
        },
      ),
    mutants: [
      {
        file: 'journal/journal.ts',
        find: '    await file.durable.write(file.extent.bytes, parts);\n',
        replace:
          '    if (switching) await before?.handle.truncate(before.extent.bytes);\n    await file.durable.write(file.extent.bytes, parts);\n',
      },
    ],
  },
];
