import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Index, Term } from '@seriatim/raft';
import { describe, expect, it } from 'vitest';
import { MemoryTail } from '../../../src/partition/state/memory-tail.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

/** Pushes entries of 1,000 bytes; the references do not keep their data. */
function fill(tail: MemoryTail, from: number, count: number): WeakRef<Uint8Array>[] {
  return Array.from({ length: count }, (_, at) => {
    const data = new Uint8Array(1_000);
    const entry = { index: (from + at) as Index, term: 1 as Term, type: 'command', data } as const;
    tail.push({ entry, baseOffset: from + at, records: 1, timestamp: 0, groups: [] });
    return new WeakRef(data);
  });
}

async function alive(references: readonly WeakRef<Uint8Array>[]): Promise<number> {
  // What a reference gave stays alive until the end of its turn.
  await new Promise((resolve) => setImmediate(resolve));
  collectGarbage();
  return references.filter((reference) => reference.deref() !== undefined).length;
}

describe('the newest entries in memory', () => {
  it('are all that is kept alive: what left the tail is free at once', async () => {
    const tail = new MemoryTail(10_000);
    const entries = fill(tail, 1, 60);
    expect(await alive(entries)).toBe(10);
    expect(tail.firstOffset).toBe(51);
  });

  it('leave up to an index when their memory is wanted', async () => {
    const tail = new MemoryTail(100_000);
    const entries = fill(tail, 1, 20);
    tail.release(15);
    expect(tail.firstOffset).toBe(16);
    expect(await alive(entries)).toBe(5);
    tail.release(99);
    expect(tail.firstOffset).toBe(Number.POSITIVE_INFINITY);
    expect(tail.read(20, 1_000, null)).toBeNull();
    fill(tail, 21, 100);
    expect(tail.firstOffset).toBe(21);
    expect(tail.read(40, 1, null)).toMatchObject({ entries: [{ index: 40 }], nextOffset: 41 });
    expect(tail.byIndex(120)?.entry.index).toBe(120);
  });
});
