import { expect, test } from 'vitest';
import { type Charge, RewriteBudget } from '../../../../src/partition/leader/append/rewrite-budget.ts';
import type { GroupNumber } from '../../../../src/partition/state/group-key.ts';

/** Asks for 5,000 groups of each size, the longest lists first. */
function flood(budget: RewriteBudget): Charge[] {
  return [300, 100, 30, 10].flatMap((listWeight) =>
    Array.from({ length: 5_000 }, (_, at) => (listWeight * 5_000 + at) as GroupNumber).flatMap(
      (group) => budget.take(group, listWeight) ?? [],
    ),
  );
}

test('bounds the work in flight when lists of all sizes use their reserves', () => {
  const weight = flood(new RewriteBudget()).reduce((sum, charge) => sum + charge.weight, 0);
  expect(weight).toBeGreaterThanOrEqual(32_768 + 3 * 8_192);
  expect(weight).toBeLessThan(2 * 32_768);
});

test('the same runs fit again when all charges are given back', () => {
  const budget = new RewriteBudget();
  const charges = flood(budget);
  expect(flood(budget)).toEqual([]);
  for (const charge of charges) budget.giveBack(charge);
  expect(flood(budget)).toEqual(charges);
});
