import type { Cluster } from '@seriatim/client';
import { messagesOf } from './restored-cluster.ts';

/** What producers have sent to each group, in its order. A partition's number stands for none. */
export async function groupContents(
  cluster: Cluster,
  topic: string,
): Promise<Map<string | number, string[]>> {
  const messages = await messagesOf(cluster, topic);
  messages.sort((a, b) => a.routeEpoch - b.routeEpoch);
  const groups = new Map<string | number, string[]>();
  for (const { group, partition, key, value, headers, producerTimestamp } of messages) {
    const contents = groups.get(group || partition) ?? [];
    contents.push(JSON.stringify([key, value.toString('latin1'), headers, producerTimestamp]));
    groups.set(group || partition, contents);
  }
  return groups;
}
