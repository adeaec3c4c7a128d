/** Reads what a subscription with steps keeps for one group. */
import type { ShardId } from '@seriatim/multiraft';
import {
  decodeStoredState,
  type ExplainGroupResponse,
  type GetStateRequest,
  GROUP_STATE_DRAINED,
  GROUP_STATE_MOVING,
  GROUP_STATE_READY,
  type StoredState,
  toRefusal,
  type UnsentMessages,
} from '@seriatim/protocol';
import type { UnsentToGroup } from '../../contracts/steps.ts';
import type { SubscriptionView } from '../../contracts/subscription.ts';
import { placeOfGroup } from '../../partition-calls/sleeping-groups.ts';
import type { ApiContext } from '../context.ts';
import { AbsentError, requireGroupName, requirePartition } from '../look-up.ts';
import { withStuckSendOfStays } from './stuck-send.ts';
import { requireSubscription } from './subscription-requests.ts';

const FULL_DISK_ADVICE =
  'On a nearly full disk, backlogs take turns. Start the workers of all subscriptions with steps. If no backlog shrinks, add disk space (runbook 2).';

const NO_STATE: StoredState = decodeStoredState(new Uint8Array(0));
const WAITS_FOR_OUTBOX = {
  state: GROUP_STATE_MOVING,
  next: 'It continues in its new partition when the targets have the unsent messages of this one.',
};

/** A group's committed state. Throws INVALID_SUBSCRIPTION if the subscription has no steps. */
export async function committedState(
  context: ApiContext,
  request: GetStateRequest,
  deadline: number,
): Promise<StoredState> {
  const found = await stateAtRoute(context, request, deadline);
  if (found.state.length > 0) return found;
  // This node may lack the group's route, or have one that has ended.
  await context.catchUp(deadline);
  return stateAtRoute(context, request, deadline);
}

export function requireSteps({ name, steps }: SubscriptionView): void {
  if (steps) return;
  throw new AbsentError('INVALID_SUBSCRIPTION', `subscription "${name}" has no steps, so it keeps no state`);
}

async function stateAtRoute(
  context: ApiContext,
  request: GetStateRequest,
  deadline: number,
): Promise<StoredState> {
  const { group, name } = request;
  const { topic, subscription } = requireSubscription(context.state, request.topic, name);
  requireSteps(subscription);
  requireGroupName(context.limits, group);
  const route = await placeOfGroup(context, topic.id, group, deadline);
  if (route === undefined) return NO_STATE;
  const leader = context.administration.at(requirePartition(topic, route.partition).shard);
  return decodeStoredState((await leader.storedState(subscription.id, group, deadline)).stored);
}

/** Adds the state and the unsent messages to the explanation that `shard` gave. */
export async function withSteps(
  context: ApiContext,
  request: GetStateRequest,
  { shard, hasMoved }: { readonly shard: ShardId; readonly hasMoved: boolean },
  given: ExplainGroupResponse,
  deadline: number,
): Promise<ExplainGroupResponse> {
  const { administration, clock, state: meta } = context;
  const { subscription } = requireSubscription(meta, request.topic, request.name);
  const [outbox, read] = await Promise.all([
    administration
      .at(shard)
      .groupOutbox(subscription.id, request.group, deadline)
      .then((here) => (hasMoved ? withStuckSendOfStays(context, request, here, deadline) : here)),
    // A state that can't be read must leave time for the rest of the answer.
    committedState(context, request, (clock.now() + deadline) / 2).then(
      ({ state }) => ({ state, stateCode: '' }),
      (error: unknown) => ({ state: NO_STATE.state, stateCode: toRefusal(error).code }),
    ),
  ]);
  const named = (to: UnsentToGroup): UnsentMessages => ({
    ...to,
    topic: meta.topicById(to.topic)?.name ?? '',
  });
  const blockedBy = outbox.blockedBy && named(outbox.blockedBy);
  const stuckSend = outbox.stuck === undefined ? null : named(outbox.stuck);
  const steps = { ...read, unsent: outbox.unsent.map(named), blockedBy, stuckSend };
  // While the group moves, its route still leads here, and only later messages show the move.
  const isElsewhere = hasMoved || (given.lastSequence > given.settledSequence && outbox.unsent.length > 0);
  const moving =
    isElsewhere && given.state === GROUP_STATE_DRAINED ? { ...given, ...WAITS_FOR_OUTBOX } : given;
  const explanation = stuckSend === null ? moving : withStuckSend(moving, stuckSend);
  if (blockedBy === null) return { ...explanation, steps };
  const { topic, group, code } = blockedBy;
  const waits =
    group === ''
      ? `Delivery in this partition waits, because it can't store steps or read its outbox${code && ` (${code})`}.`
      : `The outbox is full, so delivery in this partition waits until group ${JSON.stringify(group)} of topic "${topic}" accepts its messages${code && ` (${code})`}.`;
  const advice = code === 'DISK_FULL' ? `${waits} ${FULL_DISK_ADVICE}` : waits;
  const next = explanation.state === GROUP_STATE_READY ? advice : `${explanation.next} ${advice}`;
  return { ...explanation, steps, next };
}

function withStuckSend(
  given: ExplainGroupResponse,
  { topic, group, code }: UnsentMessages,
): ExplainGroupResponse {
  const waits = `It gets no further message until group ${JSON.stringify(group)} of topic "${topic}" accepts its unsent messages${code && ` (${code})`}.`;
  const hasNoOtherCause = given.state === GROUP_STATE_READY || given.state === GROUP_STATE_DRAINED;
  return { ...given, next: hasNoOtherCause ? waits : `${given.next} ${waits}` };
}
