import type { Cluster, StoredMessage } from '@seriatim/client';
import type { Success, Work } from '../driver-protocol.ts';
import { expectEqual } from './trial.ts';

/** The messages of each call of a batch handler. */
export type Batches = NonNullable<Success['batches']>;

export const BATCH_SIZE = 1_000;
export const BACKLOG = { messages: 64_295, groups: 6_810 } as const;

export const batchWork = (topic: string, subscription: string): Work => ({
  op: 'work',
  topic,
  subscription,
  concurrency: 1,
  messagesPerTask: 1,
  batch: BATCH_SIZE,
});

/** The same messages at each call. A few groups have hundreds of them, and most have a few. */
export function skewedBacklog(): { group: string; value: string }[] {
  const goldenRatio = (Math.sqrt(5) - 1) / 2;
  return Array.from({ length: BACKLOG.messages }, (_, at) => {
    const share = (at * goldenRatio) % 1;
    const group = at < BACKLOG.groups ? at : Math.floor(BACKLOG.groups * share ** 2);
    return { group: `group-${group}`, value: `message ${at} `.padEnd(100, '.') };
  });
}

export async function isSettled(cluster: Cluster, topic: string, subscription: string): Promise<boolean> {
  const { partitions } = await cluster.admin.subscriptions.get(topic, subscription);
  return partitions.every(({ code, unsettled }) => code === '' && unsettled === 0);
}

/**
 * Throws unless the calls had exactly these messages, and each one only after all earlier ones of
 * its group. A message may come again, but within one call a group's sequences rise by one.
 */
export function checkBatches(batches: Batches, stored: readonly StoredMessage[]): void {
  const byPlace = new Map(stored.map((message) => [`${message.group} #${message.sequence}`, message]));
  const done = new Map<string, number>();
  for (const batch of batches) {
    if (batch.length === 0 || batch.length > BATCH_SIZE)
      throw new Error(`a call had ${batch.length} messages`);
    const inCall = new Map<string, number>();
    for (const { group, sequence, value, messageId } of batch) {
      const place = `${group} #${sequence}`;
      const [original, last, before] = [byPlace.get(place), done.get(group) ?? 0, inCall.get(group)];
      expectEqual(
        `the value and id of ${place}`,
        [value, messageId],
        [original?.value.toString(), original?.messageId],
      );
      if (sequence > last + 1) throw new Error(`${place} came before #${last + 1} was done`);
      if (before !== undefined && sequence !== before + 1) throw new Error(`${place} came behind #${before}`);
      inCall.set(group, sequence);
      done.set(group, Math.max(last, sequence));
    }
  }
  const count = [...done.values()].reduce((sum, sequence) => sum + sequence, 0);
  expectEqual('the number of handled messages', count, stored.length);
}
