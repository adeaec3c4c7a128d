import { describe, expect, it } from 'vitest';
import type { Consumer } from '../../src/consumer/consumer.ts';
import type { ConsumedMessage } from '../../src/contracts/consumed-message.ts';
import { losses, setUp } from './consumer-setup.ts';

type Work = (message: ConsumedMessage) => void;

const WAYS: Record<string, (consumer: Consumer, work: Work) => Promise<void>> = {
  'a plain handler': (consumer, work) => consumer.run(work),
  'an async handler': (consumer, work) => consumer.run(async (message) => work(message)),
  'a handler that first awaits a promise': (consumer, work) =>
    consumer.run(async (message) => {
      await Promise.resolve();
      work(message);
    }),
  'a loop': async (consumer, work) => {
    for await (const message of consumer) {
      work(message);
      message.ack();
    }
  },
};

describe.each(Object.entries(WAYS))('blocking the event loop in %s', (_name, consume) => {
  it.each([1_500, 5_000, 20_000])('for %i ms runs once under a lease of 30 s', async (milliseconds) => {
    const { clock, subscriptions, consumer, publish } = setUp();
    publish(48, 16);
    const member = consumer();
    const lost = losses(member);
    const handled: ConsumedMessage[] = [];
    const unacknowledged: string[] = [];
    const end = consume(member, (message) => {
      for (const { partition, group, sequence } of handled) {
        if (subscriptions.settled(partition, group) < sequence) unacknowledged.push(group);
      }
      clock.standStill(milliseconds);
      if (handled.push(message) === 48) member.stop();
    });
    await clock.until(end, 2_000_000);
    await clock.until(member.close());
    expect(new Set(handled.map(({ group, sequence }) => `${group} ${sequence}`)).size).toBe(48);
    expect({ lost, unacknowledged }).toEqual({ lost: [], unacknowledged: [] });
  });
});

it.each([0, 4_000, 7_000, 9_000, 14_000])(
  'leaves a blocking handler two thirds of a lease that waited %i ms',
  async (waited) => {
    const { clock, subscriptions, consumer, publish } = setUp(1);
    publish(2, 1);
    const member = consumer();
    const lost = losses(member);
    const end = member.run(async (message) => {
      await clock.sleep(waited);
      clock.standStill(20_000);
      if (message.sequence === 2) member.stop();
    });
    await clock.until(end);
    expect({ lost, settled: subscriptions.settled(0, 'g0') }).toEqual({ lost: [], settled: 2 });
  },
);

it('gets through handlers that wait for I/O and then block, although the first ones outlast the lease', async () => {
  const { clock, subscriptions, consumer, publish } = setUp(1);
  subscriptions.maxDeliveries = 100;
  publish(32, 16);
  const member = consumer();
  let calls = 0;
  const end = member.run(async () => {
    await clock.sleep(5);
    clock.standStill(2_500);
    calls++;
  });
  await clock.pass(200_000);
  expect(Array.from({ length: 16 }, (_, group) => subscriptions.settled(0, `g${group}`))).toEqual(
    Array(16).fill(2),
  );
  expect(calls).toBeLessThanOrEqual(32 + 16);
  await clock.until(Promise.all([member.close(), end]));
});

it('begins no message of a lease that ended during a stall, though its acknowledgement left', async () => {
  const { clock, subscriptions, consumer, publish } = setUp(1);
  subscriptions.answerMilliseconds = 'never';
  publish(3, 1);
  const member = consumer();
  const seen: number[] = [];
  void member.run((message) => {
    if (seen.push(message.sequence) > 1) return;
    clock.standStill(31_000);
    message.ack();
    void member.flush();
  });
  await clock.pass(10);
  await clock.pass(300);
  expect(seen).toEqual([1]);
  member.abort();
});

it('starts all its handlers at once after a stall that no handler caused', async () => {
  const { clock, consumer, publish } = setUp(1);
  const member = consumer();
  let started = 0;
  void member.run(() => new Promise(() => started++), { concurrency: 100 });
  await clock.pass(200);
  clock.standStill(5_000);
  await clock.pass(500);
  publish(100, 100);
  await clock.pass(200);
  expect(started).toBe(100);
  member.abort();
});

it.each([30_000, 600_000])(
  'begins no message whose stream broke in a stall, with a lease of %i',
  async (lease) => {
    const { clock, subscriptions, consumer, publish } = setUp(1);
    subscriptions.leaseMilliseconds = lease;
    publish(3, 1);
    const member = consumer();
    const seen: number[] = [];
    void member.run(async ({ sequence }) => {
      if (seen.push(sequence) > 1) return;
      await clock.sleep(150);
      subscriptions.down.add('n:1');
      subscriptions.breakNode('n:1');
      clock.standStill(6_000);
    });
    await clock.pass(200);
    await clock.pass(1_000);
    expect(seen).toEqual([1]);
    subscriptions.down.delete('n:1');
    await clock.pass(5_000);
    expect(subscriptions.settled(0, 'g0')).toBe(3);
    member.abort();
  },
);
