/** A consumer limits how many retries it gets. */
import { expect, it } from 'vitest';
import type { SubscriptionId } from '../../../../src/contracts/subscription.ts';
import type { SubscriptionLimits } from '../../../../src/partition/leader/dispatch/limits.ts';
import { consumer, pass, produce, subscribed, turn } from './subscribed.ts';

/** The heads of a, b and c have failed, and are due in this order. The consumer takes no retries. */
async function declining(limits: Partial<SubscriptionLimits> = {}, retryForMilliseconds = 60_000) {
  const setup = await subscribed({ retryForMilliseconds }, limits);
  for (const word of ['a1', 'b1', 'c1']) await produce(setup, word);
  const one = await consumer(setup, 'one');
  one.creditRetries = 0;
  for (const [at, message] of [...one.open].entries()) one.nack(message, 100 * (at + 1));
  for (let left = 4; left > 0; left--) await pass(setup, 100);
  const open = () => one.open.map(({ content }) => content);
  const allow = async (retries: number): Promise<string[]> => {
    one.creditRetries += retries;
    one.grant(0);
    await turn(setup);
    return open();
  };
  return { setup, one, open, allow };
}

it.each([
  ['enough memory', {}],
  ['a read-ahead that the retries fill', { readAheadBytesMax: 10 }],
])('gets other groups at once, and the retries in their order, with %s', async (_, limits) => {
  const { setup, open, allow } = await declining(limits);
  await produce(setup, 'x1');
  expect(open()).toEqual(['x:1']);
  expect(await allow(1)).toEqual(['x:1', 'a:1']);
  expect(await allow(5)).toEqual(['x:1', 'a:1', 'b:1', 'c:1']);
});

it('leaves the retries to another consumer', async () => {
  const { setup, open } = await declining();
  const two = await consumer(setup, 'two');
  expect([open(), two.contents()]).toEqual([[], ['a:1', 'b:1', 'c:1']]);
});

it('gets the next retry if an operator has paused the first, and that one when it is resumed', async () => {
  const { setup, allow } = await declining();
  const act = async (type: 'pause' | 'resume'): Promise<void> => {
    const { administration } = setup.partition;
    const action = { type, who: '', why: '' };
    await Promise.all([
      administration.act(1 as SubscriptionId, 'a', action, setup.clock.time + 1_000),
      turn(setup),
    ]);
  };
  await act('pause');
  expect(await allow(1)).toEqual(['b:1']);
  await act('resume');
  expect(await allow(2)).toEqual(['b:1', 'c:1', 'a:1']);
});

it('gets all retries of a subscription without retryFor', async () => {
  const { open } = await declining({}, 0);
  expect(open()).toEqual(['a:1', 'b:1', 'c:1']);
});

it('gets a head with one failure before those that have failed often', async () => {
  const { setup, one, allow } = await declining();
  for (let round = 0; round < 2; round++) {
    await allow(3);
    for (const message of one.open) one.nack(message);
    await turn(setup);
  }
  await produce(setup, 'x1');
  one.nack(one.open[0]);
  await turn(setup);
  const { administration } = setup.partition;
  const asked = administration.explain(1 as SubscriptionId, 'x', setup.clock.time + 1_000);
  await turn(setup);
  expect((await asked).next).toContain('Many groups are retrying');
  expect((await allow(2)).sort()).toEqual(['a:1', 'x:1']);
});
