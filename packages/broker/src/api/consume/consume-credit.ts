import type { Clock } from '@seriatim/multiraft';
import {
  CONSUME_CREDIT_BYTES_MAX,
  CONSUME_CREDIT_MESSAGES_MAX,
  type ConsumeRequest,
  RefusalError,
} from '@seriatim/protocol';

/** Quiet groups get reserved credit until the credit of bytes is this far below zero. */
const OVERDRAFT_BYTES = 4 * 1024 * 1024;

/** A partition that shares the credit. */
export interface CreditTaker {
  /** Messages that it may still take before the others had their part. */
  portion: number;
  readonly hasDueRetry?: boolean;
  creditGranted(): void;
}

/** The credit of one consumer's stream. The partitions that this node leads share it. */
export class ConsumeCredit {
  bytes = 0;
  /** As in the consumer's last request. */
  reservedMessages = 0;
  groupMessages = 0;
  taskMessages = 0;
  seeksQuiet = false;
  /** The client counts bytes as this node does. */
  exactBytes = false;
  /** The node shuts down, and sends no more messages. */
  draining = false;
  /** False if the last delivery had a due retry. */
  isRetryNext = true;
  readonly #clock: Clock;
  /** In the order in which they get new credit. */
  readonly #takers = new Set<CreditTaker>();
  /** The number of each taker's latest retry. */
  readonly #lastRetries = new WeakMap<CreditTaker, number>();
  #messages = 0;
  #retriesSent = 0;
  /** As in the consumer's last request. */
  #retriesBelow = 0;
  /** The highest values that the credit has had. */
  #messagesTop = 0;
  #bytesTop = 0;
  #offering = false;
  /** Monotonic milliseconds since which at most reserved credit is left; null: more is left. */
  #busySince: number | null = null;
  #lastBusyMilliseconds = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Messages that any group may take. */
  get messages(): number {
    return this.draining ? 0 : this.#messages - this.reservedMessages;
  }

