// Tests may replace the global timers and clocks with fake ones. These imports stay real.
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  delaysOf,
  groupName,
  nextRetries,
  type OpenPartition,
  RETRY_FOREVER,
  type SubscriptionDispatcher,
  waitingGroup,
  waitingSend,
} from '@seriatim/broker/internal';
import { SeriatimError } from '@seriatim/client';
import { invalid } from './faults.ts';
import type { MemoryNode } from './memory-node.ts';
import type { VirtualClock } from './virtual-clock.ts';

/** A timer may be late by this fraction of the time since the last delivery. */
const LATE_FRACTION = 0.05;
/** Jumps grow by this factor before a group's timer or a postponement, which can recur often. */
const RECURRING_FACTOR = 30;
/** The node gets this long to store the results of a delivery, before a jump to the next retries. */
const STORE_MILLISECONDS = 20;
/** A timer is never later than this fraction of a lease, so that consumers can extend in time. */
const LEASE_FRACTION = 0.1;
/** Jumps stop this long before a sleeping timer, so that the node can wake its group in time. */
const WAKE_MILLISECONDS = 2_000;
/** `drain` lets time pass in such jumps while no retry is planned, in milliseconds. */
const JUMP_MILLISECONDS = 250;
/** `drain` lets at most this much time pass without a settlement or a retry, in milliseconds. */
const STUCK_MILLISECONDS_MAX = 10_000;
/** The same for a refused emit. A full topic has room when the targets of earlier emits sleep. */
const UNSENT_MILLISECONDS_MAX = 60_000;
/** Emits may keep the clock running for this long without a pause. */
const EMITTING_MILLISECONDS_MAX = 10_000;
/** With `retryFor`, `drain` stretches a pause to this fraction of the time since the first failure. */
const STRETCH_FRACTION = 0.2;
/** It does so only after the message has failed for this long, in milliseconds. */
const STRETCH_AFTER_MILLISECONDS = 60_000;
/** With `retryFor: 'forever'`, `drain` gives up on a message that has failed this often. */
const ENDLESS_FAILURES_MAX = 20;
const BEFORE_TIMER = 'use advance to let that time pass, or end retries sooner with maxDeliveries';

type Lease = NonNullable<ReturnType<SubscriptionDispatcher['groups']['leases']['get']>>;

/**
 * Moves the virtual clock at the pace of the handlers. They may work in real time, for example with
 * a database, so the clock waits for them.
 */
export class Pacer {
  readonly #clock: VirtualClock;
  readonly #node: () => MemoryNode | null;
  readonly #handlerMillisecondsMax: number;
  /** What was settled of each lease at the last look, and whether its handler took too long. */
  #seen = new WeakMap<Lease, { readonly settled: number; readonly hangs: boolean }>();
  /** Number of leases at work at the last look, and the real time of their last change. */
  #progress = { leases: 0, at: 0 };

