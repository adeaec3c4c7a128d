import { SETTLEMENT_KIND_NACK, SETTLEMENT_KIND_POSTPONE, SETTLEMENT_KIND_REJECT } from '@seriatim/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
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

it.each([
  ['of an earlier release', false, [SETTLEMENT_KIND_NACK]],
  ['below feature level 8', true, [SETTLEMENT_KIND_POSTPONE, SETTLEMENT_KIND_NACK]],
])('sends a NACK with the delay to a node %s', async (_node, fillsTasks, kinds) => {
  const { clock, subscriptions, consumer, publish } = setUp(1);
  subscriptions.fillsTasks = fillsTasks;
  subscriptions.refuse = ({ kind }) => (kind === SETTLEMENT_KIND_POSTPONE ? 'UNSUPPORTED' : '');
  publish(1, 1);
  const member = consumer();
  const handler = vi.fn().mockRejectedValueOnce(new Postpone('5s', '429'));
  const running = member.run(handler);
  await clock.pass(4_900);
  expect(subscriptions.rows).toMatchObject(
    kinds.map((kind) => ({ kind, milliseconds: 5_000, reason: '429' })),
  );
  await clock.pass(500);
  expect(handler).toHaveBeenCalledTimes(2);
  await clock.until(Promise.all([member.close(), running]));
});

it.each([
  [true, { kind: SETTLEMENT_KIND_POSTPONE, milliseconds: 10_000 }],
  [false, { kind: SETTLEMENT_KIND_REJECT }],
])('replaces a PARK for a node of an earlier release; it can postpone: %s', async (fillsTasks, row) => {
  const { clock, subscriptions, consumer, publish } = setUp(1);
  subscriptions.fillsTasks = fillsTasks;
  publish(1, 1);
  const member = consumer();
  const running = member.run((message) => void message.park('bad state'));
  await clock.pass(500);
  expect(subscriptions.rows).toMatchObject([{ ...row, reason: 'bad state' }]);
  await clock.until(Promise.all([member.close(), running]));
});

it.each([
  [true, SETTLEMENT_KIND_POSTPONE],
  [false, SETTLEMENT_KIND_NACK],
])('warns once of a node that does not know keepFailures; it can postpone: %s', async (fillsTasks, kind) => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const { clock, subscriptions, consumer, publish } = setUp(1);
  subscriptions.fillsTasks = fillsTasks;
  publish(2, 2);
  const member = consumer();
  const running = member.run(() => Promise.reject(new Postpone('5s', '429', { keepFailures: true })));
  await clock.pass(500);
  expect(subscriptions.rows).toMatchObject(Array(2).fill({ kind, milliseconds: 5_000, reason: '429' }));
  expect(warn.mock.calls).toMatchObject([[expect.any(String), { code: 'SERIATIM_FAILURES_NOT_KEPT' }]]);
  await clock.until(Promise.all([member.close(), running]));
});

it('ignores an invalid keepFailures with a warning, and takes null for no options', () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  for (const options of [null, { keepFailures: 'perhaps' }])
    expect(new Postpone(1, '', options as never).keepFailures).toBe(false);
  expect(warn.mock.calls.map(([text]) => text)).toEqual([expect.stringContaining('"keepFailures"')]);
});

it.each([
  [{ keepFailures: true }, undefined, 'in the place of the reason'],
  ['x', true, 'an object'],
  ['x', { keepFailure: true }, 'the nearest known one is "keepFailures"'],
])('warns once of the reason %j with the options %j', (reason, options, text) => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  expect(new Postpone(1, new Postpone(1), { cause: 1, keepFailures: true }).keepFailures).toBe(true);
  expect(warn).not.toHaveBeenCalled();
  fakeMessage({ group: 'a', value: '' }).postpone(1, reason, options as never);
  expect(warn).toHaveBeenCalledOnce();
  expect(new Postpone(1, reason, options as never).keepFailures).toBe(false);
  expect(warn.mock.calls.map(([line]) => line)).toEqual([expect.stringContaining(text)]);
});
