import type { NewSubscription, NewTopic, ReadOptions } from '@seriatim/client';
import { expect, onTestFinished } from 'vitest';
import type * as library from './library.ts';

export type Library = typeof library;

/** Retention does not wait for such a subscription. */
export const LOSING = { retainUnread: false };

/** The topic t with the subscription s. The topic full has no space for another group. */
export async function setUp(
  { TestBroker }: Library,
  settings: Partial<NewSubscription> = {},
  topic: Partial<NewTopic> = {},
) {
  const broker = await TestBroker.start({ handlerWait: 20 });
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { admin } = cluster;
  const producer = cluster.producer();
  await admin.topics.create({ name: 't', partitions: 1, ...topic });
  await admin.topics.create({ name: 'full', partitions: 1, groupsMax: 1 });
  await producer.send('full', { group: 'x', value: 'x' });
  await admin.subscriptions.create({ topic: 'full', name: 'holds' });
  await admin.subscriptions.pause('full', 'holds', { group: 'x' });
  await admin.subscriptions.create({ topic: 't', name: 's', ...settings });
  const consumer = (subscription = 's') => {
    const made = cluster.consumer({ topic: 't', subscription, steps: settings.steps });
    for (const name of ['connected', 'disconnected', 'failed', 'parked', 'leaseLost', 'fellBehind'] as const)
      made.events.on(name, () => {});
    return made;
  };
  const totals = async (subscription = 's') => {
    const { partitions } = await admin.subscriptions.get('t', subscription);
    const sum = (field: 'unsettled' | 'lost') => partitions.reduce((all, one) => all + one[field], 0);
    return { unsettled: sum('unsettled'), lost: sum('lost') };
  };
  return {
    broker,
    admin,
    producer,
    consumer,
    totals,
    /** Sends one message after the other. The first letter of each value is its group. */
    async send(values: string) {
      const receipts = [];
      for (const value of values.split(' '))
        receipts.push(await producer.send('t', { group: value.charAt(0), value }));
      return receipts;
    },
    /** Starts a consumer, and returns the list that gets its values. */
    collect(subscription = 's'): string[] {
      const handled: string[] = [];
      void consumer(subscription).run(({ value }) => void handled.push(`${value}`));
      return handled;
    },
    async read(options: Partial<ReadOptions> = {}): Promise<string[]> {
      const values: string[] = [];
      for await (const { value } of cluster.reader().read({ topic: 't', untilEnd: true, ...options }))
        values.push(`${value}`);
      return values;
    },
    stateOf: async (group: string) => `${(await admin.subscriptions.state('t', 's', group)) ?? ''}`,
    async expectSettled(subscription = 's'): Promise<void> {
      expect(await totals(subscription)).toEqual({ unsettled: 0, lost: 0 });
    },
  };
}
