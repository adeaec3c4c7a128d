import { expect, it } from 'vitest';
import { CreditAccount } from '../../src/consumer/credit.ts';
import { RetryLimit } from '../../src/consumer/retry-limit.ts';

function limited(retries: number) {
  const clock = { time: 0, now: () => clock.time };
  const limit = new RetryLimit(clock);
  limit.ended(1_000);
  for (let left = retries; left > 0; left--) limit.came();
  return { clock, limit };
}

it('sets no limit after quick failures, or for a single handler', () => {
  const limit = new RetryLimit({ now: () => 0 });
  limit.ended(999);
  expect([limit.wanted(16), limited(1).limit.wanted(1)]).toEqual([Infinity, Infinity]);
});

it('lasts while retries hang, and lets one more come each minute', () => {
  const { clock, limit } = limited(12);
  clock.time = 59_999;
  expect(limit.wanted(16)).toBe(0);
  clock.time = 60_000;
  limit.ended(1);
  expect(limit.wanted(16)).toBe(1);
  limit.came();
  expect(limit.wanted(16)).toBe(0);
});

it('ends with a quick attempt, a minute after the last slow one', () => {
  const { clock, limit } = limited(0);
  clock.time = 59_999;
  limit.ended(1);
  expect(limit.wanted(16)).toBe(12);
  clock.time = 60_000;
  limit.ended(1);
  expect(limit.wanted(16)).toBe(Infinity);
});

it('gives a new stream credit only once it is attached', () => {
  const account = new CreditAccount({ demand: { messages: 4, retries: () => 2 }, bytes: 1_000, streams: 1 });
  expect([account.grant().messages, account.retriesBelow]).toEqual([0, 0]);
  account.attached();
  expect([account.due, account.grant().messages, account.retriesBelow]).toEqual([true, 4, 3]);
});
