/** A handler's timers lie in the partition of the route, while an earlier stay still delivers. */
import { expect, it, vi } from 'vitest';
import { HandlerTimers } from '../../../../src/partition/leader/dispatch/timers/handler-timers.ts';
import { FiredTimerCleaner } from '../../../../src/partition/leader/timers/fired-timer-cleaner.ts';
import { RealClock } from '../../../../src/runtime/real-clock.ts';
import { Scope } from '../../../../src/runtime/tasks/scope.ts';

const [GROUP, KEY] = [0, 1];
const origin = { subscription: 1, generation: 1, first: 1, last: 1, inOrder: true };
const FIRED = { name: 't', due: 5, message: new Uint8Array(0), origin, fired: { sequence: 2, offset: 1 } };
const clock = { now: () => 0, wallTime: () => 0 };

it('keeps a timer fired whose send is confirmed after it has fired', async () => {
  const timers = new HandlerTimers({
    applied: { id: 1, generation: 1 },
    askHandlerTimers: async () => [FIRED],
    clock,
    outboxes: { hasUnsentTimers: () => false },
    progress: { effects: { add() {}, source: 's' } },
    settings: () => ({ timersInOrder: true }),
    state: { former: new Set([GROUP]), lastSequenceOf: () => 2, nameOf: () => 'g' },
    topic: 1,
  });
  timers.change(KEY, [{ name: 't', cancel: false, afterMs: 0, atMs: 5, message: null, origin }]);
  await timers.fetch(KEY);
  timers.confirmed(KEY);
  expect(timers.of(KEY)).toBeUndefined();
  await timers.fetch(KEY);
  expect(timers.of(KEY)).toEqual([FIRED]);
});

it.each([
  ['unsettled', 0],
  ['settled', 1],
])('removes a fired timer only after the earlier stay, which is %s', async (remainder, removals) => {
  const appendNow = vi.fn(async () => {});
  const settledHere = { id: 1, generation: 1, floor: 9, rows: { find: () => -1, flagsOf: () => 0 } };
  const cleaner = new FiredTimerCleaner({
    appender: { appendNow, isClosing: () => false, timers: { isChanging: () => false } },
    clock,
    definitions: { subscriptionById: () => ({ ready: true, generation: 1 }) },
    movesOf: () => ({ remainders: async () => [remainder] }),
    state: {
      nameOf: () => 'g',
      routeEpochOf: () => 2,
      names: { has: () => true, view: () => Buffer.from('g') },
      records: { lastOffset: () => 3, routeEpoch: () => 2, stays: () => [{ partition: 0, routeEpoch: 1 }] },
      subscriptions: new Map([[1, settledHere]]),
      timers: { of: () => [FIRED], phaseOf: () => 0, weightOf: () => 1, withFired: new Set([GROUP]) },
    },
    term: new Scope(new RealClock()),
  });
  await cleaner.round.runIfIdle();
  expect(appendNow).toHaveBeenCalledTimes(removals);
});
