import { RefusalError } from '@seriatim/protocol';
import type {
  ConsumerEvent,
  ConsumerIdentity,
  ConsumerSink,
  Departure,
  ResumedLease,
} from '../../../contracts/consume.ts';
import { isTestClock, monotonicOf } from '../../../contracts/node-time.ts';
import type { SubscriptionView } from '../../../contracts/subscription.ts';
import { Trigger } from '../../../runtime/tasks/trigger.ts';
import type { Time } from '../../../runtime/time.ts';
import type { LogReader } from '../../read/log-reader.ts';
import { type GroupKey, NO_KEY } from '../../state/group-key.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import type { Totals } from '../../state/subscription-command.ts';
import type { SubscriptionProgress } from '../../state/subscription-progress.ts';
import { FLAG_BEHIND, FLAG_PAUSED, FLAG_REPLACED, type Row } from '../../state/subscription-rows.ts';
import type { Term } from '../term/term.ts';
import { type Backlog, backlogOf } from './backlog.ts';
import { BacklogRest } from './backlog-rest.ts';
import { OffsetWindow } from './collections/offset-window.ts';
import { RunPool } from './collections/run-pool.ts';
import { ConsumerAttachment } from './consumer-attachment.ts';
import { DeadLetterSender } from './dead-letter-sender.ts';
import type { DispatchContext } from './dispatch-context.ts';
import { DispatcherMemory } from './dispatcher-memory.ts';
import { EarlierPartitions } from './earlier-partitions.ts';
import { GroupIntake } from './group-intake.ts';
import { GroupPositions } from './group-positions.ts';
import { GroupQueues } from './group-queues.ts';
import { KeptRuns } from './kept-runs.ts';
import type { Lease } from './lease.ts';
import { LeaseRecovery, lostLease } from './lease-recovery.ts';
import { ReadLimits } from './read-limits.ts';
import { RecordScan } from './record-scan.ts';
import { RetryAdmission } from './retry-admission.ts';
import { SessionRegister } from './session-register.ts';
import { Settlements } from './settlements.ts';
import { StateLoader } from './state-loader.ts';
import { admitLater, noteInHand } from './suspects.ts';
import { TimerTurns } from './timers/timer-turns.ts';
import { Turns } from './turns.ts';
import { UncommittedProgress } from './uncommitted-progress.ts';

/** After this many rounds of reading and delivering, a pump lets other events be handled. */
const ROUNDS_MAX = 8;
/** Timers can fire early, by less than this many milliseconds. */
const TIMER_SLACK = 1;

/** What an operator's command changes besides the group's row. */
export interface OperatorCommand {
  /** True for a rewind or a resolution. It ends the group's lease and its delay. */
  readonly restarts: boolean;
  /** The message to deliver in place of the head. Empty if there is no replacement. */
  readonly replacement: Uint8Array;
  readonly totals: Totals;
}

/**
 * Serves one subscription at its partition's leader, during one term and one generation. It
 * attaches consumers, delivers messages and takes settlements. {@link wake} schedules the work, and
 * one synchronous pump does the work when the event loop is free.
 *
 * ```
 * log ─▶ RecordScan ─▶ GroupIntake ─▶ GroupQueues ─▶ Turns ───▶ consumer
 *                                                                  ▼
 * Raft ◀─ UncommittedProgress ◀─ GroupPositions ◀─ Settlements ◀─ ConsumerAttachment
 * ```
 *
 * With steps, TimerTurns puts a handler's timers in order with its messages.
 * BacklogRest lets a backlog give way to quiet topics.
 * RetryAdmission lets a mass of retrying groups give way to the others.
 * LeaseRecovery and EarlierPartitions hold groups back. DeadLetterSender settles heads that failed
 * too often, and SessionRegister replicates which consumers are attached. KeptRuns lets groups that
 * are behind share reads. DispatcherMemory limits what is read. The constructor connects these
 * parts. Of the parts, only ConsumerAttachment knows the dispatcher.
 *
 * A group is identified by its {@link GroupKey}. All messages without a group share one key.
 * Other terms in this folder:
 * - row: The stored state of one group in the subscription: its position, flags and failures.
 * - floor: The offset below which all messages are settled, except in groups that are behind.
 * - scan: The single pass over the log that reads for all groups. It starts at the floor.
 * - behind: The floor does not wait for such a group. The group's row has its position.
 * - open: A record that the floor waits for: scanned, unsettled, and its group is not behind.
 * - turn: The messages that a group delivers under one lease, before it queues again.
 * - quiet: A group with few unsettled messages that has had no turn since it was last empty.
 * - busy: A group that is not quiet. Quiet groups are delivered before busy groups.
 * - due retry: A head that failed or was postponed, and whose delay is over.
 * - declined: A group whose head had an earlier attempt, and that waits for a consumer who takes it.
 * - reserve: Credit that a consumer keeps for quiet groups, and that busy groups cannot use.
 * - generation: A subscription's life from one reset to the next. A reset ends all leases.
 * - session: The id of one consumer. It stays the same when the consumer reconnects.
 * - token epoch: The first part of a lease's token. It rises with each term and each reset.
 * - probe: A write of a dead letter that stores nothing, and only tests the letter's sequence.
 */
