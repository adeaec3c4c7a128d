import type { Index, SnapshotMeta, Term } from '@seriatim/raft';
import { describe, expect, it } from 'vitest';
import { inTurns, loadImage } from '../src/load-image.ts';
import type { Clock, LogStore, ShardId, StateMachine } from '../src/ports.ts';

/** Each look at the clock is a millisecond after the one before. */
class BusyClock implements Clock {
  turns = 0;
  #now = 0;
  now(): number {
    return this.#now++;
  }
  wallTime(): number {
    return 0;
  }
  after(): () => void {
    return () => {};
  }
  soon(run: () => void): void {
    this.turns++;
    setImmediate(run);
  }
}

const meta: SnapshotMeta = {
  index: 7 as Index,
  term: 1 as Term,
  configuration: { voters: [], outgoing: [], learners: [], learnersNext: [] },
};
const CHUNKS = 100;
const store = {
  image: async () => ({
    meta,
    chunks: (async function* () {
      for (let at = 0; at < CHUNKS; at++) yield Uint8Array.of(at);
    })(),
  }),
} as unknown as LogStore;

function machine(): StateMachine & { readonly read: number[]; state: string } {
  const read: number[] = [];
  const holder = {
    read,
    state: 'old',
    *restoreInSteps(chunks: Iterable<Uint8Array>) {
      for (const chunk of chunks) {
        read.push(chunk[0] ?? -1);
        yield;
      }
      holder.state = 'new';
    },
  };
  return holder as unknown as StateMachine & typeof holder;
}

describe('loading an image', () => {
  it('gives other events their turn after a few milliseconds', async () => {
    const clock = new BusyClock();
    const stateMachine = machine();
    await loadImage({ store, clock }, { shard: 1 as ShardId, stateMachine }, meta, () => true);
    expect(stateMachine.read).toEqual(Array.from({ length: CHUNKS }, (_, at) => at));
    expect(stateMachine.state).toBe('new');
    expect(clock.turns).toBeGreaterThanOrEqual(CHUNKS / 5);
    expect(clock.turns).toBeLessThan(CHUNKS);
  });

  it('leaves the state as it was when the replica is closed meanwhile', async () => {
    const stateMachine = machine();
    const isWanted = (): boolean => stateMachine.read.length < 50;
    const spec = { shard: 1 as ShardId, stateMachine };
    await loadImage({ store, clock: new BusyClock() }, spec, meta, isWanted);
    expect(stateMachine.state).toBe('old');
    expect(stateMachine.read.length).toBeLessThanOrEqual(51);
  });

  it.each([
    { perStep: 1, aheadMax: 32, readings: 1 },
    { perStep: 100, aheadMax: 128, readings: 2 },
  ])('reads little ahead of steps that take $perStep chunks', async ({ perStep, aheadMax, readings }) => {
    const seen = { read: 0, taken: 0, aheadMax: 0, readings: 0 };
    const chunk = new Uint8Array(65_536);
    async function* chunks(): AsyncGenerator<Uint8Array> {
      try {
        for (seen.read = 1; seen.read <= 1_000; seen.read++) yield chunk;
      } finally {
        seen.readings++;
      }
    }
    function* restoreInSteps(given: Iterable<Uint8Array>): Generator<void> {
      seen.taken = 0;
      for (const _ of given) {
        seen.aheadMax = Math.max(seen.aheadMax, seen.read - seen.taken);
        if (++seen.taken % perStep === 0) yield;
      }
    }
    const large = { ...store, image: async () => ({ meta, chunks: chunks() }) };
    const spec = { shard: 1 as ShardId, stateMachine: { ...machine(), restoreInSteps } };
    await loadImage({ store: large, clock: new BusyClock() }, spec, meta, () => true);
    expect(seen).toMatchObject({ taken: 1_000, aheadMax, readings });
  });

  it('refuses an image of another index', async () => {
    const other = { ...meta, index: 8 as Index };
    const spec = { shard: 1 as ShardId, stateMachine: machine() };
    const loaded = loadImage({ store, clock: new BusyClock() }, spec, other, () => true);
    await expect(loaded).rejects.toThrow('an image at index 8 of term 1 was expected, found one at index 7');
  });

  it('does not wait between items that are quick', async () => {
    const clock = new BusyClock();
    clock.now = () => 0;
    const taken: number[] = [];
    for await (const item of inTurns([1, 2, 3], clock)) taken.push(item);
    expect([taken, clock.turns]).toEqual([[1, 2, 3], 0]);
  });
});
