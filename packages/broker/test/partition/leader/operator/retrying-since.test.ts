import { WAIT_KIND_RETRYING } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import type { SubscriptionId } from '../../../../src/contracts/subscription.ts';
import { consumer, pass, produce, progress, subscribed, turn } from '../dispatch/subscribed.ts';

it('lists a retrying group with the time of its first failure', async () => {
  const setup = await subscribed({ retryForMilliseconds: 3_600_000 });
  await produce(setup, 'a1');
  const times: number[] = [];
  for (const name of ['first', 'second']) {
    const one = await consumer(setup, name);
    one.nack(one.open[0], 10_000);
    times.push(setup.clock.wall);
    await progress(setup);
    void one.attachment?.detach('clean');
    await pass(setup, 30_000);
  }
  const filter = { kind: WAIT_KIND_RETRYING, prefix: '', after: '' };
  const listed = setup.partition.administration.waiting(
    1 as SubscriptionId,
    filter,
    9,
    setup.clock.time + 1_000,
  );
  await turn(setup);
  expect(await listed).toMatchObject([{ failures: 2, sinceMs: times[0] }]);
});
