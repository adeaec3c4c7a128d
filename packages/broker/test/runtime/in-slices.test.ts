import { expect, test } from 'vitest';
import { inSlices } from '../../src/runtime/in-slices.ts';

test('a long walk pauses after each millisecond, and a short one ends at once', async () => {
  let done = 0;
  const pausedAt: number[] = [];
  const after = (_milliseconds: number, run: () => void): (() => void) => {
    pausedAt.push(done);
    run();
    return () => {};
  };
  const clock = { now: () => done / 64, after };
  function* walk(end: number): Generator<void, string> {
    for (done = 1; done < end; done++) yield;
    return 'end';
  }
  const short = inSlices(clock, walk(50));
  expect(done).toBe(50);
  await short;
  done = 0;
  expect(await inSlices(clock, walk(200))).toBe('end');
  expect(pausedAt).toEqual([64, 128, 192]);
});
