/** Lists the groups of a partition that are parked, paused, postponed, blocked or retrying. */

import {
  GROUP_STATE_DELAYED,
  WAIT_KIND_BLOCKED,
  WAIT_KIND_PARKED,
  WAIT_KIND_PAUSED,
  WAIT_KIND_POSTPONED,
  WAIT_KIND_RETRYING,
  WAIT_KIND_UNSPECIFIED,
} from '@seriatim/protocol';
import { byGroupName, selects } from '../../../contracts/causes.ts';
import { ALL_CAUSES } from '../../../contracts/repair.ts';
import type { StuckSend } from '../../../contracts/steps.ts';
import type { WaitingFilter, WaitingGroupStatus } from '../../../contracts/subscription.ts';
import { FirstItems } from '../../../runtime/first-items.ts';
import { type GroupKey, groupOfKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import { FLAG_PARKED, FLAG_PAUSED, FLAG_POSTPONED, FLAGS_WAITING } from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import type { LaterStays } from '../moves/later-stays.ts';
import type { Outboxes } from '../steps/outboxes.ts';
import { GroupRef } from '../term/group-ref.ts';
import { orElse } from '../term/refusals.ts';
import { Walk } from '../term/walk.ts';
import { untilOf } from './group-explanation.ts';
import { waiting } from './group-outcome.ts';
import { pauseReasonOf, standingOf } from './group-standing.ts';
import { eachParked, eachRetrying, type Parking } from './parked-groups.ts';
import { headSequenceOf, timerAhead } from './timer-ahead.ts';

export interface WaitingListOptions {
  readonly later: LaterStays;
  readonly outboxes: Pick<Outboxes, 'stuckGroups' | 'stuckSendOf'>;
}

interface Found {
  readonly ref: GroupRef;
  readonly group: string;
  readonly kind: number;
}

/** The figures of a group that has continued, and has left memory. */
const GONE = {
  headSequence: 0,
  waiting: 0,
  failures: 0,
  reason: '',
  sinceMs: 0,
  untilMs: 0,
  stuckSend: null,
};

/** See PartitionAdministration.waiting. */
export async function waitingList(
  { later, outboxes }: WaitingListOptions,
  dispatcher: SubscriptionDispatcher,
  filter: WaitingFilter,
  limit: number,
): Promise<WaitingGroupStatus[]> {
  const { id } = dispatcher.applied;
  const found = await firstGroups(dispatcher, new Set(outboxes.stuckGroups(id)), filter, limit);
  const moved = await later.messages(found.flatMap(({ ref }) => ref.key ?? []));
  const list: WaitingGroupStatus[] = [];
  // A group that continues meanwhile stays in the list, because a short page would be the last.
  for (const one of found) {
    const { group, kind, ref } = one;
    const status =
      ref.key === null ? null : await statusOf(dispatcher, ref.key, one, outboxes.stuckSendOf(id, ref.key));
    if (status === null || ref.key === null) list.push({ group, kind, ...GONE });
    else list.push({ ...status, waiting: status.waiting + (moved.get(ref.key) ?? 0) });
  }
  return list;
}

async function firstGroups(
  dispatcher: SubscriptionDispatcher,
  blocked: ReadonlySet<GroupKey>,
  filter: WaitingFilter,
  limit: number,
): Promise<Found[]> {
  const { applied, groups, state } = dispatcher;
  const { rows } = applied;
  const withRetrying = filter.withRetrying === true || filter.kind === WAIT_KIND_RETRYING;
  const isRetrying = (row: number): boolean => withRetrying && row >= 0 && rows.isRetrying(row);
  const first = new FirstItems<Found>(limit, byGroupName);
  const byName = { ...filter, cause: '' };
  const take = (key: GroupKey): void => {
    // The flag outlasts the delay, until a consumer takes the group.
    const over = groups.delays.get(key) === undefined ? FLAG_POSTPONED : 0;
    const kinds = kindsOf(rows.flagsOf(key) & ~over, blocked.has(key), isRetrying(rows.find(key)));
    const [kind] = kinds;
    if (kind === undefined || (filter.kind !== WAIT_KIND_UNSPECIFIED && !kinds.includes(filter.kind))) return;
    // After a reset these rows are old, and the group may have left memory.
    if (key > UNGROUPED_KEY && !state.names.has(groupOfKey(key))) return;
    const group = state.nameOf(key);
    if (selects(byName, group, () => '')) first.add({ ref: new GroupRef(state, key), group, kind });
  };
  if (filter.cause) {
    const takeOfCause = ({ key, cause }: Parking): void => {
      if (filter.cause === ALL_CAUSES || filter.cause === cause.id) take(key);
    };
    await eachParked(dispatcher, takeOfCause);
    if (withRetrying) await eachRetrying(dispatcher, takeOfCause);
    return first.take();
  }
  for (const key of blocked) take(key);
  await new Walk(dispatcher).each(
    () => rows.count,
    (row) => {
      const waits = (rows.flags(row) & FLAGS_WAITING) !== 0 || isRetrying(row);
      if (waits && !blocked.has(rows.key(row))) take(rows.key(row));
    },
  );
  return first.take();
}

/** The kinds of waiting that apply to a group. The first one counts. */
function kindsOf(flags: number, isBlocked: boolean, isRetrying: boolean): number[] {
  return [
    (flags & FLAG_PARKED) !== 0 && WAIT_KIND_PARKED,
    (flags & FLAG_PAUSED) !== 0 && WAIT_KIND_PAUSED,
    (flags & FLAG_POSTPONED) !== 0 && WAIT_KIND_POSTPONED,
    isBlocked && WAIT_KIND_BLOCKED,
    isRetrying && WAIT_KIND_RETRYING,
  ].filter((kind) => kind !== false);
}

async function statusOf(
  dispatcher: SubscriptionDispatcher,
  key: GroupKey,
  { group, kind }: Found,
  stuck: StuckSend | undefined,
): Promise<WaitingGroupStatus> {
  const { applied, clock, groups } = dispatcher;
  // List the group even if its head can't be read now.
  const row = await standingOf(dispatcher, key).catch(orElse(null));
  const isHeadKnown = row !== null && timerAhead(dispatcher, key, row) !== undefined;
  const blockedAt = stuck === undefined ? 0 : Math.round(clock.wallTime() - stuck.milliseconds);
  const detail = kind === WAIT_KIND_BLOCKED ? { reason: '', time: blockedAt } : applied.rows.details.get(key);
  const streak = kind === WAIT_KIND_RETRYING ? applied.rows.streaks.get(key) : undefined;
  return {
    group,
    kind,
    headSequence: isHeadKnown ? headSequenceOf(dispatcher, key, row) : 0,
    waiting: row === null ? 0 : Math.max(0, waiting(dispatcher, key, row)),
    failures: row?.failures ?? 0,
    reason: pauseReasonOf(applied, key) ?? detail?.reason ?? '',
    sinceMs: streak?.since || (detail?.time ?? 0),
    untilMs: groups.delays.get(key) === undefined ? 0 : untilOf(dispatcher, key, GROUP_STATE_DELAYED),
    stuckSend: stuck ?? null,
  };
}
