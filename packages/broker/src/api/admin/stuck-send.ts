/** Finds the stuck send of a group that has moved. */
import type { ShardId } from '@seriatim/multiraft';
import type { GetStateRequest } from '@seriatim/protocol';
import type { GroupOutbox, StuckSend } from '../../contracts/steps.ts';
import { placeOfGroup } from '../../partition-calls/sleeping-groups.ts';
import type { ApiContext } from '../context.ts';
import { requirePartition } from '../look-up.ts';
import { requireSubscription } from './subscription-requests.ts';

/**
 * Asks the partitions of all stays, the newest first. After a reset, a group waits in an early stay
 * for a send that is stuck in a later one.
 */
export async function findStuckSend(
  context: ApiContext,
  { topic: topicName, name, group }: GetStateRequest,
  deadline: number,
): Promise<{ readonly shard: ShardId; readonly stuck: StuckSend } | null> {
  const { administration, state } = context;
  const { topic, subscription } = requireSubscription(state, topicName, name);
  const route = await placeOfGroup(context, topic.id, group, deadline);
  if (route === undefined) return null;
  const present = requirePartition(topic, route.partition).shard;
  const [stays = []] = await administration.at(present).stays([group], deadline);
  for (const partition of new Set(stays.map((stay) => stay.partition).reverse())) {
    const { shard } = requirePartition(topic, partition);
    const { stuck } = await administration.at(shard).groupOutbox(subscription.id, group, deadline);
    if (stuck !== undefined) return { shard, stuck };
  }
  return null;
}

/** Adds the stuck send of another stay, if its partition answers in half of the time. */
export async function withStuckSendOfStays(
  context: ApiContext,
  request: GetStateRequest,
  outbox: GroupOutbox,
  deadline: number,
): Promise<GroupOutbox> {
  if (outbox.stuck !== undefined) return outbox;
  const found = await findStuckSend(context, request, (context.clock.now() + deadline) / 2).catch(() => null);
  return found === null ? outbox : { ...outbox, stuck: found.stuck };
}
