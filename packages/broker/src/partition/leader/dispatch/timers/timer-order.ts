import { TIMER_KEEPING_BROKER, TIMER_KEEPING_IN_ORDER } from '@seriatim/protocol';
import { isFuture } from '../../../../contracts/node-time.ts';
import type { CheckedStep } from '../../../../contracts/steps.ts';
import {
  type FiredTimer,
  hasFired,
  removalOf,
  setsSharedTimer,
  type Timer,
  type TimerOrigin,
  type WantedChange,
} from '../../../../contracts/timers.ts';
import type { Fired, TimerEvent } from '../../../read/timer-events.ts';
import { type GroupKey, UNGROUPED_KEY } from '../../../state/group-key.ts';
import { FLAG_REPLACED, FLAG_TIMER_AHEAD } from '../../../state/subscription-rows.ts';
import { listWeight, timerBytes } from '../../../state/timers/timer-list.ts';
import type { ActiveGroup } from '../active-group.ts';
import { NO_RUN } from '../collections/run-pool.ts';
import type { DispatchContext } from '../dispatch-context.ts';
import type { Lease } from '../lease.ts';
import type { UncommittedProgress } from '../uncommitted-progress.ts';
import { isListed, settingSequence } from './earlier/listed-timers.ts';
import type { HandlerTimers } from './handler-timers.ts';
import { isLive } from './live-timers.ts';

/**
 * In a backlog, fired timers wait behind the messages that set further ones. From this weight on,
 * they come ahead of their place in every subscription, so that the list stays short. Pending
 * timers alone weigh at most 512. See TimerTable.weightOf.
 */
const CROWDED_WEIGHT = 768;
/** The steps of messages in flight are still accepted, up to this weight. */
const FULL_WEIGHT = 2 * CROWDED_WEIGHT;
/**
 * Stands for the StoredState when the head is in flight. If the head is a timer without an origin,
 * the check that the state lists this timer was made before its delivery.
 */
const DELIVERED = Symbol('delivered');
const NO_EVENTS: readonly TimerEvent[] = [];

/** What a group's handler gets next. */
export type Next =
  /** The head, and the messages after it. */
  | { readonly type: 'messages' }
  /** The head, which is the message of this live timer. It comes alone. */
  | { readonly type: 'timer'; readonly name: string }
  /** A timer whose message is stored behind the head. */
  | { readonly type: 'ahead'; readonly timer: FiredTimer }
  /** Nothing: the head is a stale timer, or one that another subscription does not share. */
  | { readonly type: 'skip' }
  /** Nothing yet: the timers are not known, or the next one has not fired. */
  | { readonly type: 'wait' };

const MESSAGES: Next = { type: 'messages' };
const SKIP: Next = { type: 'skip' };
const WAIT: Next = { type: 'wait' };

export interface TimerOrderOptions
  extends Pick<DispatchContext, 'applied' | 'clock' | 'holdsTimers' | 'pool' | 'settings'> {
  readonly progress: UncommittedProgress;
  readonly timers: HandlerTimers;
}

/**
 * Puts the timers of a subscription with steps in order with its messages. It decides before each
 * delivery, and again for each step, because a consumer runs ahead of what the broker has seen.
 */
export class TimerOrder {
  readonly #options: TimerOrderOptions;

  constructor(options: TimerOrderOptions) {
    this.#options = options;
  }

  /** The TimerKeeping of the API. */
  get keeping(): number {
    return this.#options.settings().timersInOrder ? TIMER_KEEPING_IN_ORDER : TIMER_KEEPING_BROKER;
  }

  /** For a group with messages read ahead, and none in flight. `stored` is its StoredState. */
  next(group: ActiveGroup, stored: Uint8Array): Next {
    return this.#next(group, group.readAhead.first, stored, CROWDED_WEIGHT);
  }

  /** How many messages of its next run the holder of a lease may get now. */
  allowance({ group, ahead }: Lease): number {
    const { pool } = this.#options;
    const run = group.readAhead.first;
    const sequence = pool.sequence[run] as number;
    const isHead = group.inFlightMessages === 0;
    if (ahead !== null) return isHead ? 1 : 0;
    const fired = this.#eventsOf(group).find(({ type }) => type === 'fired');
    if (isHead && fired?.sequence === sequence) return 1;
    const untilTimer = Math.max(0, (fired?.sequence ?? Number.POSITIVE_INFINITY) - sequence);
    if (isHead || untilTimer === 0) return untilTimer;
    return this.#firstOf(group, pool.timestamp[run] as number, CROWDED_WEIGHT) === MESSAGES ? untilTimer : 0;
  }

