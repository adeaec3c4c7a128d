import {
  SETTLEMENT_KIND_NACK,
  SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES,
  SETTLEMENT_KIND_REJECT,
} from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { signalIn, unwrapped } from '../../src/consumer/wrapped-signals.ts';
import { Postpone } from '../../src/contracts/postpone.ts';
import { RejectMessage } from '../../src/contracts/reject-message.ts';
import { setUp } from './consumer-setup.ts';

const reject = new RejectMessage('no way');
const short = new Postpone('5s', 'not now');
const long = new Postpone('1h', 'much later');
const wrap = (cause: unknown): Error => new Error('outer', { cause });
const all = (...errors: unknown[]): Error => new AggregateError(errors);

it.each([
  ['a cause', wrap(wrap(reject)), reject],
  ['a cause in an aggregate', all(wrap(short)), short],
  ['the longest delay', all(short, long, short), long],
  ['a rejection beside a postponement', all(long, reject, short), reject],
  ['nothing beside another error', all(short, new Error('a bug')), undefined],
  ['nothing in an empty aggregate', all(), undefined],
  ['nothing in a value that is no error', { cause: reject }, undefined],
])('finds %s', (_what, thrown, expected) => {
  expect(signalIn(thrown)).toBe(expected);
});

it('keeps the failures if any wrapped postponement asks for that', () => {
  const keeping = new Postpone('1s', 'rate limit');
  const forgetting = new Postpone('1h', 'much later', { keepFailures: false });
  expect(
    [wrap(keeping), all(keeping, forgetting), all(forgetting, keeping), wrap(forgetting)].map(unwrapped),
  ).toMatchObject([
    { delayMilliseconds: 1_000, keepFailures: true },
    { delayMilliseconds: 3_600_000, keepFailures: true },
    { delayMilliseconds: 3_600_000, keepFailures: true },
    { delayMilliseconds: 3_600_000, keepFailures: false },
  ]);
});

it('takes the outer one of two signals', () => {
  const outer = new Postpone('1s', '', { cause: reject });
  expect(signalIn(wrap(outer))).toBe(outer);
});

it('survives a circle of causes, and a getter that throws', () => {
  const circle = new AggregateError([]);
  circle.errors.push(circle, wrap(circle));
  const hostile = Object.defineProperty(new Error(), 'cause', {
    get: () => {
      throw new Error('no cause');
    },
  });
  expect([signalIn(circle), signalIn(hostile)]).toEqual([undefined, undefined]);
});

const throwing = {
  synchronous: (error: Error): void => {
    throw error;
  },
  asynchronous: (error: Error): Promise<void> => Promise.reject(error),
};

it.each(
  Object.entries(throwing).flatMap(([how, fail]) => [
    { how, fail, error: wrap(reject), row: { kind: SETTLEMENT_KIND_REJECT, reason: 'outer: no way' } },
    {
      how,
      fail,
      error: wrap(short),
      row: {
        kind: SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES,
        milliseconds: 5_000,
        reason: 'outer: not now',
      },
    },
    {
      how,
      fail,
      error: wrap(new Error('a bug')),
      row: { kind: SETTLEMENT_KIND_NACK, reason: 'outer: a bug' },
    },
  ]),
)('settles $row.reason of a $how handler', async ({ fail, error, row }) => {
  const { clock, subscriptions, consumer, publish } = setUp(1);
  publish(1, 1);
  const member = consumer();
  const running = member.run(() => fail(error));
  await clock.pass(500);
  expect(subscriptions.rows[0]).toMatchObject(row);
  await clock.until(Promise.all([member.close(), running]));
});
