import { expect, it } from 'vitest';
import { StateCache } from '../../src/runtime/state-cache.ts';

const at = (index: number, start = 0) => ({ index, start });

it('gives a state only for its own place in the log, and never changes what it gave', () => {
  const cache = new StateCache(10_000);
  const states = cache.open();
  states.set(1, at(5), Buffer.from('first'));
  const first = states.get(1, at(5));
  states.set(1, at(6), Buffer.from('2nd'));
  expect(`${first} ${states.get(1, at(6))}`).toBe('first 2nd');
  expect(states.get(1, at(5)) ?? states.get(1, at(6, 1)) ?? cache.open().get(1, at(6))).toBeUndefined();
  states.set(1, at(7), Buffer.alloc(500, 1));
  expect(states.get(1, at(7))).toEqual(Buffer.alloc(500, 1));
  states.set(1, at(8), Buffer.alloc(10_000));
  expect(cache.usedBytes).toBe(0);
});

it('evicts the least recently used states of all subscriptions, also when it shrinks', () => {
  const cache = new StateCache(35_000);
  const tables = [0, 1, 2, 3].map(() => cache.open());
  const cached = () => tables.map((states) => states.get(1, at(1)) !== undefined);
  for (const states of tables) {
    states.set(1, at(1), Buffer.alloc(10_000));
    tables[0]?.get(1, at(1));
  }
  expect(cached()).toEqual([true, false, true, true]);
  cache.resize(15_000);
  expect(cached()).toEqual([false, false, false, true]);
  tables[3]?.clear();
  expect(cache.usedBytes).toBe(0);
});
