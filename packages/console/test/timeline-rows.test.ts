import { expect, it } from 'vitest';
import { partsBySequence } from '../src/timeline-rows.ts';

const record = (sequence: number, messages: number, replies: number[], timers: number[] = []) =>
  ({
    sequence,
    messages,
    replies: replies.map((to) => ({ sequence: to })),
    timers: timers.map((of) => ({ sequence: of })),
  }) as never;

const shown = (sequences: number[], records: never[]): string[][] =>
  [...partsBySequence(sequences, records).values()].map((parts) =>
    parts.map(({ isLast, isRepeat, reply, timers }) =>
      [isLast && 'last', isRepeat && 'repeat', reply && 'reply', ...timers.map(() => 'timer')]
        .filter(Boolean)
        .join(' '),
    ),
  );

it('leaves replies and timers at their messages if a commit reaches beyond the page', () => {
  expect(shown([3, 4, 5], [record(9, 8, [3], [4, 0])])).toEqual([['reply'], ['timer'], ['last timer']]);
});

it('is uncertain about the messages before the first sign of a commit with an unknown beginning', () => {
  const uncertain = (one: object) =>
    [...partsBySequence([2, 3, 4], [{ ...one, hasEarlier: true } as never]).values()].map(
      ([part]) => part?.isUncertain,
    );
  expect(uncertain(record(4, 4, []))).toEqual([true, true, false]);
  expect(uncertain(record(5, 5, [], [0]))).toEqual([true, true, true]);
  expect(uncertain(record(5, 5, [3]))).toEqual([true, false, false]);
});

it('marks a step that was repeated, and shows only the first reply', () => {
  expect(shown([1, 2], [record(1, 1, [1]), record(1, 0, []), record(2, 2, [1, 2])])).toEqual([
    ['last reply', 'last', 'repeat'],
    ['last reply'],
  ]);
});
