import { describe, expect, it } from 'vitest';
import { DiskStall } from '../src/disk-stall.ts';
import type { Clock, NodeId } from '../src/ports.ts';

const PEER = 2 as NodeId;

/** `pass` lets time pass, in which the peer reports `flush(waited)` every 100 ms. */
function setUp() {
  let now = 0;
  const stall = new DiskStall({ now: () => now } as Clock);
  const pass = (milliseconds: number, flush: ((waited: number) => number) | null): boolean => {
    for (let waited = 100; waited <= milliseconds; waited += 100) {
      now += 100;
      if (flush !== null) stall.heard(PEER, flush(waited));
    }
    stall.review();
    return stall.isStalled;
  };
  return { pass, stall };
}

describe('a disk', () => {
  it('is stalled each time that a write takes 500 ms while the disk of a peer works', () => {
    const { pass, stall } = setUp();
    for (let round = 0; round < 3; round++) {
      stall.writeStarted();
      expect([pass(400, () => 1), pass(100, () => 1)]).toEqual([false, true]);
      stall.writeEnded();
      expect(pass(100, () => 1)).toBe(false);
    }
  });

  it('is not stalled if the peer waits as long, or has not reported since', () => {
    for (const flush of [(waited: number) => waited, null]) {
      const { pass, stall } = setUp();
      pass(100, () => 1);
      stall.writeStarted();
      expect(pass(5_000, flush)).toBe(false);
    }
  });

  it('is not stalled because the process was paused', () => {
    const { pass, stall } = setUp();
    stall.writeStarted();
    pass(2_000, null);
    stall.paused();
    expect(pass(100, () => 1)).toBe(false);
  });
});
