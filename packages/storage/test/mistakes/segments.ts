import type { ShardId } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import { expect } from 'vitest';
import type { NodeStore } from '../../src/node-store.ts';
import { describeEntry, entries, entry, REPLICA, SHARD, write } from '../support/fixture.ts';
import { chunksOf, indexes, meta, readAll } from '../support/reading.ts';
import { DIRECTORY, Machine } from './machine.ts';
import type { Library, Mistake } from './mistake.ts';

/** Last entry of a shard that fills several segments. */
const LAST = 60;
const EVERYTHING = indexes(entries(1, LAST));
const SEGMENTS = `${DIRECTORY}/segments/${SHARD}/`;

/** A machine with a shard whose entries are all committed, up to an image at `image`. */
async function filled(
  library: Library,
  image = LAST,
  bytes = 20,
): Promise<{ readonly machine: Machine; readonly store: NodeStore }> {
  const machine = new Machine(library);
  const { store } = await machine.open();
  await machine.wait(write(store, entries(1, LAST, bytes), { term: 1 }));
  store.committed(SHARD, entries(1, LAST, bytes), describeEntry);
  await machine.wait(store.checkpoint(SHARD, REPLICA, meta(image), chunksOf('state')));
  return { machine, store };
}

/** What a replica with these entries answers when it is asked for records, by the first index. */
async function answersOf(library: Library, bytes: number): Promise<readonly Uint8Array[]> {
  const { machine, store } = await filled(library, LAST, bytes);
  const answers: Uint8Array[] = [];
  for (const from of EVERYTHING) {
    const question = library.encodeQuestion(SHARD, { type: 'index', from: from as Index, bytesMax: 1e6 });
    answers[from] = await machine.wait(store.answer(question));
  }
  return answers;
}

/**
 * Damages the oldest segment, and has it restored with what another replica answers. Gives its path
 * and its damaged bytes.
 */
async function damageAndRestore(
  { decodeQuestion }: Library,
  { machine, store }: { readonly machine: Machine; readonly store: NodeStore },
  answers: readonly Uint8Array[],
): Promise<{ readonly path: string; readonly damaged: Uint8Array }> {
  const path = machine.disk.paths(SEGMENTS).find((name) => name.endsWith('.segment')) ?? '';
  const file = machine.disk.find(path);
  file.flip(300, 3);
  const damaged = file.read(0, file.size);
  const ask = async function* (_shard: ShardId, asked: Uint8Array): AsyncGenerator<Uint8Array | null> {
    const { question } = decodeQuestion(asked);
    yield question.type === 'index' ? (answers[question.from] ?? null) : null;
  };
  store.connectReplicas({ ask }, () => undefined);
  await machine.wait(readAll(store, 1));
  await machine.run(100);
  expect(store.statistics().damage.found).toBe(1);
  return { path, damaged };
}

