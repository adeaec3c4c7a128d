import { type GroupKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import type { ActiveGroup } from './active-group.ts';
import { DeliveryBuilder } from './delivery-builder.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { GroupQueues } from './group-queues.ts';
import type { Lease } from './lease.ts';
import type { LeaseHolder } from './lease-holder.ts';
import type { ReadLimits } from './read-limits.ts';
import type { StateLoader } from './state-loader.ts';
import type { TimerTurns } from './timers/timer-turns.ts';
import type { UncommittedProgress } from './uncommitted-progress.ts';

/** A newly leased group gets at most 1/16 of a consumer's credit, but at least one message. */
const GROUPS_TOGETHER = 16;
/** A delivery of tasks may be so many times larger than others, because its end cuts a task. */
const TASK_DELIVERY_TIMES = 4;
/**
 * A consumer's reserve is not used if another consumer is likely to be free much sooner. The
 * longest accepted wait is BUSIER_TIMES times the shortest wait, plus BUSIER_MILLISECONDS.
 */
const BUSIER_TIMES = 2;
const BUSIER_MILLISECONDS = 50;

export interface TurnsOptions extends Pick<DispatchContext, 'applied' | 'pool' | 'settings' | 'tokenEpoch'> {
  readonly groups: GroupQueues;
  readonly readLimits: Pick<ReadLimits, 'deliveryBytesMax'>;
  readonly progress: UncommittedProgress;
  /** Null for a subscription without steps. */
  readonly states: Pick<StateLoader, 'isReading' | 'stateOf'> | null;
  readonly timers: TimerTurns | null;
}

/**
 * Delivers to each consumer with credit: ready groups, and more of the groups that it holds. While
 * both wait, due retries and first attempts take turns.
 */
export class Turns {
  readonly #options: TurnsOptions;
  readonly #groups: GroupQueues;
  readonly #builder = new DeliveryBuilder();
  /** Selects the consumer that is served next, round-robin. */
  #next = 0;
  #firstForSuspects = 0;
  /** How many more retries the current delivery may have. */
  #retriesLeft = 0;
  /** The declined retries that the current delivery may have. The next one is at the end. */
  readonly #wantedAgain: GroupKey[] = [];
  /** False if the last lease was that of a due retry. */
  #isRetryNext = true;

  constructor(options: TurnsOptions) {
    this.#options = options;
    this.#groups = options.groups;
  }

  /**
   * Serves the consumers once. They share the ready groups evenly, but a quick consumer can get
   * more (see Pace). Returns false if nothing was delivered.
   */
  round(consumers: readonly LeaseHolder[]): boolean {
    const { declined, ready, retries, suspects, wanting } = this.#groups;
    const isRetryWanted = declined.size > 0 && consumers.some((one) => this.#retriesFor(one) > 0);
    const available = (): number => ready.length + retries.length + (isRetryWanted ? declined.size : 0);
    let delivered = false;
    if (suspects.length > 0) this.#grantSuspects(consumers.filter(({ hasCredit }) => hasCredit));
    if (available() > 0) {
      let willing = 0;
      for (const consumer of consumers) if (consumer.hasCredit) willing++;
      const share = Math.ceil(available() / Math.max(1, willing));
      for (let left = consumers.length; left > 0 && available() > 0; left--) {
        const consumer = consumers[this.#next++ % consumers.length];
        if (consumer?.hasCredit !== true) continue;
        if (this.#deliver(consumer, Math.max(share, consumer.pace.groups))) delivered = true;
      }
    }
    for (const consumer of wanting) {
      if (consumer.more.length === 0 || consumer.left) wanting.delete(consumer);
      else if (consumer.hasCredit && this.#deliver(consumer, 0)) delivered = true;
    }
    return this.#useReserves(consumers) || delivered;
  }

  /** The consumers share the suspects evenly. Each round begins with another one. */
  #grantSuspects(willing: readonly LeaseHolder[]): void {
    const share = Math.ceil(this.#groups.suspects.length / willing.length);
    const first = this.#firstForSuspects++;
    for (let at = 0; at < willing.length; at++)
      this.#groups.grantSuspects(willing[(first + at) % willing.length] as LeaseHolder, share);
  }

  /**
   * Delivers quiet groups and due retries on the consumers' reserves, if no consumer has other
   * credit. The shortest expected wait comes first. Consumers with a much longer one get nothing.
   */
  #useReserves(consumers: readonly LeaseHolder[]): boolean {
    const { declined, ready, retries } = this.#groups;
    if (ready.quietLength + retries.length + declined.size === 0) return false;
    if (consumers.some((consumer) => consumer.hasCredit)) return false;
    if (!consumers.some((consumer) => consumer.hasReserve)) return false;
    const busy = consumers.map((consumer) => ({ consumer, milliseconds: consumer.busyMilliseconds }));
    busy.sort((a, b) => a.milliseconds - b.milliseconds);
    const most = (busy[0]?.milliseconds ?? 0) * BUSIER_TIMES + BUSIER_MILLISECONDS;
    let delivered = false;
    for (const { consumer, milliseconds } of busy) {
      if (milliseconds > most || !consumer.hasReserve) continue;
      this.#allowRetries(consumer, 1);
      while (consumer.hasReserve && (ready.quietLength > 0 || this.#isRetryTurn)) {
        const isRetry = this.#isRetryTurn;
        // A handler that has postponed a whole task must get a whole one again.
        const task = (isRetry && consumer.sink.taskMessages) || 1;
        this.#builder.begin(task, this.#bytesMax(task), task);
        if (this.#lease(isRetry ? this.#nextRetry() : ready.shift(true), consumer, 1))
          this.#builder.markQuiet();
        if (this.#send(consumer)) delivered = true;
      }
    }
    return delivered;
  }

  #deliver(consumer: LeaseHolder, share: number): boolean {
    const { sink, more } = consumer;
    const { leases, ready } = this.#groups;
    const builder = this.#builder;
    const task = sink.taskMessages || 1;
    builder.begin(sink.creditMessages, Math.min(sink.creditBytes, this.#bytesMax(task)), task);
    this.#allowRetries(consumer, Math.min(share, sink.creditMessages));
    // Suspects come first: no other consumer can get them, so they must not wait for other groups.
    for (const lease of consumer.suspects) if (!builder.full) this.#takeMore(lease);
    // New groups come next and share the credit, because the consumer handles groups in parallel.
    const most = Math.ceil(sink.creditMessages / GROUPS_TOGETHER);
    let given = 0;
    // Only the first runs of a delivery can be marked as quiet. Due retries count as quiet.
    for (let quiet = true; given < share && !builder.full; ) {
      const isRetry = this.#isRetryTurn;
      if (!isRetry && ready.length === 0) break;
      quiet &&= isRetry || ready.nextIsQuiet;
      if (!this.#lease(isRetry ? this.#nextRetry() : ready.shift(), consumer, most)) continue;
      if (quiet) builder.markQuiet();
      given++;
    }
    // Each new group might have added a lease to `more`. So examine at least `given + 1` leases,
    // even without credit. This removes ended leases, and keeps the queue from growing.
    for (let left = more.length; left > 0 && (!builder.full || given >= 0); left--, given--) {
      const lease = leases.get(more.shift());
      if (lease?.group.queued !== true) continue;
      if (builder.full) more.push(lease.counter);
      else this.#takeMore(lease);
    }
    return this.#send(consumer);
  }

  /** Only with `retryFor`, because other subscriptions keep the exact pauses of their retries. */
  #retriesFor({ sink }: LeaseHolder): number {
    const limit = this.#options.settings().retryForMilliseconds ? sink.creditRetries : undefined;
    return limit ?? Number.POSITIVE_INFINITY;
  }

  #bytesMax(taskMessages: number): number {
    return this.#options.readLimits.deliveryBytesMax * (taskMessages > 1 ? TASK_DELIVERY_TIMES : 1);
  }

  get #isRetryTurn(): boolean {
    const { ready, retries } = this.#groups;
    return (this.#isRetryNext || ready.length === 0) && retries.length + this.#wantedAgain.length > 0;
  }

  #nextRetry(): GroupKey {
    return this.#wantedAgain.pop() ?? this.#groups.retries.shift();
  }

  /**
   * Notes how many retries the consumer takes, and picks up to `share` declined ones for it. One
   * whose head or state must be read first keeps its place, but does not hold up the others.
   */
  #allowRetries(consumer: LeaseHolder, share: number): void {
    const { active, declined } = this.#groups;
    this.#retriesLeft = this.#retriesFor(consumer);
    if (this.#wantedAgain.length > 0) this.#wantedAgain.length = 0;
    if (declined.size === 0) return;
    let left = Math.min(share, this.#retriesLeft);
    for (const key of declined) {
      if (left <= 0) break;
      if (this.#isBeingRead(key)) continue;
      const group = active.get(key);
      if (group?.phase === 'catchUp' && group.empty) group.isRetry = true;
      if (group !== undefined) this.#groups.readOn(group);
      if (group?.queued === true) this.#wantedAgain.push(key);
      // A read that begins here counts too, so that one round does not read all these groups.
      if (group?.queued === true || this.#isBeingRead(key)) left--;
      else declined.delete(key);
    }
    this.#wantedAgain.reverse();
  }

  #isBeingRead(key: GroupKey): boolean {
    return this.#groups.active.get(key)?.phase === 'reading' || this.#options.states?.isReading(key) === true;
  }

  /**
   * Leases a group and adds up to `most` messages. Returns false if it is no longer ready, or if
   * the consumer declines it.
   */
  #lease(key: GroupKey, consumer: LeaseHolder, most: number): boolean {
    const group = this.#groups.active.get(key);
    if (group === undefined || group.lease !== null || !group.queued) return false;
    const attempt = this.#attempts(group, group.settled + 1);
    const isRetry = attempt > 1;
    if (isRetry && this.#retriesLeft <= 0) {
      this.#groups.decline(group, attempt - 1);
      return false;
    }
    const stored = this.#stateFor(group);
    if (stored === undefined) {
      group.queued = false;
      return false;
    }
    const { timers } = this.#options;
    const isDue = group.isRetry || (isRetry && this.#groups.declined.has(key));
    const lease =
      timers === null || stored === null
        ? this.#groups.grantLease(group, consumer)
        : timers.grantLease(group, consumer, stored);
    if (lease === null) return false;
    if (isRetry) this.#retriesLeft--;
    this.#isRetryNext = !isDue;
    const firstRun = this.#builder.runs;
    this.#take(lease, most);
    if (isDue) {
      lease.retriesAfter = group.settled;
      this.#builder.markDue(firstRun);
    }
    return true;
  }

  /** Returns false if the delivery is empty. */
  #send({ sink }: LeaseHolder): boolean {
    const builder = this.#builder;
    if (builder.empty) return false;
    const { applied, settings, timers, tokenEpoch } = this.#options;
    const { leaseMilliseconds } = settings();
    const timerKeeping = timers?.order.keeping ?? 0;
    sink.deliver(
      builder.finish({ generation: applied.generation, tokenEpoch, leaseMilliseconds, timerKeeping }),
    );
    return true;
  }

  /** Adds more messages of a group, if there are any for its holder. */
  #takeMore(lease: Lease): void {
    if (!lease.group.queued) return;
    lease.group.queued = false;
    const stored = this.#stateFor(lease.group);
    if (stored === undefined) return;
    const { timers } = this.#options;
    // A suspect's lease and a resumed one begin without a message.
    const current = timers === null || stored === null ? lease : timers.reviewLease(lease, stored);
    if (current !== null) this.#take(current);
  }

  /** Adds up to `most` of the group's messages to the delivery. They are in flight now. */
  #take(lease: Lease, most = Number.POSITIVE_INFINITY): void {
    const { group } = lease;
    const { pool, timers } = this.#options;
    const builder = this.#builder;
    const stored = this.#stateFor(group);
    if (stored === undefined) return;
    const portion = builder.wholeTasks(most);
    // The last task of a delivery can exceed the credit.
    const loan = Math.max(0, portion - builder.messagesLeft);
    builder.messagesLeft += loan;
    const lastMessagesLeft = builder.messagesLeft - portion;
    // A timer comes next, and the steps in flight decide about it. Each one offers the group again.
    let awaitsSteps = false;
    while (group.readAheadMessages > 0 && !builder.full) {
      let wanted = Math.min(this.#groups.allowanceOf(group), builder.messagesLeft - lastMessagesLeft);
      if (wanted > 0 && timers !== null) {
        wanted = Math.min(wanted, timers.order.allowance(lease));
        awaitsSteps = wanted === 0;
      }
      if (wanted <= 0) break;
      const run = group.readAhead.first;
      const attempts = this.#attempts(group, pool.sequence[run] as number);
      if (stored !== null && group.inFlightMessages === 0) builder.addState(stored);
      this.#groups.putInFlight(group, builder.fitting(pool, run, wanted));
      if (timers === null) builder.add(pool, run, lease, attempts);
      else timers.add(builder, run, lease, attempts);
      pool.forgetBytes(run);
    }
    builder.messagesLeft -= loan;
    if (!awaitsSteps) this.#groups.offer(group);
  }

  /** Null: the group's next run needs no state. Undefined: the group must wait for its state. */
  #stateFor({ key, inFlightMessages }: ActiveGroup): Uint8Array | null | undefined {
    const { states } = this.#options;
    return states === null || inFlightMessages > 0 ? null : states.stateOf(key);
  }

  #attempts(group: ActiveGroup, sequence: number): number {
    if (sequence !== group.settled + 1 && group.key !== UNGROUPED_KEY) return 1;
    const { rows } = this.#options.progress;
    if (group.inFlightMessages > 0 || rows.count === 0) return 1;
    const row = rows.find(group.key);
    return row < 0 ? 1 : 1 + rows.tries(row);
  }
}
