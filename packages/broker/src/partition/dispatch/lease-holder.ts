import type { ConsumerEvent, ConsumerIdentity, ConsumerSink } from '../../contracts/consume.ts';
import { NumberQueue } from './collections/queues.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { Lease } from './lease.ts';

/** `run` asks for turns of this length until its first handler has ended. */
const FIRST_TURN_MESSAGES = 1;
/** A consumer is quick if it settles its groups within this many milliseconds. */
const QUICK_MILLISECONDS = 50;
/** Groups that a quick consumer is given at a time, at most. */
const GROUPS_MAX = 128;

/**
 * A consumer goes down this list, and may leave at any time.
 *
 * - `attaching`: The call to attach is not answered yet.
 * - `attached`: The call is answered, but the leases that the consumer named are not.
 * - `active`: The leases are answered too. Events and deliveries may be sent.
 * - `left`: Nothing is sent any more.
 */
export type HolderPhase = 'attaching' | 'attached' | 'active' | 'left';

/** What a holder needs. It is the same in all generations of a subscription. */
export type HolderOptions = Pick<DispatchContext, 'clock' | 'limits' | 'state'>;

/** A consumer as the receiver of groups: what it may be given, and how events reach it. */
export abstract class LeaseHolder {
  readonly identity: ConsumerIdentity;
  readonly sink: ConsumerSink;
  /**
   * Counters of the leases whose groups have more messages for this consumer. Leases that are over
   * are skipped.
   */
  readonly more: NumberQueue = new NumberQueue();
  readonly pace: Pace = new Pace();
  /** Leases of suspects that it holds. */
  readonly suspects: Set<Lease> = new Set();
  /** How many suspects it may hold. */
  suspectsMax = 1;
  /** Monotonic milliseconds from which on it may hold suspects. */
  suspectsFrom = 0;
  /** True if a lease of this consumer expired and the consumer has sent nothing since. */
  stalled = false;
  readonly #options: HolderOptions;
  #phase: HolderPhase = 'attaching';
  /** The high watermark when it was attached. */
  readonly #cameAt: number;
  /** Monotonic milliseconds since which its write buffer was found full; null: it was not. */
  #unwritableSince: number | null = null;
  /** Events from before it was active. */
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

  /** Something may be delivered to it now. */
  get hasCredit(): boolean {
    const { sink } = this;
    return this.#phase === 'active' && sink.writable && sink.creditMessages > 0 && sink.creditBytes > 0;
  }

  /** A quiet group may be delivered to it now, even without other credit. */
  get hasReserve(): boolean {
    return this.#phase === 'active' && this.sink.writable && this.sink.hasReserve === true;
  }

  /**
   * True if the scan is to search for quiet groups. A consumer asks only after a slow handler has
   * ended. Messages that come during its first handlers must not wait for that.
   */
  get seeksQuiet(): boolean {
    const { seeksQuiet, hasReserve, groupMessages } = this.sink;
    if (seeksQuiet === true) return true;
    const mayBeInFirstHandlers = hasReserve === true && groupMessages === FIRST_TURN_MESSAGES;
    return mayBeInFirstHandlers && this.#options.state.nextOffset > this.#cameAt;
  }

  /** True if its handlers are slow enough for groups to take turns. */
  get takesTurns(): boolean {
    const { groupMessages = 0, seeksQuiet = false } = this.sink;
    return seeksQuiet || (groupMessages > 0 && groupMessages < this.#options.limits.groupInFlightMax);
  }

  /** How long it is likely to go without credit. A full write buffer counts as no credit. */
  get busyMilliseconds(): number {
    const { writable, busyMilliseconds = 0 } = this.sink;
    const now = this.#options.clock.now();
    this.#unwritableSince = writable ? null : (this.#unwritableSince ?? now);
    return Math.max(busyMilliseconds, now - (this.#unwritableSince ?? now));
  }

  /** The consumer has granted credit, or its write buffer has emptied. */
  protected noteCredit(): void {
    this.stalled = false;
    if (this.sink.writable) this.#unwritableSince = null;
  }

  /** Sends an event after the current code. Until the consumer is active, events wait. */
  event(event: ConsumerEvent): void {
    this.#options.clock.soon(() => {
      if (this.left) return;
      if (this.#phase === 'active') this.sink.event(event);
      else this.#early.push(event);
    });
  }

  /** The call to attach is answered. A newer attachment of the session may have closed this one. */
  becomeAttached(): void {
    if (this.#phase === 'attaching') this.#phase = 'attached';
  }

  /** Starts events and deliveries. Call it when the leases that the consumer named are answered. */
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
 * How many groups a consumer is given at a time, although others could take some of them. Each
 * response costs the broker and the client more than a small message does, so hundreds of quick
 * consumers get many groups in turn instead of one group each. The number doubles as long as a
 * consumer settles all of them at once. A slow consumer gets one, and the others go to those that
 * are free.
 */
class Pace {
  #groups = 1;
  #held = 0;
  #given = 0;
  #since = 0;

  /** Groups that it may have now. */
  get groups(): number {
    return this.#held === 0 ? this.#groups : 1;
  }

  /** It holds one group more. */
  took(now: number): void {
    if (this.#held === 0) this.#given = 0;
    this.#held++;
    this.#given++;
    this.#since = now;
  }

  /** It holds one group less. */
  freed(now: number): void {
    this.#held--;
    if (this.#held > 0) return;
    if (now - this.#since > QUICK_MILLISECONDS) this.#groups = 1;
    else if (this.#given >= this.#groups) this.#groups = Math.min(GROUPS_MAX, this.#groups * 2);
  }
}
