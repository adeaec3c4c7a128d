import type { Cluster } from '@seriatim/client';
import { type QueueDefinition, SUBSCRIPTION } from './queue-catalog.ts';
import { findOffset } from './receipt-log.ts';
import type { ReceiptTable } from './receipt-table.ts';
import { isInFlight } from './receipts.ts';
import { SqsError } from './sqs-error.ts';

/**
 * The counts of a queue's messages, as attributes. Those of parked groups count as not visible. A
 * deleted message counts as available until the earlier ones of its group are deleted too.
 */
export async function messageCounts(
  cluster: Cluster,
  { name: topic, attributes, purgedAt }: QueueDefinition,
  table: ReceiptTable,
): Promise<Record<string, string>> {
  const { subscriptions, groups } = cluster.admin;
  const { partitions } = await subscriptions.get(topic, SUBSCRIPTION, { topGroups: 0 });
  const timeMs = Date.now() - Number(attributes.DelaySeconds) * 1000;
  let [stored, delayed, hidden] = [0, 0, 0];
  for (const { partition, code, unsettled, highWatermark } of partitions) {
    if (code !== '')
      throw new SqsError('ServiceUnavailable', `partition ${partition} did not answer: ${code}`);
    stored += unsettled;
    if (unsettled === 0 || attributes.DelaySeconds === '0') continue;
    delayed += Math.min(unsettled, highWatermark - (await findOffset(cluster, { topic, partition, timeMs })));
  }
  if (partitions.some(({ groupsParked }) => groupsParked > 0)) {
    for await (const { waiting } of groups.listParked(topic, SUBSCRIPTION)) hidden += waiting;
  }
  for (const { row } of table.rows.values()) {
    hidden += row.receipts.filter((one) => isInFlight(one) && one.receivedAt > purgedAt).length;
  }
  return {
    ApproximateNumberOfMessages: String(Math.max(0, stored - hidden - delayed)),
    ApproximateNumberOfMessagesNotVisible: String(hidden),
    ApproximateNumberOfMessagesDelayed: String(Math.max(0, delayed)),
  };
}
