import { expect, it, onTestFinished, vi } from 'vitest';
import { SubscriptionMeter } from '../../../../src/partition/leader/operator/subscription-meter.ts';
import { definition } from '../../fake-definitions.ts';
import { consumer, nextLeader, pin, produce, progress, subscribed } from '../dispatch/subscribed.ts';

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
  // The group might have left memory by now.
  expect(nameOf).not.toHaveBeenCalled();
});

it('reports a subscription once if it is reset while another is measured', async () => {
  const setup = await subscribed({});
  setup.definitions.set(definition(2));
  await pin(setup, 2);
  const measure = SubscriptionMeter.prototype.figures.bind(new SubscriptionMeter());
  const measuring = vi
    .spyOn(SubscriptionMeter.prototype, 'figures')
    .mockImplementation(async (dispatcher) => {
      if (dispatcher.applied.id === 2) await pin(setup, 1, 2);
      return measure(dispatcher);
    });
  onTestFinished(() => measuring.mockRestore());
  const figures = await setup.partition.dispatch.figures();
  expect(figures.map(({ id }) => id).sort()).toEqual([1, 2]);
});

it('reports the replicated progress of a subscription whose definition has not arrived', async () => {
  const setup = await subscribed({ maxDeliveries: 1 });
  await produce(setup, 'a1');
  const one = await consumer(setup, 'one');
  for (const message of [...one.open]) one.nack(message, 0, 'poison');
  await progress(setup);
  await produce(setup, 'a2 b1');
  setup.definitions.lag(1);
  await nextLeader(setup);
  expect(await setup.partition.dispatch.figures()).toMatchObject([
    {
      id: 1,
      unsettled: 3,
      groupsParked: 1,
      parkedMessages: 2,
      causes: [{ text: 'poison' }],
      ratesUnknown: true,
    },
  ]);
});