  /**
   * Checks a step that ends at `last`, and returns its timer changes with those that it implies.
   * `again`: a timer had to come first. `split`: a timer belongs between the step's messages.
   */
  changesOf(lease: Lease, step: CheckedStep, last: number): readonly WantedChange[] | 'again' | 'split' {
    const { group, ahead } = lease;
    if (ahead !== null)
      return this.#withOrigin(step, [ahead.name], this.#options.timers.originOf(0, group.settled));
    const next = this.#next(group, group.inFlight.first, DELIVERED, FULL_WEIGHT);
    if (next.type !== 'messages' && next.type !== 'timer') return 'again';
    const events = this.#eventsOf(group);
    if (last > step.firstSequence && this.#needsSplit(group, step, last)) return 'split';
    if (events.length === 0 && step.timers.length === 0) return step.timers;
    const ended = this.cancelled(group, last);
    if (next.type === 'timer') ended.push(next.name);
    return this.#withOrigin(step, ended, this.#options.timers.originOf(step.firstSequence, last));
  }

  /** False if the holder should not have got the first message in flight yet, or not at all. */
  mayFail({ group, ahead }: Lease): boolean {
    if (ahead !== null) return true;
    const { type } = this.#next(group, group.inFlight.first, DELIVERED, FULL_WEIGHT);
    return type === 'messages' || type === 'timer';
  }

  /**
   * With `timersInOrder`, a timer's time stamp is its due time, whenever it has fired. Returns that
   * time if the message with this sequence is a timer of this subscription.
   */
  dueOf(group: ActiveGroup, sequence: number): number | undefined {
    const event = this.#eventsOf(group)[0];
    if (event?.type !== 'fired' || event.sequence !== sequence || !event.origin?.inOrder) return undefined;
    if (event.origin.subscription !== this.#options.applied.id) return undefined;
    return this.#options.timers.of(group.key)?.find(({ name }) => name === event.name)?.due;
  }

  /** The names of the timers that producers have ended with the messages up to `last`. */
  cancelled(group: ActiveGroup, last: number): string[] {
    const names = new Set<string>();
    for (const { type, sequence, name } of this.#eventsOf(group)) {
      if (sequence > last) break;
      if (type === 'changed') names.add(name);
    }
    if (names.size === 0) return [];
    const timers = this.#options.timers.of(group.key);
    return timers === undefined ? [...names] : timers.flatMap(({ name }) => (names.has(name) ? name : []));
  }

  /** `run` begins with the group's head. */
  #next(group: ActiveGroup, run: number, stored: Uint8Array | typeof DELIVERED, weightMax: number): Next {
    const { pool, progress, timers } = this.#options;
    const { key } = group;
    if (key === UNGROUPED_KEY) return MESSAGES;
    const head = pool.sequence[run] as number;
    const row = progress.rows.find(key);
    const flags = row < 0 ? 0 : progress.rows.flags(row);
    if ((flags & FLAG_TIMER_AHEAD) !== 0) {
      const timer = timers.aheadOf(key, group.settled);
      if (timer !== null) return timer === undefined ? WAIT : { type: 'ahead', timer };
    }
    const event = this.#eventsOf(group)[0];
    const next =
      event?.type === 'fired' && event.sequence === head ? this.#fired(key, event, stored) : MESSAGES;
    // A head that has failed stays the head, so that an operator resolves what the handler got.
    const hasFailed = row >= 0 && (progress.rows.failures(row) > 0 || (flags & FLAG_REPLACED) !== 0);
    if (next === SKIP || next === WAIT || hasFailed) return next;
    const first = this.#firstOf(group, pool.timestamp[run] as number, weightMax);
    const isHead = first.type === 'ahead' && first.timer.fired.sequence === head;
    return first === MESSAGES || isHead ? next : first;
  }

  /** Decides about a head that is the message of a handler's timer. */
  #fired(key: GroupKey, event: Fired, stored: Uint8Array | typeof DELIVERED): Next {
    const { applied, settings } = this.#options;
    const { name, origin } = event;
    if (origin?.subscription === applied.id) return this.#own(key, event, origin);
    if (origin !== undefined) return origin.isShared ? MESSAGES : SKIP;
    // Earlier releases stored a handler's timer without an origin.
    const sequence = settingSequence(event, settings().name);
    if (sequence === null) return MESSAGES;
    if (stored === DELIVERED || isListed(stored, name, sequence)) return { type: 'timer', name };
    return this.#own(key, event, { first: sequence, last: sequence });
  }

