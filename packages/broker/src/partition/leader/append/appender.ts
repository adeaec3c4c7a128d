import type { Fate } from '@seriatim/multiraft';
import type { ProposeResult, Refusal } from '@seriatim/raft';
import type { AppendAnswer, AppendBatch, OldRoute } from '../../../contracts/cluster.ts';
import { canStamp } from '../../../contracts/node-time.ts';
import { encodeAwaitRoute } from '../../state/await-route.ts';
import { encodeOpenWriter } from '../../state/command.ts';
import type { PartitionConfig } from '../../state/config.ts';
import type { GroupNumber } from '../../state/group-key.ts';
import { KEEP_NAMED } from '../../state/writer-fences.ts';
import { GROUP_WRITERS_MAX } from '../../state/writer-rows.ts';
import { committed } from '../term/committed.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import type { OpenAnswers } from '../term/open-answers.ts';
import { NOT_LEADER, type Term } from '../term/term.ts';
import { EntryCompressor } from './entry-compressor.ts';
import { type BacklogRefusal, EntryPlanner, type GroupChange, type PlannedEntry } from './entry-planner.ts';
import {
  appendRefusal,
  OUTCOME_CONFIRMED,
  OUTCOME_UNKNOWN,
  OUTCOME_VOID,
  PendingBatch,
} from './pending-batch.ts';
import { PendingTimers } from './pending-timers.ts';

const OUTCOMES = { applied: OUTCOME_CONFIRMED, overwritten: OUTCOME_VOID, unknown: OUTCOME_UNKNOWN } as const;

export interface AppenderOptions
  extends Pick<
    LeaderContext,
    | 'acrossTerms'
    | 'clock'
    | 'config'
    | 'definitions'
    | 'diskHasRoom'
    | 'hasExpiryLevel'
    | 'isNamedProducer'
    | 'memory'
    | 'sendsDeadLetters'
    | 'settings'
    | 'term'
    | 'state'
  > {
  /** See BacklogGate. */
  readonly backlog: { refusal(pendingBytes: number): string | null };
  /** Called with routes that clients still use although their groups ended here. */
  readonly onOldRoutes: (routes: readonly OldRoute[]) => void;
}

/** A proposed entry whose outcome is not known yet. */
interface Flight {
  readonly entry: PlannedEntry;
  /** The batches in the entry, and other batches whose answer depends on it. */
  readonly batches: PendingBatch[];
  readonly bytes: number;
}

/**
 * Handles the appends of one term. It queues batches, checks their runs, proposes them as log
 * entries and answers the callers.
 *
 * Checking and proposing are one synchronous step. It uses the applied state and the entries in
 * flight. If Raft refuses the entry, the step is undone.
 *
 * An answer waits for everything it depends on:
 * - the entry that contains the batch
 * - the entries in flight that the check has used
 * - for a refusal that stores nothing: a confirmation that this replica still led
 */
export class Appender {
  readonly timers: PendingTimers;
  readonly #options: AppenderOptions;
  readonly #term: Term;
  readonly #config: PartitionConfig;
  readonly #planner: EntryPlanner;
  readonly #compressor: EntryCompressor;
  readonly #queue: PendingBatch[] = [];
  #queueBytes = 0;
  readonly #flights = new Set<Flight>();
  #flightBytes = 0;
  #fencesInFlight = 0;
  #lastFlight: Flight | null = null;
  #flushScheduled = false;
  /**
   * True after Raft refused an entry with `tooMuchUncommitted`. Nothing is proposed until an entry
   * settles or a pause ends.
   */
  #blocked = false;
  #cancelRetry: () => void = () => {};

