import { type Cluster, RejectMessage } from '@seriatim/client';
import { expect } from 'vitest';

/** Parks group `a` of a new subscription `ledger` at message 2, with the state `first`. */
export async function parkWithState(cluster: Cluster, topic: string): Promise<void> {
  const { topics, subscriptions, groups } = cluster.admin;
  await topics.create({ name: topic, partitions: 1 });
  await subscriptions.create({ topic, name: 'ledger', steps: true });
  await cluster.producer().send(
    topic,
    ['first', 'second'].map((value) => ({ group: 'a', value })),
  );
  const consumer = cluster.consumer({ topic, subscription: 'ledger', steps: true });
  const running = consumer.run(({ value, sequence }, step) => {
    if (sequence > 1) throw new RejectMessage('overdrawn');
    step.set(value);
  });
  await expect
    .poll(() => groups.get(topic, 'ledger', 'a'), { timeout: 30_000 })
    .toMatchObject({ state: 'parked' });
  await consumer.close();
  await running;
}
