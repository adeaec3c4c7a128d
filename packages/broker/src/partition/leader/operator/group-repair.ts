/** A partition's part of a repair. */

import { ERRORS, encodeGroupField, GROUP_STATE_PAUSED, RefusalError } from '@seriatim/protocol';
import { reasonInOneLine } from '@seriatim/protocol/words';
import { causeOf } from '../../../contracts/causes.ts';
import type { GroupResult, PlannedGroup } from '../../../contracts/repair.ts';
import type { Resolution } from '../../../contracts/subscription.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import type { GroupKey } from '../../state/group-key.ts';
import { FLAG_DEAD_LETTERING, FLAG_PARKED, FLAG_PAUSED } from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { forCaller } from '../term/refusals.ts';
import type { GroupOperator } from './group-operator.ts';
import { keyOf, knownRow, standingOf, stateOf } from './group-standing.ts';
import { headSequenceOf, timerAhead } from './timer-ahead.ts';

/** Groups that a call does not reach in this time stay pending. */
const CALL_MILLISECONDS = 500;

const PENDING: GroupResult = { type: 'pending', reason: '' };
const SUCCEEDED: GroupResult = { type: 'succeeded', reason: '' };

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
  const withRetrying = planned.failingSince !== undefined;
  const isUntouched = (withRetrying ? failsAsPlanned : isParkedAsPlanned)(dispatcher, key, planned);
  try {
    if (!isUntouched) return await forCaller(resultOf(dispatcher, key, planned));
    if (resolution !== null)
      await forCaller(
        operator.act(
          dispatcher,
          key,
          { ...forGroup(resolution, group), headSequence, withRetrying },
          deadline,
        ),
      );
    return PENDING;
  } catch (error) {
    if (!(error instanceof RefusalError)) throw error;
    // The next round finds out what became of a group that has continued meanwhile.
    const mayHaveContinued = withRetrying
      ? isUntouched && (dispatcher.ended || !failsAsPlanned(dispatcher, key, planned))
      : error.code === 'GROUP_NOT_PARKED';
    const goesOn = ERRORS[error.code].retryable || mayHaveContinued;
    return { type: goesOn ? 'pending' : 'failed', reason: error.message };
  }
}

function isParkedAsPlanned(
  { applied: { rows } }: SubscriptionDispatcher,
  key: GroupKey,
  { parkedAt }: PlannedGroup,
): boolean {
  return (rows.flagsOf(key) & FLAG_PARKED) !== 0 && rows.details.get(key)?.time === parkedAt;
}

/** True if the group still fails at the planned head for the planned cause, parked or not. */
function failsAsPlanned(
  dispatcher: SubscriptionDispatcher,
  key: GroupKey,
  { cause, failingSince, group, headSequence, parkedAt }: PlannedGroup,
): boolean {
  const row = knownRow(dispatcher, key);
  if (row === null || row.failures === 0 || (row.flags & (FLAG_PAUSED | FLAG_DEAD_LETTERING)) !== 0)
    return false;
  const isSameStreak = failingSince
    ? row.streak?.since === failingSince
    : (dispatcher.applied.rows.details.get(key)?.time ?? 0) === parkedAt;
  if (!isSameStreak) return false;
  const reason = dispatcher.progress.rows.details.get(key)?.reason ?? '';
  if (cause !== undefined && causeOf(reason, group).id !== cause) return false;
  // If the head is not known now, the action reads and checks it.
  return (
    timerAhead(dispatcher, key, row) === undefined || headSequenceOf(dispatcher, key, row) === headSequence
  );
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
  // A group that was retrying might not be parked for days, so its next failure is its result.
  if (row.failures > 0) return { type: planned.failingSince === undefined ? 'failing' : 'failed', reason };
  if (stateOf(dispatcher, key, row) === GROUP_STATE_PAUSED)
    return { ...PENDING, reason: 'delivery is paused' };
  return dispatcher.consumers.length === 0 ? { ...PENDING, reason: 'no consumer is connected' } : PENDING;
}
