import { expect, it } from 'vitest';
import { repeatedCalls } from './repeated-calls.ts';

it('each call takes effect once and has one reply, with repeats, kills, moves and sleep', async () => {
  const { counts, problems } = await repeatedCalls(6_000);
  expect(problems, JSON.stringify(counts)).toEqual([]);
}, 300_000);
