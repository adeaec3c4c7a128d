import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ClientPresence } from '../../src/server/client-presence.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function setUp() {
  const pings: (() => void)[] = [];
  const clock = { time: 0, now: () => clock.time, soon: (run) => setImmediate(run) };
  const presence = new ClientPresence({ destroyed: false, ping: (answered) => pings.push(answered) }, clock);
  const passed: string[] = [];
  return {
    clock,
    pings,
    passed,
    act: (name: string, arrivedAt = clock.time) =>
      presence.hear(arrivedAt, 2_000).then((isHeard) => passed.push(isHeard ? name : 'refused')),
    send: (name: string, time = 10_000) =>
      presence.beforeSend(clock.time + time)?.then(() => passed.push(name)) ?? passed.push(name),
    answer: () => {
      pings.shift()?.();
      return vi.advanceTimersByTimeAsync(1);
    },
  };
}

it('an action waits for a ping that left after it had arrived', async () => {
  const { act, answer, clock, passed } = setUp();
  act('first');
  clock.time++;
  act('second');
  await answer();
  expect(passed).toEqual(['first']);
  await answer();
  expect(passed).toEqual(['first', 'second']);
});

it('an answer from before a pause is not enough, but a slow round trip is', async () => {
  const { act, answer, clock, passed, send } = setUp();
  act('action');
  send('send');
  clock.time += 5_000;
  await answer();
  expect(passed).toEqual([]);
  clock.time += 5_000;
  await answer();
  expect(passed).toEqual(['action', 'send']);
});

it('sends wait in their order, and only after a quiet second', async () => {
  const { answer, clock, passed, pings, send } = setUp();
  for (const name of 'ab') send(name);
  expect([passed, pings.length]).toEqual([[], 1]);
  await answer();
  for (const name of 'cdefgh') {
    clock.time += 400;
    send(name);
    expect(passed.at(-1)).toBe(name);
    await answer();
  }
  clock.time += 1_001;
  send('i');
  expect(passed.join('')).toBe('abcdefgh');
});

it.each([
  [10_000, 500],
  [400, 100],
])('without an answer, a send that has %i ms goes on after %i', async (time, wait) => {
  const { passed, send } = setUp();
  send('a', time);
  await vi.advanceTimersByTimeAsync(wait - 1);
  expect(passed).toEqual([]);
  await vi.advanceTimersByTimeAsync(1);
  expect(passed).toEqual(['a']);
});

it('a send with little time overtakes no earlier one', async () => {
  const { passed, send } = setUp();
  send('a');
  send('b', 400);
  send('c');
  await vi.advanceTimersByTimeAsync(100);
  expect(passed).toEqual(['a', 'b']);
});

it('a later stage of an action does not rely on a ping from before a pause', async () => {
  const { act, answer, clock, passed, send } = setUp();
  act('first stage');
  await answer();
  clock.time += 600;
  send('send');
  clock.time += 5_000;
  act('second stage', 0);
  await answer();
  await vi.advanceTimersByTimeAsync(2_000);
  expect(passed).toEqual(['first stage', 'send', 'refused']);
});