  /** How many more retries the consumer takes. */
  get retries(): number {
    if (this.#retriesBelow === 0) return Number.POSITIVE_INFINITY;
    return Math.max(0, this.#retriesBelow - 1 - this.#retriesSent);
  }

  /** True if a quiet group may have one message, even without other credit. */
  get hasReserve(): boolean {
    return this.reservedMessages > 0 && this.#messages > 0 && this.bytes > -OVERDRAFT_BYTES && !this.draining;
  }

  /** How long the consumer goes without credit: this time or last time, whichever is longer. */
  get busyMilliseconds(): number {
    // A consumer may never have given any.
    this.#noteBusy();
    const now = this.#clock.now();
    return Math.max(this.#lastBusyMilliseconds, now - (this.#busySince ?? now));
  }

  join(taker: CreditTaker): void {
    this.#takers.add(taker);
  }

  leave(taker: CreditTaker): void {
    this.#takers.delete(taker);
  }

  /** Applies a request. Throws INVALID_REQUEST if too much credit is unused. */
  grant(request: ConsumeRequest): void {
    const { retries } = this;
    this.#retriesBelow = request.retriesBelow ?? 0;
    const hasMoreRetries = this.retries > retries;
    const more =
      hasMoreRetries ||
      request.creditMessages > 0 ||
      request.creditBytes > 0 ||
      request.reservedMessages !== this.reservedMessages ||
      request.seeksQuiet !== this.seeksQuiet;
    this.reservedMessages = request.reservedMessages;
    this.seeksQuiet = request.seeksQuiet;
    this.groupMessages = request.groupMessages;
    this.taskMessages = request.taskMessages;
    this.#messages += request.creditMessages - request.withdrawMessages;
    this.bytes += request.creditBytes;
    // The client has granted the credit of all messages again, so their bytes are free too. Restore
    // them all, even if the client counted fewer bytes than this node.
    if (!this.exactBytes && this.#messages >= this.#messagesTop && request.creditMessages > 0)
      this.bytes = Math.max(this.bytes, this.#bytesTop);
    this.#messagesTop = Math.max(this.#messagesTop, this.#messages);
    this.#bytesTop = Math.max(this.#bytesTop, this.bytes);
    if (this.#messages > CONSUME_CREDIT_MESSAGES_MAX || this.bytes > CONSUME_CREDIT_BYTES_MAX) {
      throw new RefusalError(
        'INVALID_REQUEST',
        `credit of ${this.#messages} messages and ${this.bytes} bytes is unused; the limits are ${CONSUME_CREDIT_MESSAGES_MAX} and ${CONSUME_CREDIT_BYTES_MAX}`,
      );
    }
    this.#noteBusy();
    if (more && !request.leave) this.offer(hasMoreRetries ? this.#byLastRetry() : this.#takers);
  }

  /** The bytes become negative after a message that is larger than the rest. Grants repay that. */
  spend(taker: CreditTaker, messages: number, bytes: number): void {
    this.#messages -= messages;
    this.bytes -= bytes;
    taker.portion -= messages;
    this.#noteBusy();
    // It stays in front if the credit ran out before it had its portion.
    if (taker.portion > 0 && this.messages <= 0) return;
    if (this.#takers.delete(taker)) this.#takers.add(taker);
  }

  spendRetries(taker: CreditTaker, retries: number): void {
    if (retries === 0) return;
    this.#retriesSent += retries;
    this.#lastRetries.set(taker, this.#retriesSent);
  }

  /**
   * Offers each partition an equal portion. The one that has waited longest chooses first. When all
   * had their chance, those that used their portion may have the rest.
   */
  offer(inOrder: Iterable<CreditTaker> = this.#takers): void {
    const shared = this.#takers.size > 1;
    const portion = shared
      ? Math.ceil(Math.max(1, this.messages) / this.#takers.size)
      : Number.POSITIVE_INFINITY;
    for (const taker of shared && this.isRetryNext ? retriesFirst(inOrder) : inOrder) {
      taker.portion = portion;
      taker.creditGranted();
    }
    if (!shared || this.#offering) return;
    this.#offering = true;
    this.#clock.soon(() => {
      this.#offering = false;
      this.#rotate();
      for (const taker of this.#takers) {
        if (taker.portion <= 0 && this.messages > 0) taker.creditGranted();
        taker.portion = Number.POSITIVE_INFINITY;
      }
    });
  }

  /**
   * The takers, beginning with the one whose last retry is the oldest. In the usual order, one with
   * much other work would always come too late for a retry.
   */
  #byLastRetry(): CreditTaker[] {
    const last = (taker: CreditTaker): number => this.#lastRetries.get(taker) ?? 0;
    return [...this.#takers].sort((a, b) => last(a) - last(b));
  }

  /**
   * If all had their portion, another one is first next time. The consumer gives back what came
   * last, so a fixed order would slow the last partition.
   */
  #rotate(): void {
    for (const { portion } of this.#takers) if (portion > 0) return;
    const [first] = this.#takers;
    if (first !== undefined && this.#takers.delete(first)) this.#takers.add(first);
  }

  #noteBusy(): void {
    if (this.messages <= 0 || this.bytes <= 0) {
      this.#busySince ??= this.#clock.now();
    } else if (this.#busySince !== null) {
      this.#lastBusyMilliseconds = this.#clock.now() - this.#busySince;
      this.#busySince = null;
    }
  }
}

/** Otherwise a due retry would wait for a first attempt of each other partition. */
function retriesFirst(takers: Iterable<CreditTaker>): CreditTaker[] {
  const first: CreditTaker[] = [];
  const others: CreditTaker[] = [];
  for (const taker of takers) (taker.hasDueRetry === true ? first : others).push(taker);
  return first.length === 0 ? others : [...first, ...others];
}
