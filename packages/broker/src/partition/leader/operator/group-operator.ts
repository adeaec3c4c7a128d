import { RefusalError } from '@seriatim/protocol';
import type { GroupRoute, StayToCancel, StayToDiscard } from '../../../contracts/move.ts';
import type { Actor, GroupAction, GroupActionResult } from '../../../contracts/subscription.ts';
import type { Head } from '../../read/log-reader.ts';
import { groupAt } from '../../state/former-groups.ts';
import { type GroupKey, groupOfKey, keyOfGroup, UNGROUPED_KEY } from '../../state/group-key.ts';
import { NO_STATE } from '../../state/steps/step-command.ts';
import { ACTION_NAMES, encodeAction } from '../../state/subscription-command.ts';
import { firstUnsettled } from '../../state/subscription-progress.ts';
import {
  FLAG_PAUSED,
  FLAGS_BLOCKING,
  FLAGS_FAILED,
  type Row,
  SubscriptionRows,
} from '../../state/subscription-rows.ts';
import type { SubscriptionsContext } from '../dispatch/dispatch-context.ts';
import type { Lease } from '../dispatch/lease.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import type { LaterStays } from '../moves/later-stays.ts';
import type { MovedStatesOptions } from '../steps/moved-states.ts';
import type { Outboxes } from '../steps/outboxes.ts';
import { committed } from '../term/committed.ts';
import { GroupRef } from '../term/group-ref.ts';
import { forCaller, unlessRefused } from '../term/refusals.ts';
import { endCancelledLease } from './cancelled-lease.ts';
import { changed, discardLimit, MORE_MESSAGES, requireEtag } from './group-etag.ts';
import {
  discarded,
  isResolution,
  isSeen,
  namesHead,
  type Operation,
  type Outcome,
  outcomeOf,
  outOfRange,
  parkedForDiscard,
  passesHead,
  removedOf,
  takesRetrying,
  waiting,
} from './group-outcome.ts';
import { look, pauseReasonOf, standingBy, standingOf } from './group-standing.ts';
import { PassedCancels } from './passed-cancels.ts';
import { mayBeRepeat } from './repeated-resolution.ts';
import { StateCorrection } from './state-correction.ts';
import { headAhead, timerAhead, timersEndedBy } from './timer-ahead.ts';
import { untilCommitted, waitUntil } from './wait-until.ts';

/** How often an action reads a group that keeps changing before it gives up. */
const LOOKS_MAX = 20;
/** How long a cancel waits for the holder's confirmation. It covers the time to resume a lease. */
const HOLDER_MILLISECONDS_MAX = 2_500;

/** What an operator's command needs. */
export interface GroupOperatorOptions
  extends Pick<SubscriptionsContext, 'clock' | 'limits' | 'term'>,
    MovedStatesOptions {
  readonly later: LaterStays;
  readonly outboxes: Pick<Outboxes, 'discard' | 'isStuck'>;
}

/**
 * Applies an operator's action to one group. It proposes a command with the group's new row. When
 * Raft accepts the command, it updates the leader's memory.
 */
export class GroupOperator {
  readonly #options: GroupOperatorOptions;
  readonly #acting = new WeakMap<SubscriptionDispatcher, GroupKey[]>();
  /** The actions whose commands are in the log, and not applied yet. */
  readonly #proposed = new Set<Operation>();

  constructor(options: GroupOperatorOptions) {
    this.#options = options;
  }

  /** True from the start of an action on the group until it is applied or has failed. */
  isActing(dispatcher: SubscriptionDispatcher, key: GroupKey): boolean {
    return this.#acting.get(dispatcher)?.includes(key) === true;
  }

  /** See PartitionAdministration.act. */
  async act(
    dispatcher: SubscriptionDispatcher,
    key: GroupKey,
    action: GroupAction,
    deadline: number,
  ): Promise<GroupActionResult> {
    const isRepeat = mayBeRepeat(dispatcher, key, action, this.isActing(dispatcher, key));
    return this.#whileActing(dispatcher, key, () => this.#act(dispatcher, key, action, isRepeat, deadline));
  }

