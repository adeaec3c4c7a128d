import { expect, it, vi } from 'vitest';
import { consumer, produce, subscribed } from '../dispatch/subscribed.ts';

it('reports nothing, and asks for no name, if the term ends during the measurement', async () => {
  const setup = await subscribed({});
  await produce(setup, 'a1');
  await consumer(setup, 'one');
  // No timer runs, so the lease does not expire.
  setup.clock.time += 600_000;
  const { dispatch } = setup.partition;
  expect(await dispatch.figures()).toMatchObject([{ stuck: { group: 'a' } }]);
  const measuring = dispatch.figures();
  setup.shard.lose();
  const nameOf = vi.spyOn(setup.partition.state, 'nameOf');
  expect(await measuring).toEqual([]);
  expect(nameOf).not.toHaveBeenCalled();
});
