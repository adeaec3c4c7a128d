import { SETTLEMENT_KIND_PARK, SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES } from '@seriatim/protocol';
import { expect, it, vi } from 'vitest';
import { fakeMessage } from '../../src/consumer/fake-message.ts';
import { isPostpone, Postpone } from '../../src/contracts/postpone.ts';
import { setUp } from './consumer-setup.ts';

it('rounds a computed delay up, and waits a second if it is over', () => {
  expect([0, -5, 1.5].map((delay) => new Postpone(delay).delayMilliseconds)).toEqual([1_000, 1_000, 2]);
});

it.each([Number.NaN, 86_400_001, '25h', '30', undefined])('refuses the delay %s', (delay) => {
  const refusal = expect.objectContaining({
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining('delay'),
  });
  const message = fakeMessage({ group: 'a', value: '' });
  expect(() => new Postpone(delay as never)).toThrow(refusal);
  expect(() => message.postpone(delay as never)).toThrow(refusal);
  expect(message.settled).toBe(false);
});

it('recognises a subclass and the class of a second copy, but not the name alone', async () => {
  vi.resetModules();
  const copy = await import('../../src/contracts/postpone.ts');
  expect(copy.Postpone).not.toBe(Postpone);
  class Throttled extends Postpone {}
  const thrown = [
    new copy.Postpone(1),
    new Throttled('24h'),
    Object.assign(new Error(), { name: 'Postpone' }),
    null,
  ];
  expect(thrown.map(isPostpone)).toEqual([true, true, false, false]);
});

it('sends a postponement with its delay and its reason', async () => {
  const { clock, subscriptions, consumer, publish } = setUp(1);
  publish(1, 1);
  const member = consumer();
  const handler = vi.fn().mockRejectedValueOnce(new Postpone('5s', '429'));
  const running = member.run(handler);
  await clock.pass(4_900);
  expect(subscriptions.rows).toMatchObject([
    { kind: SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES, milliseconds: 5_000, reason: '429' },
  ]);
  await clock.pass(500);
  expect(handler).toHaveBeenCalledTimes(2);
  await clock.until(Promise.all([member.close(), running]));
});

it('parks a group with a reason', async () => {
  const { clock, subscriptions, consumer, publish } = setUp(1);
  publish(1, 1);
  const member = consumer();
  const running = member.run((message) => void message.park('bad state'));
  await clock.pass(500);
  expect(subscriptions.rows).toMatchObject([{ kind: SETTLEMENT_KIND_PARK, reason: 'bad state' }]);
  await clock.until(Promise.all([member.close(), running]));
});

it.each([[undefined], [null], [{ cause: 1, keepFailures: undefined }]])(
  'keeps the failures and the whole task with the options %j',
  (options) => {
    const postponement = new Postpone(1, new Postpone(1), options as never);
    expect(postponement).toMatchObject({ keepFailures: true, whole: true });
  },
);

it.each([
  [{ keepFailures: false }, undefined, 'in the place of the reason'],
  ['x', true, 'an object'],
  ['x', { whole: 'perhaps' }, 'whole'],
  ['x', { keepFailure: false }, 'keepFailure'],
])('refuses the reason %j with the options %j', (reason, options, text) => {
  const refusal = expect.objectContaining({
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining(text),
  });
  const message = fakeMessage({ group: 'a', value: '' });
  expect(() => new Postpone(1, reason, options as never)).toThrow(refusal);
  expect(() => message.postpone(1, reason, options as never)).toThrow(refusal);
  expect(message.settled).toBe(false);
});
