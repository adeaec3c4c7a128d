import { expect, it, vi } from 'vitest';
import type { SubscriptionId } from '../../../../src/contracts/subscription.ts';
import { consumer, pass, produce, subscribed } from '../dispatch/subscribed.ts';

it('an action whose read outlasts its deadline proposes nothing, since it may be repeated', async () => {
  const setup = await subscribed({}, {}, { tailBytesMax: 1 });
  const { clock, partition, source } = setup;
  for (const words of ['a1', 'b1']) await produce(setup, words);
  const one = await consumer(setup, 'one');
  one.ackAll();
  await pass(setup, 100);
  const read = source.read.bind(source);
  vi.spyOn(source, 'read').mockImplementationOnce(
    (...values) => new Promise((resolve) => clock.after(2_000, () => resolve(read(...values)))),
  );
  const rewind = { type: 'rewind', sequence: 1, who: '', why: '' } as const;
  const answer = partition.administration
    .act(1 as SubscriptionId, 'a', rewind, clock.time + 1_000)
    .catch(({ code }) => code);
  for (let second = 0; second < 5; second++) await pass(setup, 900);
  expect([await answer, one.all.length]).toEqual(['DEADLINE', 2]);
});
