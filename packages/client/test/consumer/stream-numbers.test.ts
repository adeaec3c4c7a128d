import { expect, it } from 'vitest';
import { StreamNumbers } from '../../src/consumer/stream-numbers.ts';

function setUp() {
  const time = { now: 0 };
  const identity = { generation: 0 };
  return { time, identity, numbers: new StreamNumbers({ identity, clock: { now: () => time.now } }) };
}

it('goes on numbering after a failed question, or the answer of a node that lags', () => {
  const { numbers } = setUp();
  const given = [10, 0, 9].map((level) => {
    numbers.learn(level, 0);
    return numbers.next();
  });
  expect(given).toEqual([1, 2, 3]);
});

it("does not take the old cluster's level for that of a new one", () => {
  const { identity, numbers } = setUp();
  numbers.learn(10, 0);
  expect(numbers.next()).toBe(1);
  identity.generation = 1;
  numbers.learn(10, 0);
  expect([numbers.next(), numbers.needsLevel]).toEqual([0, true]);
  numbers.learn(10, 1);
  numbers.learn(10, 0);
  expect([numbers.next(), numbers.needsLevel]).toEqual([2, false]);
});

it('asks a cluster of a lower level once a minute', () => {
  const { time, numbers } = setUp();
  numbers.learn(9, 0);
  time.now = 59_999;
  expect(numbers.needsLevel).toBe(false);
  time.now = 60_000;
  expect(numbers.needsLevel).toBe(true);
});