  /** See PartitionMoves.cancelStay. */
  async cancelStay(
    dispatcher: SubscriptionDispatcher,
    generation: number,
    stay: StayToCancel,
    deadline: number,
  ): Promise<number> {
    const key = stayKey(dispatcher, generation, stay);
    if (key === UNGROUPED_KEY) return 0;
    const { count, isHeard } = await this.#whileActing(dispatcher, key, () =>
      this.#cancel(dispatcher, key, stay.upTo, deadline),
    );
    const milliseconds = Math.min(HOLDER_MILLISECONDS_MAX, (deadline - this.#options.clock.now()) / 2);
    const heard = waitUntil(this.#options, milliseconds, () => isHeard() && !dispatcher.recovery.open);
    // The cancel is applied, so the end of the term must not refuse it.
    await unlessRefused(() => forCaller(heard), undefined);
    return count;
  }

  /** See PartitionMoves.discardStay. */
  async discardStay(
    dispatcher: SubscriptionDispatcher,
    generation: number,
    { group, routeEpoch, lastSequence = Number.POSITIVE_INFINITY }: StayToDiscard,
    actor: Actor,
    deadline: number,
  ): Promise<number> {
    const key = stayKey(dispatcher, generation, { group, routeEpoch });
    if (key === UNGROUPED_KEY) return 0;
    const action = { ...actor, type: 'discard', headSequence: 0 } as const;
    const operation = this.#operation({ dispatcher, key, action, target: null, isRepeat: false, deadline });
    return this.#whenSeen(operation, async (before) => {
      requireServing(dispatcher);
      if (dispatcher.state.routeEpochOf(key) !== routeEpoch) return 0;
      if (before.settled >= dispatcher.state.lastSequenceOf(key)) return 0;
      if (dispatcher.state.lastSequenceOf(key) > lastSequence) throw changed(MORE_MESSAGES);
      const isHeld = (dispatcher.groups.active.get(key)?.lease ?? null) !== null;
      if (isHeld || !dispatcher.earlier.holdsBack(key)) {
        throw new RefusalError('HEAD_CHANGED', 'the group went on during the discard; look again');
      }
      const outcome = discarded(operation, before);
      await this.#propose(operation, before, outcome);
      return outcome.settled;
    });
  }

