import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { reasonOf } from '../../src/contracts/reason.ts';

it('names the causes of an error once', () => {
  const cause = new AggregateError([new Error('connect ECONNREFUSED')]);
  expect(reasonOf(new Error('fetch failed', { cause }))).toBe('fetch failed: connect ECONNREFUSED');
  const circle = new Error('again');
  circle.cause = circle;
  expect(reasonOf(circle)).toBe('again');
});

it('shows what a thrown value says, whatever it is', () => {
  expect(reasonOf({ message: 'no such customer', status: 404 })).toBe('no such customer');
  expect(reasonOf({ status: 429, body: { retry: true } })).toBe('{ status: 429, body: { retry: true } }');
  expect(reasonOf([{ field: 'cents' }])).toBe("[ { field: 'cents' } ]");
  expect(reasonOf(new URL('http://shop.test/orders'))).toBe('http://shop.test/orders');
  expect(reasonOf(runInNewContext('new Error("a", { cause: new Error("b") })'))).toBe('a: b');
});
