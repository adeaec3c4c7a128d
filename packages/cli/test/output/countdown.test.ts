import { PassThrough } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { askWithCountdown } from '../../src/output/countdown.ts';
import { Sink } from '../sink.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] }));
afterEach(() => void vi.useRealTimers());

async function ask(typed: string) {
  const [input, output] = [new PassThrough(), new Sink()];
  const answer = askWithCountdown('Continue? ', input, output);
  while (!output.text.includes('Continue?')) await turn();
  input.write(typed);
  await turn();
  return { answer, output };
}

it('counts down from 10 s, and then agrees', async () => {
  const { answer, output } = await ask('');
  expect(output.text).toContain('Enter cancels. If you press no key, this goes on in 10 s.');
  vi.advanceTimersByTime(9_999);
  expect(await Promise.race([answer, turn('waits')])).toBe('waits');
  expect(output.text.match(/\d+(?= s\. Continue)/g)?.join()).toBe('10,9,8,7,6,5,4,3,2,1');
  vi.advanceTimersByTime(1);
  expect([await answer, vi.getTimerCount()]).toEqual(['yes', 0]);
});

it.each([
  ['y', 'y\r', 'y'],
  ['no', 'no\r', 'no'],
  ['Enter', '\r', ''],
  ['Ctrl-C', '\x03', ''],
  ['y and Ctrl-C', 'y\x03', ''],
  ['Ctrl-D', '\x04', ''],
])('ends at once after %s', async (_name, typed, expected) => {
  const { answer } = await ask(typed);
  expect([await answer, vi.getTimerCount()]).toEqual([expected, 0]);
});

it.each([
  ['n', 'n'],
  [' ', ' '],
])('does not agree if %j still lacks its Enter at the end', async (typed, expected) => {
  const { answer } = await ask(typed);
  vi.advanceTimersByTime(10_000);
  expect(await answer).toBe(expected);
});
