/**
 * Messages of one response on their way to the application. There is one object per run; a message
 * gets its own object only when it is taken.
 */

import { Buffer } from 'node:buffer';
import {
  type DecodedConsumeResponse,
  type DecodedMessage,
  decodeMessage,
  type Header,
  MESSAGE_GROUP_TAG,
  messageIdOf,
  NACK_BACKOFF,
  postponeKind,
  SETTLEMENT_KIND_NACK,
  SETTLEMENT_KIND_PARK,
  SETTLEMENT_KIND_REJECT,
  type StoredMessages,
  varintSize,
  WireReader,
  type WireWriter,
} from '@seriatim/protocol';
import { type Duration, invalidArgument } from '../contracts/arguments.ts';
import type { ConsumedMessage, LeaseToken, NackOptions } from '../contracts/consumed-message.ts';
import type { SeriatimError } from '../contracts/error.ts';
import { type IdContent, idContentOf, setOwnId } from '../contracts/lazy-id.ts';
import { type PostponeOptions, postponeDelay, readPostponeOptions } from '../contracts/postpone.ts';
import { detailedReasonOf, reasonOf } from '../contracts/reason.ts';
import { type FiredTimer, firedTimerOf } from '../contracts/timer.ts';
import { type SettleStart, tracingChannel } from '../contracts/tracing.ts';
import type { CreditAccount } from './credit.ts';
import type { Failure, Lease } from './lease.ts';
import { extension, NACK_OPTIONS } from './settlement-input.ts';

/** A quiet group waits this long for a handler. Then other consumers get a chance to take it. */
const QUIET_KEPT_MILLISECONDS = 300;

/** Tells tracing tools of each settlement. */
const settleChannel = tracingChannel('seriatim:settle:start');
const settleEndChannel = tracingChannel('seriatim:settle:end');

