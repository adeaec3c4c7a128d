/** Due retries take turns with first attempts, oldest first. */
import { expect, it } from 'vitest';
import type { SubscriptionLimits } from '../../../../src/partition/leader/dispatch/limits.ts';
import { store } from '../append/appending.ts';
import type { Delivered } from './fake-consumer.ts';
import { consumer, pass, produce, subscribed, turn } from './subscribed.ts';

const FULL = { readAheadBytesMax: 10 };

/** A consumer that has the heads of these groups, and no more credit. */
async function holding(groups: readonly string[], limits: Partial<SubscriptionLimits> = {}) {
  const setup = await subscribed({ retryForMilliseconds: 60_000 }, limits);
  const send = async (names: readonly string[]): Promise<void> => {
    await store(
      setup,
      names.map((group) => ({ group, values: [':'] })),
      { id: 0, epoch: 0 },
    );
    await turn(setup);
  };
  await send(groups);
  const one = await consumer(setup, 'one', groups.length);
  /** Grants credit, and returns the groups that come for it. */
  const next = async (credit: number, settle = (message: Delivered) => one.ack(message)) => {
    one.grant(credit);
    await turn(setup);
    const { open } = one;
    for (const message of open) settle(message);
    return open.map(({ content }) => content.slice(0, -1));
  };
  return { setup, one, send, next };
}

it.each([
  ['enough memory', {}],
  ['a full read-ahead', FULL],
])('alternates, and begins with the oldest retry, with %s', async (_, limits) => {
  const { setup, one, send, next } = await holding([...'abc'], limits);
  const [a, b, c] = one.open as [Delivered, Delivered, Delivered];
  one.nack(c, 100);
  one.postpone(b, 100);
  one.nack(a, 100);
  for (const group of 'wxyz') await send([group]);
  await pass(setup, 100);
  const order: string[] = [];
  for (let left = 7; left > 0; left--) order.push(...(await next(1)));
  expect(order.join('')).toBe('awbxcyz');
});

it('lets an older retry pass one that was due earlier, and alternates within a delivery', async () => {
  const { setup, one, send, next } = await holding([...'abc']);
  for (const [at, message] of [...one.open].entries()) one.postpone(message, 300 - 100 * at);
  await send([...'wxyz']);
  for (let left = 3; left > 0; left--) await pass(setup, 100);
  expect((await next(7)).join('')).toBe('awbxcyz');
});

it.each([
  ['enough memory', {}],
  ['a read-ahead that they fill', { readAheadBytesMax: 2_000 }],
])('starves neither new work nor any of 10,000 groups that postpone, with %s', async (_, limits) => {
  const names = (prefix: string, length: number) => Array.from({ length }, (_, at) => prefix + at);
  const { setup, one, send, next } = await holding(names('old', 10_000), limits);
  const postpone = (message: Delivered) =>
    message.content.startsWith('old') ? one.postpone(message, 1_000) : one.ack(message);
  await next(0, postpone);
  await pass(setup, 1_000);
  await send(names('new', 1_000));
  const rounds: string[][] = [];
  // 22 grants give each group one turn. The oldest can be read again before the newest are delivered.
  for (let left = 23; left > 0; left--) {
    rounds.push(await next(500, postpone));
    await pass(setup, 1_000);
  }
  const isNew = (group: string): boolean => group.startsWith('new');
  expect(rounds.slice(0, 5).flat().filter(isNew)).toHaveLength(1_000);
  expect(new Set(rounds.flat()).size).toBe(11_000);
});

it('delivers a postponed head to a consumer that takes no more failed ones', async () => {
  const { setup, one, next } = await holding([...'ab'], FULL);
  const [a, b] = one.open as [Delivered, Delivered];
  one.creditRetries = 0;
  one.nack(a, 100);
  one.postpone(b, 100);
  await pass(setup, 100);
  expect(await next(2)).toEqual(['b']);
});

it('keeps the turn of a postponed head that its consumer gives back', async () => {
  const { setup, one, send, next } = await holding(['a']);
  await produce(setup, 'a2 a3 a4 a5 a6');
  one.postpone(one.open[0] as Delivered, 100);
  await send([...'wxyz']);
  await pass(setup, 100);
  expect(await next(1, (message) => one.release(message))).toEqual(['a']);
  expect([await next(1), await next(1)]).toEqual([['w'], ['a']]);
});
