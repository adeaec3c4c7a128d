import type { Buffer } from 'node:buffer';
import {
  type DecodedMessage,
  decodeMessage,
  type Header,
  NACK_BACKOFF,
  SETTLEMENT_KIND_NACK,
  SETTLEMENT_KIND_REJECT,
} from '@seriatim/protocol';
import type { ConsumedMessage, LeaseToken, NackOptions } from './consumed-message.ts';
import type { DeliveredRun } from './delivery.ts';
import type { Failure } from './lease.ts';
import { detailedReasonOf, extension, NACK_OPTIONS } from './settlement-input.ts';
import { settleChannel, tracedSettlement } from './traced-steps.ts';

/** A message of a delivered run. Its content is decoded on first access. */
export class DeliveredMessage implements ConsumedMessage {
  readonly #run: DeliveredRun;
  readonly #step: number;
  #content: DecodedMessage | null = null;
  #interrupted: AbortSignal | null = null;

  constructor(run: DeliveredRun, step: number) {
    this.#run = run;
    this.#step = step;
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

  get life(): number {
    return this.routeEpoch;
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

  get timestamp(): number {
    return this.#run.timestamp;
  }

  get token(): LeaseToken {
    const { generation, routeEpoch, tokenEpoch, tokenCounter } = this.#run.lease;
    return { generation, routeEpoch, epoch: tokenEpoch, counter: tokenCounter };
  }

  get signal(): AbortSignal {
    return this.#interrupted ?? this.#run.lease.signal;
  }

  get settled(): boolean {
    const { lease } = this.#run;
    return lease.ended || lease.ackTo >= this.sequence;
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

  get producerTimestamp(): number {
    return this.#decoded().producerTimestamp;
  }

  ack(): boolean {
    return settleChannel.hasSubscribers ? this.#tracedAck() : this.#run.lease.ack(this.sequence);
  }

  async ackAndWait(): Promise<boolean> {
    const { lease } = this.#run;
    if (this.ack() && lease.ackedTo < this.sequence) {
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

  extend(milliseconds = 0): boolean {
    return this.#run.lease.extend(extension(milliseconds, 'milliseconds'));
  }

  /** Aborts the message's signal. Not for applications. */
  interrupt(reason: unknown): void {
    this.#interrupted = this.signal;
    this.#run.lease.interrupt(reason);
  }

  #tracedAck(): boolean {
    const { lease } = this.#run;
    return tracedSettlement(lease, this, 'ack', () => lease.ack(this.sequence));
  }

  #fail(kind: 'nack' | 'reject', failure: Failure): boolean {
    const { lease } = this.#run;
    if (!settleChannel.hasSubscribers) return lease.fail(failure);
    return tracedSettlement(lease, this, kind, () => lease.fail(failure));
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
    }
    return this.#content;
  }
}
