import { expect, it } from 'vitest';
import { Attempts, attemptHeader, GIVEN_UP_MAX } from '../src/attempts.ts';

it('names an attempt that was given up until a call that has named it succeeds', () => {
  const attempts = new Attempts('c');
  const [first, second] = [attempts.begin('A'), attempts.begin('A')];
  attempts.giveUp('A', first);
  const repeat = attempts.begin('A');
  attempts.giveUp('A', second);
  attempts.succeed('A', repeat);
  expect([repeat, attempts.begin('A'), attempts.begin('B')].map(attemptHeader)).toEqual([
    'c 3 1',
    'c 4 2',
    'c 5',
  ]);
});

it('forgets the oldest attempts beyond its limit', () => {
  const attempts = new Attempts('c');
  for (let count = 0; count <= GIVEN_UP_MAX; count++) attempts.giveUp('A', attempts.begin('A'));
  expect(attempts.begin('A').givenUp).toEqual(Array.from({ length: GIVEN_UP_MAX }, (_, at) => at + 2));
});
