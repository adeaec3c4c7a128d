import { readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ByteWriter } from '@seriatim/bytes';
import type { Index, Term } from '@seriatim/raft';
import { describe, expect, test } from 'vitest';
import { defaultStorageConfig } from '../../src/runtime/config.ts';
import { INDEX_SUFFIX, SEGMENT_SUFFIX, segmentName } from '../../src/segments/segment.ts';
import { encodeSegmentHead, encodeSegmentRecord } from '../../src/segments/segment-format.ts';
import { SegmentIndex } from '../../src/segments/segment-index.ts';
import { recoverSegments } from '../../src/segments/segment-recovery.ts';
import { describeEntry, entry, SHARD, temporaryDirectory } from '../support/fixture.ts';
import { memoriesOf, watchedReads } from '../support/watched-reads.ts';

const HEAD = { shard: SHARD, first: 1 as Index, previousTerm: 0 as Term };
const PIECE_BYTES = 2 ** 20;

/** Writes a segment with entries of these sizes, and without an index file. */
function written(sizes: readonly number[], groups: readonly number[] = [1, 2]) {
  const directory = temporaryDirectory();
  const index = new SegmentIndex(HEAD, defaultStorageConfig.segmentIndexStrideBytes);
  const writer = new ByteWriter(1_024).raw(encodeSegmentHead(HEAD));
  for (const [at, bytes] of sizes.entries()) {
    const one = entry(at + 1, bytes);
    const description = { ...describeEntry(one), groups };
    encodeSegmentRecord(writer, SHARD, one, description);
    index.add({ entry: one, description }, writer.length);
  }
  const path = join(directory, segmentName(1, SEGMENT_SUFFIX));
  writeFileSync(path, writer.view());
  return { directory, path, index };
}

async function recovered(directory: string, last: number, suffix = SEGMENT_SUFFIX) {
  const { files, reads } = watchedReads(suffix);
  const place = { files, directory, shard: SHARD, config: defaultStorageConfig };
  const end = { index: last as Index, term: 1 as Term, endOffset: 2 * last };
  const { segments, damage } = await recoverSegments(place, end);
  for (const { handle } of segments) await handle?.close();
  return { index: segments[0]?.index, damage, reads };
}

describe('the recovery of a large segment', () => {
  const sizes = new Array<number>(12).fill(300_000);

  test('reads it piece by piece into the same memory, and only as far as the image', async () => {
    const { index, damage, reads } = await recovered(written(sizes).directory, 7);
    expect([index?.last, damage, reads.length, memoriesOf(reads)]).toEqual([7, [], 3, 1]);
  });

  // The first piece ends in the second record's data, groups or header, or just before it.
  test.each([200, 60, 20, 0])('finds a record that begins %i bytes before a piece ends', async (bytes) => {
    const { directory, index } = written([PIECE_BYTES - 128 - bytes, 1.5 * PIECE_BYTES, 10, 10]);
    const found = await recovered(directory, 4);
    expect(found.damage).toEqual([]);
    expect(found.index?.bytes).toBe(index.bytes);
    expect(found.index?.positionsOfGroup(2)).toEqual(index.positionsOfGroup(2));
  });

  test('reports a changed byte and an early end in a later piece', async () => {
    const { directory, path } = written(sizes);
    const bytes = readFileSync(path);
    writeFileSync(path, bytes.fill(0, 2_500_000, 2_500_001));
    expect((await recovered(directory, 12)).damage).toEqual([expect.stringContaining('entry 9 at')]);
    truncateSync(path, 2_000_000);
    expect((await recovered(directory, 12)).damage[0]).toContain('entry 7 at');
  });

  test('does not read the groups in its index file', async () => {
    const { directory, index } = written([10, 10], [...new Array(10_000).keys()]);
    const parts = await index.encode(async () => {});
    writeFileSync(join(directory, segmentName(1, INDEX_SUFFIX)), Buffer.concat(parts));
    const found = await recovered(directory, 2, INDEX_SUFFIX);
    expect([found.index?.bytes, found.damage]).toEqual([index.bytes, []]);
    expect(found.reads.at(-1)?.length).toBe(parts[0]?.length);
  });
});
