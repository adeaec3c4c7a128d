/**
 * Calculates what an operator's action does to one group: its new row, and how many messages become
 * settled or unsettled.
 */

import { RefusalError } from '@seriatim/protocol';
import type { GroupAction, Resolution } from '../../../contracts/subscription.ts';
import type { Head } from '../../read/log-reader.ts';
import { type GroupKey, groupOfKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import {
  FLAG_BEHIND,
  FLAG_DEAD_LETTERING,
  FLAG_PARKED,
  FLAG_PAUSED,
  FLAG_POSTPONED,
  FLAG_REPLACED,
  FLAG_REWOUND,
  FLAG_TIMER_AHEAD,
  FLAGS_BLOCKING,
  FLAGS_OF_EARLIER_DEATHS,
  FLAGS_OF_HEAD,
  FLAGS_OF_POSTPONEMENT,
  type Row,
} from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { isHeadGone, type Seen } from './group-standing.ts';
import type { PassedCancels } from './passed-cancels.ts';
import type { StateCorrection } from './state-correction.ts';
import { headSequenceOf, timerAhead, timersBefore } from './timer-ahead.ts';

/** The group's new row, and how many messages the action settles. */
export interface Outcome {
  readonly row: Row;
  readonly settled: number;
  /** Messages that were settled, and are delivered again. */
  readonly reopened: number;
}

/** The number of messages without a group between two offsets. */
interface Ungrouped {
  readonly from: number;
  readonly to: number;
  readonly messages: number;
}

/** An operator's action on one group, and what was read for it. */
export interface Operation {
  readonly dispatcher: SubscriptionDispatcher;
  readonly key: GroupKey;
  readonly action: GroupAction;
  /** The message that a rewind goes back to, or the last one of a cancel if that is stored. */
  readonly target: Head | null;
  /** Only for `correct-state`. */
  readonly correction: StateCorrection | null;
  readonly cancels: PassedCancels;
  /** True while the group gets no lease, because one of its sends is stuck. */
  readonly isStuck: () => boolean;
  /** See `mayBeRepeat`. It holds for the moment at which the action began. */
  readonly isRepeat: boolean;
  /** From then on the caller may repeat the action, so it must not be proposed any more. */
  readonly deadline: number;
  seen: Seen | null;
  ungrouped: Ungrouped | null;
}

type ResolvingAction = Extract<GroupAction, Pick<Resolution, 'type'>>;

/** True for an action on the head of a waiting group. */
export function isResolution(action: GroupAction): action is ResolvingAction {
  return ['retry', 'skip', 'replace', 'discard'].includes(action.type);
}

/** True for an action that ends the wait of a group's head. */
export const passesHead = (action: GroupAction): boolean => isResolution(action) || action.type === 'cancel';

export const namesHead = (action: GroupAction): boolean => 'headSequence' in action || Boolean(action.etag);

/** True if everything was read that the action needs at the group's current position. */
export function isSeen(operation: Operation, before: Row): boolean {
  const { key, action, seen, ungrouped, target, correction } = operation;
  if (namesHead(action) && timerAhead(operation.dispatcher, key, before) === undefined) return false;
  if (correction !== null) return correction.stored !== null;
  // Only a read shows how many of the messages retention has removed.
  if (action.type === 'cancel' && before.next < operation.dispatcher.state.lowWatermark)
    return seen?.from === before.next;
  if (isResolution(action)) {
    // The action is refused for that, without reading.
    if (whyNotResolvable(operation, action, before) !== null) return true;
    if (seen?.from !== before.next) return false;
  }
  if (key !== UNGROUPED_KEY) return true;
  if (action.type === 'rewind') return ungrouped?.from === target?.offset && ungrouped?.to === before.next;
  return action.type !== 'discard' || ungrouped?.from === before.next;
}

/**
 * Returns what the action does to a group with the row `before`. Throws a RefusalError if the
 * action is not possible.
 */
export function outcomeOf(operation: Operation, before: Row): Outcome {
  const { dispatcher, key, action, target, ungrouped } = operation;
  // The leader drops what it has read of the group, so the group must read through its index.
  const unsettled = dispatcher.state.lastSequenceOf(key) > before.settled ? FLAG_BEHIND : 0;
  const unchanged = { settled: 0, reopened: 0 };
  const readsAgain = { row: { ...before, flags: before.flags | unsettled }, ...unchanged };
  switch (action.type) {
    case 'pause':
      return { row: { ...before, flags: before.flags | FLAG_PAUSED | unsettled }, ...unchanged };
    case 'resume':
      // The group may have caught up when it was unpaused before. It reads through its index again.
      return { row: { ...before, flags: (before.flags & ~FLAG_PAUSED) | unsettled }, ...unchanged };
    case 'rewind': {
      if (target === null || action.sequence > before.settled + 1)
        throw outOfRange(action.sequence, `comes after the group's head, which is ${before.settled + 1}`);
      if ((before.flags & FLAG_PARKED) !== 0) {
        const message = 'the group is parked; pause it, resolve it with a retry, rewind it, and resume it';
        throw new RefusalError('GROUP_PARKED', message);
      }
      requireNoLetter(before);
      const flags = (before.flags & FLAG_PAUSED) | FLAG_BEHIND | FLAG_REWOUND;
      const settled = action.sequence - 1;
      const row = { ...before, failures: 0, delay: 0, flags, settled, next: target.offset };
      const reopened = key === UNGROUPED_KEY ? (ungrouped?.messages ?? 0) : before.settled - settled;
      return { row, settled: 0, reopened };
    }
    case 'correct-state':
      if (isLeftOut(operation, before))
        throw new RefusalError('STALE_ROUTE', 'the group is being moved; try again');
      requireHead(operation, action, before);
      return readsAgain;
    case 'discard-sends':
      if (!operation.isStuck()) throw notParked('the group has no stuck send');
      return readsAgain;
    case 'cancel-timer':
      return readsAgain;
    case 'cancel':
      requireNoLetter(before);
      return cancelled(operation, action.upTo, before);
    case 'retry':
    case 'skip':
    case 'replace':
    case 'discard': {
      const refusal = whyNotResolvable(operation, action, before);
      const isSettled =
        action.headSequence > 0 && action.headSequence <= before.settled && key !== UNGROUPED_KEY;
      if (refusal !== null)
        throw notParked(
          isSettled ? `message ${action.headSequence} is resolved already; look again` : refusal,
        );
      requireHead(operation, action, before);
      if (action.type === 'replace') requireNoTimerBefore(operation, before);
      if ((before.flags & FLAG_PARKED) !== 0) return resolution(operation, action, before);
      const isOnlyRetrying = whyNotWaiting(operation, action, before) !== null;
      if (isOnlyRetrying && action.type !== 'retry') requireNoLaterInFlight(operation);
      // A consumer that resumes an earlier lease would settle the head without its replacement.
      const fence = action.type === 'replace' ? FLAG_REWOUND : 0;
      return resolution(operation, action, { ...before, flags: before.flags | unsettled | fence });
    }
    default:
      // The action comes from another node as JSON.
      throw new RefusalError('INVALID_REQUEST', "the partition's leader does not know this action");
  }
}

/** The letter in progress would settle the wrong message: the new head. */
function requireNoLetter({ flags }: Row): void {
  if ((flags & FLAG_DEAD_LETTERING) === 0) return;
  throw new RefusalError('OVERLOADED', "the group's head is on its way to the dead-letter topic; try again");
}

/** Settles the messages up to `upTo`, whatever the head waits for. A pause stays. */
function cancelled(operation: Operation, upTo: number, before: Row): Outcome {
  const { dispatcher, key, target } = operation;
  const { lowWatermark } = dispatcher.state;
  const flags = (before.flags & ~(FLAG_PARKED | FLAGS_OF_HEAD)) | FLAG_BEHIND;
  const row = { ...before, failures: 0, delay: 0, streak: undefined, flags };
  if (upTo === dispatcher.state.lastSequenceOf(key)) return discarded(operation, row);
  // The offset of a removed message is not known. The group counts later losses when it reads on.
  const next =
    target === null ? Math.min(lowWatermark, dispatcher.state.lastOffsetOf(key)) : target.offset + 1;
  return { row: { ...row, settled: upTo, next }, settled: upTo - before.settled, reopened: 0 };
}

/** True for a stay that the group has left without a message. Later stays might not know it. */
function isLeftOut({ dispatcher: { state }, key }: Operation, { flags }: Row): boolean {
  if (key === UNGROUPED_KEY || (flags & FLAG_PAUSED) !== 0) return false;
  return state.former.has(groupOfKey(key)) && state.records.lastOffset(groupOfKey(key)) < 0;
}

/** True if the action may take the group because it is retrying. */
export function takesRetrying({ withRetrying }: ResolvingAction, { failures, flags }: Row): boolean {
  return withRetrying === true && failures > 0 && (flags & FLAGS_BLOCKING) === 0;
}

/** Null if the group is parked, or has a head and is paused, postponed, blocked or retrying. */
function whyNotResolvable(operation: Operation, action: ResolvingAction, row: Row): string | null {
  const { dispatcher, key } = operation;
  const { headSequence, type } = action;
  const { flags, settled } = row;
  if ((flags & FLAG_PARKED) !== 0) return null;
  const refusal = whyNotWaiting(operation, action, row);
  if (refusal !== null) {
    if (!takesRetrying(action, row)) return refusal;
    // The head can succeed at any time, and the next message is retrying after one failure.
    if (headSequence === 0 && type !== 'retry')
      return `the group is retrying, and not parked; to ${type} anyway, name its head (headSequence, or --head)`;
  }
  const hasMoved = dispatcher.state.former.has(groupOfKey(key));
  // Its later stays are discarded first, and the group must not continue here meanwhile.
  if (hasMoved && type === 'discard' && !isPausedIn(dispatcher, key, row) && !takesRetrying(action, row))
    return 'the group has moved; to discard it, pause it first, and then resolve it by its name';
  if (settled < dispatcher.state.lastSequenceOf(key)) return null;
  if (!hasMoved) return 'the group has no message that waits';
  // A discard reaches the later stays too.
  return type === 'discard' ? null : "the group has moved, and can't be resolved while it waits here";
}

/** Null if the action may take the group because it is paused, postponed or blocked. */
function whyNotWaiting(
  { dispatcher, key, isRepeat, isStuck }: Operation,
  { anyWaiting, headSequence, type }: ResolvingAction,
  row: Row,
): string | null {
  const { failures, flags } = row;
  if (anyWaiting !== true) return 'the group is not parked';
  // The letter in progress would settle the wrong message.
  if ((flags & FLAG_DEAD_LETTERING) !== 0) return "the group's head is on its way to the dead-letter topic";
  const isPaused = isPausedIn(dispatcher, key, row);
  const isPostponed = (flags & FLAG_POSTPONED) !== 0;
  if (!isPaused && !isPostponed && !isStuck()) {
    const hint = failures > 0 ? '. It is retrying, so `withRetrying` also works' : '';
    return `the group is not parked, paused, postponed or blocked; to resolve it anyway, pause it first${hint}`;
  }
  // A pause or a block outlasts the action, so a repeated call would hit the next message. And a
  // call for the messages without a group goes to all partitions.
  if (headSequence === 0 && (!isPostponed || key === UNGROUPED_KEY))
    return 'the group is not parked; to resolve it anyway, name its head (headSequence, or --head)';
  if (isRepeat)
    return `the group is not parked, and this call might repeat an earlier ${type}; to resolve it anyway, name its head (headSequence, or --head)`;
  return null;
}

function isPausedIn(dispatcher: SubscriptionDispatcher, key: GroupKey, { flags }: Row): boolean {
  return (flags & FLAG_PAUSED) !== 0 || (key !== UNGROUPED_KEY && dispatcher.settings().paused);
}

/**
 * A consumer handles what it holds until it hears that its lease has ended. A recall would not
 * help, because it does not stop a batch that has begun.
 */
function requireNoLaterInFlight({ dispatcher: { groups, recovery }, key }: Operation): void {
  if (recovery.open)
    throw new RefusalError('NOT_READY', 'the new leader does not know all leases yet; try again');
  const group = groups.active.get(key);
  if (group === undefined || group.inFlightMessages + group.missingMessages <= 1) return;
  const message = 'an attempt is running, and its consumer also holds later messages of the group';
  throw new RefusalError('OVERLOADED', `${message}; try again when the attempt has ended`);
}

/** A replacement is delivered first, and its step could cancel a timer that was due before it. */
function requireNoTimerBefore({ dispatcher, key, seen }: Operation, row: Row): void {
  if (row.failures > 0 || (row.flags & FLAG_TIMER_AHEAD) !== 0) return;
  const [timer] = timersBefore(dispatcher, key, row, seen?.head ?? null);
  if (timer === undefined) return;
  const message = `the timer ${JSON.stringify(timer.name)} comes before this message; let a handler get it first, or skip the message`;
  throw new RefusalError('HEAD_CHANGED', message);
}

function requireHead(
  operation: Operation,
  { headSequence }: { readonly headSequence: number },
  row: Row,
): void {
  const head = headSequenceOf(operation.dispatcher, operation.key, row);
  if (headSequence === 0 || headSequence === head) return;
  if (headSequence === row.settled + 1 && acceptsNextSequenceAsHead(operation, row)) return;
  throw new RefusalError('HEAD_CHANGED', `the head is ${head} now, not ${headSequence}; look again`);
}

/**
 * Earlier clients name the head as the sequence after the settled one, even if a timer has come
 * ahead. That number still fits when the timer has ended. So it counts only if a repeat of the call
 * can't hit the healthy message that has it.
 */
function acceptsNextSequenceAsHead({ action, dispatcher, key, isStuck }: Operation, row: Row): boolean {
  if (!isResolution(action)) return true;
  if ((row.flags & FLAG_PARKED) === 0) return false;
  return action.anyWaiting !== true || !(isPausedIn(dispatcher, key, row) || isStuck());
}

const notParked = (message: string): RefusalError => new RefusalError('GROUP_NOT_PARKED', message);

/** See {@link isResolution}. A pause stays. */
function resolution(operation: Operation, action: ResolvingAction, before: Row): Outcome {
  const head = operation.seen?.head ?? null;
  const flags = before.flags & ~(FLAG_PARKED | FLAGS_OF_EARLIER_DEATHS | FLAGS_OF_POSTPONEMENT);
  const again = { failures: 0, delay: 0 };
  // Retention removed the head. The next message has not failed, so it is delivered.
  const isGone = isHeadGone(operation.key, before, head, operation.dispatcher.state.lowWatermark);
  const retried = { row: { ...before, ...again, flags }, settled: 0, reopened: 0 };
  switch (action.type) {
    case 'retry':
      return retried;
    case 'replace':
      if (isGone)
        throw new RefusalError('HEAD_CHANGED', 'retention removed the head; use retry to continue after it');
      return { ...retried, row: { ...retried.row, flags: flags | FLAG_REPLACED } };
    case 'skip': {
      if (isGone || head === null) return retried;
      const row = { ...before, ...again, flags: flags & ~FLAGS_OF_HEAD };
      // The timer's message is passed over when the group reaches it.
      if ((flags & FLAG_TIMER_AHEAD) !== 0) return { ...retried, row };
      const settled = { settled: head.sequence, next: head.offset + 1 };
      return { row: { ...row, ...settled }, settled: 1, reopened: 0 };
    }
    case 'discard':
      return discarded(operation, { ...before, ...again, flags: flags & ~FLAGS_OF_HEAD });
  }
}

/**
 * Parks a retrying group before its later stays are discarded. Otherwise an attempt could succeed
 * meanwhile, and the group would continue with a gap. Null: the group stands still already.
 */
export function parkedForDiscard({ dispatcher, key }: Operation, row: Row): Outcome | null {
  if ((row.flags & FLAG_PARKED) !== 0 || isPausedIn(dispatcher, key, row)) return null;
  const flags = (row.flags & ~FLAGS_OF_POSTPONEMENT) | FLAG_PARKED | FLAG_BEHIND;
  return { row: { ...row, delay: 0, flags }, settled: 0, reopened: 0 };
}

/** Settles all messages that this partition stores of the group. */
export function discarded({ dispatcher, key, ungrouped }: Operation, row: Row): Outcome {
  const { records, nextOffset } = dispatcher.state;
  if (key !== UNGROUPED_KEY) {
    const settled = dispatcher.state.lastSequenceOf(key);
    const flags = row.flags & ~FLAG_BEHIND;
    const all = { ...row, settled, next: records.lastOffset(groupOfKey(key)) + 1, flags };
    return { row: all, settled: settled - row.settled, reopened: 0 };
  }
  // Messages that were stored after the count stay unsettled. The group keeps its flags, so that it
  // reads them through its index if the scan has passed them.
  const { to, messages } = ungrouped ?? { to: row.next, messages: 0 };
  const flags = to < nextOffset ? row.flags : row.flags & ~FLAG_BEHIND;
  return { row: { ...row, settled: to, next: to, flags }, settled: messages, reopened: 0 };
}

/** How many unsettled messages of a resolved group retention has removed. */
export function removedOf({ key, action, seen }: Operation, before: Row): number {
  if (key === UNGROUPED_KEY || seen?.from !== before.next || !passesHead(action)) return 0;
  return (seen.head?.sequence ?? seen.last + 1) - 1 - before.settled;
}

/**
 * Returns how many messages of the group wait. For messages without a group it is 1 if there may be
 * any, or 0.
 */
export function waiting(dispatcher: Pick<SubscriptionDispatcher, 'state'>, key: GroupKey, row: Row): number {
  const behind = dispatcher.state.lastSequenceOf(key) - row.settled;
  return key === UNGROUPED_KEY ? Math.min(1, behind) : behind;
}

/** `reason` completes a sentence about the sequence. */
export function outOfRange(sequence: number, reason: string): RefusalError {
  return new RefusalError('SEQUENCE_OUT_OF_RANGE', `sequence ${sequence} ${reason}`);
}
