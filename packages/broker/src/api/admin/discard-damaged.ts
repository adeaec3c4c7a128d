/** The call that gives up sleeping groups whose records no replica can read. */
import type { DiscardDamagedGroupsRequest, DiscardDamagedGroupsResponse } from '@seriatim/protocol';
import { LASTING_SLEEP_LEVEL } from '../../meta/model.ts';
import type { ApiContext } from '../context.ts';
import { AbsentError, requirePartition, requireTopic } from '../look-up.ts';

/** Answers DiscardDamagedGroups. It is safe to repeat. */
export async function discardDamagedGroups(
  { administration, state }: ApiContext,
  { topic, partition, entry }: DiscardDamagedGroupsRequest,
  deadline: number,
): Promise<DiscardDamagedGroupsResponse> {
  if (state.featureLevel < LASTING_SLEEP_LEVEL) {
    const message = `discarding damaged groups needs feature level ${LASTING_SLEEP_LEVEL}, and the cluster has ${state.featureLevel}; below it, no sleeping group holds up retention`;
    throw new AbsentError('UNSUPPORTED', message);
  }
  const view = requireTopic(state, topic);
  const { shard } = requirePartition(view, partition);
  const lost = view.partitions.filter(({ replicas }) => replicas.length === 0).map((one) => one.partition);
  const { groups, timers } = await administration.at(shard).discardDamaged(entry, lost, deadline);
  return { groups, timers };
}
