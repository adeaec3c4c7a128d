import type { Clock, Fate, Leadership, Shard } from '@seriatim/multiraft';
import { NO_REPLICA, type ProposeResult, type Refusal } from '@seriatim/raft';
import type { AppendAnswer, AppendBatch, OldRoute } from '../../../contracts/cluster.ts';
import { canStamp } from '../../../contracts/node-time.ts';
import { encodeOpenWriter } from '../../state/command.ts';
import type { PartitionConfig } from '../../state/config.ts';
import type { PartitionContext } from '../../state/partition-context.ts';
import { EntryPlanner, type GroupChange, type PlannedEntry } from './entry-planner.ts';
import {
  appendRefusal,
  OUTCOME_CONFIRMED,
  OUTCOME_UNKNOWN,
  OUTCOME_VOID,
  PendingBatch,
} from './pending-batch.ts';
import { PendingTimers } from './pending-timers.ts';

const SWEEP_SLACK_MILLISECONDS = 1;
const SWEEP_DELAY_MILLISECONDS_MAX = 60_000;

/** What the leader needs. */
export interface PartitionLeaderOptions
  extends Pick<PartitionContext, 'clock' | 'config' | 'diskHasRoom' | 'shard' | 'state'> {
  /** Called with routes that clients still use although their groups ended here. */
  readonly onOldRoutes: (routes: readonly OldRoute[]) => void;
}

/** A proposed entry whose outcome is not known yet. */
interface Flight {
  readonly entry: PlannedEntry;
  /** The batches in the entry, and other batches whose answer depends on it. */
  readonly batches: PendingBatch[];
}

/**
 * Handles appends while this replica leads. It queues batches, checks their runs, proposes them as
 * log entries and answers the callers.
 *
 * Checking and proposing are one synchronous step. It uses the applied state and the entries in
 * flight. If Raft refuses the entry, the step is undone.
 *
 * An answer waits for everything it depends on:
 * - the entry that contains the batch
 * - the entries in flight that the check has used
 * - for a refusal that stores nothing: a confirmation that this replica still led
 */
