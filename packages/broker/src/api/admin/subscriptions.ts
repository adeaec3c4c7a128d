import type { ShardId } from '@seriatim/multiraft';
import {
  ERRORS,
  type GroupLag,
  type PartitionLag,
  type PartitionReset,
  RefusalError,
  type SmallCalls,
  type SubscriptionsMethod,
  toRefusal,
} from '@seriatim/protocol';
import { conditionOf } from '../../contracts/etag.ts';
import type { PositionChange } from '../../contracts/subscription.ts';
import { actorOf } from '../../contracts/subscription-check.ts';
import { deletedMeanwhile } from '../../control/admin/subscriptions.ts';
import type { ApiContext, Handlers } from '../context.ts';
import { shownSubscriptionEtag } from '../etags.ts';
import { requireTopic, throwNotApplied } from '../look-up.ts';
import { listActions } from './action-list.ts';
import { actOnGroup, type GroupCall } from './groups.ts';
import { pauseSubscription } from './pause.ts';
import { listStates } from './state-list.ts';
import {
  alteredValues,
  changesOf,
  requireSubscription,
  startOf,
  stateChoiceOf,
  subscriptionInfo,
} from './subscription-requests.ts';
import { listWaitingGroups } from './waiting-groups.ts';

/** Most groups in one description. */
const TOP_GROUPS_MAX = 1_000;
/** Pause before a partition without a leader is asked again. */
const RETRY_MILLISECONDS = 25;

type SubscriptionCall = Exclude<
  SubscriptionsMethod & keyof SmallCalls,
  GroupCall | 'CancelMessages' | 'Call' | 'CreateSubscription' | 'DeclareSubscription'
>;

/**
 * The RPCs on whole subscriptions. The meta leader changes their definitions. Each partition's
 * leader knows their progress there.
 */
export const SUBSCRIPTION_HANDLERS: Handlers<SubscriptionCall> = {
  async AlterSubscription({ catchUp, state, subscriptions }, request, deadline) {
    const { topic: topicName = '', name = '' } = request.subscription ?? {};
    // Only values that differ are sent, so this node has to know the present ones.
    await catchUp(deadline);
    const { topic, subscription } = requireSubscription(state, topicName, name);
    const values = alteredValues(subscriptionInfo(state, subscription), request);
    const changes = changesOf(state, topic, subscription, values);
    await subscriptions.alter(
      subscription.id,
      changes,
      { ...actorOf(request), ...conditionOf(request) },
      deadline,
    );
    const altered = state.subscriptionById(subscription.id);
    if (altered === undefined) throw deletedMeanwhile(name);
    return { subscription: subscriptionInfo(state, altered) };
  },

  async ListSubscriptions({ state }, { topic: name }, _deadline, caller) {
    const topics = name === '' ? state.topics() : [requireTopic(state, name)];
    const found = topics.flatMap((topic) => [...state.subscriptions(topic.id)]);
    const infos = found.map((subscription) => subscriptionInfo(state, subscription));
    infos.sort((a, b) => compare(a.topic, b.topic) || compare(a.name, b.name));
    return { subscriptions: infos.filter(({ topic }) => caller.sees(topic)) };
  },

  async DescribeSubscription({ administration, state }, request, deadline) {
    const { topGroups } = request;
    if (topGroups > TOP_GROUPS_MAX) {
      throw new RefusalError('INVALID_REQUEST', `top_groups is ${topGroups}, the limit is ${TOP_GROUPS_MAX}`);
    }
    const { topic, subscription } = requireSubscription(state, request.topic, request.name);
    const etag = shownSubscriptionEtag(state, subscription);
    const method = request.quick ? 'quickLag' : 'lag';
    const groups: GroupLag[] = [];
    const partitions = await Promise.all(
      topic.partitions.map(async ({ partition, shard }): Promise<PartitionLag> => {
        try {
          const lag = await administration.at(shard)[method](subscription.id, topGroups, deadline);
          for (const top of lag.top) groups.push({ ...top, partition });
          const { top: _, ...numbers } = lag;
          return { ...NO_LAG, ...numbers, partition, code: '' };
        } catch (error) {
          return { ...NO_LAG, partition, code: toRefusal(error).code };
        }
      }),
    );
    groups.sort((a, b) => b.unsettled - a.unsettled || compare(a.group, b.group));
    return {
      subscription: subscriptionInfo(state, subscription),
      partitions,
      groups: groups.slice(0, topGroups),
      ...etag,
    };
  },

  async DeleteSubscription({ state, subscriptions }, request, deadline) {
    const { subscription } = requireSubscription(state, request.topic, request.name);
    await subscriptions.delete(subscription.id, { who: '', why: '', ...conditionOf(request) }, deadline);
    return {};
  },

  async ResetSubscription(context, request, deadline) {
    const { administration, state, subscriptions } = context;
    const { topic, subscription } = requireSubscription(state, request.topic, request.name);
    const start = { ...startOf(request), ...stateChoiceOf(subscription, request) };
    // Check this first, so that a dry run refuses what the reset would refuse.
    const actor = { ...actorOf(request), ...conditionOf(request) };
    const partitions = await Promise.all(
      topic.partitions.map(async ({ partition, shard }): Promise<PartitionReset> => {
        const preview = await administration.at(shard).preview(subscription.id, start, deadline);
        return { partition, ...preview };
      }),
    ).catch(throwNotApplied);
    if (request.dryRun) return { generation: subscription.generation, partitions };
    const { generation } = await subscriptions.reset(subscription.id, start, actor, deadline);
    // Messages came after the preview, so a partition may have begun at a higher offset.
    const step = { type: 'pin', operation: 0, subscription: subscription.id, generation, start } as const;
    const begun = topic.partitions.map(async ({ shard }, at) =>
      movedTo(partitions[at] as PartitionReset, await startAt(context, shard, step, deadline)),
    );
    return { generation, partitions: await Promise.all(begun) };
  },

  PauseSubscription: pauseSubscription,

  async ResumeSubscription(context, request, deadline) {
    const actor = { ...actorOf(request), ...conditionOf(request) };
    if (request.group === '') {
      const { subscription } = requireSubscription(context.state, request.topic, request.name);
      await context.subscriptions.pause(subscription.id, false, actor, deadline);
    } else {
      await actOnGroup(context, request, { type: 'resume', ...actor }, deadline);
    }
    return {};
  },

  ListWaitingGroups: listWaitingGroups,
  ListStates: listStates,
  ListSubscriptionActions: listActions,
};

