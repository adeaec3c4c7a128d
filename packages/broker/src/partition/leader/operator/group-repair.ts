/** A partition's part of a repair. */

import { ERRORS, encodeGroupField, GROUP_STATE_PAUSED, RefusalError } from '@seriatim/protocol';
import { reasonInOneLine } from '@seriatim/protocol/words';
import {
  ALL_CAUSES,
  type GroupResult,
  type PartitionPlan,
  type PlannedGroup,
} from '../../../contracts/repair.ts';
import type { Resolution } from '../../../contracts/subscription.ts';
import { FirstItems } from '../../../runtime/first-items.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { type GroupKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import { FLAG_PARKED, FLAG_PAUSED } from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { forCaller } from '../term/refusals.ts';
import type { GroupOperator } from './group-operator.ts';
import { keyOf, standingOf, stateOf } from './group-standing.ts';
import { eachParked } from './parked-groups.ts';

/** The next messages often fail like the first. So a group succeeds only after this many. */
const GOAL_MESSAGES = 10;
/** Groups that a call does not reach in this time stay pending. */
const CALL_MILLISECONDS = 500;

const PENDING: GroupResult = { type: 'pending', reason: '' };
const SUCCEEDED: GroupResult = { type: 'succeeded', reason: '' };

/** See PartitionAdministration.plan. */
export async function planRepair(
  dispatcher: SubscriptionDispatcher,
  partition: number,
  causeId: string,
  groupsMax: number,
): Promise<PartitionPlan> {
  const groups = new FirstItems<PlannedGroup>(groupsMax, (a, b) => a.parkedAt - b.parkedAt);
  let text = '';
  await eachParked(
    dispatcher,
    ({ group, cause, time }, { routeEpoch, settled, flags, deadLetters }, waiting) => {
      if (causeId !== ALL_CAUSES && causeId !== cause.id) return;
      // Somebody wants a paused group to stay as it is.
      if ((flags & FLAG_PAUSED) !== 0) return;
      text = causeId === ALL_CAUSES ? 'all causes' : cause.text;
      const goalSequence = settled + Math.min(waiting, GOAL_MESSAGES);
      groups.add({
        group,
        partition,
        routeEpoch,
        parkedAt: time,
        headSequence: settled + 1,
        goalSequence,
        deadLetters,
      });
    },
  );
  const planned = groups.take();
  // The sequences of messages without a group are their offsets plus 1, so they have gaps.
  const nameless = planned.find(({ group }) => group === '');
  const head = nameless && (await dispatcher.log.head(UNGROUPED_KEY, nameless.headSequence - 1));
  return {
    text,
    groups: planned.map((one) => (one === nameless && head ? { ...one, goalSequence: head.sequence } : one)),
  };
}

/** See PartitionAdministration.repair. */
export async function repairGroups(
  operator: GroupOperator,
  dispatcher: SubscriptionDispatcher,
  groups: readonly PlannedGroup[],
  resolution: Resolution | null,
  deadline: number,
): Promise<GroupResult[]> {
  const { clock } = dispatcher;
  const end = clock.now() + CALL_MILLISECONDS;
  const results: GroupResult[] = [];
  while (results.length < groups.length && clock.now() < end && !dispatcher.ended) {
    const some = groups.slice(results.length, results.length + SIZES.repairedGroups);
    const repairs = some.map((one) => repairGroup(operator, dispatcher, one, resolution, deadline));
    results.push(...(await Promise.all(repairs)));
  }
  return groups.map((_, at) => results[at] ?? PENDING);
}

async function repairGroup(
  operator: GroupOperator,
  dispatcher: SubscriptionDispatcher,
  planned: PlannedGroup,
  resolution: Resolution | null,
  deadline: number,
): Promise<GroupResult> {
  const { group, headSequence } = planned;
  const key = keyOf(dispatcher, group);
  // A group ends only when nothing of it is left.
  if (key < 0 || dispatcher.state.routeEpochOf(key) !== planned.routeEpoch) return SUCCEEDED;
  // An action that is not committed may still be lost. Neither repeat it nor count on it.
  if (operator.isActing(dispatcher, key)) return PENDING;
  const { rows } = dispatcher.applied;
  const isUntouched =
    (rows.flagsOf(key) & FLAG_PARKED) !== 0 && rows.details.get(key)?.time === planned.parkedAt;
  try {
    if (!isUntouched) return await forCaller(resultOf(dispatcher, key, planned));
    if (resolution !== null)
      await forCaller(
        operator.act(dispatcher, key, { ...forGroup(resolution, group), headSequence }, deadline),
      );
    return PENDING;
  } catch (error) {
    if (!(error instanceof RefusalError)) throw error;
    const goesOn = ERRORS[error.code].retryable || error.code === 'GROUP_NOT_PARKED';
    return { type: goesOn ? 'pending' : 'failed', reason: error.message };
  }
}

function forGroup(resolution: Resolution, group: string): Resolution {
  if (resolution.type !== 'replace' || group === '') return resolution;
  return { ...resolution, replacement: Buffer.concat([encodeGroupField(group), resolution.replacement]) };
}

async function resultOf(
  dispatcher: SubscriptionDispatcher,
  key: GroupKey,
  planned: PlannedGroup,
): Promise<GroupResult> {
  const row = await standingOf(dispatcher, key);
  if (row.deadLetters !== planned.deadLetters)
    return { type: 'failed', reason: 'it went to the dead-letter topic' };
  if (row.settled >= planned.goalSequence) return SUCCEEDED;
  const reason = reasonInOneLine(dispatcher.progress.rows.details.get(key)?.reason ?? '');
  if ((row.flags & FLAG_PARKED) !== 0) return { type: 'failed', reason };
  if (row.failures > 0) return { type: 'failing', reason };
  if (stateOf(dispatcher, key, row) === GROUP_STATE_PAUSED)
    return { ...PENDING, reason: 'delivery is paused' };
  return dispatcher.consumers.length === 0 ? { ...PENDING, reason: 'no consumer is connected' } : PENDING;
}
