import type { ConsumedMessage } from '../contracts/consumed-message.ts';
import type { SeriatimError } from '../contracts/error.ts';
import { tracingChannel } from '../contracts/tracing.ts';
import type { DeliveredMessage, DeliveredRun, Delivery } from './delivery.ts';
import { WAITING_MILLISECONDS_MAX } from './demand.ts';
import type { Intake } from './intake.ts';
import type { Lease } from './lease.ts';

const DONE: IteratorResult<never, undefined> = { done: true, value: undefined };
const receiveChannel = tracingChannel('seriatim:receive');

/** The base of iterators that take from the intake for one loop. */
abstract class TakingIterator<T> implements AsyncIterableIterator<T, undefined> {
  protected readonly intake: Intake;
  readonly #failure: () => SeriatimError | null;
  readonly #onReturn: () => void;
  #over = false;

  constructor(intake: Intake, failure: () => SeriatimError | null, onReturn: () => void) {
    this.intake = intake;
    this.#failure = failure;
    this.#onReturn = onReturn;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<T, undefined>> {
    if (this.#over) return Promise.resolve(DONE);
    const value = this.intake.open ? this.take() : null;
    if (value !== null) return Promise.resolve({ done: false, value });
    return this.#later();
  }

  return(): Promise<IteratorResult<T, undefined>> {
    if (!this.#over) {
      this.#over = true;
      this.intake.demand.ready(0);
      this.leave();
      this.#onReturn();
      this.intake.wakeUp();
    }
    return Promise.resolve(DONE);
  }

  /** Gives the next item, or null if none has arrived yet. */
  protected abstract take(): T | null;
  /** Asks for messages. */
  protected abstract wait(): void;
  /** Returns to the intake what was not taken. */
  protected abstract leave(): void;

  async #later(): Promise<IteratorResult<T, undefined>> {
    for (;;) {
      if (this.#over) return DONE;
      if (this.intake.over) {
        const error = this.#failure();
        await this.return();
        if (error !== null) throw error;
        return DONE;
      }
      this.wait();
      await new Promise<void>((resolve) => this.intake.onArrival(resolve));
      const value = !this.#over && this.intake.open ? this.take() : null;
      if (value !== null) return { done: false, value };
    }
  }
}

/** Gives one message after another. It waits only between deliveries. */
export class MessageIterator extends TakingIterator<ConsumedMessage> {
  /** The deliveries that it has begun: an ordinary one, and one that goes before it. */
  #usual: Cursor | null = null;
  #first: Cursor | null = null;
  /** The lease of the message that the loop works on, and when the loop got that. */
  #lease: Lease | null = null;
  #begunAt = 0;
  #milliseconds = -1;
  /** The runs that begin a due retry. Each is the first of its lease, so it may pass other runs. */
  readonly #due = new Set<DeliveredRun>();

  constructor(intake: Intake, failure: () => SeriatimError | null, onReturn: () => void) {
    super(intake, failure, onReturn);
    intake.onDue = (run) => this.#due.add(run);
  }

  protected override wait(): void {
    this.intake.demand.ready(1);
  }

  protected override take(): ConsumedMessage | null {
    const now = this.intake.touch();
    this.#ended(now);
    const message = this.#next(now);
    if (message === null) return null;
    this.intake.demand.finished();
    this.intake.demand.ready(0);
    if (receiveChannel.hasSubscribers) received(message);
    return message;
  }

  /** The loop is done with its message. If it has become slow, the rest of the group goes back. */
  #ended(now: number): void {
    const lease = this.#lease;
    if (lease === null) return;
    this.#lease = null;
    const took = now - this.#begunAt;
    this.intake.demand.pace.ended(took);
    // One long step may be a pause of the process, so it takes two in a row.
    const milliseconds = Math.min(took, this.#milliseconds);
    this.#milliseconds = took;
    if ((lease.last - lease.taken - 1) * milliseconds > WAITING_MILLISECONDS_MAX) lease.release();
  }

  #next(now: number): DeliveredMessage | null {
    if (this.#due.size > 0 && this.intake.demand.pace.isRetryNext) {
      for (const run of this.#due) {
        const message = this.#begin(run, now);
        if (message !== null) return message;
      }
    }
    for (;;) {
      this.#first ??= cursorOf(this.intake.takeFirst());
      if (this.#first === null) this.#usual ??= cursorOf(this.intake.take());
      const cursor = this.#first ?? this.#usual;
      if (cursor === null) return null;
      for (const { runs } = cursor.delivery; cursor.run < runs.length; cursor.run++) {
        const run = runs[cursor.run] as DeliveredRun;
        const message = this.#begin(run, now);
        if (message !== null) return message;
      }
      if (cursor === this.#first) this.#first = null;
      else this.#usual = null;
    }
  }

  #begin(run: DeliveredRun, now: number): DeliveredMessage | null {
    const isDue = run.isDue && this.#due.delete(run);
    const message = run.take(now);
    if (message === null) return null;
    this.#lease = run.lease;
    this.#begunAt = now;
    this.intake.demand.pace.began(run.quiet, isDue);
    return message;
  }

  protected override leave(): void {
    this.intake.onDue = null;
    this.#ended(this.intake.touch());
    for (const cursor of [this.#usual, this.#first])
      if (cursor !== null) this.intake.putBack(cursor.delivery);
    this.#usual = null;
    this.#first = null;
  }
}

/** A delivery, and the index of the run that is being taken. */
interface Cursor {
  readonly delivery: Delivery;
  run: number;
}

function cursorOf(delivery: Delivery | null): Cursor | null {
  return delivery === null ? null : { delivery, run: 0 };
}

/**
 * Gives the messages of one delivery after another. It asks for as much as the credit allows,
 * because the application works on many messages at a time.
 */
export class DeliveryIterator extends TakingIterator<ConsumedMessage[]> {
  protected override wait(): void {
    this.intake.demand.ready(Number.POSITIVE_INFINITY);
  }

  protected override take(): ConsumedMessage[] | null {
    const delivery = this.intake.take();
    if (delivery === null) return null;
    const now = this.intake.touch();
    const messages: DeliveredMessage[] = [];
    for (const run of delivery.runs)
      for (let message = run.take(now); message !== null; message = run.take(now)) messages.push(message);
    if (receiveChannel.hasSubscribers) for (const message of messages) received(message);
    return messages;
  }

  protected override leave(): void {}
}

function received(message: DeliveredMessage): void {
  receiveChannel.publish({ subscription: message.subscription, message });
}
