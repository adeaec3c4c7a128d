import { expect, test } from 'vitest';
import { checkEmitted } from '../../src/steps/emit-checker.ts';

const [a, b] = [
  { topic: 't', group: 'a' },
  { topic: 't', group: 'b' },
];
const order = (id: number, isStored = true) => ({ id, group: 'g', targets: [a, b], isStored });
const both = (...ids: number[]) =>
  ids.flatMap((id) => [
    { ...a, id },
    { ...b, id },
  ]);

test('each emit is stored once, and in order', () => {
  const orders = [order(0), order(1)];
  checkEmitted(orders, both(0, 1));
  expect(() => checkEmitted(orders, both(0, 1, 1))).toThrow(/^stored once/);
  expect(() => checkEmitted(orders, both(1, 0))).toThrow(/^order/);
  expect(() => checkEmitted(orders, both(1))).toThrow(/^no loss/);
});

test('a message that may be lost has all of its emits, or none', () => {
  checkEmitted([order(0, false)], []);
  checkEmitted([order(0, false)], both(0));
  expect(() => checkEmitted([order(0, false)], [{ ...a, id: 0 }])).toThrow(/^no loss/);
});
