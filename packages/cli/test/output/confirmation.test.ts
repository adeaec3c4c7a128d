import { PassThrough } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { askLine } from '../../src/output/confirmation.ts';
import { Sink } from '../sink.ts';

it.each([
  ['y', 'y\r', 'y'],
  ['no', 'no\r', 'no'],
  ['Enter', '\r', ''],
  ['Ctrl-C', '\x03', ''],
  ['y and Ctrl-C', 'y\x03', ''],
  ['Ctrl-D', '\x04', ''],
])('waits without a limit, and ends after %s', async (_name, typed, expected) => {
  vi.useFakeTimers({ toFake: ['setInterval', 'setTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const [input, output] = [new PassThrough(), new Sink()];
  const answer = askLine('Continue? ', input, output);
  while (!output.text.includes('Continue?')) await turn();
  vi.advanceTimersByTime(86_400_000);
  expect(await Promise.race([answer, turn('waits')])).toBe('waits');
  input.write(typed);
  expect(await answer).toBe(expected);
});
