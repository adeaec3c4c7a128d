import type { Entry, Index, Term } from '@seriatim/raft';
import { describe, expect, it } from 'vitest';
import { EntryCache, type EntryHolder } from '../src/entry-cache.ts';

const MEBIBYTE = 1024 * 1024;

/** Holds entries as a shard does: from the first that was not released. */
class Shard implements EntryHolder {
  last = 0;
  entries: Entry[] = [];
  apply(cache: EntryCache, bytes: number): void {
    const entry: Entry = {
      index: ++this.last as Index,
      term: 1 as Term,
      type: 'command',
      data: new Uint8Array(bytes),
    };
    this.entries.push(entry);
    cache.add(this, [entry]);
  }
  release(index: Index): void {
    this.entries = this.entries.filter((entry) => entry.index > index);
  }
  get bytes(): number {
    return this.entries.reduce((sum, { data }) => sum + data.length, 0);
  }
}

const bytesOf = (shards: readonly Shard[]): number => shards.reduce((sum, { bytes }) => sum + bytes, 0);

describe('the applied entries of a node', () => {
  it('stay within one limit, however many shards are busy', () => {
    const cache = new EntryCache(16 * MEBIBYTE);
    const shards = Array.from({ length: 500 }, () => new Shard());
    for (let round = 0; round < 20; round++) for (const shard of shards) shard.apply(cache, 10_000);
    expect(bytesOf(shards)).toBeLessThanOrEqual(16 * MEBIBYTE);
    expect(bytesOf(shards)).toBeGreaterThan(14 * MEBIBYTE);
    expect(cache.bytes).toBeLessThanOrEqual(16 * MEBIBYTE);
  });

  it('leave by age: a busy shard gets the memory of those that went quiet', () => {
    const cache = new EntryCache(MEBIBYTE);
    const [busy, quiet] = [new Shard(), new Shard()];
    for (let n = 0; n < 50; n++) quiet.apply(cache, 10_000);
    busy.apply(cache, 10_000);
    expect(quiet.bytes).toBe(500_000);
    for (let n = 0; n < 200; n++) busy.apply(cache, 10_000);
    expect(quiet.bytes).toBe(0);
    expect(busy.bytes).toBeGreaterThan(900_000);
    expect(busy.entries.at(-1)?.index).toBe(201);
  });

  it('count no more once their shard is closed', () => {
    const cache = new EntryCache(MEBIBYTE);
    const [closed, open] = [new Shard(), new Shard()];
    closed.apply(cache, 1_000);
    open.apply(cache, 500);
    cache.remove(closed);
    expect(cache.bytes).toBeLessThan(1_100);
    cache.remove(open);
    expect(cache.bytes).toBe(0);
  });
});

it('neither counts nor releases the entries of a closed shard while older ones leave', () => {
  const cache = new EntryCache(4.5 * MEBIBYTE);
  const [closed, open] = [new Shard(), new Shard()];
  closed.apply(cache, MEBIBYTE);
  const entryBytes = cache.bytes;
  for (let count = 0; count < 3; count++) open.apply(cache, MEBIBYTE);
  cache.remove(closed);
  expect(cache.bytes).toBe(3 * entryBytes);
  for (let count = 0; count < 3; count++) open.apply(cache, MEBIBYTE);
  expect([closed.entries.length, open.entries.length, cache.bytes]).toEqual([1, 4, 4 * entryBytes]);
  cache.remove(open);
  expect(cache.bytes).toBe(0);
});