  async #whileActing<T>(
    dispatcher: SubscriptionDispatcher,
    key: GroupKey,
    run: () => Promise<T>,
  ): Promise<T> {
    const keys = this.#acting.get(dispatcher) ?? [];
    this.#acting.set(dispatcher, keys);
    keys.push(key);
    try {
      return await run();
    } finally {
      keys.splice(keys.indexOf(key), 1);
    }
  }

  async #cancel(
    dispatcher: SubscriptionDispatcher,
    key: GroupKey,
    upTo: number,
    deadline: number,
  ): Promise<{ readonly count: number; readonly isHeard: () => boolean }> {
    const { log, progress, state } = dispatcher;
    const group = new GroupRef(state, key);
    const open = await log.head(key, Math.max(firstUnsettled(dispatcher.applied, key), state.lowWatermark));
    // A row has one route epoch, so it can't pass these messages and leave the older ones.
    if (open !== null && open.routeEpoch !== group.routeEpoch)
      throw new RefusalError(
        'STALE_ROUTE',
        'messages from before the group began again come first; try later',
      );
    const { next, settled } = await standingOf(dispatcher, key);
    const found = settled >= upTo ? null : await log.head(key, Math.max(next, state.lowWatermark), upTo);
    const action = { type: 'cancel', upTo, who: '', why: '' } as const;
    const target = found?.sequence === upTo ? found : null;
    const operation = this.#operation({ dispatcher, key, action, target, isRepeat: false, deadline });
    return this.#whenSeen(operation, async (before) => {
      requireServing(dispatcher);
      if (group.key === null) return { count: 0, isHeard: () => true };
      // A rewind makes `target` outdated, and a leader change can undo an action that is not applied.
      if (before.settled < settled || this.#proposedFor(dispatcher, key) !== undefined)
        throw new RefusalError('NOT_READY', 'another action on the group is under way; try again');
      if (before.settled >= upTo) {
        await untilCommitted(this.#options, progress);
        return { count: 0, isHeard: () => true };
      }
      const outcome = outcomeOf(operation, before);
      let isHeard = (): boolean => true;
      await this.#propose(operation, before, outcome, () => {
        isHeard = endCancelledLease(dispatcher, key, upTo);
      });
      return { count: outcome.settled, isHeard };
    });
  }

  #proposedFor(dispatcher: SubscriptionDispatcher, key: GroupKey): Operation | undefined {
    return [...this.#proposed].find((one) => one.dispatcher === dispatcher && one.key === key);
  }

  async #act(
    dispatcher: SubscriptionDispatcher,
    key: GroupKey,
    action: GroupAction,
    isRepeat: boolean,
    deadline: number,
  ): Promise<GroupActionResult> {
    const { later, outboxes } = this.#options;
    const target = action.type === 'rewind' ? await this.#target(dispatcher, key, action.sequence) : null;
    // A replacement must know the timers that come before it.
    const needsTimers = action.type === 'replace' && dispatcher.settings().timersInOrder === true;
    if (needsTimers && dispatcher.timers?.list.isRemote(key)) await dispatcher.timers.list.fetch(key);
    const operation = this.#operation({ dispatcher, key, action, target, isRepeat, deadline });
    const countsLater = discardLimit(action) !== undefined;
    const laterMessages = countsLater ? ((await later.messages([key])).get(key) ?? 0) : 0;
    const result = await this.#whenSeen(operation, (before) => {
      // A repeated pause or resume finds an etag that its first attempt has changed.
      if (action.etag && !isDone(operation, before)) this.#requireUnchanged(operation, before, laterMessages);
      return action.type === 'discard' && later.has(key)
        ? this.#discardMoved(operation, before)
        : this.#decide(operation, before);
    });
    // The action is stored first, so that no send is dropped without a record.
    if (action.type === 'discard-sends')
      return { ...result, settled: await outboxes.discard(dispatcher.applied.id, key) };
    if (action.type === 'discard' || !isResolution(action) || !later.has(key)) return result;
    // The action is applied, so the end of the term must not refuse it.
    const counts = await unlessRefused(() => forCaller(later.messages([key])), null);
    return { ...result, waiting: result.waiting + (counts?.get(key) ?? 0) };
  }

  #requireUnchanged(operation: Operation, before: Row, laterMessages: number): void {
    const { action, dispatcher, key } = operation;
    requireServing(dispatcher);
    // An etag has only the actions that are applied.
    const other = this.#proposedFor(dispatcher, key);
    if (other?.action.type === action.type && (action.type === 'pause' || action.type === 'resume'))
      throw new RefusalError(
        'NOT_READY',
        `an earlier ${action.type} of the group is not stored yet; try again`,
      );
    if (other !== undefined) throw changed('another operator acts on the group at this moment');
    requireEtag(operation, before, laterMessages);
  }

  #operation(
    given: Pick<Operation, 'dispatcher' | 'key' | 'action' | 'target' | 'isRepeat' | 'deadline'>,
  ): Operation {
    const { dispatcher, key, action } = given;
    const correction =
      action.type === 'correct-state'
        ? new StateCorrection(this.#options, dispatcher, key, action.stored)
        : null;
    const isStuck = (): boolean => this.#options.outboxes.isStuck(dispatcher.applied.id, key);
    const cancels = new PassedCancels();
    return { ...given, correction, cancels, isStuck, seen: null, ungrouped: null };
  }

  /**
   * Discards a group that has moved away. Its later stays go first: nobody gets their messages
   * while the group waits here. So after a failure the group still waits, and can be discarded
   * again.
   */
  async #discardMoved(operation: Operation, row: Row): Promise<GroupActionResult> {
    const { dispatcher, key, action } = operation;
    requireServing(dispatcher);
    // This throws if the group does not wait as the operator saw it.
    outcomeOf(operation, row);
    const parking = parkedForDiscard(operation, row);
    if (parking !== null) await this.#propose(operation, row, parking);
    let settled = 0;
    const count = (messages: number): void => {
      settled += messages;
    };
    try {
      // The parking can be applied after the term has ended.
      requireServing(dispatcher);
      const limited = { ...action, lastSequence: discardLimit(action) };
      await forCaller(
        this.#options.later.discard(dispatcher.applied, key, limited, operation.deadline, count),
      );
      const here = await forCaller(this.#whenSeen(operation, (before) => this.#decide(operation, before)));
      return { ...here, settled: settled + here.settled };
    } catch (error) {
      if ((settled === 0 && parking === null) || !(error instanceof RefusalError)) throw error;
      const parked = parking === null ? '' : 'the group was parked, and ';
      const message = `${error.message}; ${parked}${settled} later messages of the group were discarded before that`;
      throw new RefusalError(error.code, message, { outcome: 'unknown' });
    }
  }

  /** Reads what the action needs, then calls `decide` with the group's row. */
  async #whenSeen<T>(operation: Operation, decide: (before: Row) => Promise<T>): Promise<T> {
    for (let looks = 0; looks < LOOKS_MAX; looks++) {
      if (this.#options.clock.now() >= operation.deadline)
        throw new RefusalError('DEADLINE', 'the group was not read before the deadline; try again');
      const before = standingBy(operation.dispatcher, operation.key, operation.seen);
      // Everything up to the proposal is synchronous, so the group can't change in between.
      if (before === null || !isSeen(operation, before)) await this.#look(operation, before);
      else if (operation.cancels.mustRead(operation, before)) await operation.cancels.read(operation, before);
      else return await decide(before);
    }
    throw new RefusalError('OVERLOADED', 'the group changes faster than it can be read; try again');
  }

  async #target(dispatcher: SubscriptionDispatcher, key: GroupKey, sequence: number): Promise<Head> {
    const { log, state } = dispatcher;
    const found = await log.head(key, state.lowWatermark, sequence);
    const last = state.lastSequenceOf(key);
    if (found === null && sequence > last)
      throw outOfRange(sequence, `comes after the group's last message, which is ${last}`);
    const gone = "is not stored any more, or came before the group's last move";
    if (found === null || found.offset < state.deleted.endOf(key)) throw outOfRange(sequence, gone);
    if (found.sequence !== sequence)
      throw outOfRange(sequence, `${gone}; the next stored message is ${found.sequence}`);
    return found;
  }

  async #look(operation: Operation, before: Row | null): Promise<void> {
    const { dispatcher, key, action, target, seen } = operation;
    const { log, state } = dispatcher;
    if (before !== null && namesHead(action) && timerAhead(dispatcher, key, before) === undefined) {
      await headAhead(dispatcher, key, before);
      return;
    }
    if (before === null || (passesHead(action) && seen?.from !== before.next)) {
      operation.seen = await look(dispatcher, key, before?.next ?? dispatcher.window.floor);
      return;
    }
    if (operation.correction !== null) return operation.correction.read();
    const from = target?.offset ?? before.next;
    const to = target === null ? state.nextOffset : before.next;
    const found = { messages: 0 };
    await log.findRun(UNGROUPED_KEY, from, to, ({ count }) => {
      found.messages += count;
    });
    operation.ungrouped = { from, to, ...found };
  }

  async #decide(operation: Operation, before: Row): Promise<GroupActionResult> {
    const { dispatcher, key } = operation;
    requireServing(dispatcher);
    if (hasMovedOn(operation, before)) {
      const message = 'the subscription works on this group in another partition now; try again';
      throw new RefusalError('STALE_ROUTE', message);
    }
    checkReplacements(operation, this.#options.limits.replacementBytesMax);
    if (isDone(operation, before)) return { settled: 0, waiting: waiting(dispatcher, key, before) };
    const outcome = outcomeOf(operation, before);
    const group = new GroupRef(dispatcher.state, key);
    await this.#propose(operation, before, outcome);
    // The group's end was in the log before this action, which then had no effect.
    if (group.key === null) {
      const message = 'the group was not used for long and has ended; its next message begins it anew';
      throw new RefusalError('UNKNOWN_GROUP', message);
    }
    // Removed messages are not delivered, so they do not wait.
    const left = Math.max(0, waiting(dispatcher, key, outcome.row) - removedOf(operation, before));
    return { settled: outcome.settled, waiting: left };
  }

  /** `onAccepted` runs before the leader's memory gets the new row. */
  #propose(operation: Operation, before: Row, outcome: Outcome, onAccepted?: () => void): Promise<void> {
    const { dispatcher, key, action } = operation;
    const { applied, progress } = dispatcher;
    const { id: subscription, generation } = applied;
    progress.flushAll();
    // The action's row would settle these steps without their effects.
    if (progress.effects.hasUnproposed(key))
      throw new RefusalError('OVERLOADED', "the group's last steps are not stored yet; try again");
    const { floor, done, lost } = progress.totalsTold;
    // After the other resolutions, the group counts its removed messages when it reads on.
    const isBulk = action.type === 'discard' || action.type === 'cancel';
    const removed = isBulk ? Math.min(outcome.settled, removedOf(operation, before)) : 0;
    const totals = { floor, done: done + outcome.settled - outcome.reopened, lost: lost + removed };
    const rows = new SubscriptionRows();
    rows.setRow(rows.add(key), outcome.row);
    const time = this.#options.clock.wallTime();
    const { who, why, type } = action;
    const newReason = reasonAfter(operation, before, outcome.row);
    const keepsReason = newReason === undefined;
    const reason = newReason ?? progress.rows.details.get(key)?.reason ?? '';
    if (reason !== '') rows.details.set(key, { reason, time });
    const replacement = type === 'replace' ? action.replacement : new Uint8Array(0);
    const number = ACTION_NAMES.indexOf(recordedName(action));
    const { sparesOperators } = progress;
    const about = { time, subscription, generation, sparesOperators, headBefore: before.settled + 1 };
    const command = encodeAction({ ...about, action: number, who, why, replacement }, totals, rows, key);
    const { term } = this.#options;
    const cleared = type === 'rewind' && action.clearsState ? NO_STATE : null;
    const stored = operation.correction?.stored ?? cleared;
    const cancelled = operation.cancels.names(before, outcome.row);
    const ended = [...new Set([...timersEndedBy(dispatcher, key, action, before), ...cancelled])];
    const whenApplied = committed((settle) => {
      if (dispatcher.timers === null || (stored === null && ended.length === 0))
        return term.propose(command, settle);
      return dispatcher.timers.list.proposeAction(command, key, { stored, ended }, settle);
    });
    // Raft accepted the command. Update the leader's memory now, because later commands follow this
    // one in the log.
    onAccepted?.();
    if (!keepsReason && reason === '') progress.rows.details.delete(key);
    else if (!keepsReason) progress.rows.details.set(key, { reason, time });
    const kept = leaseKeptByRetry(operation, before);
    if (kept !== null) kept.precedesRetry = kept.group.inFlightMessages > 0;
    const restarts = type === 'rewind' || (passesHead(action) && kept === null);
    dispatcher.takeRow(key, outcome.row, { restarts, replacement, totals });
    this.#proposed.add(operation);
    return whenApplied.finally(() => this.#proposed.delete(operation));
  }
}

