import {
  type DecodedConsumeResponse,
  hasSettleReason,
  SETTLEMENT_KIND_ACK,
  SETTLEMENT_KIND_BEGIN,
  SETTLEMENT_KIND_EXTEND,
  SETTLEMENT_KIND_NACK,
  SETTLEMENT_KIND_PARK,
  SETTLEMENT_KIND_POSTPONE,
  SETTLEMENT_KIND_POSTPONE_KEEPING_FAILURES,
  SETTLEMENT_KIND_POSTPONE_WHOLE,
  SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES,
  SETTLEMENT_KIND_REJECT,
  SETTLEMENT_KIND_RELEASE,
} from '@seriatim/protocol';
import type { RefusedEvent } from './consumer-events.ts';
import type { Failure, Lease, LeaseStream } from './lease.ts';
import type { FinishedStep } from './steps/lease-steps.ts';

/** Maximum number of rows in one request. */
const REQUEST_ROWS_MAX = 8_192;
/** A request whose steps have this many bytes takes no further row. */
const REQUEST_STEP_BYTES_MAX: number = 1024 * 1024;

/** A row that was sent and not answered. */
export interface SentRow {
  readonly lease: Lease;
  readonly kind: number;
  readonly sequence: number;
  readonly milliseconds: number;
  readonly reason: string;
}

/** The settlement columns of a ConsumeRequest. */
class SettleColumns {
  readonly settleKinds: number[] = [];
  readonly settlePartitions: number[] = [];
  readonly settleTokenEpochs: number[] = [];
  readonly settleTokenCounters: number[] = [];
  readonly settleSequences: number[] = [];
  readonly settleMilliseconds: number[] = [];
  readonly settleReasons: string[] = [];
  readonly settleGroupMessages: number[] = [];
  readonly steps: FinishedStep[] = [];
  stepBytes = 0;
}

/**
 * The settlements of one stream. It collects them per lease, numbers them when they are sent, and
 * keeps them until they are answered.
 */
export class SettlementLedger {
  readonly #stream: LeaseStream;
  readonly #unansweredRowsMax: number;
  #dirty: Lease[] = [];
  #failures: { readonly lease: Lease; readonly failure: Failure }[] = [];
  readonly #extensions = new Map<Lease, number>();
  readonly #beginnings = new Set<Lease>();
  /**
   * Rows without an answer; index `#head` has the number `#firstRow`. Null: answered before the
   * earlier rows.
   */
  #sent: (SentRow | null)[] = [];
  #head = 0;
  #firstRow = 1;
  #hasUnsentEmits = false;
  /** The number of the last sent row that has emits. */
  #lastEmitRow = 0;

  /** Settlements of a lease that `stream` no longer has are not sent. */
  constructor(stream: LeaseStream, unansweredRowsMax: number) {
    this.#stream = stream;
    this.#unansweredRowsMax = unansweredRowsMax;
  }

  changed(lease: Lease): void {
    this.#dirty.push(lease);
  }

  failed(lease: Lease, failure: Failure): void {
    lease.failureSent = false;
    this.#failures.push({ lease, failure });
  }

  extend(lease: Lease, milliseconds: number): void {
    const length = (given: number): number => (given === 0 ? lease.leaseMilliseconds : given);
    const before = this.#extensions.get(lease);
    if (before === undefined || length(before) < length(milliseconds))
      this.#extensions.set(lease, milliseconds);
  }

  /** The handling of a suspect is about to begin. */
  begin(lease: Lease): void {
    this.#beginnings.add(lease);
  }

  /** One of the collected acknowledgements has emits. */
  emitted(): void {
    this.#hasUnsentEmits = true;
  }

  /** Emits are collected only behind earlier emits that have no answer yet. */
  get hasDueEmits(): boolean {
    return this.#hasUnsentEmits && this.#lastEmitRow < this.#firstRow;
  }

  /** True if there are settlements to send, and the limit of unanswered rows allows it. */
  get ready(): boolean {
    return this.gathered > 0 && this.unanswered < this.#unansweredRowsMax;
  }

  get gathered(): number {
    return this.#dirty.length + this.#failures.length + this.#extensions.size + this.#beginnings.size;
  }

  get unanswered(): number {
    return this.#sent.length - this.#head;
  }