  constructor(options: AppenderOptions) {
    this.#options = options;
    this.#term = options.term;
    this.#config = options.config;
    this.timers = new PendingTimers(options);
    this.#planner = new EntryPlanner(options.state, this.timers, options);
    this.#compressor = new EntryCompressor(options.config);
    options.term.onEnd(() => this.#refuseFront(this.#queue.length));
  }

  /** What a move needs to know about ids. */
  get ids(): Pick<EntryPlanner, 'pendingIdsOf'> {
    return this.#planner;
  }

  /** Call it when the term is confirmed. Batches wait in the queue until then. */
  start(): void {
    this.#term.listen({ freed: (from) => this.#planner.freed(from) });
    this.#planner.start();
    this.#scheduleFlush();
  }

  /** True while a command is in flight that ends the group, seals it, or puts it to sleep. */
  isClosing(group: GroupNumber): boolean {
    return this.#planner.isClosing(group);
  }

  /** Refuses appends to a group with STALE_ROUTE during `run`. Its timers don't fire either. */
  async whileClosed<T>(group: GroupNumber, run: () => Promise<T>): Promise<T> {
    const change = { closing: [group], closingNames: [], arriving: [] };
    this.#planner.change(change);
    try {
      return await run();
    } finally {
      // `changed` reads the state, which a leader must not do after its term.
      if (!this.#term.ended) this.#planner.changed(change);
    }
  }

  /** During {@link whileClosed}: true if no entry in flight appends to the group, or closes it. */
  isQuiet(group: GroupNumber): boolean {
    return this.#planner.isQuiet(group);
  }

  append(batch: AppendBatch, deadline: number): Promise<AppendAnswer> {
    return this.#accept(batch, deadline, false);
  }

  /**
   * Proposes a batch before it returns, or refuses it. So nothing comes between the batch and what
   * the caller has seen in {@link timers}.
   */
  appendNow(batch: AppendBatch, deadline: number): Promise<AppendAnswer> {
    return this.#term.isConfirmed ? this.#accept(batch, deadline, true) : Promise.resolve(notLeader());
  }

  /**
   * See Partition.appendAhead. It takes only a batch that it can store at once. A refusal of a run
   * could be wrong, because it would be given before the route is certain.
   */
  appendAhead(batch: AppendBatch, routeEpoch: number, deadline: number): Promise<AppendAnswer> | null {
    const { entriesInFlightMax, unansweredBytesMax } = this.#config;
    const isBusy =
      this.#queue.length > 0 ||
      this.#flights.size >= entriesInFlightMax ||
      this.#options.acrossTerms.answers.bytes + batch.body.length > unansweredBytesMax;
    const mayStore = this.#term.isConfirmed && canStamp(this.#options.clock) && this.#options.diskHasRoom();
    if (isBusy || !mayStore || !this.#planner.beginsAll(batch)) return null;
    if (this.#backlogRefusal(batch) !== null || this.#proposeMissingFences(batch) !== null) return null;
    if (this.#term.propose(encodeAwaitRoute(routeEpoch)).type === 'refused') return null;
    return this.appendNow(batch, deadline);
  }

  #accept(batch: AppendBatch, deadline: number, atOnce: boolean): Promise<AppendAnswer> {
    const { acrossTerms, clock, diskHasRoom } = this.#options;
    const { answers } = acrossTerms;
    if (this.#term.ended) return Promise.resolve(refusalWithoutLeader(answers));
    if (!canStamp(clock)) {
      const message = "the partition's leader does not know the time yet; try again";
      return Promise.resolve(appendRefusal('NOT_READY', message));
    }
    if (!diskHasRoom()) {
      const message =
        "the disk of the partition's leader, or of a replica that its majority needs, is nearly full; start the nodes that are down, free space, delete a topic, or shorten a retention";
      return Promise.resolve(appendRefusal('DISK_FULL', message));
    }
    const bytesMax = this.#config.unansweredBytesMax;
    if (answers.bytes + batch.body.length > bytesMax && answers.bytes > 0 && !atOnce) {
      const message = `${answers.bytes} bytes wait for this partition, the limit is ${bytesMax}; send later`;
      return Promise.resolve(appendRefusal('OVERLOADED', message));
    }
    return new Promise((resolve) => {
      const pending = new PendingBatch(batch, deadline, (answer) => {
        answers.remove(pending);
        resolve(answer);
      });
      pending.passesBacklog = atOnce;
      answers.add(pending);
      if (atOnce) this.#queue.unshift(pending);
      else this.#queue.push(pending);
      this.#queueBytes += pending.bytes;
      if (!this.#term.isConfirmed) this.#limitWait(pending);
      if (atOnce) this.#proposeOrRefuse(pending);
      else if (this.#queueBytes >= this.#config.entryBytesMax) this.#flush();
      else this.#scheduleFlush();
    });
  }

  /** An elected leader that is not confirmed in time probably has no majority. */
  #limitWait(pending: PendingBatch): void {
    this.#term.after(this.#config.unconfirmedWaitMilliseconds, () => {
      // The queue is in order of arrival, so the batches before this one are late too.
      if (!this.#term.isConfirmed) this.#refuseFront(this.#queue.indexOf(pending) + 1);
    });
  }

  #proposeOrRefuse(first: PendingBatch): void {
    this.#proposeNext();
    if (this.#queue[0] !== first) return;
    this.#removeFront(1);
    first.answer(appendRefusal('OVERLOADED', 'too much is not committed yet in this partition; try again'));
  }

  /**
   * Proposes a fence against lower epochs of a named producer. Later appends are checked against
   * it. Returns Raft's reason if it refuses the fence. Otherwise returns null, and calls `settled`
   * once when the outcome is known or can't be known any more.
   */
  fence(producerId: number, epoch: number, settled: (fate: Fate) => void): Refusal | null {
    if (this.#fencesInFlight >= this.#config.openingsInFlightMax) return 'tooMuchUncommitted';
    let flight: Flight | null = null;
    const data = encodeOpenWriter({ timestamp: this.#options.clock.wallTime(), producerId, epoch });
    const result = this.#term.propose(data, (fate) => {
      this.#fencesInFlight--;
      if (flight !== null) this.#settled(flight, fate);
      settled(fate);
    });
    if (result.type === 'refused') return result.reason;
    flight = { entry: this.#planner.fence(producerId, epoch), batches: [], bytes: 0 };
    this.#fencesInFlight++;
    this.#flights.add(flight);
    this.#lastFlight = flight;
    return null;
  }

  /**
   * Proposes a command that ends, seals or installs groups. Until its outcome is known, appends to
   * the groups that it closes are refused with STALE_ROUTE. `plan` gets the planner, to take
   * numbers or to find the groups.
   */
  changeGroups(
    plan: (planner: EntryPlanner) => { readonly data: Uint8Array; readonly change: GroupChange },
    settled: (fate: Fate) => void,
  ): ProposeResult {
    if (!this.#term.isConfirmed) return NOT_LEADER;
    const { data, change } = plan(this.#planner);
    const result = this.#term.propose(data, (fate) => {
      if (fate.type === 'applied') this.#planner.changed(change);
      settled(fate);
    });
    if (result.type === 'refused') this.#planner.changeRefused(change);
    else this.#planner.change(change);
    return result;
  }

  /** Like {@link changeGroups} for a finished command. Resolves and rejects like Term.commit. */
  async commitChange(data: Uint8Array, change: GroupChange): Promise<void> {
    await committed((settle) => this.changeGroups(() => ({ data, change }), settle));
  }

  /** Answers the first batches of the queue with NOT_LEADER. */
  #refuseFront(count: number): void {
    const refused = this.#queue.slice(0, count);
    this.#removeFront(count);
    for (const pending of refused) pending.answer(notLeader());
  }

  #scheduleFlush(): void {
    if (this.#flushScheduled || this.#blocked || this.#queue.length === 0) return;
    this.#flushScheduled = true;
    this.#term.soon(() => {
      this.#flushScheduled = false;
      this.#options.clock.work?.begin('requests');
      this.#flush();
    });
  }

  #flush(): void {
    while (
      this.#queue.length > 0 &&
      this.#term.isConfirmed &&
      !this.#blocked &&
      this.#flights.size < this.#config.entriesInFlightMax
    ) {
      if (!this.#proposeNext()) return;
    }
  }

  /** Plans and proposes one entry from the front of the queue. Returns false if Raft refuses it. */
  #proposeNext(): boolean {
    const planner = this.#planner;
    const batches = this.#front();
    for (const { batch } of batches) {
      const refusal = this.#proposeMissingFences(batch);
      if (refusal === null) continue;
      this.#refused(batches, refusal);
      return false;
    }
    planner.begin(this.#options.clock.wallTime());
    for (const pending of batches) {
      if (pending.answered) continue;
      planner.plan(pending, pending.passesBacklog ? null : this.#backlogRefusal(pending.batch));
    }
    const old = planner.takeForgotten();
    if (old.length > 0) this.#options.onOldRoutes(old);
    if (planner.empty) {
      this.#removeFront(batches.length);
      this.#settleWithoutEntry(batches);
      return true;
    }
    const { data, entry } = planner.finish();
    const flight: Flight = { entry, batches, bytes: data.length };
    const result = this.#term.propose(this.#stored(data), (fate) => this.#settled(flight, fate));
    if (result.type === 'refused') {
      planner.rollBack();
      this.#refused(batches, result.reason);
      return false;
    }
    this.#options.acrossTerms.appendedBytes += data.length;
    this.#flightBytes += data.length;
    this.#removeFront(batches.length);
    this.#flights.add(flight);
    this.#lastFlight = flight;
    for (const pending of batches) {
      pending.proposed = true;
      pending.waits = 1;
    }
    return true;
  }

  #backlogRefusal(batch: AppendBatch): BacklogRefusal | null {
    const message = this.#options.backlog.refusal(this.#flightBytes);
    if (message === null || !isFromProducer(this.#options, batch)) return null;
    // A node of 0.2.0 would forward the new code as INTERNAL, and producers would halt the group.
    return { code: this.#options.hasExpiryLevel() ? 'BACKLOG_FULL' : 'DISK_FULL', message };
  }

  /** An append command in the form that the log gets. */
  #stored(plain: Uint8Array): Uint8Array {
    return this.#options.settings().compress ? this.#compressor.compress(plain) : plain;
  }

  /**
   * The state knows a named producer by its fence, so that must come before its first run. An
   * opening misses a partition that is added later. KEEP_NAMED waits until the cluster has had
   * enough producers to displace one.
   */
  #proposeMissingFences({ isAlwaysFenced, producerId, producerEpoch }: AppendBatch): Refusal | null {
    const { isNamedProducer } = this.#options;
    const refusal = producerId > GROUP_WRITERS_MAX ? this.#fenceOnce(KEEP_NAMED) : null;
    const isNamed = isAlwaysFenced ?? isNamedProducer(producerId);
    return refusal ?? (producerEpoch > 0 && isNamed ? this.#fenceOnce(producerId) : null);
  }

  /** Epochs begin at 1, so this fence refuses no instance. */
  #fenceOnce(producerId: number): Refusal | null {
    return this.#planner.hasFence(producerId) ? null : this.fence(producerId, 1, () => {});
  }

  /** The batches for the next entry. They stay in the queue until Raft accepts the entry. */
  #front(): PendingBatch[] {
    const planned: PendingBatch[] = [];
    let bytes = 0;
    for (const pending of this.#queue) {
      bytes += pending.bytes;
      if (planned.length > 0 && bytes > this.#config.entryBytesMax) break;
      planned.push(pending);
    }
    return planned;
  }

  #removeFront(count: number): void {
    for (const pending of this.#queue.splice(0, count)) this.#queueBytes -= pending.bytes;
  }

  /**
   * Answers batches of which nothing is stored: all their runs are duplicates or refused. The
   * answer may still depend on entries in flight.
   */
  #settleWithoutEntry(batches: readonly PendingBatch[]): void {
    const refused: PendingBatch[] = [];
    for (const pending of batches) {
      if (pending.answered) continue;
      const flight = pending.refused + pending.duplicatesInFlight > 0 ? this.#lastFlight : null;
      pending.waits = 1 + (flight === null ? 0 : 1);
      if (flight !== null) flight.batches.push(pending);
      if (pending.refused > 0) refused.push(pending);
      else pending.settle(OUTCOME_CONFIRMED);
    }
    if (refused.length === 0) return;
    this.#term.askQuorum((confirmed) => {
      for (const pending of refused) pending.settle(confirmed ? OUTCOME_CONFIRMED : OUTCOME_VOID);
    });
  }

  #refused(planned: readonly PendingBatch[], reason: Refusal): void {
    for (const pending of planned) if (!pending.answered) pending.begin(0);
    if (reason === 'tooMuchUncommitted') {
      // The next settled entry unblocks the leader. The timer is for the case that only other
      // commands are uncommitted.
      this.#blocked = true;
      this.#cancelRetry();
      this.#cancelRetry = this.#term.after(this.#config.proposeRetryMilliseconds, () => this.#unblock());
      return;
    }
    this.#refuseFront(this.#queue.length);
  }

  #unblock(): void {
    this.#cancelRetry();
    this.#blocked = false;
    this.#scheduleFlush();
  }

  #settled(flight: Flight, fate: Fate): void {
    if (this.#flights.delete(flight)) this.#flightBytes -= flight.bytes;
    if (this.#lastFlight === flight) this.#lastFlight = null;
    if (fate.type === 'applied') this.#planner.applied(flight.entry);
    for (const pending of flight.batches) if (!pending.answered) pending.settle(OUTCOMES[fate.type]);
    this.#unblock();
  }
}

/** False for emits and dead letters. They pass where producers stop, so that a backlog can drain. */
export function isFromProducer(
  { sendsDeadLetters }: Pick<LeaderContext, 'sendsDeadLetters'>,
  { forwarded, producerId }: AppendBatch,
): boolean {
  return forwarded === undefined && !sendsDeadLetters(producerId);
}

/** The answer of a replica that does not lead, or is closed. */
export function refusalWithoutLeader({ isClosed }: Pick<OpenAnswers, 'isClosed'>): AppendAnswer {
  return isClosed ? appendRefusal('SHUTTING_DOWN', 'this node has closed the partition') : notLeader();
}

function notLeader(): AppendAnswer {
  return appendRefusal('NOT_LEADER', 'this replica does not lead the partition; send to its leader');
}