/** The key of a stay; UNGROUPED_KEY: the partition has forgotten the stay. */
function stayKey(
  { applied, state }: SubscriptionDispatcher,
  generation: number,
  { group, routeEpoch }: GroupRoute,
): GroupKey {
  if (applied.generation !== generation)
    throw new RefusalError('SUBSCRIPTION_NOT_READY', 'the subscription is being reset; try again');
  return keyOfGroup(groupAt(state, Buffer.from(group, 'utf8'), routeEpoch));
}

/** A retry lets a running attempt end first, so that two never run side by side. */
function leaseKeptByRetry({ dispatcher, key, action }: Operation, before: Row): Lease | null {
  if (action.type !== 'retry' || !takesRetrying(action, before)) return null;
  return dispatcher.groups.active.get(key)?.lease ?? null;
}

/** The new reason of the group's row. Undefined: the row keeps its reason. */
function reasonAfter({ action, dispatcher, key }: Operation, before: Row, after: Row): string | undefined {
  // If a group with a failed head is paused, only the list of actions has the reason of the pause.
  if ((after.flags & FLAGS_FAILED) !== 0 || after.failures > 0) return undefined;
  if (action.type === 'pause') return action.why;
  if (passesHead(action) && (before.flags & (FLAG_PAUSED | FLAGS_FAILED)) === FLAG_PAUSED)
    return pauseReasonOf(dispatcher.applied, key);
  return ['correct-state', 'discard-sends', 'cancel-timer'].includes(action.type) ? undefined : '';
}

