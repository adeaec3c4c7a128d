import type { Cluster, OrderedProducer } from '@seriatim/client';
import { pause } from '../../../../scripts/lib/node-process.mjs';
import type { Crossings } from '../counters/crossings.ts';
import type { StreamIds } from '../counters/stream-ids.ts';
import { withoutConnectionLines } from '../without-connection-lines.ts';
import { type Activities, doneIf } from './activities.ts';
import { runCheckout } from './checkout.ts';
import { Customer } from './customer.ts';

const VISIT_PAUSE_MILLISECONDS = 3_000;
const TOPIC_PAUSE_MILLISECONDS = 5_000;
const WORKER_LIFE_MILLISECONDS = 15_000;
const STREAM_PAUSE_MILLISECONDS = 5_000;

export interface ChurnOptions {
  /** The client that lives for the whole run. */
  readonly steady: Cluster;
  readonly connect: () => Cluster;
  /** The last sequence of each customer. */
  readonly sequences: ReadonlyMap<string, number>;
  readonly activities: Activities;
  readonly crossings: Crossings;
  readonly streamIds: StreamIds;
}

/** Starts a worker that stays, and the clients, workers, followers and topics that come and go. */
export function startChurn({
  steady,
  connect,
  sequences,
  activities,
  crossings,
  streamIds,
}: ChurnOptions): void {
  const withNewClient = (use: (cluster: Cluster) => Promise<void>): Promise<void> => {
    const cluster = connect();
    return use(cluster).finally(() => cluster.close());
  };
  void activities.watch(
    'worker',
    activities.retry('worker', () => runCheckout(steady)),
  );
  activities.repeat('workers', 0, () =>
    activities.retry('worker', () =>
      withNewClient((cluster) => runCheckout(cluster, AbortSignal.timeout(WORKER_LIFE_MILLISECONDS))),
    ),
  );
  for (const [group, sequence] of sequences) {
    const customer = new Customer(group, sequence, activities, crossings);
    activities.repeat(`visits of ${group}`, VISIT_PAUSE_MILLISECONDS, (visit) =>
      visit % 2 === 0 ? withNewClient((cluster) => customer.visit(cluster)) : customer.visit(steady),
    );
  }
  const producer = steady.producer();
  activities.repeat('topics', TOPIC_PAUSE_MILLISECONDS, async (count) => {
    const topic = `campaign-${count}`;
    await activities.retry('topic', () => useTopic(steady, producer, topic));
    await activities.retry('topic', () => steady.admin.topics.delete(topic).catch(doneIf('UNKNOWN_TOPIC')));
  });
  // The SDK replaces a connection at the first boundary. At the second, HTTP/2 has no more ids.
  activities.once('stream ids', async () => {
    for (const bits of [30, 31]) {
      await pause(STREAM_PAUSE_MILLISECONDS);
      await streamIds.useUp(2 ** bits, () =>
        activities.retry('stream ids', () => steady.admin.topics.list()),
      );
      crossings.crossed.add(`stream id 2^${bits}`);
    }
  });
}

/** Leaves the topic with a subscription, an id and a pending timer. */
async function useTopic(cluster: Cluster, producer: OrderedProducer, topic: string): Promise<void> {
  await cluster.admin.topics.create({ name: topic, partitions: 1 });
  await cluster.admin.subscriptions.create({ topic, name: 'mail' });
  const message = { group: 'offer', value: 'begins', timers: { end: { after: '1d', value: 'ends' } } };
  producer.resumeGroup(topic, message.group);
  await producer.send(topic, message, { id: Date.now() });
  const consumer = withoutConnectionLines(cluster.consumer({ topic, subscription: 'mail' }));
  await consumer.run(() => consumer.stop());
}