/** A run of one group. */
export class DeliveredRun {
  readonly lease: Lease;
  response: StoredMessages;
  /** Index of its first message in the response. */
  row: number;
  readonly length: number;
  readonly sequence: number;
  readonly offset: number;
  readonly attempt: number;
  readonly timestamp: number;
  /** The size of its first message. */
  readonly messageBytes: number;
  /** Its group has few messages, and has had no turn since it last had none. */
  readonly quiet: boolean;
  /** It begins a due retry: its first message had failed or was postponed. */
  isDue = false;
  /** The next run of the same lease. */
  next: DeliveredRun | null = null;
  /** The StoredState that the broker sent with it, until its first message is taken. */
  stored: Uint8Array | null = null;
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
    this.attempt = response.runAttempts[run] ?? 1;
    this.timestamp = response.runTimestampsMs[run] ?? 0;
    this.sequence = response.runSequences[run] ?? 0;
    this.messageBytes = bytesOf(response, row, 1);
    this.quiet = run < response.quietRuns;
    this.#account = account;
  }

  get lastSequence(): number {
    return this.sequence + this.length - 1;
  }

  /** Number of messages that are not taken yet. */
  get left(): number {
    const { ended, shed, unreadable } = this.lease;
    if (ended || shed) return 0;
    if (unreadable === null) return this.length - this.#next;
    return Math.max(0, Math.min(this.length, unreadable.after + 1 - this.sequence) - this.#next);
  }

  /** True if the next message had an earlier attempt, even one that was postponed. */
  get isRetryNext(): boolean {
    return this.#next === 0 && (this.isDue || this.attempt > 1);
  }

  /** The size of the next message. */
  get nextBytes(): number {
    return bytesOf(this.response, this.row + this.#next, 1);
  }

  /** True if a timer of an earlier step may have to come first. Only the broker can deliver it. */
  get followsTimer(): boolean {
    return this.stored === null && this.lease.steps?.isTimerBefore(this.timestamp) === true;
  }

  /** A due retry gets one of the next handlers, so it is not given back as the newest arrival. */
  markDue(): void {
    this.isDue = true;
    this.lease.keptUntil = Number.POSITIVE_INFINITY;
  }

  /** It goes before the runs of busy groups, and uses reserved credit while it waits. */
  goFirst(now: number): void {
    this.#first = true;
    this.lease.keptUntil = Math.max(this.lease.keptUntil ?? now, now + QUIET_KEPT_MILLISECONDS);
    this.#account.wentFirst(this.length);
  }

  /** Its group has its turn, so the messages no longer wait for a handler. */
  begin(): void {
    if (this.#waits) this.#account.released(this.#endWait(), 0);
  }

  /** The next message, which stays in the run; null if there is none. */
  peek(): DeliveredMessage | null {
    return this.left > 0 ? new DeliveredMessage(this, this.#next) : null;
  }

  /**
   * Takes the next message; null if all are taken, or dropped because the lease has ended. `now` is
   * in monotonic milliseconds. With it, a process that was frozen notices that its lease is over,
   * even before it reads the broker's event.
   */
  take(now: number): DeliveredMessage | null {
    if (this.left > 0) this.lease.endIfStale(now);
    if (this.left > 0 && this.followsTimer) this.lease.release();
    if (this.left === 0) {
      this.#release();
      return null;
    }
    const message = new DeliveredMessage(this, this.#next++);
    this.lease.taken = message.sequence;
    if (this.stored !== null && this.lease.steps !== null) {
      this.lease.steps.begin(this.stored);
      this.stored = null;
    }
    if (this.left === 0) this.#release();
    else this.begin();
    return message;
  }

  /** Copies its messages if they are less than half of the memory that they keep alive. */
  detach(): void {
    const { bytes, messageStarts, messageEnds } = this.response;
    const end = this.row + this.length;
    const [from, to] = [messageStarts[this.row] as number, messageEnds[end - 1] as number];
    if (2 * (to - from) >= bytes.buffer.byteLength) return;
    // A pooled buffer would keep its neighbours alive.
    const own = Buffer.allocUnsafeSlow(to - from);
    own.set(bytes.subarray(from, to));
    this.response = {
      bytes: own,
      messageStarts: messageStarts.slice(this.row, end).map((at) => at - from),
      messageEnds: messageEnds.slice(this.row, end).map((at) => at - from),
    };
    this.row = 0;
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

/** A message of a delivered run. Its content is decoded on first access. */
export class DeliveredMessage implements ConsumedMessage {
  readonly #run: DeliveredRun;
  readonly #step: number;
  #content: DecodedMessage | null = null;
  /** Set with the content, before a handler can change that. */
  #idContent: IdContent | null = null;
  #interrupted: AbortSignal | null = null;
  /** In a batch, it has the signal of the whole call. */
  #call: AbortController | null = null;
  /** See {@link holdAck}. */
  #ackHold: 'none' | 'held' | 'wanted' = 'none';

  constructor(run: DeliveredRun, step: number) {
    this.#run = run;
    this.#step = step;
  }

  get messageId(): string {
    const { topic, partition, offset, group, sequence, routeEpoch, timestamp } = this;
    const { headers, value } = this.#idContent ?? this.#decoded();
    return messageIdOf({ topic, partition, offset, group, sequence, routeEpoch, timestamp, headers, value });
  }

  set messageId(value: string) {
    setOwnId(this, value);
  }

  get topic(): string {
    return this.#run.lease.topic;
  }

  get subscription(): string {
    return this.#run.lease.subscription;
  }

  get partition(): number {
    return this.#run.lease.partition;
  }

  get group(): string {
    return this.#run.lease.group;
  }

  get routeEpoch(): number {
    return this.#run.lease.routeEpoch;
  }

  get offset(): number {
    return this.#run.offset + this.#step;
  }

  get sequence(): number {
    return this.#run.sequence + this.#step;
  }

  get attempt(): number {
    return this.#step === 0 ? this.#run.attempt : 1;
  }

  /** True while it is handled as a suspect. */
  get isSuspect(): boolean {
    return this.#run.lease.trial !== null;
  }

  get timestamp(): number {
    return this.#run.timestamp;
  }

  get token(): LeaseToken {
    const { generation, routeEpoch, tokenEpoch, tokenCounter } = this.#run.lease;
    return { generation, routeEpoch, epoch: tokenEpoch, counter: tokenCounter };
  }

  get signal(): AbortSignal {
    return this.#call?.signal ?? this.#interrupted ?? this.#run.lease.signal;
  }

  get settled(): boolean {
    const { lease } = this.#run;
    return lease.ended || lease.ackTo >= this.sequence;
  }

  /** Not for applications. */
  get lease(): Lease {
    return this.#run.lease;
  }

  /** True if its group was paused after the delivery. Not for applications. */
  get recalled(): boolean {
    return this.#run.lease.recalled;
  }

  /** A subscription that is created again gets another id. 0: unknown. Not for applications. */
  get subscriptionId(): number {
    return this.#run.lease.subscriptionId;
  }

  /** True if the consumer has failed it, postponed it, or given it back. Not for applications. */
  get comesAgain(): boolean {
    const { failure, ackTo } = this.#run.lease;
    return failure !== null && ackTo < this.sequence;
  }

  /** Its encoded size. Not for applications. */
  get bytes(): number {
    return bytesOf(this.#run.response, this.#run.row + this.#step, 1);
  }

  /** The memory of the whole delivery, which the message keeps alive. Not for applications. */
  get memory(): ArrayBufferLike {
    return this.#run.response.bytes.buffer;
  }

  /** Lets go of other groups' bytes, for a message that is kept for long. Not for applications. */
  detach(): void {
    this.#run.detach();
    this.#content = null;
  }

  /** Writes the Message as its producer sent it, after its length. Not for applications. */
  writeTo(writer: WireWriter): void {
    const { bytes, messageStarts, messageEnds } = this.#run.response;
    const row = this.#run.row + this.#step;
    const start = messageStarts[row] as number;
    const end = messageEnds[row] as number;
    writer.varint(end - start).raw(bytes, start, end);
  }

  get key(): Buffer {
    return this.#decoded().key;
  }

  get value(): Buffer {
    return this.#decoded().value;
  }

  get headers(): readonly Header[] {
    return this.#decoded().headers;
  }

  get timer(): FiredTimer | undefined {
    return firedTimerOf(this.headers);
  }

  get producerTimestamp(): number {
    return this.#decoded().producerTimestamp;
  }

  ack(): boolean {
    const { lease } = this.#run;
    if (lease.steps !== null)
      throw invalidArgument('ack', 'with steps, a handler acknowledges its messages by returning');
    if (this.#ackHold === 'none') return this.handled();
    this.#ackHold = 'wanted';
    return !lease.ended;
  }

  /** Until {@link releaseAck}, `ack` is only noted, because its work might roll back. Not for applications. */
  holdAck(): void {
    this.#ackHold = 'held';
  }

  /** Not for applications. */
  releaseAck(isCommitted: boolean): void {
    if (this.#ackHold === 'wanted' && isCommitted) this.handled();
    this.#ackHold = 'none';
  }

  /** Acknowledges it after its handler has returned. Not for applications. */
  handled(): boolean {
    return settleChannel.hasSubscribers ? this.#tracedAck() : this.#run.lease.ack(this.sequence);
  }

  async ackAndWait(): Promise<boolean> {
    const { lease } = this.#run;
    if (this.ack() && this.#ackHold === 'none' && lease.ackedTo < this.sequence) {
      await new Promise<void>((resolve) => lease.watch(this.sequence, resolve));
    }
    return lease.durableTo >= this.sequence;
  }

  nack(options: NackOptions = {}): boolean {
    const { delay = NACK_BACKOFF, reason = '' } = NACK_OPTIONS(options, 'options');
    return this.#fail('nack', {
      kind: SETTLEMENT_KIND_NACK,
      sequence: this.sequence,
      milliseconds: delay,
      reason: detailedReasonOf(reason),
    });
  }

  reject(reason: unknown = ''): boolean {
    const { sequence } = this;
    const kind = SETTLEMENT_KIND_REJECT;
    return this.#fail('reject', { kind, sequence, milliseconds: 0, reason: detailedReasonOf(reason) });
  }

  postpone(delay: Duration, reason: unknown = '', options?: PostponeOptions): boolean {
    const row = { sequence: this.sequence, milliseconds: postponeDelay(delay), reason: reasonOf(reason) };
    const { keepFailures, whole } = readPostponeOptions(reason, options);
    return this.#fail('nack', { kind: postponeKind(keepFailures, whole), ...row });
  }

  extend(milliseconds = 0): boolean {
    return this.#run.lease.extend(extension(milliseconds, 'milliseconds'));
  }

  /**
   * Parks the group whatever the poison policy is, and counts no failure. Call it on the first
   * message that is not settled. Returns false if the lease is lost. Not for applications.
   */
  park(reason: unknown): boolean {
    const row = { sequence: this.sequence, milliseconds: 0, reason: detailedReasonOf(reason) };
    return this.#fail('reject', { kind: SETTLEMENT_KIND_PARK, ...row });
  }

  /** Aborts the message's signal. Not for applications. */
  interrupt(reason: unknown): void {
    if (this.#call !== null) {
      this.#call.abort(reason);
      return;
    }
    this.#interrupted = this.signal;
    this.#run.lease.interrupt(reason);
  }

  /** Takes it for a call of a batch handler; null if it is settled. Not for applications. */
  enter(call: AbortController, now: number): DeliveredMessage | null {
    const { lease } = this.#run;
    if (!this.settled) lease.endIfStale(now);
    if (this.settled) return null;
    // A handler that was given up keeps its own signal.
    const message = this.#call === null ? this : new DeliveredMessage(this.#run, this.#step);
    message.#call = call;
    lease.taken = this.sequence;
    return message;
  }

  /** Gives the group back as if no message had been taken. Not for applications. */
  giveBack(): void {
    const { lease } = this.#run;
    lease.taken = lease.ackTo;
    lease.release();
  }

  /**
   * Closes its consumer, whose `run` or loop then throws `error`. Resolves when the broker has
   * answered what was settled or given back so far. Not for applications.
   */
  async halt(error: SeriatimError): Promise<void> {
    await this.#run.lease.consumer?.halt(error);
  }

  /**
   * Call it on the first message of a task that failed. If the task has several messages and none
   * is done, any of them might be the cause. They then come again one by one, and count no
   * failure. Not for applications.
   */
  splitTask(last: DeliveredMessage): void {
    const { lease } = this.#run;
    if (last !== this && !this.settled) lease.split(last.sequence);
  }

  #tracedAck(): boolean {
    return this.#traced('ack', () => this.#run.lease.ack(this.sequence));
  }

  #fail(kind: 'nack' | 'reject', failure: Failure): boolean {
    const { lease } = this.#run;
    if (!settleChannel.hasSubscribers) return lease.fail(failure);
    const postponed = kind === 'nack' && failure.kind !== SETTLEMENT_KIND_NACK;
    return this.#traced(kind, () => lease.fail(failure), postponed);
  }

  /** Calls `settle`, and follows the settlement until the broker answers or the lease is gone. */
  #traced(kind: SettleStart['kind'], settle: () => boolean, postponed = false): boolean {
    const { lease } = this.#run;
    const { sequence } = this;
    // `run` acknowledges after each handler, also after one that has settled the message itself.
    if (lease.ackTo >= sequence || lease.failure !== null) return settle();
    const accepted = settle();
    const start: SettleStart = { subscription: lease.subscription, message: this, kind, postponed };
    const end = (): void => {
      const confirmed = kind === 'ack' ? lease.durableTo >= sequence : lease.failureDurable;
      settleEndChannel.publish({ start, confirmed });
    };
    settleChannel.publish(start);
    if (accepted) lease.watch(kind === 'ack' ? sequence : Number.POSITIVE_INFINITY, end);
    else end();
    return accepted;
  }

  #decoded(): DecodedMessage {
    if (this.#content === null) {
      const { bytes, messageStarts, messageEnds } = this.#run.response;
      const row = this.#run.row + this.#step;
      this.#content = decodeMessage(
        bytes,
        messageStarts[row] as number,
        messageEnds[row] as number,
        this.group,
      );
      this.#idContent = idContentOf(this.#content);
    }
    return this.#content;
  }
}

/** Runs of one response, in their order. */
export interface Delivery {
  readonly partition: number;
  readonly runs: readonly DeliveredRun[];
  /** Above 0, its single message may have killed an earlier consumer: see {@link SuspectGate}. */
  readonly suspectWeight: number;
  /** The runs are of quiet groups, and go before those that wait already. */
  readonly first?: boolean;
}

/** Bytes of messages as credit counts them: each with its tag and length. */
export function bytesOf(response: StoredMessages, row: number, count: number): number {
  let bytes = 0;
  for (let at = row; at < row + count; at++) {
    const size = (response.messageEnds[at] as number) - (response.messageStarts[at] as number);
    bytes += size + 1 + (size < 128 ? 1 : varintSize(size));
  }
  return bytes;
}

/** The group of the message at a row of a response. Empty if it has none that can be read. */
export function groupAt(response: DecodedConsumeResponse, row: number): string {
  const { bytes, messageStarts, messageEnds } = response;
  const reader = new WireReader(bytes, messageStarts[row] as number, messageEnds[row] as number);
  try {
    while (!reader.done) {
      const tag = reader.varint();
      if (tag === MESSAGE_GROUP_TAG) return reader.string();
      reader.skip(tag & 7);
    }
  } catch (error) {
    // The stream finds the message unreadable too, and fails its lease.
    if (!(error instanceof RangeError)) throw error;
  }
  return '';
}
