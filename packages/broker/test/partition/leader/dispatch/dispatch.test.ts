import { describe, expect, it } from 'vitest';
import type { ConsumerAttachment } from '../../../../src/partition/leader/dispatch/consumer-attachment.ts';
import { store } from '../append/appending.ts';
import { FakeConsumer } from './fake-consumer.ts';
import { consumer, pass, produce, progress, subscribed, turn } from './subscribed.ts';

describe('dispatch', () => {
  it('gives a group to one consumer, in order, several messages together', async () => {
    const setup = await subscribed();
    const first = await consumer(setup, 'one');
    await produce(setup, 'a1 a2 b1 a3');
    expect(first.contents()).toEqual(['a:1', 'a:2', 'a:3', 'b:1']);
    expect(new Set(first.all.map((message) => message.counter)).size).toBe(2);
    first.ackAll();
    await progress(setup);
    expect(first.unanswered).toBe(0);
    expect(setup.partition.state.subscriptions.get(1)).toMatchObject({ floor: 4, done: 4, lost: 0 });
  });

  it.each([
    [2, ['a:1', 'a:2']],
    [9, ['a:1', 'a:2', 'a:3']],
  ])(
    'keeps to the lower of two limits for a group: the node has 3, the consumer %i',
    async (limit, first) => {
      const setup = await subscribed({}, { groupInFlightMax: 3 });
      const one = new FakeConsumer('one');
      one.groupMessagesMax = limit;
      await Promise.all([one.attach(setup.partition), turn(setup)]);
      await produce(setup, 'a1 a2 a3 a4');
      expect(one.contents()).toEqual(first);
      one.ackAll();
      await progress(setup);
      expect(one.contents()).toEqual(['a:1', 'a:2', 'a:3', 'a:4']);
    },
  );

  it('shares ready groups among consumers with credit', async () => {
    const setup = await subscribed();
    const first = await consumer(setup, 'one');
    const second = await consumer(setup, 'two');
    await produce(setup, 'a1 b1 c1 d1');
    expect([first.all.length, second.all.length]).toEqual([2, 2]);
  });

  it('spreads a small credit over groups: new ones come before more of those that are held', async () => {
    const setup = await subscribed();
    const one = await consumer(setup, 'one', 3);
    await produce(setup, 'a1 a2 a3 a4 b1 b2 b3 b4 c1 c2 c3 c4 d1 d2 d3 d4');
    expect(one.contents()).toEqual(['a:1', 'b:1', 'c:1']);
    one.grant(3);
    await turn(setup);
    expect(one.contents().slice(3)).toEqual(['d:1', 'a:2', 'a:3']);
  });

  it.each(['a', 'abcd'])(
    'forgets that a consumer waited for more of group %s when the lease is over, even if its credit is always used up',
    async (groups) => {
      const setup = await subscribed();
      const one = await consumer(setup, 'one', 1);
      await produce(setup, `${[...groups].join('1 ')}1 `.repeat(101).trim());
      for (let round = 0; round < 100; round++) {
        one.ackAll();
        one.grant(1);
        await turn(setup);
      }
      expect(one.all).toHaveLength(101);
      expect((one.attachment as ConsumerAttachment).more.length).toBeLessThan(5);
    },
  );

  describe('among hundreds of consumers', () => {
    /**
     * 200 consumers that settle `milliseconds` after each delivery; returns how many deliveries the
     * last 1,000 of 5,000 messages took, and the largest.
     */
    async function deliveries(milliseconds: number) {
      const setup = await subscribed();
      const counts = { deliveries: 0, messages: 0, largest: 0 };
      const consumers = Array.from({ length: 200 }, (_, number) => new FakeConsumer(`${number}`));
      for (const one of consumers) {
        one.creditMessages = 100_000;
        one.creditBytes = 100_000_000;
        one.onDelivered = (messages) => {
          counts.deliveries++;
          counts.messages += messages.length;
          counts.largest = Math.max(counts.largest, messages.length);
          setup.clock.after(milliseconds, () => one.ackAll());
        };
        void one.attach(setup.partition);
      }
      await turn(setup);
      for (let burst = 0; burst < 100; burst++) {
        const runs = Array.from({ length: 50 }, (_, group) => ({
          group: `g${group}`,
          values: [`:${burst}`],
        }));
        if (burst === 80) counts.deliveries = 0;
        await store(setup, runs, { id: 0, epoch: 0 });
        await pass(setup, milliseconds + 10);
      }
      expect(counts.messages).toBe(5_000);
      return counts;
    }

    it('gives quick ones many groups at a time, by turns', async () => {
      expect((await deliveries(2)).deliveries).toBeLessThan(200);
    });

    it('gives slow ones one group each', async () => {
      expect((await deliveries(500)).largest).toBe(1);
    });
  });
});