/**
 * Returns where a partition began a generation that it already has: it answers a repeated step
 * and changes nothing. Asks again while the partition has no leader, because the reset is done.
 */
async function startAt(
  { administration, clock }: ApiContext,
  shard: ShardId,
  step: PositionChange,
  deadline: number,
): Promise<number> {
  for (;;) {
    try {
      return (await administration.at(shard).changePosition(step, deadline)).floor;
    } catch (error) {
      if (!(error instanceof RefusalError)) throw error;
      if (!ERRORS[error.code].retryable)
        throw new RefusalError(error.code, error.message, { outcome: 'unknown', cause: error });
    }
    if (clock.now() + RETRY_MILLISECONDS >= deadline) {
      const message = 'the subscription was reset, but not every partition has said where it begins';
      throw new RefusalError('DEADLINE', message, { outcome: 'unknown' });
    }
    await new Promise<void>((resolve) => clock.after(RETRY_MILLISECONDS, resolve));
  }
}

const NO_LAG: Omit<PartitionLag, 'partition' | 'code'> = {
  unsettled: 0,
  floor: 0,
  highWatermark: 0,
  groupsBehind: 0,
  groupsParked: 0,
  groupsHeld: 0,
  consumers: 0,
  consumerNames: [],
  oldestUnsettledMs: 0,
  lost: 0,
  unsent: 0,
  groupsBlocked: 0,
  groupsRetrying: 0,
};

/**
 * Corrects a preview if the partition began at a higher offset. The messages in between are
 * skipped, not repeated.
 */
function movedTo(preview: PartitionReset, start: number): PartitionReset {
  const passed = Math.max(0, start - preview.toOffset);
  const spared = Math.min(passed, preview.repeatedMessages);
  return {
    ...preview,
    toOffset: start,
    repeatedMessages: preview.repeatedMessages - spared,
    skippedMessages: preview.skippedMessages + passed - spared,
  };
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