/** What segments owe to committed entries, which the journal gives up. */
export const segmentMistakes: readonly Mistake[] = [
  {
    title: 'entries below an image are in segments, also when power fails',
    check: async (library) => {
      const { machine } = await filled(library);
      const { store, warnings } = await machine.reopen();
      expect(warnings).toEqual([]);
      expect(await machine.wait(readAll(store, 1))).toEqual(EVERYTHING);
    },
    mutants: [
      { file: 'node-store.ts', find: '    await stored.segments.sync();\n', replace: '' },
      { file: 'segments/shard-segments.ts', find: '    await segment.handle?.sync();\n', replace: '' },
      { file: 'segments/shard-segments.ts', find: '      await this.#syncNames();\n', replace: '' },
    ],
  },
  {
    title: 'retention keeps the entry it is told to keep, and all above the image',
    check: async (library) => {
      const { machine, store } = await filled(library, 30);
      const [oldest] = store.segments.segments(SHARD);
      const kept = oldest?.lastIndex ?? (0 as Index);
      store.segments.removeBefore(SHARD, kept);
      await machine.run(50);
      expect(await machine.wait(readAll(store, kept))).toEqual(EVERYTHING.slice(kept - 1));
      store.segments.removeBefore(SHARD, LAST as Index);
      await machine.run(50);
      expect(store.segments.segments(SHARD)[0]?.firstIndex).toBeGreaterThan(1);
      expect(await machine.wait(readAll(store, 31))).toEqual(EVERYTHING.slice(30));
    },
    mutants: [
      {
        file: 'segments/shard-segments.ts',
        find: 'oldest.index.last >= index',
        replace: 'oldest.index.last > index',
      },
      {
        file: 'node-store.ts',
        find: 'Math.min(stored.removeBelow, this.#imageIndex(shard) + 1) as Index',
        replace: 'stored.removeBelow',
      },
    ],
  },
  {
    title: 'a restored segment is durable before it takes the place of the damaged one',
    check: async (library) => {
      const answers = await answersOf(library, 20);
      const filling = await filled(library);
      await damageAndRestore(library, filling, answers);
      expect(filling.store.statistics().damage.restored).toBe(1);
      const { store, warnings } = await filling.machine.reopen();
      expect(warnings).toEqual([]);
      expect(await filling.machine.wait(readAll(store, 1))).toEqual(EVERYTHING);
    },
    mutants: [
      {
        file: 'segments/segment-restoration.ts',
        find: '    await (file as OpenFile | null)?.sync();\n',
        replace: '',
      },
    ],
  },
  {
    title: 'a damaged segment stays until sound bytes that fit are there',
    check: async (library) => {
      for (const answers of [[], await answersOf(library, 21)]) {
        const filling = await filled(library);
        const { path, damaged } = await damageAndRestore(library, filling, answers);
        const file = filling.machine.disk.find(path);
        expect(Buffer.from(damaged).equals(file.read(0, file.size))).toBe(true);
      }
    },
    mutants: [
      {
        file: 'segments/segment-restoration.ts',
        find: "return agree(index, segment.index) ? index : 'none';",
        replace: 'return index;',
      },
      {
        file: 'segments/segment-restoration.ts',
        find: "    if (typeof index === 'string') return index;\n",
        replace:
          "    if (!hasRecords) await files.rename(temporary, path);\n    if (typeof index === 'string') return index;\n",
      },
    ],
  },
  {
    title: 'a record is sound only in its own shard, and with every byte as it was',
    check: ({ ByteWriter, decodeSegmentRecord, encodeSegmentRecord }) => {
      const writer = new ByteWriter(200);
      encodeSegmentRecord(writer, SHARD, entry(5), { ...describeEntry(entry(5)), groups: [3, 70_000] });
      const bytes = writer.view();
      expect(decodeSegmentRecord(bytes, 0, SHARD).type).toBe('record');
      expect(decodeSegmentRecord(bytes, 0, (SHARD + 1) as ShardId).type).toBe('damaged');
      for (const at of bytes.keys()) {
        const flipped = Uint8Array.from(bytes, (byte, i) => (i === at ? byte ^ 4 : byte));
        expect(decodeSegmentRecord(flipped, 0, SHARD).type, `byte ${at}`).not.toBe('record');
      }
    },
    mutants: [
      {
        file: 'segments/segment-format.ts',
        find: 'crc32(record.subarray(0, RECORD_HEADER_BYTES - 4), shard)',
        replace: 'crc32(record.subarray(0, RECORD_HEADER_BYTES - 4))',
      },
      {
        file: 'segments/segment-format.ts',
        find: 'return groupCount === 0',
        replace: 'return groupCount >= 0',
      },
    ],
  },
  {
    title: 'the group index gives each group its own positions, all of them',
    check: async ({ encodeGroups, GroupOutline }) => {
      const groups = [70_000, 3, 5, 65_539, 3, 70_000, 0, 5, 3, 131_075];
      const postings = Uint32Array.from(groups.flatMap((group, i) => [group, 100 * (i + 1)]));
      const encoded = await encodeGroups(postings, async () => {});
      const outline = await GroupOutline.of(encoded, 0, async () => {});
      const read = async (at: number, length: number) => encoded.subarray(at, at + length);
      for (const group of [...groups, 1, 4, 65_536, 200_000]) {
        const positions = groups.flatMap((other, i) => (other === group ? [100 * (i + 1)] : []));
        expect(await outline.positionsOf(group, read), `group ${group}`).toEqual(positions);
      }
    },
    mutants: [
      {
        file: 'segments/group-index.ts',
        find: 'view.setUint32(8 + head * 8, i + 1, true);',
        replace: 'view.setUint32(8 + head * 8, i, true);',
      },
      {
        file: 'segments/group-index.ts',
        find: 'upper[0] === count ? byLower : ',
        replace: 'upper[0] > 0 ? byLower : ',
      },
    ],
  },
];
