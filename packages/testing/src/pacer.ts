// Tests may replace the global timers and clocks with fake ones. These imports stay real.
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import type { SubscriptionDispatcher } from '@seriatim/broker/internal';
import { SeriatimError } from '@seriatim/client';
import { invalid } from './faults.ts';
import type { MemoryNode } from './memory-node.ts';
import type { VirtualClock } from './virtual-clock.ts';
import { groupName, waitingGroup } from './waiting-group.ts';

/** A timer may be late by this fraction of the time since the last delivery. */
const LATE_FRACTION = 0.05;
/** But it is never later than this fraction of a lease, so that consumers can extend in time. */
const LEASE_FRACTION = 0.1;
/** `drain` lets time pass in such steps while no retry is planned, in milliseconds. */
const STEP_MILLISECONDS = 250;
/** `drain` lets at most this much time pass without a delivery or a retry, in milliseconds. */
const STUCK_MILLISECONDS_MAX = 10_000;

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
  }

  /** See {@link TestBroker.advance}. */
  async advance(milliseconds: number): Promise<void> {
    const clock = this.#clock;
    await this.#awaitHandlers();
    const end = clock.now() + milliseconds;
    for (let deliveredAt = clock.now(); clock.now() < end; ) {
      const delivered = this.#node()?.delivered();
      // The node ticks many times a second. Without growing steps, a week would take minutes.
      const step = Math.min(
        (clock.now() - deliveredAt) * LATE_FRACTION,
        this.#shortestLease() * LEASE_FRACTION,
      );
      const latest = Math.min(clock.now() + Math.floor(step), this.#nextRetry());
      clock.jumpTo(Math.min(end, Math.max(clock.nextTime, latest)));
      await this.#awaitHandlers();
      if (this.#node()?.delivered() !== delivered) deliveredAt = clock.now();
    }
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
    for (let moved = now(); ; ) {
      await this.#awaitHandlers();
      for (const dispatcher of this.#dispatchers()) {
        const [late] = this.#leases([dispatcher]);
        if (late !== undefined) throw this.#tooSlow(dispatcher, late);
      }
      const delivered = this.#node()?.delivered();
      const waiting = await waitingGroup(this.#served());
      if (waiting === undefined) return;
      const untilRetry = this.#nextRetry() - clock.now();
      if (Number.isFinite(untilRetry)) await this.advance(Math.max(1, untilRetry));
      else if (clock.now() - moved.virtual < STUCK_MILLISECONDS_MAX) await this.advance(STEP_MILLISECONDS);
      // A consumer may be busy without a lease, for example after its acknowledgement.
      else if (performance.now() - moved.real < this.#handlerMillisecondsMax) await sleep(1);
      else
        throw new SeriatimError('DEADLINE', `drain: no consumer takes ${waiting}; has the consumer stopped?`);
      if (Number.isFinite(untilRetry) || this.#node()?.delivered() !== delivered) moved = now();
    }
  }

  async #awaitHandlers(): Promise<void> {
    for (await this.#clock.still(); this.#isWorking(); await this.#clock.still()) await sleep(1);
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

  /** When the next back-off ends. Infinity: no group waits for one. */
  #nextRetry(): number {
    return Math.min(...this.#served().map(({ groups }) => groups.delays.nextTime));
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
