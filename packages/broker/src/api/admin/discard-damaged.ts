/** The call that gives up sleeping groups whose records no replica can read. */
import type { DiscardDamagedGroupsRequest, DiscardDamagedGroupsResponse } from '@seriatim/protocol';
import type { ApiContext } from '../context.ts';
import { requirePartition, requireTopic } from '../look-up.ts';

/** Answers DiscardDamagedGroups. It is safe to repeat. */
export async function discardDamagedGroups(
  { administration, state }: ApiContext,
  { topic, partition, entry }: DiscardDamagedGroupsRequest,
  deadline: number,
): Promise<DiscardDamagedGroupsResponse> {
  const view = requireTopic(state, topic);
  const { shard } = requirePartition(view, partition);
  const lost = view.partitions.filter(({ replicas }) => replicas.length === 0).map((one) => one.partition);
  const { groups, timers } = await administration.at(shard).discardDamaged(entry, lost, deadline);
  return { groups, timers };
}
