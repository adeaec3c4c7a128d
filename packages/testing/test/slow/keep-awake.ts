import type { Cluster } from '@seriatim/client';

/** Keeps an existing group from sleeping: a subscription of its own pauses it. */
export async function keepAwake({ admin }: Cluster, topic: string, group: string): Promise<void> {
  await admin.subscriptions.create({ topic, name: 'awake' });
  await admin.subscriptions.pause(topic, 'awake', { group });
}