  /** `node` gives null while none runs. */
  constructor(clock: VirtualClock, node: () => MemoryNode | null, handlerMillisecondsMax: number) {
    this.#clock = clock;
    this.#node = node;
    this.#handlerMillisecondsMax = handlerMillisecondsMax;
    clock.isSlowed = () => this.#isWorking();
    // Otherwise a handler that always asks for a short wait would keep the clock running for ever.
    clock.weakLimit = () => Math.min(this.#nextDue(), this.#nextEnd('postponed'));
    // The node collects settlements on a weak timer, and `ackAndWait` needs their answer.
    clock.onWeakLimit = () => {
      for (const { progress } of this.#dispatchers()) progress.flush();
    };
  }

  /** See {@link TestBroker.advance}. */
  async advance(milliseconds: number): Promise<void> {
    const clock = this.#clock;
    await this.#awaitHandlers();
    const end = clock.now() + milliseconds;
    // The node fires at a limited rate, so the last due timers can take a little longer.
    const isFiring = () => this.#nextDue() <= end && clock.now() < end + STUCK_MILLISECONDS_MAX;
    for (let deliveredAt = clock.now(); clock.now() < end || isFiring(); ) {
      const delivered = this.#node()?.delivered();
      const retriesAt = nextRetries(this.#served());
      const quiet = clock.now() - deliveredAt;
      const isAtRest = quiet >= STORE_MILLISECONDS && this.#sending().length === 0;
      const untilRetries = isAtRest && this.#hasLongRetries() ? retriesAt - clock.now() : 0;
      // The node ticks many times a second. Without growing jumps, a week would take minutes.
      const jump = Math.min(
        (clock.now() - (end - milliseconds)) * LATE_FRACTION,
        Math.max(untilRetries, quiet * (clock.weakLimit() <= end ? RECURRING_FACTOR : LATE_FRACTION)),
        this.#shortestLease() * LEASE_FRACTION,
      );
      const nextEvent = Math.min(retriesAt, this.#nextDue(), this.#nextWake());
      const latest = Math.min(clock.now() + Math.floor(jump), nextEvent);
      clock.jumpTo(Math.min(Math.max(end, clock.now() + 1), Math.max(clock.nextTime, latest)));
      await this.#awaitHandlers();
      if (this.#node()?.delivered() !== delivered) deliveredAt = clock.now();
    }
    await this.#limitEmits(this.#awaitOutboxes());
  }

  /** See {@link TestBroker.drain}. */
  async drain(): Promise<void> {
    const clock = this.#clock;
    await clock.still();
    if (this.#served().length === 0) {
      throw invalid('drain: no consumer runs; create the subscription, and call run before drain');
    }
    // The test may have released a handler that hung.
    this.#seen = new WeakMap();
    const now = () => ({ virtual: clock.now(), real: performance.now() });
    const unsettled = () => this.#served().map(({ totals }) => totals.unsettled);
    const failedBefore = this.#endlessFailures();
    for (let moved = now(); ; ) {
      await this.advance(0);
      for (const dispatcher of this.#dispatchers()) {
        const [late] = this.#leases([dispatcher]);
        if (late !== undefined) throw this.#tooSlow(dispatcher, late);
      }
      const before = unsettled();
      const unsent = await waitingSend(this.#sending());
      const waiting = unsent ?? (await waitingGroup(this.#served()));
      if (waiting === undefined) return;
      this.#limitRetries(failedBefore);
      const untilRetry = this.#nextEnd('failed') - clock.now();
      const isRetry = Number.isFinite(untilRetry);
      const jump = isRetry ? Math.max(1, untilRetry) : JUMP_MILLISECONDS;
      const waitMax = unsent === undefined ? STUCK_MILLISECONDS_MAX : UNSENT_MILLISECONDS_MAX;
      const isStuck = !isRetry && clock.now() - moved.virtual >= waitMax;
      if (isStuck && unsent !== undefined)
        throw new SeriatimError('DEADLINE', `drain: the target does not take ${unsent}`);
      const isTimerNear = !isRetry && this.#nextDue() <= clock.now() + STUCK_MILLISECONDS_MAX;
      // A consumer may be busy without a lease, for example after its acknowledgement.
      const mayBeBusy = performance.now() - moved.real < this.#handlerMillisecondsMax;
      if (mayBeBusy && (isStuck || isTimerNear)) await sleep(1);
      else if (isStuck)
        throw new SeriatimError('DEADLINE', `drain: no consumer takes ${waiting}; has the consumer stopped?`);
      else if (this.#nextDue() <= clock.now() + jump)
        throw invalid(`drain: a timer would fire while ${waiting} waits; ${BEFORE_TIMER}`);
      else if (jump > STORE_MILLISECONDS && unsent === undefined && this.#hasLongRetries())
        await this.#leap();
      else await this.advance(jump);
      if (isRetry || unsettled().some((count, at) => count < (before[at] ?? 0))) moved = now();
    }
  }

  /** Goes to the next retries in one jump. The pauses grow, so an hour needs about 30 attempts. */
  async #leap(): Promise<void> {
    await this.advance(STORE_MILLISECONDS);
    if (!this.#hasLongRetries() || this.#leases().length > 0 || this.#sending().length > 0) return;
    const retriesAt = Math.max(nextRetries(this.#served()), this.#stretchedRetry());
    this.#clock.jumpTo(
      Math.min(retriesAt, this.#nextEnd('postponed'), this.#nextDue() - 1, this.#nextWake()),
    );
  }

  /** When the first back-off ends, if those with `retryFor` are stretched. */
  #stretchedRetry(): number {
    const clock = this.#clock;
    const ends = this.#served().flatMap((dispatcher) =>
      delaysOf(dispatcher, 'failed').map(([key, end]) => {
        const streak = dispatcher.progress.rows.streaks.get(key);
        if (!dispatcher.settings().retryForMilliseconds || !streak?.since) return end;
        const failing = clock.wallTime() - streak.since - streak.postponed;
        if (failing < STRETCH_AFTER_MILLISECONDS) return end;
        return Math.max(end, clock.now() + Math.floor(failing * STRETCH_FRACTION));
      }),
    );
    return ends.reduce((first, end) => Math.min(first, end), Number.POSITIVE_INFINITY);
  }

  /** Each group gets one more attempt, because the test may have removed the cause. */
  #limitRetries(failedBefore: ReadonlyMap<string, number>): void {
    for (const [name, failures] of this.#endlessFailures()) {
      if (failures < ENDLESS_FAILURES_MAX || failures === failedBefore.get(name)) continue;
      const problem = `${name} has failed ${failures} times, and retries for ever`;
      throw new SeriatimError('DEADLINE', `drain: ${problem}; use advance to let time pass`);
    }
  }

  /** The failures of each group that waits for a retry, and that no policy will ever stop. */
  #endlessFailures(): Map<string, number> {
    const failures = new Map<string, number>();
    for (const dispatcher of this.#served()) {
      const { progress, settings, state } = dispatcher;
      if (settings().retryForMilliseconds !== RETRY_FOREVER) continue;
      for (const [key] of delaysOf(dispatcher, 'failed'))
        failures.set(
          groupName(dispatcher, state.nameOf(key)),
          progress.rows.failures(progress.rows.find(key)),
        );
    }
    return failures;
  }

  /** Lets the outboxes empty. It stops before a timer or a retry, and gives up on refused sends. */
  async #awaitOutboxes(): Promise<void> {
    const clock = this.#clock;
    const last = clock.now() + EMITTING_MILLISECONDS_MAX;
    for (let end = clock.now() + JUMP_MILLISECONDS; this.#sending().length > 0 && clock.now() <= last; ) {
      if (clock.nextTime >= Math.min(end, this.#nextDue(), this.#nextRetry())) return;
      const delivered = this.#node()?.delivered();
      clock.jumpTo(clock.nextTime);
      await this.#awaitHandlers();
      if (this.#node()?.delivered() !== delivered) end = clock.now() + JUMP_MILLISECONDS;
    }
  }

  #sending(): OpenPartition[] {
    return this.#node()?.sending() ?? [];
  }

  async #awaitHandlers(): Promise<void> {
    const still = () => this.#limitEmits(this.#clock.still());
    for (await still(); this.#isWorking(); await still()) await sleep(1);
  }

  #limitEmits(wait: Promise<void>, before = this.#node()?.delivered()): Promise<void> {
    const problem = `handlers still emit after ${EMITTING_MILLISECONDS_MAX} ms; is there an endless cycle?`;
    return new Promise((resolve, reject) => {
      const isEmitting = () => this.#sending().length > 0 && this.#node()?.delivered() !== before;
      const check = () => isEmitting() && reject(new SeriatimError('DEADLINE', problem));
      const cancelCheck = this.#clock.after(EMITTING_MILLISECONDS_MAX, check, false);
      void wait.then(resolve, reject).then(cancelCheck);
    });
  }

  /** True if a handler may be working. If none makes progress in time, all count as hanging. */
  #isWorking(): boolean {
    const isChanged = (lease: Lease): boolean => this.#seen.get(lease)?.settled !== lease.group.settled;
    const working = this.#leases().filter((lease) => isChanged(lease) || !this.#seen.get(lease)?.hangs);
    if (working.some(isChanged) || working.length !== this.#progress.leases) {
      this.#progress = { leases: working.length, at: performance.now() };
    }
    const hangs = performance.now() - this.#progress.at >= this.#handlerMillisecondsMax;
    for (const lease of working) this.#seen.set(lease, { settled: lease.group.settled, hangs });
    return working.length > 0 && !hangs;
  }

  #dispatchers(): SubscriptionDispatcher[] {
    return this.#node()?.dispatchers() ?? [];
  }

  /** The leases of connected consumers. */
  #leases(dispatchers = this.#dispatchers()): Lease[] {
    return dispatchers.flatMap(({ groups }) => [...groups.leases.values()].filter((one) => !one.waiting));
  }

  /** The lease time of subscriptions with a lease. Infinity: there is none. */
  #shortestLease(): number {
    const leasing = this.#dispatchers().filter(({ groups }) => groups.leases.size > 0);
    return Math.min(...leasing.map(({ settings }) => settings().leaseMilliseconds));
  }

  /** The dispatchers of subscriptions with a consumer. It may not know all partitions yet. */
  #served(): SubscriptionDispatcher[] {
    const all = this.#dispatchers();
    const idOf = ({ settings }: SubscriptionDispatcher): number => settings().id;
    const served = new Set(all.filter(({ consumers }) => consumers.length > 0).map(idOf));
    return all.filter((dispatcher) => served.has(idOf(dispatcher)));
  }

  /** When the next back-off or postponement ends. Infinity: no group waits for one. */
  #nextRetry(): number {
    return Math.min(...this.#served().map(({ groups }) => groups.delays.nextTime));
  }

  /** True if a group waits for a retry in a subscription with `retryFor`. */
  #hasLongRetries(): boolean {
    return this.#served().some(
      (one) => one.settings().retryForMilliseconds && delaysOf(one, 'failed').length > 0,
    );
  }

  #nextEnd(cause: 'failed' | 'postponed'): number {
    const delays = this.#served().flatMap((dispatcher) => delaysOf(dispatcher, cause));
    return delays.reduce((first, [, end]) => Math.min(first, end), Number.POSITIVE_INFINITY);
  }

  #nextDue(): number {
    return this.#node()?.nextDue() ?? Number.POSITIVE_INFINITY;
  }

  #nextWake(): number {
    return (this.#node()?.nextSleepingDue() ?? Number.POSITIVE_INFINITY) - WAKE_MILLISECONDS;
  }

  #tooSlow(dispatcher: SubscriptionDispatcher, { group }: Lease): SeriatimError {
    const name = groupName(dispatcher, dispatcher.state.nameOf(group.key));
    const limit = `${this.#handlerMillisecondsMax} ms of real time`;
    return new SeriatimError(
      'DEADLINE',
      `drain: ${name} is not settled after ${limit}; if its handler is only slow, raise handlerWait`,
    );
  }
}