function recordedName(action: GroupAction): (typeof ACTION_NAMES)[number] {
  if (isResolution(action)) return `resolve-${action.type}`;
  return action.type === 'correct-state' ? 'set-state' : action.type;
}

function requireServing({ ended }: SubscriptionDispatcher): void {
  if (!ended) return;
  throw new RefusalError('NOT_LEADER', 'leadership was lost or the subscription was reset; try again');
}

/**
 * True if the group has left this partition, and nothing holds up its delivery in the next one. A
 * rewind here would then deliver earlier messages beside later ones.
 */
function hasMovedOn({ dispatcher, key, isStuck }: Operation, { settled, flags }: Row): boolean {
  if (!dispatcher.state.former.has(groupOfKey(key)) || isStuck()) return false;
  return settled >= dispatcher.state.lastSequenceOf(key) && (flags & FLAGS_BLOCKING) === 0;
}

/**
 * True if the stored state is already paused or unpaused as requested. A change that is only
 * proposed does not count, because it may still be lost.
 */
function isDone({ dispatcher, key, action: { type } }: Operation, before: Row): boolean {
  if (type !== 'pause' && type !== 'resume') return false;
  const stored = dispatcher.applied.rows.flagsOf(key) & FLAG_PAUSED;
  return stored === (before.flags & FLAG_PAUSED) && (stored !== 0) === (type === 'pause');
}

function checkReplacements({ dispatcher, action }: Operation, max: number): void {
  if (action.type !== 'replace') return;
  let bytes = action.replacement.length;
  for (const [, kept] of dispatcher.progress.rows.replacements.entries()) bytes += kept.length;
  if (bytes <= max) return;
  const message = `replacements of this subscription would take ${bytes} bytes here, the limit is ${max}; settle others first`;
  throw new RefusalError('OVERLOADED', message);
}
