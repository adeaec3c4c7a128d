import { expect, it } from 'vitest';
import { consumer, produce, subscribed } from '../dispatch/subscribed.ts';

it('names no stuck group if the term ends during the measurement', async () => {
  const setup = await subscribed({});
  await produce(setup, 'a1');
  await consumer(setup, 'one');
  // No timer runs, so the lease does not expire.
  setup.clock.time += 600_000;
  const { dispatch } = setup.partition;
  expect(await dispatch.figures()).toMatchObject([{ stuck: { group: 'a' } }]);
  const measuring = dispatch.figures();
  setup.shard.lose();
  expect((await measuring).map(({ stuck }) => stuck)).toEqual([undefined]);
});
