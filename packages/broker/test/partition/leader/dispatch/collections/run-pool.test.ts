import { describe, expect, it } from 'vitest';
import { NO_RUN, RunPool } from '../../../../../src/partition/leader/dispatch/collections/run-pool.ts';

const KIBIBYTE = 1_024;

describe('runs that wait', () => {
  it('let go of their entry when much else has been read since, and keep their own bytes', () => {
    const pool = new RunPool();
    const blocked = { first: NO_RUN, last: NO_RUN };
    for (let entry = 0; entry < 200; entry++) {
      const data = new Uint8Array(256 * KIBIBYTE);
      data.fill(entry, 1_000, 1_010);
      pool.passed(data);
      pool.push(blocked, entry, entry + 1, 1, 0, data, 1_000, 1_010);
    }
    const kept = new Set<ArrayBufferLike>();
    const bytes: number[] = [];
    for (let run = blocked.first; run !== NO_RUN; run = pool.next[run] ?? NO_RUN) {
      const data = pool.data[run] as Uint8Array;
      kept.add(data.buffer);
      bytes.push(...new Set(data.subarray(pool.start[run], pool.end[run])));
      expect((pool.end[run] ?? 0) - (pool.start[run] ?? 0)).toBe(10);
    }
    expect(bytes).toEqual(Array.from({ length: 200 }, (_, entry) => entry));
    // 50 MiB were read.
    const keptBytes = [...kept].reduce((sum, { byteLength }) => sum + byteLength, 0);
    expect(keptBytes).toBeLessThanOrEqual(8 * KIBIBYTE * KIBIBYTE + 2_000);
  });
});

it('a pool counts each buffer whole and once, until the last run has left it', () => {
  const pool = new RunPool();
  const list = { first: NO_RUN, last: NO_RUN };
  const read = new Uint8Array(64 * KIBIBYTE);
  for (let at = 0; at < 3; at++) pool.push(list, at, at + 1, 1, 0, read.subarray(at * 100), 0, 10);
  pool.release(pool.shift(list));
  expect(pool.bufferBytes).toBe(64 * KIBIBYTE);
  pool.leaveEntries();
  expect(pool.bufferBytes).toBe(20);
  pool.releaseAll(list);
  expect(pool.bufferBytes).toBe(0);
});
