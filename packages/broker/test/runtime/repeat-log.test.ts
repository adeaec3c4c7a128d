import { expect, test } from 'vitest';
import { REPEAT_MILLISECONDS, RepeatLog } from '../../src/runtime/repeat-log.ts';

test('a repeated event is logged at once, then seldom, with how often it happened', () => {
  const lines: unknown[] = [];
  let now = 0;
  const log = new RepeatLog(
    (event, fields) => lines.push([event, fields]),
    () => now,
  );
  for (let count = 0; count < 1_000; count++) log.note('a', 'away', { peer: 2 });
  log.note('b', 'away', { peer: 3 });
  now = REPEAT_MILLISECONDS;
  log.note('a', 'away', { peer: 2 });
  expect(lines).toEqual([
    ['away', { peer: 2 }],
    ['away', { peer: 3 }],
    ['away', { peer: 2, leftOut: 999 }],
  ]);
});

test('things that are all different are remembered up to a limit', () => {
  let lines = 0;
  const log = new RepeatLog(
    () => lines++,
    () => 0,
  );
  for (let count = 0; count < 10_000; count++) log.note(String(count), 'away', {});
  log.note('9999', 'away', {});
  expect(lines).toBe(10_000);
});
