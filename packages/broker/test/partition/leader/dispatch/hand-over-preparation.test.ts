import { describe, expect, it, vi } from 'vitest';
import type { Delivered } from './fake-consumer.ts';
import { consumer, pass, produce, subscribed, turn } from './subscribed.ts';

/** A leader prepares a hand-over while a consumer holds one message, with a lease of a second. */
async function preparing() {
  const setup = await subscribed({ leaseMilliseconds: 1_000 });
  const holder = await consumer(setup, 'one');
  await produce(setup, 'a1');
  const ready = vi.fn();
  const giveUp = setup.partition.state.prepareTransfer(ready) as () => void;
  await turn(setup);
  return { setup, holder, message: holder.all[0] as Delivered, ready, giveUp };
}

describe('the preparation of a hand-over', () => {
  it('ends as soon as the last settlement has its answer', async () => {
    const { setup, holder, message, ready } = await preparing();
    holder.ack(message);
    for (let left = 5; left > 0; left--) await pass(setup, 2);
    expect([holder.unanswered, ready.mock.calls.length]).toEqual([0, 1]);
  });

  it('sets no timers while it waits for a holder', async () => {
    const { setup, ready } = await preparing();
    await pass(setup, 20);
    const timers = vi.spyOn(setup.clock, 'after');
    for (let left = 30; left > 0; left--) await pass(setup, 2);
    expect([timers.mock.calls.length, ready.mock.calls.length]).toEqual([0, 0]);
  });

  it.each(['ack', 'extend'] as const)(
    'takes a waiting %s before it expires the lease, if the transfer is given up',
    async (kind) => {
      const { setup, holder, message, giveUp } = await preparing();
      await pass(setup, 200);
      holder[kind](message);
      await pass(setup, 1_000);
      expect(holder.unanswered).toBe(1);
      // After a transfer, a leader must ask a quorum before it delivers again.
      vi.spyOn(setup.shard, 'leadsForSure').mockReturnValue(false);
      giveUp();
      setup.clock.turn();
      await pass(setup, 1);
      await pass(setup, 20);
      expect([holder.lost(), [...holder.refused], holder.unanswered]).toEqual([[], [], 0]);
    },
  );
});
