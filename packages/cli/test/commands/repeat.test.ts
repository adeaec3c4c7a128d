import { getEventListeners } from 'node:events';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { repeat } from '../../src/commands/repeat.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Repeats every 100 s. A run takes its number of seconds, or fails. The last one is interrupted. */
async function play(runs: readonly (number | 'fails')[]) {
  const stopping = new AbortController();
  const { signal } = stopping;
  const [starts, failures, zero] = [[] as number[], [] as unknown[], performance.now()];
  let leftOver = 0;
  const task = async (): Promise<void> => {
    const run = runs[starts.length];
    starts.push(Math.round((performance.now() - zero) / 1_000));
    leftOver += getEventListeners(signal, 'abort').length + vi.getTimerCount();
    if (run === undefined) stopping.abort();
    if (typeof run !== 'number') throw new Error('failed');
    await new Promise((resolve) => setTimeout(resolve, run * 1_000));
  };
  const ended = repeat(task, { everyMilliseconds: 100_000, signal, onFailure: (one) => failures.push(one) });
  await Promise.all([ended, vi.runAllTimersAsync()]);
  return { starts, failures: failures.length, leftOver };
}

it('keeps the interval, waits for a long run, and makes up for no missed one', async () => {
  expect(await play([10, 350, 10])).toEqual({ starts: [0, 100, 450, 550], failures: 0, leftOver: 0 });
});

it('retries sooner than the interval, with pauses that grow until a success', async () => {
  const played = await play(['fails', 'fails', 'fails', 'fails', 1, 'fails']);
  expect(played).toEqual({ starts: [0, 15, 45, 105, 205, 305, 320], failures: 5, leftOver: 0 });
});

it('ends in the middle of a pause', async () => {
  const stopping = new AbortController();
  const task = vi.fn(async () => {});
  const ended = repeat(task, { everyMilliseconds: 1_000, signal: stopping.signal, onFailure: () => {} });
  await vi.advanceTimersByTimeAsync(500);
  stopping.abort();
  await ended;
  expect([task.mock.calls.length, vi.getTimerCount()]).toEqual([1, 0]);
});
