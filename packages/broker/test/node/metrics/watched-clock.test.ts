import type { Clock } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { THIS_PROCESS, WatchedClock } from '../../../src/node/metrics/watched-clock.ts';
import { timeSlices } from '../../../src/runtime/time-slices.ts';

/** An event loop by hand, with a watched clock on it. */
class Loop {
  readonly stalls: string[] = [];
  readonly timers: (() => void)[] = [];
  readonly soon: (() => void)[] = [];
  readonly clock: WatchedClock;
  readonly #afterCallback: (() => void)[] = [];
  #time = 0;
  #cpu = 0;

  constructor() {
    const machine: Clock = {
      now: () => this.#time,
      wallTime: () => this.#time,
      after: (_milliseconds, run) => {
        this.timers.push(run);
        return () => {};
      },
      soon: (run) => this.soon.push(run),
    };
    const watched = {
      cpuMilliseconds: () => this.#cpu,
      afterCallback: (run: () => void) => this.#afterCallback.push(run),
    };
    this.clock = new WatchedClock(machine, watched, (kind, time) => this.stalls.push(`${kind} ${time}`));
  }

  spend(milliseconds: number, cpuMilliseconds = milliseconds): void {
    this.#time += milliseconds;
    this.#cpu += cpuMilliseconds;
  }

  event(run: () => void): void {
    run();
    for (const end of this.#afterCallback.splice(0)) end();
  }

  /** An event that does marked work. */
  work(kind: Parameters<WatchedClock['work']['begin']>[0], milliseconds: number, cpu = milliseconds): void {
    this.event(() => {
      this.clock.work.begin(kind);
      this.spend(milliseconds, cpu);
    });
  }

  turn(): void {
    for (const run of this.timers.splice(0)) this.event(run);
    for (const run of this.soon.splice(0)) this.event(run);
  }
}

/** The stalls that are found if `block` runs while two timers are due. */
function stallsOf(block: (loop: Loop) => void, nextTurn: (loop: Loop) => void = () => {}): string[] {
  const loop = new Loop();
  for (const _ of [1, 2]) loop.clock.after(0, () => {});
  block(loop);
  loop.turn();
  nextTurn(loop);
  loop.turn();
  return loop.stalls;
}

test('counts a stall once, from 50 ms on', () => {
  expect(stallsOf((loop) => loop.work('timers', 49))).toEqual([]);
  expect(stallsOf((loop) => loop.work('timers', 50))).toEqual(['timers 50']);
});

test('names the kind that took the most time, and not the last one', () => {
  const found = stallsOf((loop) => {
    loop.work('images', 30);
    loop.work('requests', 40);
    loop.work('images', 30);
    loop.work('admin', 10);
  });
  expect(found).toEqual(['images 110']);
});

test('does not blame marked work for an event without a mark', () => {
  const found = stallsOf((loop) => {
    loop.work('backup', 20);
    loop.event(() => loop.spend(80));
  });
  expect(found).toEqual(['other 100']);
});

test('does not blame marked work while the process did not run', () => {
  expect(stallsOf((loop) => loop.work('requests', 1_000, 499))).toEqual(['no-cpu 1000']);
  expect(stallsOf((loop) => loop.work('requests', 1_000, 500))).toEqual(['requests 1000']);
});

test('blames the collections within the stall, also if it hears of them a turn later', () => {
  const withCollection = (start: number): string[] =>
    stallsOf(
      (loop) => loop.work('applying', 100),
      (loop) => loop.clock.collected(start, 60),
    );
  expect([withCollection(20), withCollection(-20)]).toEqual([['garbage-collection 100'], ['applying 100']]);
});

test('sees a timer that runs for long, and forgets the work and CPU time before it', () => {
  const loop = new Loop();
  const fire = (run: () => void): void => {
    loop.clock.after(0, run);
    for (const _ of [1, 2]) loop.turn();
  };
  fire(() => loop.work('sleep', 300));
  fire(() => loop.work('replication', 60));
  fire(() => loop.spend(60, 0));
  expect(loop.stalls).toEqual(['sleep 300', 'replication 60', 'no-cpu 60']);
});

test('adds up short timers that are due together', () => {
  const loop = new Loop();
  for (let timer = 0; timer < 8; timer++) loop.clock.after(10, () => loop.work('sleep', 40));
  loop.spend(10, 0);
  for (const _ of [1, 2]) loop.turn();
  expect(loop.stalls).toEqual(Array(4).fill('sleep 80'));
});

test('does not add up short timers that did not wait for each other', () => {
  const loop = new Loop();
  const fire = (run: () => void): void => {
    loop.clock.after(10, run);
    loop.spend(10, 0);
    for (const _ of [1, 2]) loop.turn();
  };
  for (const _ of [1, 2, 3]) fire(() => loop.work('sleep', 40));
  fire(() => loop.spend(60, 0));
  expect(loop.stalls).toEqual(['no-cpu 60']);
});

test('takes no wait for a stall, and plans no event of its own', () => {
  const loop = new Loop();
  loop.clock.after(5_000, () => loop.work('replication', 1));
  loop.spend(5_001, 0);
  loop.timers.shift()?.();
  expect([loop.stalls, loop.timers, loop.soon]).toEqual([[], [], []]);
});

test('a walk keeps its mark in a later turn', async () => {
  const loop = new Loop();
  let next = Promise.resolve();
  loop.event(() => {
    loop.clock.work.begin('sleep');
    next = timeSlices(loop.clock).next();
  });
  expect(loop.clock.work.current).toBe('other');
  loop.soon.shift()?.();
  await next;
  expect(loop.clock.work.current).toBe('sleep');
});

test('in a real process, a mark ends after the promise reactions and before the next event', async () => {
  const order: string[] = [];
  setImmediate(async () => {
    THIS_PROCESS.afterCallback(() => order.push('end'));
    for (const _ of [1, 2, 3]) await null;
    order.push('reaction');
  });
  await new Promise((resolve) => setImmediate(() => resolve(order.push('next event'))));
  expect(order).toEqual(['reaction', 'end', 'next event']);
});
