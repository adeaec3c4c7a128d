import { expect, test } from 'vitest';
import { ManualClock } from '../../../testkit/test/support/manual-clock.ts';
import { FloodingAddresses } from '../../src/server/cancel-budget.ts';

test('an address waits only after two of its connections were retired within a second', () => {
  const clock = new ManualClock();
  const addresses = new FloodingAddresses(clock);
  addresses.retired('a');
  clock.advance(1_000);
  addresses.retired('a');
  expect(addresses.nextTurn('a')).toBe(0);
  addresses.retired('a');
  expect(['a', 'b', 'a', 'a'].map((address) => addresses.nextTurn(address))).toEqual([250, 0, 500, 500]);
  clock.advance(10_000);
  expect(['a', 'a'].map((address) => addresses.nextTurn(address))).toEqual([0, 0]);
});
