import type { ShardId } from '@seriatim/multiraft';
import { type SegmentReader, StorageError } from '@seriatim/storage';
import { describe, expect, test } from 'vitest';
import { segmentSource } from '../../../src/node/disk/segment-source.ts';

const shard = 5 as ShardId;
const entry = { index: 3, data: new Uint8Array(1) };
const source = (reader: Partial<SegmentReader>) => segmentSource(reader as SegmentReader, shard);

describe('the records of a partition', () => {
  test('are what the segments hold, nothing where they hold no such offset', async () => {
    const found = source({
      readByOffset: async (_shard, offset) =>
        offset < 10
          ? { type: 'below', first: 10 }
          : ({
              type: 'records',
              records: [{ entry, description: { offset: 11, count: 4 } }],
              nextOffset: 0,
            } as never),
      readGroup: async () => ({ type: 'records', records: [{ entry }], nextOffset: 77 }) as never,
      offsetAtTime: async () => 12,
    });
    expect(await found.read(3, 100, null)).toEqual({ entries: [], nextOffset: 3 });
    expect(await found.read(12, 100, null)).toEqual({ entries: [entry], nextOffset: 15 });
    expect(await found.read(12, 100, 1)).toEqual({ entries: [entry], nextOffset: 77 });
    expect(await found.offsetAtTime(9)).toBe(12);
  });

  test.each([
    ['no replica has them sound', true, 'RECORDS_DAMAGED'],
    ['a replica that may have them is silent', false, 'NOT_READY'],
  ])('are refused when %s', async (_, isLost, code) => {
    const unreadable = async () => ({ type: 'unreadable', reason: 'entries 1 to 9 …', isLost }) as const;
    const broken = source({ readByOffset: unreadable, readGroup: unreadable, offsetAtTime: unreadable });
    await expect(broken.read(1, 1, null)).rejects.toMatchObject({ code, message: 'entries 1 to 9 …' });
    await expect(broken.read(1, 1, 1)).rejects.toMatchObject({ code });
    await expect(broken.offsetAtTime(1)).rejects.toMatchObject({ code });
  });

  test('can not be searched for now when their file can not be opened', async () => {
    const fails = () => Promise.reject(new StorageError('io', 'too many open files'));
    const broken = source({ readEntries: fails, offsetAtTime: fails });
    const reads = [broken.command(1), broken.offsetAtTime(1)];
    const reason = { code: 'NOT_READY', message: 'too many open files' };
    expect(await Promise.allSettled(reads)).toMatchObject([{ reason }, { reason }]);
  });

  test('of a group can be read past damage', async () => {
    const damaged = source({
      readGroup: async (_shard, _group, _offset, _bytesMax, skipsDamage) =>
        skipsDamage
          ? ({ type: 'records', records: [{ entry }], nextOffset: 77 } as never)
          : { type: 'unreadable', reason: 'damaged', isLost: true },
    });
    expect(await damaged.read(12, 1, 1, true)).toEqual({ entries: [entry], nextOffset: 77 });
  });

  test('end with a segment without records where the one before it ends', () => {
    const extent = { lastTimestamp: 1, bytes: 10, closed: true };
    const segments = source({
      segments: () =>
        [
          { ...extent, lastIndex: 9, endOffset: 40 },
          { ...extent, lastIndex: 12, endOffset: -1 },
          { ...extent, lastIndex: 20, endOffset: 55 },
        ] as never,
    }).segments();
    expect(segments.map(({ lastIndex, nextOffset }) => [lastIndex, nextOffset])).toEqual([
      [9, 40],
      [12, 40],
      [20, 55],
    ]);
  });
});
