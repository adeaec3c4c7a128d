import type { Cluster, Consumer } from '@seriatim/client';

export interface PartnerOutage {
  readonly consumer: Consumer;
  /** The values that were delivered, by group. */
  readonly delivered: ReadonlyMap<string, string>;
  end(): void;
}

/**
 * Sends the values 1 and 2 to each of ten shops in `webhooks / deliver`. Value 1 fails until the
 * outage ends: for shop-0 to shop-6 with one cause, and for the others with a second one.
 */
export async function startPartnerOutage(
  cluster: Cluster,
  backoffMilliseconds: number,
): Promise<PartnerOutage> {
  const topic = 'webhooks';
  // With one replica, no leader moves before the charts have sampled its failures.
  await cluster.admin.topics.create({ name: topic, partitions: 2, replicas: 1 });
  await cluster.admin.subscriptions.create({
    topic,
    name: 'deliver',
    retryFor: '3d',
    backoff: backoffMilliseconds,
    backoffMax: backoffMilliseconds,
  });
  const delivered = new Map<string, string>();
  let isDown = true;
  const consumer = cluster.consumer({ topic, subscription: 'deliver' });
  void consumer.run(({ group, value }) => {
    if (isDown && String(value) === '1')
      throw new Error(group < 'shop-7' ? 'the partner is unavailable' : 'the signature was refused');
    delivered.set(group, `${delivered.get(group) ?? ''}${value}`);
  });
  const producer = cluster.producer();
  for (const value of ['1', '2'])
    await producer.send(
      topic,
      Array.from({ length: 10 }, (_, at) => ({ group: `shop-${at}`, value })),
    );
  await producer.close();
  const end = (): void => {
    isDown = false;
  };
  return { consumer, delivered, end };
}
