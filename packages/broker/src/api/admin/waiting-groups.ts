import {
  type ListWaitingGroupsRequest,
  type ListWaitingGroupsResponse,
  RefusalError,
  WAIT_KIND_RETRYING,
  type WaitingGroup,
} from '@seriatim/protocol';
import { reasonInOneLine } from '@seriatim/protocol/words';
import { byGroupName } from '../../contracts/causes.ts';
import type { MetaView } from '../../contracts/cluster.ts';
import { PARKED_PAGE_MAX, type WaitingGroupStatus } from '../../contracts/subscription.ts';
import type { ApiContext } from '../context.ts';
import { requireSubscription } from './subscription-requests.ts';

/** One page of the groups that are parked, paused, postponed, blocked or retrying. */
export async function listWaitingGroups(
  context: ApiContext,
  { topic: topicName, name, limit, ...filter }: ListWaitingGroupsRequest,
  deadline: number,
): Promise<ListWaitingGroupsResponse> {
  const { administration, state } = context;
  const { kind } = filter;
  requirePageLimit(limit);
  if (kind > WAIT_KIND_RETRYING)
    throw new RefusalError('INVALID_REQUEST', `kind is ${kind}; known are 0 to ${WAIT_KIND_RETRYING}`);
  const { topic, subscription } = requireSubscription(state, topicName, name);
  const size = limit || PARKED_PAGE_MAX;
  const pages = topic.partitions.map(async ({ partition, shard }) => {
    // Ask for one more group, because the nameless group comes first and does not count.
    const page = await administration.at(shard).waiting(subscription.id, filter, size + 1, deadline);
    return page.map((status) => ({ ...withTarget(state, status), partition }));
  });
  return { groups: firstByName((await Promise.all(pages)).flat(), size) };
}

/** Names the target of a stuck send, and adds it to the group's reason. */
function withTarget(state: MetaView, status: WaitingGroupStatus): Omit<WaitingGroup, 'partition'> {
  if (status.stuckSend === null) return { ...status, stuckSend: null };
  const { group, messages, code } = status.stuckSend;
  const topic = state.topicById(status.stuckSend.topic)?.name ?? '';
  const cause = `group ${JSON.stringify(group)} of ${topic || 'a deleted topic'} does not store its send${code && ` (${code})`}`;
  // Lists leave out the stack of an error, and would lose the cause behind it.
  const reason = [reasonInOneLine(status.reason), cause].filter((part) => part !== '').join('; ');
  return { ...status, reason, stuckSend: { topic, group, messages, code } };
}

/** The nameless groups do not count, because `after` could not continue among them. */
export function firstByName<Group extends { readonly group: string }>(
  groups: Group[],
  limit: number,
): Group[] {
  return groups.sort(byGroupName).slice(0, limit + groups.filter(({ group }) => group === '').length);
}

export function requirePageLimit(limit: number): void {
  if (limit <= PARKED_PAGE_MAX) return;
  const message = `limit is ${limit}, allowed are 0 to ${PARKED_PAGE_MAX}; use "after" to get more groups`;
  throw new RefusalError('INVALID_REQUEST', message);
}