export class PartitionLeader {
  readonly timers: PendingTimers;
  readonly #shard: Pick<Shard, 'propose' | 'read'>;
  readonly #clock: Clock;
  readonly #config: PartitionConfig;
  readonly #diskHasRoom: () => boolean;
  readonly #onOldRoutes: (routes: readonly OldRoute[]) => void;
  readonly #planner: EntryPlanner;
  readonly #queue: PendingBatch[] = [];
  #queueBytes = 0;
  readonly #unanswered = new Set<PendingBatch>();
  #unansweredBytes = 0;
  #appendedBytes = 0;
  readonly #flights = new Set<Flight>();
  #fencesInFlight = 0;
  #lastFlight: Flight | null = null;
  #leadership: Leadership = {
    term: 0 as Leadership['term'],
    leader: NO_REPLICA,
    leads: false,
    confirmed: false,
  };
  #flushScheduled = false;
  /**
   * True after Raft refused an entry with `tooMuchUncommitted`. Nothing is proposed until an entry
   * settles or a pause ends.
   */
  #blocked = false;
  #cancelRetry: () => void = () => {};
  #sweepAt = Number.POSITIVE_INFINITY;
  #cancelSweep: () => void = () => {};
  #closed = false;

  constructor(options: PartitionLeaderOptions) {
    this.#shard = options.shard;
    this.#clock = options.clock;
    this.#config = options.config;
    this.#diskHasRoom = options.diskHasRoom;
    this.#onOldRoutes = options.onOldRoutes;
    this.timers = new PendingTimers(options);
    this.#planner = new EntryPlanner(options.state, this.timers);
    options.state.listen({ freed: (from) => this.#planner.freed(from) });
  }

  /** It leads, and a quorum has confirmed that. */
  get leads(): boolean {
    return this.#leadership.confirmed;
  }

  get term(): number {
    return this.#leadership.term;
  }

  /** True while a command is in flight that ends the group, seals it, or puts it to sleep. */
  isClosing(group: number): boolean {
    return this.#planner.isClosing(group);
  }

  /** Bytes of records that this replica appended as the leader, since it was opened. */
  get appendedBytes(): number {
    return this.#appendedBytes;
  }

  append(batch: AppendBatch, deadline: number): Promise<AppendAnswer> {
    return this.#accept(batch, deadline, false);
  }

  /**
   * Proposes a batch before it returns, or refuses it. So nothing comes between the batch and what
   * the caller has seen in {@link timers}.
   */
  appendNow(batch: AppendBatch, deadline: number): Promise<AppendAnswer> {
    return this.leads ? this.#accept(batch, deadline, true) : Promise.resolve(notLeader());
  }

  #accept(batch: AppendBatch, deadline: number, atOnce: boolean): Promise<AppendAnswer> {
    if (this.#closed)
      return Promise.resolve(appendRefusal('SHUTTING_DOWN', 'this node has closed the partition'));
    if (!this.#leadership.leads) return Promise.resolve(notLeader());
    if (!canStamp(this.#clock)) {
      const message = "the partition's leader does not know the time yet; try again";
      return Promise.resolve(appendRefusal('NOT_READY', message));
    }
    if (!this.#diskHasRoom()) {
      const message =
        "the disk of the partition's leader, or of a replica that its majority needs, is nearly full; start the nodes that are down, free space, delete a topic, or shorten a retention";
      return Promise.resolve(appendRefusal('DISK_FULL', message));
    }
    const bytesMax = this.#config.unansweredBytesMax;
    if (this.#unansweredBytes + batch.body.length > bytesMax && this.#unansweredBytes > 0 && !atOnce) {
      const message = `${this.#unansweredBytes} bytes wait for this partition, the limit is ${bytesMax}; send later`;
      return Promise.resolve(appendRefusal('OVERLOADED', message));
    }
    const confirmBy = this.#clock.now() + this.#config.unconfirmedWaitMilliseconds;
    return new Promise((resolve) => {
      const pending = new PendingBatch(batch, deadline, confirmBy, (answer) => {
        this.#unanswered.delete(pending);
        this.#unansweredBytes -= pending.charge;
        resolve(answer);
      });
      this.#unanswered.add(pending);
      this.#unansweredBytes += pending.charge;
      if (atOnce) this.#queue.unshift(pending);
      else this.#queue.push(pending);
      this.#queueBytes += pending.bytes;
      this.#sweepBy(this.#leadership.confirmed ? deadline : Math.min(deadline, confirmBy));
      if (atOnce) this.#proposeOrRefuse(pending);
      else if (this.#queueBytes >= this.#config.entryBytesMax) this.#flush();
      else this.#scheduleFlush();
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
    if (this.#closed || !this.#leadership.confirmed) return 'notLeader';
    if (this.#fencesInFlight >= this.#config.openingsInFlightMax) return 'tooMuchUncommitted';
    let flight: Flight | null = null;
    const data = encodeOpenWriter({ timestamp: this.#clock.wallTime(), producerId, epoch });
    const result = this.#shard.propose(data, (fate) => {
      this.#fencesInFlight--;
      if (flight !== null) this.#settled(flight, fate);
      settled(fate);
    });
    if (result.type === 'refused') return result.reason;
    flight = { entry: this.#planner.fence(producerId, epoch), batches: [] };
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
    if (this.#closed || !this.#leadership.confirmed) {
      return { type: 'refused', reason: 'notLeader', leader: NO_REPLICA };
    }
    const { data, change } = plan(this.#planner);
    const result = this.#shard.propose(data, (fate) => {
      if (fate.type === 'applied') this.#planner.changed(change);
      settled(fate);
    });
    if (result.type === 'refused') this.#planner.changeRefused(change);
    else this.#planner.change(change);
    return result;
  }

  /** Call it on each change of leadership, after the state has applied all earlier entries. */
  onLeadership(leadership: Leadership): void {
    const before = this.#leadership;
    this.#leadership = leadership;
    if (leadership.term !== before.term || leadership.leads !== before.leads) this.#dropOverlay();
    if (!leadership.leads) {
      for (const pending of this.#takeQueue()) pending.answer(notLeader());
    } else if (leadership.confirmed && !(before.confirmed && before.term === leadership.term)) {
      this.#planner.start();
      this.#scheduleFlush();
    }
  }

  /** Answers every batch. The outcome of a proposed batch is unknown. */
  close(): void {
    this.#closed = true;
    this.#cancelSweep();
    this.#cancelRetry();
    this.#takeQueue();
    for (const pending of [...this.#unanswered])
      pending.giveUp('SHUTTING_DOWN', 'this node closed the partition');
  }

  #dropOverlay(): void {
    this.#planner.drop();
    this.#lastFlight = null;
  }

  #takeQueue(): PendingBatch[] {
    this.#queueBytes = 0;
    return this.#queue.splice(0);
  }

  #scheduleFlush(): void {
    if (this.#flushScheduled || this.#blocked || this.#queue.length === 0) return;
    this.#flushScheduled = true;
    this.#clock.soon(() => {
      this.#flushScheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    while (
      this.#queue.length > 0 &&
      this.#leadership.confirmed &&
      !this.#closed &&
      !this.#blocked &&
      this.#flights.size < this.#config.entriesInFlightMax
    ) {
      if (!this.#proposeNext()) return;
    }
  }

  /** Plans and proposes one entry from the front of the queue. Returns false if Raft refuses it. */
  #proposeNext(): boolean {
    const planner = this.#planner;
    planner.begin(this.#clock.wallTime());
    const batches = this.#planFront();
    const old = planner.takeForgotten();
    if (old.length > 0) this.#onOldRoutes(old);
    if (planner.empty) {
      this.#removeFront(batches.length);
      this.#settleWithoutEntry(batches);
      return true;
    }
    const { data, entry } = planner.finish();
    const flight: Flight = { entry, batches };
    const result = this.#shard.propose(data, (fate) => this.#settled(flight, fate));
    if (result.type === 'refused') {
      planner.rollBack();
      this.#refused(batches, result.reason);
      return false;
    }
    this.#appendedBytes += data.length;
    this.#removeFront(batches.length);
    this.#flights.add(flight);
    this.#lastFlight = flight;
    for (const pending of batches) {
      pending.proposed = true;
      pending.waits = 1;
    }
    return true;
  }

  /**
   * Plans batches from the front until the entry is full. They stay in the queue until Raft accepts
   * the entry.
   */
  #planFront(): PendingBatch[] {
    const planned: PendingBatch[] = [];
    let bytes = 0;
    for (const pending of this.#queue) {
      bytes += pending.bytes;
      if (planned.length > 0 && bytes > this.#config.entryBytesMax) break;
      planned.push(pending);
      if (!pending.answered) this.#planner.plan(pending);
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
    this.#shard.read((confirmed) => {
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
      this.#cancelRetry = this.#clock.after(this.#config.proposeRetryMilliseconds, () => this.#unblock());
      return;
    }
    for (const pending of this.#takeQueue()) pending.answer(notLeader());
  }

  #unblock(): void {
    this.#cancelRetry();
    this.#blocked = false;
    this.#scheduleFlush();
  }

  #settled(flight: Flight, fate: Fate): void {
    this.#flights.delete(flight);
    if (this.#lastFlight === flight) this.#lastFlight = null;
    if (fate.type === 'applied') {
      this.#planner.applied(flight.entry);
    } else if (this.#planner.isCurrent(flight.entry)) {
      // Leadership is lost, although this replica was not told yet. New entries must not build on
      // those in flight.
      this.#dropOverlay();
      this.#leadership = { ...this.#leadership, confirmed: false };
    }
    const outcome =
      fate.type === 'applied'
        ? OUTCOME_CONFIRMED
        : fate.type === 'overwritten'
          ? OUTCOME_VOID
          : OUTCOME_UNKNOWN;
    for (const pending of flight.batches) if (!pending.answered) pending.settle(outcome);
    this.#unblock();
  }

  /**
   * Makes sure that a sweep runs at `time` or before. One timer serves all batches, because most
   * never need it.
   */
  #sweepBy(time: number): void {
    if (time >= this.#sweepAt) return;
    this.#cancelSweep();
    this.#sweepAt = time;
    // A timer can't take more than 2^31 milliseconds. If it fires too early, the sweep sets it
    // again.
    const delay = Math.min(Math.max(0, time - this.#clock.now()), SWEEP_DELAY_MILLISECONDS_MAX);
    this.#cancelSweep = this.#clock.after(delay, () => this.#sweep());
  }

  #sweep(): void {
    const now = this.#clock.now();
    this.#sweepAt = Number.POSITIVE_INFINITY;
    let next = Number.POSITIVE_INFINITY;
    if (this.#leadership.leads && !this.#leadership.confirmed) {
      // The queue is in order of arrival, so these are at its front.
      const late = this.#queue.filter(({ confirmBy }) => confirmBy - now < SWEEP_SLACK_MILLISECONDS);
      this.#removeFront(late.length);
      for (const pending of late) pending.answer(notLeader());
      next = this.#queue[0]?.confirmBy ?? next;
    }
    for (const pending of [...this.#unanswered]) {
      // A timer may fire a fraction of a millisecond early. A batch that is due within this
      // fraction is due now. Otherwise the next timer would have no delay.
      if (pending.deadline - now >= SWEEP_SLACK_MILLISECONDS) next = Math.min(next, pending.deadline);
      else pending.giveUp('NOT_COMMITTED', 'the deadline passed before a majority had stored the entry');
    }
    if (next < Number.POSITIVE_INFINITY) this.#sweepBy(next);
  }
}

function notLeader(): AppendAnswer {
  return appendRefusal('NOT_LEADER', 'this replica does not lead the partition; send to its leader');
}
