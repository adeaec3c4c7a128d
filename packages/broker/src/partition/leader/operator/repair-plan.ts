/** Finds the groups of a partition that a repair will resolve. */

import { ALL_CAUSES, type PartitionPlan, type PlannedGroup } from '../../../contracts/repair.ts';
import { FirstItems } from '../../../runtime/first-items.ts';
import { UNGROUPED_KEY } from '../../state/group-key.ts';
import { FLAG_PAUSED, FLAG_TIMER_AHEAD } from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { Walk } from '../term/walk.ts';
import { keyOf, knownRow } from './group-standing.ts';
import { eachParked, eachRetrying } from './parked-groups.ts';
import { headAhead } from './timer-ahead.ts';

/** The next messages often fail like the first. So a group succeeds only after this many. */
const GOAL_MESSAGES = 10;

/** See PartitionAdministration.plan. */
export function planParked(
  dispatcher: SubscriptionDispatcher,
  partition: number,
  causeId: string,
  groupsMax: number,
): Promise<PartitionPlan> {
  return oldestOf(eachParked, dispatcher, partition, causeId, groupsMax);
}

/** See PartitionAdministration.planRetrying. */
export async function planRetrying(
  dispatcher: SubscriptionDispatcher,
  partition: number,
  causeId: string,
  groupsMax: number,
): Promise<PartitionPlan> {
  const oldest = await oldestOf(eachRetrying, dispatcher, partition, causeId, groupsMax);
  const slices = new Walk(dispatcher);
  const groups: PlannedGroup[] = [];
  for (const one of oldest.groups) {
    if (slices.over) await slices.next();
    const key = keyOf(dispatcher, one.group);
    const row = key < 0 ? null : knownRow(dispatcher, key);
    if (row === null || row.settled + 1 !== one.headSequence) continue;
    // Only its own sequence tells a timer that has come ahead from the message behind it.
    const timer = (row.flags & FLAG_TIMER_AHEAD) === 0 ? null : await headAhead(dispatcher, key, row);
    groups.push({
      ...one,
      headSequence: timer?.sequence ?? one.headSequence,
      failingSince: row.streak?.since ?? 0,
      ...(causeId !== ALL_CAUSES && { cause: causeId }),
    });
  }
  return { ...oldest, groups };
}

async function oldestOf(
  each: typeof eachParked,
  dispatcher: SubscriptionDispatcher,
  partition: number,
  causeId: string,
  groupsMax: number,
): Promise<PartitionPlan> {
  const groups = new FirstItems<PlannedGroup>(groupsMax, (a, b) => a.parkedAt - b.parkedAt);
  let text = '';
  await each(dispatcher, ({ key, cause, time }, { routeEpoch, settled, flags, deadLetters }, waiting) => {
    if (causeId !== ALL_CAUSES && causeId !== cause.id) return;
    // Somebody wants a paused group to stay as it is.
    if ((flags & FLAG_PAUSED) !== 0) return;
    text = causeId === ALL_CAUSES ? 'all causes' : cause.text;
    const goalSequence = settled + Math.min(waiting, GOAL_MESSAGES);
    groups.add({
      group: dispatcher.state.nameOf(key),
      partition,
      routeEpoch,
      parkedAt: time,
      headSequence: settled + 1,
      goalSequence,
      deadLetters,
    });
  });
  const planned = groups.take();
  // The sequences of messages without a group are their offsets plus 1, so they have gaps.
  const nameless = planned.find(({ group }) => group === '');
  const head = nameless && (await dispatcher.log.head(UNGROUPED_KEY, nameless.headSequence - 1));
  return {
    text,
    groups: planned.map((one) => (one === nameless && head ? { ...one, goalSequence: head.sequence } : one)),
  };
}