export class SubscriptionDispatcher {
  readonly clock: Time;
  /** The leader's whole term. Operators' calls wait through it, and so outlast a generation. */
  readonly term: Term;
  readonly state: PartitionState;
  readonly log: LogReader;
  readonly sleeping: DispatchContext['sleeping'];
  // DispatchContext describes the next four fields.
  readonly applied: SubscriptionProgress;
  readonly tokenEpoch: number;
  readonly settings: () => SubscriptionView;
  readonly isSealed: () => boolean;
  readonly window: OffsetWindow;
  readonly pool: RunPool = new RunPool();
  readonly groups: GroupQueues;
  readonly kept: KeptRuns;
  readonly progress: UncommittedProgress;
  readonly recovery: LeaseRecovery;
  readonly earlier: EarlierPartitions;
  readonly settlements: Settlements;
  readonly letters: DeadLetterSender;
  /** Null for a subscription without steps. */
  readonly timers: TimerTurns | null;
  /** The lost messages, with those that no read has met yet. ExpiredMessages counts them. */
  lostMin = 0;
  readonly #context: DispatchContext;
  /** Ends with the generation. */
  readonly #portion: Term;
  readonly #positions: GroupPositions;
  readonly #scan: RecordScan;
  readonly #readLimits: ReadLimits;
  readonly #memory: DispatcherMemory;
  readonly #rest: BacklogRest;
  readonly #turns: Turns;
  readonly #retries: RetryAdmission;
  /** Null for a subscription without steps. */
  readonly #states: StateLoader | null;
  readonly #sessions: SessionRegister;
  #consumers: ConsumerAttachment[] = [];
  /** Consumers that left and wait until their settlements are durable. */
  readonly #leaving = new Set<ConsumerAttachment>();
  readonly #nextPump: Trigger;
  #confirming = false;
  #hasToldOfStart = false;
  #timerAt = Number.POSITIVE_INFINITY;
  #cancelTimer: () => void = () => {};

