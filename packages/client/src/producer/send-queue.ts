import { SeriatimError } from '../contracts/error.ts';
import type { ClientClock } from '../contracts/ports.ts';
import { allowedWait, hasAmpleSpace, isUrgent } from './allowed-wait.ts';
import type { HeldRequests } from './held-requests.ts';
import type { ProducerConfig } from './producer-config.ts';
import type { ProducerLanes } from './producer-lanes.ts';
import type { CallOwner, SendCall } from './send-call.ts';

/** Maximum number of refused calls that wait for earlier calls. Further ones fail at once. */
const REFUSED_CALLS_MAX = 1000;
/** Refusals whose purpose is to end a wait. They do not wait for earlier calls. */
const URGENT_CODES: ReadonlySet<string> = new Set(['BUFFER_FULL', 'CANCELLED']);

/** A failure that the caller is about to learn. */
interface Report {
  readonly number: number;
  readonly index: number;
  readonly tell: () => void;
}

/** A set of calls that counts their messages and approximate bytes. */
class CallSet extends Set<SendCall> {
  messages = 0;
  bytes = 0;

  override add(call: SendCall): this {
    this.messages += call.length;
    this.bytes += call.order.bytes;
    return super.add(call);
  }

  override delete(call: SendCall): boolean {
    if (!super.delete(call)) return false;
    this.messages -= call.length;
    this.bytes -= call.order.bytes;
    return true;
  }

  /** True if the set stays within these limits with `call`. An empty set accepts any call. */
  fits(call: SendCall, messagesMax: number, bytesMax: number): boolean {
    if (this.size === 0) return true;
    return this.messages + call.length <= messagesMax && this.bytes + call.order.bytes <= bytesMax;
  }
}

/**
 * The calls of a producer. It puts them into lanes in their order, and gives them up at their
 * deadlines.
 *
 * Every call takes its place in the lanes at once, even if it must wait for space or for a schema,
 * or is refused. So one rule keeps the order: a message that fails takes those behind it along.
 * Independent calls are the exception: they need no place, and take nothing along.
 */
export class SendQueue implements CallOwner {
  readonly #config: ProducerConfig;
  readonly #clock: ClientClock;
  readonly #lanes: ProducerLanes;
  readonly #held: HeldRequests;
  readonly #active = new CallSet();
  readonly #waiting = new CallSet();
  /** Refused calls whose callers do not know it yet. True: it does not wait for earlier calls. */
  readonly #refused = new Map<SendCall, boolean>();
  readonly #reports: Report[] = [];
  #calls = 0;
  /** Of all calls so far, because the next such call would wait behind the requests in flight. */
  #shortestTimeout = Number.POSITIVE_INFINITY;
  #reviewDue = false;
  #onSpace: (() => void)[] = [];
  #sweepAt = Number.POSITIVE_INFINITY;
  #cancelSweep: () => void = () => {};

  constructor(config: ProducerConfig, clock: ClientClock, lanes: ProducerLanes, held: HeldRequests) {
    this.#config = config;
    this.#clock = clock;
    this.#lanes = lanes;
    this.#held = held;
  }

  get empty(): boolean {
    return this.#active.size === 0 && this.#waiting.size === 0 && this.#refused.size === 0;
  }

  /** Number of messages in all calls, including calls that wait. */
  get messages(): number {
    return this.#active.messages + this.#waiting.messages;
  }

  /** Approximate bytes of all calls, including calls that wait. */
  get bytes(): number {
    return this.#active.bytes + this.#waiting.bytes;
  }

