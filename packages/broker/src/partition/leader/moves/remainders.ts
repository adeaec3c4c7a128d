import type { PartitionMoves, Remainder } from '../../../contracts/move.ts';
import { type GroupNumber, keyOfGroup, NO_GROUP } from '../../state/group-key.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import type { StayView } from '../../state/stay-view.ts';
import { firstUnsettled, type SubscriptionProgress } from '../../state/subscription-progress.ts';
import { FLAGS_BLOCKING } from '../../state/subscription-rows.ts';
import type { LeaderContext } from '../term/leader-context.ts';

/** What the answer depends on. */
export interface RemainderOptions extends Pick<LeaderContext, 'state'> {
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
  { state, inUse, outboxes }: RemainderOptions,
  subscription: Parameters<PartitionMoves['remainders']>[0],
  stay: StayView | undefined,
): Remainder {
  if (subscription?.waitedSince !== undefined) return 'unsettled';
  if (stay === undefined) return 'nothing';
  const { group } = stay;
  // The group must not end while its state or its ids are here. Its later emits must not overtake
  // those from here.
  const isKept = stay.hasState || state.steps.marks.has(group) || state.ids.has(group);
  if (subscription === null ? isKept : outboxes.hasUnsent(subscription.id, group)) return 'unsettled';
  if (stay.lastOffset < state.lowWatermark && !inUse(group)) return 'nothing';
  const progress = subscription === null ? undefined : state.subscriptions.get(subscription.id);
  if (progress === undefined || progress.generation !== subscription?.generation) return 'unsettled';
  // Nothing waits for deleted messages, although the scan may not have passed them.
  const isDeleted = state.deleted.covers({ key: keyOfGroup(group), offset: stay.lastOffset });
  return isSettledUpTo(progress, group, isDeleted ? -1 : stay.lastOffset) ? 'settled' : 'unsettled';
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
