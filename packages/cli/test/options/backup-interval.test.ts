import { expect, it } from 'vitest';
import { backupInterval, expectedInterval } from '../../src/options/backup-interval.ts';

it.each([
  ['3600', 'needs a unit'],
  ['5ms', 'at least 1s'],
  ['0s', 'longer than 0'],
  ['25d', 'about 24 days'],
  ['never', 'not a time'],
])('refuses the interval %s', (text, message) => {
  expect(() => backupInterval(text)).toThrow(message);
});

it('reads an expected interval, or its end', () => {
  expect(['1s', '5m', 'never'].map(expectedInterval)).toEqual([1_000, 300_000, 0]);
});

it('lets the cluster expect a monthly job, and takes no zero for `never`', () => {
  expect(expectedInterval('31d')).toBe(31 * 86_400_000);
  expect(() => expectedInterval('0s')).toThrow('at least 1s');
});
