import type { SeriatimError } from '../error.ts';
import type { ConsumedMessage } from './consumed-message.ts';
import type { DeliveredMessage } from './delivered-message.ts';
import type { Delivery } from './delivery.ts';
import type { Intake } from './intake.ts';
import { receiveChannel, settleChannel } from './traced-steps.ts';

const DONE: IteratorResult<never, undefined> = { done: true, value: undefined };

/** The base of iterators that take from the intake for one loop. */
export abstract class TakingIterator<T> implements AsyncIterableIterator<T, undefined> {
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
  #delivery: Delivery | null = null;
  #run = 0;

  protected override wait(): void {
    this.intake.demand.ready(1);
  }

  protected override take(): ConsumedMessage | null {
    const message = this.#next();
    if (message === null) return null;
    this.intake.demand.finished();
    this.intake.demand.ready(0);
    if (receiveChannel.hasSubscribers) received(message);
    return message;
  }

  #next(): DeliveredMessage | null {
    const first = this.intake.takeFirst()?.runs[0]?.take(this.intake.touch()) ?? null;
    if (first !== null) return first;
    for (;;) {
      this.#delivery ??= this.intake.take();
      if (this.#delivery === null) return null;
      const { runs } = this.#delivery;
      while (this.#run < runs.length) {
        const message = runs[this.#run]?.take(this.intake.touch()) ?? null;
        if (message !== null) return message;
        this.#run++;
      }
      this.#delivery = null;
      this.#run = 0;
    }
  }

  protected override leave(): void {
    if (this.#delivery !== null) this.intake.putBack(this.#delivery);
    this.#delivery = null;
  }
}

/** Messages of one partition that arrived together, sorted into groups. */
export class ConsumedBatch implements Iterable<ConsumedMessage> {
  readonly partition: number;
  readonly messages: readonly ConsumedMessage[];
  readonly #delivery: Delivery;

  /** `now`: monotonic milliseconds. */
  constructor(delivery: Delivery, now: number) {
    const messages: DeliveredMessage[] = [];
    for (const run of delivery.runs) {
      for (let message = run.take(now); message !== null; message = run.take(now)) messages.push(message);
    }
    this.partition = delivery.partition;
    this.messages = messages;
    this.#delivery = delivery;
    if (receiveChannel.hasSubscribers) for (const message of messages) received(message);
  }

  [Symbol.iterator](): Iterator<ConsumedMessage> {
    return this.messages[Symbol.iterator]();
  }

  /**
   * Acknowledges all messages of the batch, and all earlier ones in their groups. It takes one step
   * per group, not one per message.
   */
  ack(): void {
    // Each message has its own trace, and each trace shows the acknowledgement.
    if (settleChannel.hasSubscribers) for (const message of this.messages) message.ack();
    for (const run of this.#delivery.runs) run.lease.ack(run.lastSequence);
  }
}

/**
 * Gives one delivery after another, each as a batch. It asks for as much as the credit allows,
 * because the application works on many messages at a time.
 */
export class BatchIterator extends TakingIterator<ConsumedBatch> {
  protected override wait(): void {
    this.intake.demand.ready(Number.POSITIVE_INFINITY);
  }

  protected override take(): ConsumedBatch | null {
    const delivery = this.intake.take();
    return delivery === null ? null : new ConsumedBatch(delivery, this.intake.touch());
  }

  protected override leave(): void {}
}

function received(message: DeliveredMessage): void {
  receiveChannel.publish({ subscription: message.subscription, message });
}