  constructor(options: Omit<DispatchContext, 'pool' | 'window'>) {
    this.clock = options.clock;
    this.term = options.term.whole;
    this.#nextPump = new Trigger(options.term, () => this.#pump());
    this.state = options.state;
    this.log = options.log;
    this.sleeping = options.sleeping;
    this.applied = options.applied;
    this.tokenEpoch = options.tokenEpoch;
    this.settings = options.settings;
    this.isSealed = options.isSealed;
    // If the floor is below the low watermark, the scan first counts the removed records.
    this.window = new OffsetWindow(options.applied.floor);
    const context = { ...options, pool: this.pool, window: this.window };
    const progress = new UncommittedProgress(context);
    const positions = new GroupPositions({ ...context, progress });
    const groups = new GroupQueues({ ...context, progress, positions });
    this.#portion = options.term;
    this.#context = context;
    this.progress = progress;
    this.#positions = positions;
    this.groups = groups;

    this.#readLimits = new ReadLimits(options.limits);
    const shared = { ...context, progress, positions, groups, readLimits: this.#readLimits };
    const wake = (): void => this.wake();
    const onLost = (from: number, to: number): void => {
      for (const consumer of this.#consumers) consumer.event(removedRange(from, to));
    };
    const kept = new KeptRuns({ ...shared, onFree: wake });
    this.kept = kept;
    this.#scan = new RecordScan({ ...shared, kept, intake: new GroupIntake(shared), onRead: wake, onLost });
    const onContinued = (key: GroupKey): void => {
      groups.wake(key);
      wake();
    };
    const timers = options.settings().steps ? new TimerTurns({ ...shared, wake }) : null;
    this.timers = timers;
    const letters = new DeadLetterSender({
      ...context,
      kept,
      timers: timers?.list ?? null,
      progress,
      onContinued,
    });
    const settlements = new Settlements({ ...shared, timers, onDeadLetter: (key) => letters.add(key) });
    this.letters = letters;
    this.settlements = settlements;
    this.#states = options.settings().steps ? new StateLoader({ ...shared, settlements, wake }) : null;
    // The applied effects make room for further steps.
    if (this.#states !== null) progress.commandApplied.add(wake);
    this.#turns = new Turns({ ...shared, states: this.#states, timers });
    this.#retries = new RetryAdmission({ ...shared, states: this.#states, wake });
    this.#memory = new DispatcherMemory({ ...shared, kept, scan: this.#scan, states: this.#states, wake });
    this.#rest = new BacklogRest({
      ...context,
      unsettled: () => this.totals.unsettled,
      resume: () => this.#pump(),
    });
    this.#sessions = new SessionRegister(context);
    this.recovery = new LeaseRecovery({
      ...shared,
      abandon: (lease) => this.settlements.abandon(lease, 'the consumer did not resume its lease'),
      isAttached: (session) => this.#isAttached(session),
      onGone: (session) => {
        if (!this.#isAttached(session)) options.term.spawn(() => this.#sessions.gone(session));
      },
      onFreed: wake,
    });
    this.earlier = new EarlierPartitions({ ...context, groups, onPassed: wake });
    groups.addGate((group) => this.recovery.holdsBack(group));
    groups.addGate(({ key }) => this.earlier.holdsBack(key));
    groups.addGate(({ key }) => options.isStuck(key));
  }

  /** True after leadership has ended, or a new generation has begun. */
  get ended(): boolean {
    return this.#portion.ended;
  }

  /**
   * Counts the unsettled and the lost messages. `lost` includes removed messages that the scan has
   * not counted yet: the scan does not advance while no consumer is attached.
   */
  get totals(): Backlog {
    // A step counts when its state can be read, and its emits count as unsent.
    return backlogOf(this.state, this.#states === null ? this.progress : this.applied, this.lostMin);
  }

  /** See DispatchContext.unsent. */
  get unsent(): number {
    return this.#context.unsent();
  }

  get consumers(): readonly ConsumerAttachment[] {
    return this.#consumers;
  }

  /** True while a consumer waits for the answer to a settlement that was handled. */
  get owesAnswers(): boolean {
    return this.#leaving.size > 0 || this.#consumers.some(({ owesAnswers }) => owesAnswers);
  }

  /** Attaches a consumer; see PartitionDispatch.attach. The caller has confirmed the term. */
  async attach(
    identity: ConsumerIdentity,
    sink: ConsumerSink,
    resumed: readonly ResumedLease[] | null,
    replaced: (reason: RefusalError) => void,
    isPartial: boolean,
  ): Promise<ConsumerAttachment> {
    const { limits, applied } = this.#context;
    const { session } = identity;
    this.#replace(identity);
    const max = limits.consumersMax;
    if (this.#consumers.length + this.recovery.awaited >= max && !applied.sessions.has(session)) {
      const message = `the subscription has ${max} consumers in this partition, which is the limit; close some`;
      throw new RefusalError('TOO_MANY_CONSUMERS', message);
    }
    const consumer = new ConsumerAttachment(this.#context, this, identity, sink, replaced);
    this.#consumers.push(consumer);
    const named = resumed ?? [];
    const events = named.map((lease) => this.recovery.resume(consumer, lease));
    if (resumed !== null && !isPartial) this.recovery.settled(session);
    await this.#register(consumer);
    // Leadership might have ended right after the session's entry was applied.
    if (this.ended) throw attachingLost();
    consumer.becomeAttached();
    this.#portion.soon(() => this.#begin(consumer, named, events));
    return consumer;
  }

  /** Call it after handling settlements. The consumer is answered when they are durable. */
  handled(consumer: ConsumerAttachment): void {
    this.progress.answerLater(consumer);
    this.wake();
  }

  /** Removes a consumer. Resolves with true when all its settlements are durable. */
  async detach(consumer: ConsumerAttachment, how: Departure): Promise<boolean> {
    const { session } = consumer.identity;
    this.#consumers = this.#consumers.filter((other) => other !== consumer);
    if (this.#portion.ended) return false;
    if (how !== 'clean') {
      this.recovery.await(consumer, how === 'broken');
      this.wake();
      return false;
    }
    this.recovery.settled(session);
    this.progress.flush();
    this.#leaving.add(consumer);
    const durable = await consumer.whenAnswered();
    this.#leaving.delete(consumer);
    return !durable || this.#isAttached(session) ? durable : this.#sessions.gone(session);
  }

  /** Schedules a pump, which starts after the pending events have been handled. */
  wake(): void {
    this.#nextPump.soon();
  }

  /** Call it regularly. It frees unused memory, and a read-ahead that nobody can take. */
  tidy(): void {
    this.#memory.tidy(this.#consumers.length === 0 || this.settings().paused);
  }

  /** Ends the delays up to this time of `delayTime`, and sets the timer for the next one. */
  endDelays(time: number): void {
    const { groups } = this;
    for (let key = groups.delays.takeDue(time); key >= 0; key = groups.delays.takeDue(time)) groups.wake(key);
    this.wake();
    this.#arm();
  }

  /** Call it when the term or generation ends. The caller must inform the returned consumers. */
  end(): readonly ConsumerAttachment[] {
    this.#portion.end();
    for (const consumer of this.#leaving) consumer.forsake();
    return this.#consumers;
  }

  /** Takes over the active consumers of the previous generation. */
  adopt(consumers: readonly ConsumerAttachment[]): void {
    for (const consumer of consumers) consumer.dispatcher = this;
    this.#consumers = [...consumers];
    for (const { identity } of consumers) this.recovery.settled(identity.session);
    if (consumers[0] !== undefined) this.#tellOfStart(consumers[0]);
    this.wake();
  }

  /** Updates the group after an operator's command was proposed. `row` is the group's new row. */
  takeRow(key: GroupKey, row: Row, { restarts, replacement, totals }: OperatorCommand): void {
    const { groups, progress } = this;
    const group = groups.active.get(key);
    const lease = group?.lease ?? null;
    const isPaused = (row.flags & FLAG_PAUSED) !== 0;
    if (restarts) groups.delays.cancel(key);
    if (restarts) groups.split.delete(key);
    if (restarts) groups.behindSuspects.delete(key);
    // A resumed lease that has not found its messages has no position from which to read on.
    const isOver = restarts || group?.located === false;
    if (lease !== null && isOver) groups.tellLost(lease, restarts ? 'GROUP_REWOUND' : 'LEASE_EXPIRED');
    if (group !== undefined && (lease === null || isOver)) {
      groups.leaveToIndex(group);
    } else if (group !== undefined && (row.flags & FLAG_BEHIND) !== 0) {
      // The holder can still settle its messages. The rest is read when the group is unblocked.
      this.#positions.markBehind(group);
      groups.dropReadAhead(group);
      // This makes the scan ignore the result of a read that is in progress.
      group.readAgainFrom(group.readFrom);
    }
    if (lease !== null) lease.paused = isPaused;
    progress.told(key, row, totals);
    if (replacement.length > 0) progress.rows.replacements.set(key, replacement);
    else if ((row.flags & FLAG_REPLACED) === 0) progress.rows.replacements.delete(key);
    groups.wake(key, restarts);
    this.wake();
  }

  /** Call it when a group has got its first stuck send, or has lost its last one. */
  stuckChanged(key: GroupKey): void {
    const { groups } = this;
    const group = groups.active.get(key);
    if (!this.#context.isStuck(key)) {
      groups.offerAgain(key);
      this.wake();
    } else if (group !== undefined) {
      // This also takes the group out of the queue in which it waits for a consumer.
      groups.dropReadAhead(group);
      if (group.lease !== null) groups.readOn(group);
    }
  }

  #pump(): void {
    this.clock.work?.begin('requests');
    const { term, delivers } = this.#context;
    this.#readLimits.givesWay = this.#rest.isNeeded;
    this.#memory.limitReads();
    if (this.#consumers.length > 0 && delivers() && this.progress.takesEffects) {
      if (!term.leadsForSure()) this.#confirm();
      else this.#work();
    } else {
      // Nothing is read now, but a deferred settlement can be refused if its lease has ended.
      this.#retryDeferred();
      this.#memory.report();
      this.#context.reviewHandOver();
    }
    this.#arm();
  }

  /** Asks a quorum whether this replica still leads, and delivers only after the answer. */
  #confirm(): void {
    if (this.#confirming) return;
    this.#confirming = true;
    const answered = (confirmed: boolean): void => {
      this.#confirming = false;
      if (!confirmed) return;
      if (this.#context.delivers()) this.#work();
      this.#arm();
    };
    this.#portion.askQuorum(this.#portion.guard(answered));
  }

  #work(): void {
    this.#scan.serve(this.#consumers);
    if (!this.#rest.isResting) this.#readAndDeliver();
    this.#retries.admit();
    this.#states?.load();
    this.#retryDeferred();
    this.#memory.report();
  }

  #readAndDeliver(): void {
    const { givesWay } = this.#readLimits;
    for (let left = givesWay ? 1 : ROUNDS_MAX; left > 0; left--) {
      const scanned = this.#scan.step();
      const read = this.#scan.readGroups();
      const delivered = this.#turns.round(this.#consumers);
      // A delivery can queue another read of a group that is behind, so check the queue again.
      if (!scanned && !read && !delivered && !this.#scan.canReadGroups && !this.#shrinkReadAhead()) return;
    }
    if (givesWay) this.#rest.begin();
    else this.wake();
  }

  #retryDeferred(): void {
    for (const consumer of this.#consumers) if (consumer.hasDeferred) consumer.retryDeferred();
  }

  /**
   * If the read-ahead is full, drops the messages in it that nobody can take now. They are read
   * again later.
   */
  #shrinkReadAhead(): boolean {
    const { groups } = this;
    if (groups.readAheadBytes < this.#readLimits.readAheadBytesMax) return false;
    if (!this.#consumers.some((consumer) => consumer.hasCredit)) return false;
    const before = groups.readAheadBytes;
    const [nextRetry = NO_KEY] = groups.declined;
    for (const group of groups.active.values()) {
      const isHeld = group.lease !== null;
      const waits = this.recovery.waitsUntil(group.key) > 0 || this.earlier.waits(group.key);
      const waitsForSteps =
        this.#states?.isDelayed(group.key) ||
        this.timers?.waits(group.key) ||
        this.#context.isStuck(group.key);
      const isDeclined = group.key !== nextRetry && groups.declined.has(group.key);
      if (isHeld || waits || waitsForSteps || isDeclined) groups.dropReadAhead(group);
      if (isHeld) groups.readOn(group);
    }
    // The next retry is dropped last, because another partition can take its turn during a read.
    const retry = groups.readAheadBytes === before ? groups.active.get(nextRetry) : undefined;
    if (retry !== undefined) groups.dropReadAhead(retry);
    return groups.readAheadBytes < before;
  }

  /**
   * Tells the consumer which of its leases it has resumed, and then starts deliveries. A lease that
   * another consumer has taken since the call to attach is reported as lost.
   */
  #begin(
    consumer: ConsumerAttachment,
    resumed: readonly ResumedLease[],
    events: readonly ConsumerEvent[],
  ): void {
    if (!this.#consumers.includes(consumer)) return;
    events.forEach((event, at) => {
      const named = resumed[at];
      const taken = event.type === 'held' && this.groups.leases.get(event.tokenCounter)?.holder !== consumer;
      consumer.sink.event(taken && named !== undefined ? lostLease(named, 'LEASE_TAKEN') : event);
    });
    consumer.activate();
    this.#tellOfStart(consumer);
    const wait = admitLater(consumer, this.#context.partition, this.clock.now());
    // When the timer fires, the consumer might belong to the dispatcher of a later generation.
    if (wait > 0) this.term.after(wait, () => consumer.dispatcher.wake());
    this.wake();
  }

  /**
   * Tells the generation's first consumer what retention had removed before the start. A new leader
   * tells it again only if nothing is settled yet.
   */
  #tellOfStart(consumer: ConsumerAttachment): void {
    const { done, removedBeforeStart, start } = this.applied;
    if (this.#hasToldOfStart || removedBeforeStart === 0 || done > start) return;
    this.#hasToldOfStart = true;
    consumer.event(removedRange(start - removedBeforeStart, start));
  }

  /**
   * Closes the session's earlier attachment, if there is one. Its leases can be resumed. Throws if
   * that attachment is of a newer stream. A newer stream can overtake one that waits for a quorum.
   */
  #replace({ session, stream }: ConsumerIdentity): void {
    const before = this.#consumers.find(({ identity }) => identity.session === session);
    if (before === undefined) return;
    const reason = new RefusalError(
      'SESSION_REPLACED',
      `a newer stream of session ${session} replaced this one`,
    );
    if (before.identity.stream > stream) throw reason;
    before.close();
    this.#consumers = this.#consumers.filter((other) => other !== before);
    this.recovery.await(before, true);
    this.clock.soon(() => before.replaced(reason));
  }

  /** Adds the consumer's session to the replicated list. Rejects if leadership ends first. */
  async #register(consumer: ConsumerAttachment): Promise<void> {
    const { session } = consumer.identity;
    if (this.#sessions.isKnown(session) || (await this.#sessions.came(session))) return;
    this.#consumers = this.#consumers.filter((other) => other !== consumer);
    throw attachingLost();
  }

  /** Sets the dispatcher's only timer to the next end of a lease or of a delay. */
  #arm(): void {
    if (this.isSealed()) return;
    const { deadlines, delays } = this.groups;
    const delayEnd = this.#retries.wakeTime(monotonicOf(this.clock, delays.nextTime));
    const next = Math.min(deadlines.nextDeadline, delayEnd);
    if (next >= this.#timerAt) return;
    this.#cancelTimer();
    this.#timerAt = next;
    this.#cancelTimer = this.#portion.after(Math.max(0, next - this.clock.now()), () => {
      this.#timerAt = Number.POSITIVE_INFINITY;
      this.#due();
    });
  }

  #due(): void {
    // An extension might be among the settlements that wait. The next pump sets the timer again.
    if (this.isSealed()) return;
    // Settlements that have waited for a failed hand-over came in time.
    this.#retryDeferred();
    const { groups } = this;
    const now = this.clock.now() + TIMER_SLACK;
    const due = groups.deadlines.takeDue(now);
    for (const { holder } of due) noteInHand(holder);
    for (const lease of due) this.#expire(lease);
    this.endDelays(isTestClock(this.clock) ? this.clock.wallTime() : now);
  }

  #expire(lease: Lease): void {
    const { group, holder } = lease;
    const hasMessages = group.inFlightMessages > 0;
    if (hasMessages) {
      this.groups.tellLost(lease, 'LEASE_EXPIRED');
      holder.stalled = true;
      holder.sink.expired?.();
    }
    if (hasMessages && !holder.sink.isClosing) {
      this.settlements.abandon(lease, 'the lease ended before the message was settled');
    } else {
      this.groups.leaveToIndex(group);
      this.groups.wake(group.key);
    }
  }

  #isAttached(session: string): boolean {
    return this.#consumers.some(({ identity }) => identity.session === session);
  }
}

/** The groups of removed records are unknown. So each sequence in the event is an offset plus 1. */
function removedRange(from: number, to: number): ConsumerEvent {
  return { type: 'fell-behind', group: '', routeEpoch: 0, firstSequence: from + 1, lastSequence: to };
}

/** Refuses a consumer whose dispatcher ended before the consumer was attached. */
function attachingLost(): RefusalError {
  return new RefusalError('NOT_LEADER', 'leadership was lost while the consumer was being attached');
}
