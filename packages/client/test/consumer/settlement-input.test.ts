import { expect, it } from 'vitest';
import { reasonOf } from '../../src/consumer/settlement-input.ts';

it('names the causes of an error once', () => {
  const cause = new AggregateError([new Error('connect ECONNREFUSED')]);
  expect(reasonOf(new Error('fetch failed', { cause }))).toBe('fetch failed: connect ECONNREFUSED');
  const circle = new Error('again');
  circle.cause = circle;
  expect(reasonOf(circle)).toBe('again');
});
