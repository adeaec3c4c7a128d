import type { PartitionMoves, Remainder } from '../../../contracts/move.ts';
import { isFuture } from '../../../contracts/node-time.ts';
import type { Time } from '../../../runtime/time.ts';
import { type GroupNumber, keyOfGroup, NO_GROUP } from '../../state/group-key.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import type { StayView } from '../../state/stay-view.ts';
import { firstUnsettled, type SubscriptionProgress } from '../../state/subscription-progress.ts';
import { FLAGS_BLOCKING, FLAGS_WAITING } from '../../state/subscription-rows.ts';
import type { LeaderContext } from '../term/leader-context.ts';

/** What the answer depends on. */
export interface RemainderOptions extends Pick<LeaderContext, 'clock' | 'settings' | 'state'> {
  /** True while a consumer or an operator works on a group. */
  readonly inUse: (group: GroupNumber) => boolean;
  readonly outboxes: { hasUnsent(subscription: number, group: GroupNumber): boolean };
}

/**
 * Says what is left here of a group that moved away. See {@link PartitionMoves.remainders}.
 * `stay` is undefined if the partition has forgotten it. The answer ignores replies:
 * {@link unsettledIfReplied} adds them for many stays at once.
 */
export function remainderOf(
  { clock, settings, state, inUse, outboxes }: RemainderOptions,
  subscription: Parameters<PartitionMoves['remainders']>[0],
  stay: StayView | undefined,
): Remainder {
  const group = stay?.group ?? NO_GROUP;
  if (subscription?.waitedSince !== undefined) {
    const { id, waitedSince } = subscription;
    const progress = state.subscriptions.get(id);
    if (progress === undefined) return 'settled';
    if (hasRetriedLong(clock, progress, settings().retentionMs, waitedSince)) return 'unsettled';
    return hasWaited(clock, progress, group, waitedSince) ? 'unsettled' : 'settled';
  }
  if (stay === undefined) return 'nothing';
  // The group must not end while its state or its ids are here. Its later emits must not overtake
  // those from here.
  const isKept = stay.hasState || state.steps.marks.has(group) || state.ids.has(group);
  if (subscription === null ? isKept : outboxes.hasUnsent(subscription.id, group)) return 'unsettled';
  if (stay.lastOffset < state.lowWatermark && !inUse(group)) return 'nothing';
  const progress = subscription === null ? undefined : state.subscriptions.get(subscription.id);
  if (progress === undefined || progress.generation !== subscription?.generation) return 'unsettled';
  return isSettledUpTo(progress, group, stay.lastOffset) ? 'settled' : 'unsettled';
}

/** Answers `unsettled` for stays with replies, because no deletion finds an ended group's stays. */
export function unsettledIfReplied(
  { replies }: PartitionState,
  stays: readonly (StayView | undefined)[],
  answers: readonly Remainder[],
): readonly Remainder[] {
  const empty = stays.flatMap((stay, at) => (stay && answers[at] === 'nothing' ? stay.group : []));
  const kept = replies.rows.groupsWithReplies(empty);
  return answers.map((answer, at) => (kept.has(stays[at]?.group ?? NO_GROUP) ? 'unsettled' : answer));
}

/**
 * True if the subscription has settled all messages of a group here, and no operator holds it up.
 * Only what is committed counts: a new leader would deliver the rest again.
 */
export function isSettled(
  { records }: PartitionState,
  progress: SubscriptionProgress,
  group: GroupNumber,
): boolean {
  return isSettledUpTo(progress, group, records.lastOffset(group));
}

function isSettledUpTo(progress: SubscriptionProgress, group: GroupNumber, lastOffset: number): boolean {
  const key = keyOfGroup(group);
  const next = firstUnsettled(progress, key);
  return next > lastOffset && (progress.rows.flagsOf(key) & FLAGS_BLOCKING) === 0;
}

/**
 * True if waiting messages could continue at `since` or later. It replaces a stamp from the future
 * with the present, so that retention does not wait until that date.
 */
export function hasContinued(clock: Time, noted: { continuedAt: number }, since: number): boolean {
  if (isFuture(clock, noted.continuedAt)) noted.continuedAt = clock.wallTime();
  return noted.continuedAt >= since;
}

/**
 * True if retries that used up much of the retention ended at `since` or later. Half of the
 * retention always counts, and less than a quarter never does.
 */
export function hasRetriedLong(
  clock: Time,
  { retryEnds }: SubscriptionProgress,
  retentionMs: number,
  since: number,
): boolean {
  for (const [bits, end] of retryEnds) {
    if (2 ** bits > retentionMs / 2 && hasContinued(clock, end, since)) return true;
  }
  return false;
}

/**
 * True if a group waits here for an operator, retries or is postponed, or if that may have been so
 * until `since` or later. `group` is NO_GROUP if the partition has forgotten it.
 */
function hasWaited(clock: Time, progress: SubscriptionProgress, group: GroupNumber, since: number): boolean {
  if (hasContinued(clock, progress, since)) return true;
  if (group < 0) return false;
  if (progress.rows.isRetryingKey(keyOfGroup(group))) return true;
  const postponement = progress.rows.postponements.get(keyOfGroup(group));
  if (postponement !== undefined && hasContinued(clock, postponement, since)) return true;
  return (progress.rows.flagsOf(keyOfGroup(group)) & FLAGS_WAITING) !== 0;
}