  /** See {@link allowedWait}. */
  get waitMilliseconds(): number {
    const [oldest] = this.#active;
    // A producer must not fill up and refuse calls because it gives way.
    if (oldest === undefined || this.#waiting.size > 0 || !hasAmpleSpace(this.#config)) return 0;
    const { deadline, timeoutMilliseconds } = oldest.order;
    return allowedWait({
      messages: this.messages,
      bytes: this.bytes,
      ageMilliseconds: this.#clock.now() - (deadline - timeoutMilliseconds),
      timeoutMilliseconds: this.#shortestTimeout,
    });
  }

  /** No further request allows a wait, and those in flight stop waiting. */
  stopGivingWay(): void {
    if (this.#shortestTimeout === 0) return;
    this.#shortestTimeout = 0;
    this.#held.release();
  }

  /** True if the producer would be at most half full with these further messages. */
  staysHalfEmpty(messages: number, bytes: number): boolean {
    const { pendingMessagesMax, pendingBytesMax } = this.#config;
    return this.messages + messages <= pendingMessagesMax / 2 && this.bytes + bytes <= pendingBytesMax / 2;
  }

  /** Adds a new call. If other calls wait for space, it waits after them. */
  enter(call: SendCall): void {
    const { whenFull, waitingMessagesMax, waitingBytesMax } = this.#config;
    if (this.#waiting.size === 0 && this.#fits(call)) this.#active.add(call);
    else if (whenFull === 'wait' && this.#waiting.fits(call, waitingMessagesMax, waitingBytesMax)) {
      call.waitsForSpace = true;
      this.#waiting.add(call);
    } else {
      const message = `the producer holds ${this.messages} messages of ${this.bytes} bytes, and this call would exceed its limits; nothing of it was sent`;
      this.#refuse(call, new SeriatimError('BUFFER_FULL', message));
    }
    this.#enqueue(call);
  }

  /** Adds a new call that must not be sent. It fails after the earlier calls of its groups. */
  enterRefused(call: SendCall, error: SeriatimError): void {
    this.#refuse(call, error);
    this.#enqueue(call);
  }

  /** Holds a call back until `objection` resolves: with the reason to refuse it, or with null. */
  holdUntil(call: SendCall, objection: Promise<SeriatimError | null>): void {
    call.validating = true;
    void objection.then((error) => {
      call.validating = false;
      if (error === null) this.#lanes.release(call);
      else if (call.refusal === null) this.#refuse(call, error);
    });
  }

  refuseNow(call: SendCall, error: SeriatimError): void {
    this.#refuse(call, error, true);
  }

  nextNumber(): number {
    return this.#calls++;
  }

  report({ number }: SendCall, index: number, tell: () => void): void {
    if (this.#reports.push({ number, index, tell }) > 1) return;
    void Promise.resolve().then(() => {
      const reports = this.#reports.splice(0).sort((a, b) => a.number - b.number || a.index - b.index);
      for (const report of reports) report.tell();
    });
  }

  /**
   * Fails the refused calls whose turn has come. It does so in a later turn of the event loop:
   * until then, the caller's code may make more calls without a chance to see the error.
   */
  reviewRefused(): void {
    if (this.#reviewDue || this.#refused.size === 0) return;
    this.#reviewDue = true;
    this.#clock.soon(() => {
      for (const [call, urgent] of this.#refused) {
        if (urgent || this.#lanes.isNext(call)) this.abandon(call, call.refusal as SeriatimError);
      }
      this.#reviewDue = false;
    });
  }

  /** Resolves when a new call would not have to wait. */
  whenRoom(): Promise<void> {
    const { pendingMessagesMax, pendingBytesMax } = this.#config;
    const { messages, bytes } = this.#active;
    const fits = messages < pendingMessagesMax && bytes < pendingBytesMax;
    if (this.#waiting.size === 0 && fits) return Promise.resolve();
    return new Promise((resolve) => this.#onSpace.push(resolve));
  }

  /** Resolves when all current calls are settled. */
  async whenSettled(): Promise<void> {
    await Promise.all(this.#all().map((call) => call.result));
  }

  /** As {@link whenSettled}, and gives the errors of the messages that fail from now on. */
  async comingErrors(): Promise<SeriatimError[]> {
    const calls = this.#all();
    const earlier = new Set(calls.flatMap(({ failures }) => failures));
    const results = await Promise.all(calls.map((call) => call.result));
    const failures = results.flatMap((result) => result.failures);
    return failures.filter((failure) => !earlier.has(failure)).map(({ error }) => error);
  }

  /** Gives a call up. Messages that were already sent may be stored. */
  abandon(call: SendCall, error: SeriatimError): void {
    if (call.settled) return;
    call.abandoned ??= error;
    this.#lanes.abandon(call);
    this.reviewRefused();
  }

  /** Gives all calls up, with one error, or with one that depends on the call's topic. */
  abandonAll(error: SeriatimError | ((topic: string) => SeriatimError)): void {
    if (this.empty) return;
    for (const call of this.#all())
      call.abandoned ??= typeof error === 'function' ? error(call.order.topic) : error;
    this.#lanes.abandon();
  }

  #all(): SendCall[] {
    return [...this.#active, ...this.#waiting, ...this.#refused.keys()];
  }

  #refuse(call: SendCall, error: SeriatimError, urgent = URGENT_CODES.has(error.code)): void {
    if (call.settled) return;
    call.refusal ??= error;
    this.#refused.set(call, urgent || call.independent || this.#refused.size >= REFUSED_CALLS_MAX);
    this.reviewRefused();
  }

  #fits(call: SendCall): boolean {
    return this.#active.fits(call, this.#config.pendingMessagesMax, this.#config.pendingBytesMax);
  }

  #enqueue(call: SendCall): void {
    void call.result.then(() => this.#leave(call));
    const { hasSignal, timeoutMilliseconds } = call.order;
    // A signal can stand for any deadline.
    if (hasSignal || isUrgent(timeoutMilliseconds)) this.stopGivingWay();
    else this.#shortestTimeout = Math.min(this.#shortestTimeout, timeoutMilliseconds);
    this.#lanes.add(call);
    if (call.order.deadline < this.#sweepAt) this.#scheduleSweep(call.order.deadline);
  }

  /** Removes a settled call, and accepts waiting calls that now have space. */
  #leave(call: SendCall): void {
    this.#active.delete(call);
    this.#waiting.delete(call);
    call.order.messages?.release();
    if (this.#refused.delete(call)) this.#lanes.forgetUnused(call);
    for (const next of this.#waiting) {
      if (!this.#fits(next)) break;
      this.#waiting.delete(next);
      this.#active.add(next);
      next.waitsForSpace = false;
      this.#lanes.release(next);
    }
    this.reviewRefused();
    if (this.#waiting.size === 0) for (const resolve of this.#onSpace.splice(0)) resolve();
    if (!this.empty) return;
    this.#cancelSweep();
    this.#sweepAt = Number.POSITIVE_INFINITY;
  }

  #scheduleSweep(at: number): void {
    this.#cancelSweep();
    this.#sweepAt = at;
    this.#cancelSweep = this.#clock.schedule(Math.max(0, at - this.#clock.now()) + 1, () => this.#sweep());
  }

  /** Gives up the calls whose deadline has passed. */
  #sweep(): void {
    const now = this.#clock.now();
    let due = false;
    let next = Number.POSITIVE_INFINITY;
    for (const call of this.#all()) {
      const { deadline, timeoutMilliseconds } = call.order;
      if (call.abandoned !== null) continue;
      if (deadline > now) next = Math.min(next, deadline);
      else {
        const message = `not ${call.validating ? 'validated' : 'settled'} within ${timeoutMilliseconds} ms`;
        call.abandoned = new SeriatimError('DEADLINE', message);
        due = true;
      }
    }
    this.#sweepAt = Number.POSITIVE_INFINITY;
    if (next < Number.POSITIVE_INFINITY) this.#scheduleSweep(next);
    if (due) this.#lanes.abandon();
  }
}
