/**
 * Messages of one response on their way to the application. There is one object per run; a message
 * gets its own object only when it is taken.
 */
import { type DecodedConsumeResponse, varintSize, WireReader } from '@seriatim/protocol';
import type { CreditAccount } from './credit.ts';
import { DeliveredMessage } from './delivered-message.ts';
import type { Lease } from './lease.ts';

/** A run of one group. */
export class DeliveredRun {
  readonly lease: Lease;
  readonly response: DecodedConsumeResponse;
  /** Index of its first message in the response. */
  readonly row: number;
  readonly length: number;
  readonly offset: number;
  readonly sequence: number;
  readonly attempt: number;
  readonly timestamp: number;
  /** The size of its first message. */
  readonly messageBytes: number;
  /** Its group has few messages, and has had no turn since it was drained. */
  readonly quiet: boolean;
  /** The next run of the same lease. */
  next: DeliveredRun | null = null;
  readonly #account: CreditAccount;
  #next = 0;
  /** True while its messages count as waiting for the application. */
  #waits = true;
  #first = false;
  #released = false;

  constructor(
    lease: Lease,
    response: DecodedConsumeResponse,
    run: number,
    row: number,
    account: CreditAccount,
  ) {
    this.lease = lease;
    this.response = response;
    this.row = row;
    this.length = response.runLengths[run] as number;
    this.offset = response.runOffsets[run] ?? 0;
    this.sequence = response.runSequences[run] ?? 0;
    this.attempt = response.runAttempts[run] ?? 1;
    this.timestamp = response.runTimestampsMs[run] ?? 0;
    this.messageBytes = bytesOf(response, row, 1);
    this.quiet = run < response.quietRuns;
    this.#account = account;
  }

  get lastSequence(): number {
    return this.sequence + this.length - 1;
  }

  /** Number of messages that are not taken yet. */
  get left(): number {
    return this.lease.ended || this.lease.shed ? 0 : this.length - this.#next;
  }

  /** True if its node keeps to {@link Lease.groupMessages}. */
  get takesTurns(): boolean {
    return this.#account.takesTurns;
  }

  /** It goes before the runs of busy groups, and uses reserved credit while it waits. */
  goFirst(): void {
    this.#first = true;
    this.lease.kept = true;
    this.#account.wentFirst(this.length);
  }

  /** Its group has its turn, so the messages no longer wait for a handler. */
  begin(): void {
    if (this.#waits) this.#account.released(this.#endWait(), 0);
  }

  /**
   * Takes the next message; null if all are taken, or dropped because the lease has ended. `now` is
   * in monotonic milliseconds. With it, a process that was frozen notices that its lease is over,
   * even before it reads the broker's event.
   */
  take(now: number): DeliveredMessage | null {
    if (this.left > 0 && this.lease.isOver(now)) this.lease.expire();
    // Another consumer may be far ahead in this group by now.
    if (this.left > 0 && now >= this.lease.doubtfulAt) this.lease.release();
    if (this.left === 0) {
      this.#release();
      return null;
    }
    const message = new DeliveredMessage(this, this.#next++);
    this.lease.taken = message.sequence;
    if (this.#next === this.length) this.#release();
    else this.begin();
    return message;
  }

  #release(): void {
    if (this.#released) return;
    this.#released = true;
    this.#account.released(this.#endWait(), bytesOf(this.response, this.row, this.length));
  }

  /** Returns how many messages counted as waiting. */
  #endWait(): number {
    if (!this.#waits) return 0;
    this.#waits = false;
    if (this.#first) this.#account.wentFirst(-this.length);
    return this.length;
  }
}

/** Runs of one response, in their order. */
export interface Delivery {
  readonly partition: number;
  readonly runs: readonly DeliveredRun[];
  /**
   * The delivery has a single message, which may have killed an earlier consumer: see
   * {@link SuspectGate}.
   */
  readonly suspect: boolean;
  /** The runs are of quiet groups, and go before those that wait already. */
  readonly first?: boolean;
}

/** Bytes of messages as credit counts them: each with its tag and length. */
export function bytesOf(response: DecodedConsumeResponse, row: number, count: number): number {
  let bytes = 0;
  for (let at = row; at < row + count; at++) {
    const size = (response.messageEnds[at] as number) - (response.messageStarts[at] as number);
    bytes += size + 1 + (size < 128 ? 1 : varintSize(size));
  }
  return bytes;
}

/** Field `message_group`, a string, of a Message. */
const GROUP_TAG = 0x1a;

/** The group of the message at a row of a response. */
export function groupAt(response: DecodedConsumeResponse, row: number): string {
  const { bytes, messageStarts, messageEnds } = response;
  const reader = new WireReader(bytes, messageStarts[row] as number, messageEnds[row] as number);
  while (!reader.done) {
    const tag = reader.varint();
    if (tag === GROUP_TAG) return reader.string();
    reader.skip(tag & 7);
  }
  return '';
}