  #own(key: GroupKey, event: Fired, setBy: Pick<TimerOrigin, 'first' | 'last'>): Next {
    const { timers } = this.#options;
    const known = timers.of(key);
    if (known === undefined) return WAIT;
    const timer = known.find(({ name }) => name === event.name);
    if (timer === undefined) return SKIP;
    if (isLive(event, setBy, timer)) return { type: 'timer', name: event.name };
    return timers.isUnconfirmed(key, timer) ? WAIT : SKIP;
  }

  /**
   * What comes next if the next message has this time stamp: the message, a timer ahead of it, or a
   * wait for such a timer.
   */
  #firstOf(group: ActiveGroup, timestamp: number, weightMax: number): Next {
    const { settings, timers } = this.#options;
    const { key, settled } = group;
    const inOrder = settings().timersInOrder === true;
    if (key === UNGROUPED_KEY) return MESSAGES;
    if (!inOrder && timers.weightOf(key) < weightMax) return MESSAGES;
    const open = timers.open(key, settled);
    if (open === undefined) return inOrder || group.inFlightMessages === 0 ? WAIT : MESSAGES;
    const [first] = open;
    if (first === undefined) return MESSAGES;
    const isDue = inOrder && first.due <= timestamp;
    if (!isDue && listWeight(open.length, timerBytes(open)) < weightMax) return MESSAGES;
    // No timer overtakes a pending one. That one would become the head when it fires, in place of
    // the timer that the handler got. See HandlerTimers.aheadOf.
    if (hasFired(first)) return { type: 'ahead', timer: first };
    return this.waitsForFiring(open, timestamp) ? WAIT : MESSAGES;
  }

  /** True if a message with this time stamp waits for the first `open` timer to fire. */
  waitsForFiring(open: readonly Timer[], timestamp: number): boolean {
    const { clock, holdsTimers } = this.#options;
    // A timer that an operator holds can take any time to fire.
    if (holdsTimers()) return false;
    // So can one before a wrong stamp, unless a later timer has fired already.
    return !isFuture(clock, timestamp) || open.some(hasFired);
  }

  /** True if the step's messages must be handled one by one to give the same result. */
  #needsSplit(group: ActiveGroup, { firstSequence, timers }: CheckedStep, last: number): boolean {
    const sets = timers.filter(({ cancel }) => !cancel);
    for (const event of this.#eventsOf(group)) {
      if (event.sequence > last) break;
      if (event.type === 'fired') return true;
      if (event.sequence > firstSequence && sets.some(({ name }) => name === event.name)) return true;
    }
    if (!this.#options.settings().timersInOrder) return false;
    const timestamp = this.#timestampOf(group, last);
    if (sets.some(({ atMs }) => atMs > 0 && atMs <= timestamp)) return true;
    return this.#firstOf(group, timestamp, FULL_WEIGHT) !== MESSAGES;
  }

  #timestampOf({ inFlight }: ActiveGroup, sequence: number): number {
    const { pool } = this.#options;
    let timestamp = 0;
    for (let run = inFlight.first; run !== NO_RUN; run = pool.next[run] as number) {
      if ((pool.sequence[run] as number) > sequence) break;
      timestamp = pool.timestamp[run] as number;
    }
    return timestamp;
  }

  #withOrigin({ timers }: CheckedStep, ended: readonly string[], origin: TimerOrigin): WantedChange[] {
    const changes = timers.map(
      (one): WantedChange => ({
        ...one,
        origin: setsSharedTimer(one) ? { ...origin, isShared: true } : origin,
      }),
    );
    return [...ended.map((name) => removalOf(name, origin)), ...changes];
  }

  /** The events of the group's unsettled messages. */
  #eventsOf({ timerEvents, settled }: ActiveGroup): readonly TimerEvent[] {
    while ((timerEvents?.[0]?.sequence ?? settled + 1) <= settled) timerEvents?.shift();
    return timerEvents ?? NO_EVENTS;
  }
}
