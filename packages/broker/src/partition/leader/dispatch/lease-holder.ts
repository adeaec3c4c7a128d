import type { ConsumerEvent, ConsumerIdentity, ConsumerSink } from '../../../contracts/consume.ts';
import { NumberQueue } from './collections/queues.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { Lease } from './lease.ts';

/** The client's `run()` asks for turns of this length until its first handler has ended. */
const FIRST_TURN_MESSAGES = 1;
/** A consumer is quick if it settles its groups within this many milliseconds. */
const QUICK_MILLISECONDS = 50;
/** The highest value of {@link Pace.groups}. */
const GROUPS_MAX = 128;

/**
 * A consumer goes through these phases in order, but can skip to `left` at any time.
 * - `attaching`: The call to attach has not been answered yet.
 * - `attached`: The call is answered. The consumer does not know yet which leases it has resumed.
 * - `active`: The consumer has been told about its leases, and gets events and deliveries.
 * - `left`: The consumer gets nothing any more.
 */
export type HolderPhase = 'attaching' | 'attached' | 'active' | 'left';

/** These fields are the same in all generations, so a holder can keep them across a reset. */
export type HolderOptions = Pick<DispatchContext, 'clock' | 'limits' | 'state'>;

/** A consumer as the dispatcher sees it: what the consumer can take now, and how it gets events. */
export abstract class LeaseHolder {
  readonly identity: ConsumerIdentity;
  readonly sink: ConsumerSink;
  /** Token counters of the leases that have more to deliver. It can include ended leases. */
  readonly more: NumberQueue = new NumberQueue();
  readonly pace: Pace = new Pace();
  /** The consumer's leases of groups whose head is a suspect. */
  readonly suspects: Set<Lease> = new Set();
  /** The consumer gets no suspects before this time, in monotonic milliseconds. */
  suspectsFrom = 0;
  /** Since when the consumer is {@link stalled}, in monotonic milliseconds. Null: it is not. */
  stalledAt: number | null = null;
  readonly #options: HolderOptions;
  #phase: HolderPhase = 'attaching';
  /** The high watermark at the time when the consumer attached. */
  readonly #cameAt: number;
  /** When the write buffer was first seen full, in monotonic milliseconds. Null: it has space. */
  #unwritableSince: number | null = null;
  /** Events that wait until the consumer is active. */
  readonly #early: ConsumerEvent[] = [];

  constructor({ clock, limits, state }: HolderOptions, identity: ConsumerIdentity, sink: ConsumerSink) {
    // Keep only these fields: the rest of a context must be freed when its generation ends.
    this.#options = { clock, limits, state };
    this.#cameAt = state.nextOffset;
    this.identity = identity;
    this.sink = sink;
  }

  get phase(): HolderPhase {
    return this.#phase;
  }

  get left(): boolean {
    return this.#phase === 'left';
  }

  /** True if a lease of this consumer expired and the consumer has sent nothing since. */
  get stalled(): boolean {
    return this.stalledAt !== null;
  }

  set stalled(stalled: boolean) {
    this.stalledAt = stalled ? (this.stalledAt ?? this.#options.clock.now()) : null;
  }

  /** True if the consumer can take a delivery now. */
  get hasCredit(): boolean {
    const { sink } = this;
    return this.#phase === 'active' && sink.writable && sink.creditMessages > 0 && sink.creditBytes > 0;
  }

  /** True if the consumer can take a message of a quiet group now, even without other credit. */
  get hasReserve(): boolean {
    return this.#phase === 'active' && this.sink.writable && this.sink.hasReserve === true;
  }

  /**
   * True if the scan should search for quiet groups. A consumer asks for the search only after a
   * slow handler has ended. So the scan also searches if new messages arrive while the consumer
   * might still be in its first handlers. Otherwise these messages would wait for a slow handler.
   */
  get seeksQuiet(): boolean {
    const { seeksQuiet, hasReserve, groupMessages } = this.sink;
    if (seeksQuiet === true) return true;
    const mayBeInFirstHandlers = hasReserve === true && groupMessages === FIRST_TURN_MESSAGES;
    return mayBeInFirstHandlers && this.#options.state.nextOffset > this.#cameAt;
  }

  /** True if the consumer's handlers are so slow that its groups must take turns. */
  get takesTurns(): boolean {
    const { groupMessages = 0, seeksQuiet = false } = this.sink;
    return seeksQuiet || (groupMessages > 0 && groupMessages < this.#options.limits.groupInFlightMax);
  }

  /** Estimates how long the consumer will have no credit, or a full write buffer. */
  get busyMilliseconds(): number {
    const { writable, busyMilliseconds = 0 } = this.sink;
    const now = this.#options.clock.now();
    this.#unwritableSince = writable ? null : (this.#unwritableSince ?? now);
    return Math.max(busyMilliseconds, now - (this.#unwritableSince ?? now));
  }

  /** Call it when the consumer has granted credit, or its write buffer has emptied. */
  protected noteCredit(): void {
    this.stalled = false;
    if (this.sink.writable) this.#unwritableSince = null;
  }

  /** Sends an event after the current synchronous code, but not before the consumer is active. */
  event(event: ConsumerEvent): void {
    this.#options.clock.soon(() => {
      if (this.left) return;
      if (this.#phase === 'active') this.sink.event(event);
      else this.#early.push(event);
    });
  }

  /** Sets the phase `attached`, unless a newer attachment of the session has closed this one. */
  becomeAttached(): void {
    if (this.#phase === 'attaching') this.#phase = 'attached';
  }

  /** Starts events and deliveries. First tell the consumer which leases it has resumed. */
  activate(): void {
    this.#phase = 'active';
    for (const event of this.#early.splice(0)) this.sink.event(event);
  }

  /** Stops all answers, events and deliveries. */
  close(): void {
    this.#phase = 'left';
  }
}

/**
 * Decides how many groups a consumer can get in one delivery, even if that is more than its even
 * share. A response costs more than a small message, so it is cheaper to give many groups to one
 * quick consumer than one group to each of many. The number doubles each time that the consumer
 * quickly settles that many groups. For a slow consumer it is 1, so that idle consumers get work.
 */
class Pace {
  #groups = 1;
  #held = 0;
  #given = 0;
  #since = 0;

  /** How many groups the consumer can get now. It is 1 while the consumer holds any group. */
  get groups(): number {
    return this.#held === 0 ? this.#groups : 1;
  }

  took(now: number): void {
    if (this.#held === 0) this.#given = 0;
    this.#held++;
    this.#given++;
    this.#since = now;
  }

  freed(now: number): void {
    this.#held--;
    if (this.#held > 0) return;
    if (now - this.#since > QUICK_MILLISECONDS) this.#groups = 1;
    else if (this.#given >= this.#groups) this.#groups = Math.min(GROUPS_MAX, this.#groups * 2);
  }
}
