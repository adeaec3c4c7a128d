import { describe, expect, it } from 'vitest';
import { DiskStall } from '../src/disk-stall.ts';
import type { Clock, NodeId } from '../src/ports.ts';

const PEER = 2 as NodeId;

/** `pass` lets time pass, in which the peer reports `flush(waited)` every 100 ms. */
function setUp() {
  let now = 0;
  const stall = new DiskStall({ now: () => now } as Clock);
  const pass = (milliseconds: number, flush: ((waited: number) => number) | null): string => {
    for (let waited = 100; waited <= milliseconds; waited += 100) {
      now += 100;
      if (flush !== null) stall.heard(PEER, flush(waited));
    }
    stall.review();
    return stall.health;
  };
  return { pass, stall };
}

describe('a disk', () => {
  it('is slow after 500 ms and stalled after 1 s, each time that the disk of a peer works', () => {
    const { pass, stall } = setUp();
    for (let round = 0; round < 3; round++) {
      stall.writeStarted();
      const healths = [400, 100, 400, 100].map((milliseconds) => pass(milliseconds, () => 1));
      expect(healths).toEqual(['well', 'slow', 'slow', 'stalled']);
      stall.writeEnded();
      expect(pass(100, () => 1)).toBe('well');
    }
  });

  it('is only slow while its writes end, however long they wait in line', () => {
    const { pass, stall } = setUp();
    for (let write = 0; write < 5; write++) stall.writeStarted();
    for (let write = 0; write < 5; write++) {
      expect(pass(900, () => 1)).toBe('slow');
      stall.writeEnded();
    }
  });

  it('is well again when the peer turns out to wait as long', () => {
    const { pass, stall } = setUp();
    stall.writeStarted();
    expect([pass(1_000, () => 1), pass(100, () => 1_000)]).toEqual(['stalled', 'well']);
  });

  it('is not stalled if the peer waits as long, or has not reported since', () => {
    for (const flush of [(waited: number) => waited, null]) {
      const { pass, stall } = setUp();
      pass(100, () => 1);
      stall.writeStarted();
      expect(pass(5_000, flush)).toBe('well');
    }
  });

  it('is not stalled because the process was paused', () => {
    const { pass, stall } = setUp();
    stall.writeStarted();
    pass(2_000, null);
    stall.paused();
    expect(pass(100, () => 1)).toBe('well');
  });
});