  /**
   * Gives the rows of the next request, and keeps them until they are answered. Extensions come
   * first, because the other rows may end their lease. An acknowledgement comes before a failure.
   * Notes that a suspect begins come last.
   */
  take(now: number): SettleColumns {
    const columns = new SettleColumns();
    this.#hasUnsentEmits = false;
    const hasSpace = (): boolean => this.#hasSpace(columns);
    for (const [lease, milliseconds] of this.#extensions) {
      if (!hasSpace()) return columns;
      this.#extensions.delete(lease);
      if (lease.stream !== this.#stream || lease.ended || lease.ackSent >= lease.last) continue;
      lease.renewed(now, milliseconds);
      this.#add(columns, { lease, kind: SETTLEMENT_KIND_EXTEND, sequence: 0, milliseconds, reason: '' });
    }
    let done = 0;
    for (; done < this.#failures.length && hasSpace(); done++) {
      const { lease, failure } = this.#failures[done] as { lease: Lease; failure: Failure };
      if (lease.stream !== this.#stream) continue;
      if (!this.#acknowledge(columns, lease)) break;
      lease.failureSent = true;
      this.#add(columns, { lease, ...failure });
    }
    this.#failures.splice(0, done);
    done = 0;
    for (; done < this.#dirty.length && hasSpace(); done++) {
      const lease = this.#dirty[done] as Lease;
      if (lease.stream !== this.#stream) continue;
      lease.renewed(now);
      if (!this.#acknowledge(columns, lease)) break;
    }
    if (done === this.#dirty.length) this.#dirty = [];
    else this.#dirty.splice(0, done);
    for (const lease of this.#beginnings) {
      if (!hasSpace()) break;
      this.#beginnings.delete(lease);
      if (lease.stream !== this.#stream || lease.ended) continue;
      this.#add(columns, { lease, kind: SETTLEMENT_KIND_BEGIN, sequence: 0, milliseconds: 0, reason: '' });
    }
    return columns;
  }

  /**
   * Handles the broker's answer: it has decided all rows up to `settledRows`. Calls `refused` for
   * each refused row, then `durable` for each other one.
   */
  answered(
    { settledRows, refusedRows, refusedCodes }: DecodedConsumeResponse,
    durable: (sent: SentRow) => void,
    refused: (sent: SentRow, code: string) => void,
  ): void {
    for (let at = 0; at < refusedRows.length; at++) {
      const place = (refusedRows[at] as number) - this.#firstRow + this.#head;
      const sent = place < this.#head ? undefined : this.#sent[place];
      if (sent === undefined || sent === null) continue;
      this.#sent[place] = null;
      refused(sent, refusedCodes[at] ?? 'LEASE_LOST');
    }
    while (this.#firstRow <= settledRows && this.#head < this.#sent.length) {
      const sent = this.#sent[this.#head];
      this.#sent[this.#head++] = null;
      this.#firstRow++;
      if (sent !== null && sent !== undefined) durable(sent);
    }
    if (this.#head > 1024 && this.#head * 2 > this.#sent.length) {
      this.#sent = this.#sent.slice(this.#head);
      this.#head = 0;
    }
  }

  /**
   * The broker has decided the rows of one partition up to `lastRow`, and has named the refused
   * ones. Calls `durable` for each other one.
   */
  answeredInPartition(partition: number, lastRow: number, durable: (sent: SentRow) => void): void {
    const end = Math.min(this.#sent.length, this.#head + lastRow - this.#firstRow + 1);
    for (let place = this.#head; place < end; place++) {
      const sent = this.#sent[place];
      if (sent?.lease.partition !== partition) continue;
      this.#sent[place] = null;
      durable(sent);
    }
  }

  #hasSpace({ settleKinds, stepBytes }: SettleColumns): boolean {
    const isFull = settleKinds.length >= REQUEST_ROWS_MAX || stepBytes >= REQUEST_STEP_BYTES_MAX;
    return !isFull && this.unanswered < this.#unansweredRowsMax;
  }

  /** Returns false if steps are left for the next request. */
  #acknowledge(columns: SettleColumns, lease: Lease): boolean {
    if (lease.steps !== null) {
      for (const step of lease.steps.unanswered(lease.ackedTo)) {
        if (step.lastSequence <= lease.ackSent) continue;
        if (!this.#hasSpace(columns)) return false;
        columns.steps.push(step);
        columns.stepBytes += step.bytes;
        if (step.effects?.emits.length) this.#lastEmitRow = this.#firstRow + this.unanswered;
        this.#addAck(columns, lease, step.lastSequence);
      }
    } else if (lease.ackTo > lease.ackSent) this.#addAck(columns, lease, lease.ackTo);
    lease.dirty = false;
    return true;
  }

  #addAck(columns: SettleColumns, lease: Lease, sequence: number): void {
    lease.ackSent = sequence;
    this.#add(columns, { lease, kind: SETTLEMENT_KIND_ACK, sequence, milliseconds: 0, reason: '' });
  }

  #add(columns: SettleColumns, row: SentRow): void {
    const { lease, kind } = row;
    this.#sent.push(row);
    columns.settleKinds.push(kind);
    columns.settlePartitions.push(lease.partition);
    columns.settleTokenEpochs.push(lease.tokenEpoch);
    columns.settleTokenCounters.push(lease.tokenCounter);
    columns.settleSequences.push(row.sequence);
    columns.settleMilliseconds.push(row.milliseconds);
    columns.settleGroupMessages.push(lease.groupMessages);
    if (hasSettleReason(kind)) columns.settleReasons.push(row.reason);
  }
}

const KIND_NAMES: Readonly<Record<number, RefusedEvent['kind']>> = {
  [SETTLEMENT_KIND_ACK]: 'ack',
  [SETTLEMENT_KIND_NACK]: 'nack',
  [SETTLEMENT_KIND_POSTPONE]: 'nack',
  [SETTLEMENT_KIND_POSTPONE_KEEPING_FAILURES]: 'nack',
  [SETTLEMENT_KIND_POSTPONE_WHOLE]: 'nack',
  [SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES]: 'nack',
  [SETTLEMENT_KIND_REJECT]: 'reject',
  [SETTLEMENT_KIND_PARK]: 'reject',
  [SETTLEMENT_KIND_EXTEND]: 'extend',
  [SETTLEMENT_KIND_BEGIN]: 'begin',
  [SETTLEMENT_KIND_RELEASE]: 'release',
};

/** The name of a row's kind, for people. */
export function kindName(kind: number): RefusedEvent['kind'] {
  return KIND_NAMES[kind] as RefusedEvent['kind'];
}

/** True for rows that settle a message. */
export function settles(kind: number): boolean {
  return kind === SETTLEMENT_KIND_ACK || hasSettleReason(kind);
}

/** True for rows that end their lease. An acknowledgement ends it only if nothing is left. */
export function endsLease(kind: number): boolean {
  return kind === SETTLEMENT_KIND_RELEASE || hasSettleReason(kind);
}
