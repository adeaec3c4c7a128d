import { type CancelMessagesRequest, type CancelMessagesResponse, RefusalError } from '@seriatim/protocol';
import type { TopicView } from '../../contracts/cluster.ts';
import type { StayRange } from '../../contracts/move.ts';
import { actorOf } from '../../contracts/subscription-check.ts';
import { CANCEL_LEVEL } from '../../meta/levels.ts';
import { placeOfGroup } from '../../partition-calls/sleeping-groups.ts';
import type { ApiContext } from '../context.ts';
import { AbsentError, requireGroupName, requirePartition, throwNotApplied } from '../look-up.ts';
import { requireSubscription } from './subscription-requests.ts';

/** The call CancelMessages. */
export async function cancelMessages(
  context: ApiContext,
  request: CancelMessagesRequest,
  deadline: number,
): Promise<CancelMessagesResponse> {
  const { administration, state } = context;
  const { group } = request;
  requireValid(context, request);
  const { topic, subscription } = requireSubscription(state, request.topic, request.name);
  const stays = await staysOf(context, topic, group, deadline).catch(throwNotApplied);
  const upTo = lastToCancel(request, stays);
  const about = { id: subscription.id, generation: subscription.generation };
  let cancelled = 0;
  try {
    // The latest stay goes first, because its messages would start as soon as the earlier ones end.
    for (const { partition, routeEpoch, firstSequence, lastSequence } of stays.toReversed()) {
      const stay = { group, routeEpoch, upTo: Math.min(upTo, lastSequence) };
      if (stay.upTo < firstSequence) continue;
      cancelled += await administration
        .at(requirePartition(topic, partition).shard)
        .cancelStay(about, stay, deadline);
    }
  } catch (error) {
    if (cancelled === 0 || !(error instanceof RefusalError)) throw error;
    const message = `${error.message}; ${cancelled} later messages of the group were cancelled before that`;
    throw new RefusalError(error.code, message, { outcome: 'unknown' });
  }
  return { cancelled };
}

function requireValid({ limits, state }: ApiContext, request: CancelMessagesRequest): void {
  const { all, routeEpoch, upTo } = request;
  requireGroupName(limits, request.group);
  actorOf(request);
  if (all === upTo > 0)
    throw new RefusalError('INVALID_REQUEST', 'give either up_to, a sequence from 1, or all');
  if (all && routeEpoch > 0) throw new RefusalError('INVALID_REQUEST', 'route_epoch needs up_to');
  // This node may not have heard yet that the upgrade is finished.
  if (state.featureLevel < CANCEL_LEVEL)
    throw new AbsentError('UNSUPPORTED', 'a cancel needs feature level 11; finish the upgrade first');
}

/** The stays of a group, the present one last. None: the topic has no such group. */
async function staysOf(
  context: ApiContext,
  topic: TopicView,
  group: string,
  deadline: number,
): Promise<readonly StayRange[]> {
  const ask = async (): Promise<readonly StayRange[]> => {
    const place = await placeOfGroup(context, topic.id, group, deadline, { mustBeSure: true });
    if (place === undefined) return [];
    return context.administration
      .at(requirePartition(topic, place.partition).shard)
      .stayRanges(group, deadline);
  };
  const stays = await ask();
  if (stays.length > 0) return stays;
  // This node may not have heard of the group's route yet.
  await context.catchUp(deadline);
  return ask();
}

/** The last sequence to cancel; 0: none. It is never that of a message which is still to come. */
function lastToCancel(
  { all, group, routeEpoch, topic, upTo }: CancelMessagesRequest,
  stays: readonly StayRange[],
): number {
  const last = stays.at(-1)?.lastSequence ?? 0;
  if (all) return last;
  if (routeEpoch > 0) {
    // The stay of that epoch has ended, and an ended stay has no unsettled message.
    if (stays.every((stay) => stay.routeEpoch > routeEpoch)) return 0;
  } else if (stays.length === 0) {
    const message = `topic "${topic}" stores no messages of group ${JSON.stringify(group)}`;
    throw new RefusalError('UNKNOWN_GROUP', message);
  }
  if (upTo <= last) return upTo;
  const message = `sequence ${upTo} comes after the group's last message, which is ${last}`;
  throw new RefusalError('SEQUENCE_OUT_OF_RANGE', message);
}
