import {
  type ErrorCode,
  RefusalError,
  SETTLEMENT_KIND_NACK,
  SETTLEMENT_KIND_REJECT,
} from '@seriatim/protocol';
import type {
  Attachment,
  ConsumerEvent,
  ConsumerIdentity,
  ConsumerSink,
  LastAnswers,
  SettlementColumns,
} from '../../contracts/consume.ts';
import { NumberQueue } from './collections/queues.ts';
import type { Lease } from './lease.ts';
import { Pace } from './pace.ts';
import type { SubscriptionDispatcher } from './subscription-dispatcher.ts';

/** `run` asks for turns of this length until its first handler has ended. */
const FIRST_TURN_MESSAGES = 1;

/** One settlement row; overwritten by the next one. */
export interface SettlementRow {
  number: number;
  kind: number;
  tokenEpoch: number;
  tokenCounter: number;
  sequence: number;
  milliseconds: number;
  groupMessages: number;
  reason: string;
}

/**
 * Result of a settlement row. An error code refuses the row and `null` accepts it. `later` keeps it
 * until the position of its group is found.
 */
export type SettlementResult = ErrorCode | null | 'later';

/**
 * One consumer that is attached to this leader. It handles the consumer's settlement rows in order,
 * and sends answers and events. The dispatcher applies the rows to groups.
 */
export class ConsumerAttachment implements Attachment {
  readonly identity: ConsumerIdentity;
  readonly sink: ConsumerSink;
  readonly replaced: (reason: RefusalError) => void;
  /** Replaced when a new generation of the subscription begins. */
  dispatcher: SubscriptionDispatcher;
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
  /** Number of the last handled row. `rowsTaken` counts the handled rows. */
  lastNumber = 0;
  rowsTaken = 0;
  /**
   * - `attaching`: The call to attach is not answered yet.
   * - `attached`: The call is answered, but the leases that the consumer named are not.
   * - `active`: The leases are answered too. Events and deliveries may be sent.
   * - `left`: Nothing is sent any more.
   */
  phase: 'attaching' | 'attached' | 'active' | 'left' = 'attaching';
  /** The high watermark when it was attached. */
  readonly #cameAt: number;
  /** Monotonic milliseconds since which its write buffer was found full; null: it was not. */
  #unwritableSince: number | null = null;
  #answeredNumber = 0;
  #rowsAnswered = 0;
  // One row object, overwritten by each row, because rows come for each message.
  readonly #row: SettlementRow = {
    number: 0,
    kind: 0,
    tokenEpoch: 0,
    tokenCounter: 0,
    sequence: 0,
    milliseconds: 0,
    groupMessages: 0,
    reason: '',
  };
  #deferred: SettlementRow[] = [];
  /**
   * The last row that was refused because too many rows wait. It counts as handled when the rows
   * before it are handled.
   */
  #refusedNumber = 0;
  #refused: number[] = [];
  #codes: ErrorCode[] = [];
  #tellScheduled = false;
  /** Events from before it was active. */
  readonly #early: ConsumerEvent[] = [];
  #waiting: ((durable: boolean) => void) | null = null;

  constructor(
    dispatcher: SubscriptionDispatcher,
    identity: ConsumerIdentity,
    sink: ConsumerSink,
    replaced: (reason: RefusalError) => void,
  ) {
    this.dispatcher = dispatcher;
    this.#cameAt = dispatcher.options.state.nextOffset;
    this.identity = identity;
    this.sink = sink;
    this.replaced = replaced;
  }

  get left(): boolean {
    return this.phase === 'left';
  }

  /** Something may be delivered to it now. */
  get hasCredit(): boolean {
    const { sink } = this;
    return this.phase === 'active' && sink.writable && sink.creditMessages > 0 && sink.creditBytes > 0;
  }

  /** A quiet group may be delivered to it now, even without other credit. */
  get hasReserve(): boolean {
    return this.phase === 'active' && this.sink.writable && this.sink.hasReserve === true;
  }

  /**
   * True if the scan is to search for quiet groups. A consumer asks only after a slow handler has
   * ended. Messages that come during its first handlers must not wait for that.
   */
  get seeksQuiet(): boolean {
    const { seeksQuiet, hasReserve, groupMessages } = this.sink;
    if (seeksQuiet === true) return true;
    const mayBeInFirstHandlers = hasReserve === true && groupMessages === FIRST_TURN_MESSAGES;
    return mayBeInFirstHandlers && this.dispatcher.options.state.nextOffset > this.#cameAt;
  }

  /** True if its handlers are slow enough for groups to take turns. */
  get takesTurns(): boolean {
    const { groupMessages = 0, seeksQuiet = false } = this.sink;
    return (
      seeksQuiet || (groupMessages > 0 && groupMessages < this.dispatcher.options.limits.groupInFlightMax)
    );
  }

  /** How long it is likely to go without credit. A full write buffer counts as no credit. */
  get busyMilliseconds(): number {
    const { writable, busyMilliseconds = 0 } = this.sink;
    const now = this.dispatcher.options.clock.now();
    this.#unwritableSince = writable ? null : (this.#unwritableSince ?? now);
    return Math.max(busyMilliseconds, now - (this.#unwritableSince ?? now));
  }

  get awaitsResume(): boolean {
    return this.dispatcher.recovery.awaits(this.identity.session);
  }

  get hasDeferred(): boolean {
    return this.#deferred.length > 0;
  }

  creditGranted(): void {
    this.stalled = false;
    if (this.sink.writable) this.#unwritableSince = null;
    if (!this.left) this.dispatcher.wake();
  }

  settle(columns: SettlementColumns): void {
    if (this.left) return;
    this.stalled = false;
    const row = this.#row;
    let reasonAt = 0;
    for (let at = 0; at < columns.rows; at++) {
      const kind = columns.kinds[at] as number;
      row.number = columns.numbers[at] as number;
      row.kind = kind;
      row.tokenEpoch = columns.tokenEpochs[at] as number;
      row.tokenCounter = columns.tokenCounters[at] as number;
      row.sequence = columns.sequences[at] as number;
      row.milliseconds = columns.milliseconds[at] as number;
      row.groupMessages = columns.groupMessages?.[at] ?? 0;
      row.reason =
        kind === SETTLEMENT_KIND_NACK || kind === SETTLEMENT_KIND_REJECT
          ? (columns.reasons[reasonAt++] ?? '')
          : '';
      this.#take(row);
    }
    this.dispatcher.handled(this);
  }

  /** Handles rows that waited until a group was found. */
  retryDeferred(): void {
    const waiting = this.#deferred;
    const before = this.rowsTaken;
    this.#deferred = [];
    for (const row of waiting) this.#take(row);
    if (this.#deferred.length === 0) this.lastNumber = Math.max(this.lastNumber, this.#refusedNumber);
    if (this.rowsTaken > before) this.dispatcher.handled(this);
  }

  /** Notes that all rows up to `number` are durable or refused. */
  answered(number: number, rows: number): void {
    if (number <= this.#answeredNumber) return;
    this.#answeredNumber = number;
    this.#rowsAnswered = rows;
    if (number >= this.lastNumber) this.#waiting?.(true);
    this.#tellSoon();
  }

  /** Sends an event after the current code. Until the consumer is active, events wait. */
  event(event: ConsumerEvent): void {
    this.dispatcher.options.clock.soon(() => {
      if (this.left) return;
      if (this.phase === 'active') this.sink.event(event);
      else this.#early.push(event);
    });
  }

  /** Starts events and deliveries. Call it when the leases that the consumer named are answered. */
  activate(): void {
    this.phase = 'active';
    for (const event of this.#early.splice(0)) this.sink.event(event);
  }

  async detach(how: 'clean' | 'broken'): Promise<LastAnswers> {
    // Rows that still wait for their group settle nothing. Their messages are delivered again.
    for (const row of this.#deferred) this.#note(row.number, 'LEASE_LOST');
    const answers = { refused: this.#refused, codes: this.#codes };
    if (this.left) return { durable: false, ...answers };
    this.close();
    return { durable: await this.dispatcher.detach(this, how), ...answers };
  }

  /**
   * Resolves with true when all handled rows are durable or refused. Resolves with false if this
   * leader can't know that any more.
   */
  whenAnswered(): Promise<boolean> {
    if (this.#answeredNumber >= this.lastNumber) return Promise.resolve(true);
    return new Promise((resolve) => {
      this.#waiting = resolve;
    });
  }

  /** Gives up on the rows that are not answered yet. */
  forsake(): void {
    this.#waiting?.(false);
  }

  /** Stops all answers, events and deliveries. */
  close(): void {
    this.phase = 'left';
    this.#deferred = [];
  }

  #take(row: SettlementRow): void {
    const result = this.#deferred.length > 0 ? 'later' : this.#decide(row);
    if (result === 'later') {
      this.#defer(row);
      return;
    }
    this.lastNumber = row.number;
    this.rowsTaken++;
    if (result !== null) this.#refuse(row.number, result);
  }

  #decide(row: SettlementRow): SettlementResult {
    if (this.rowsTaken - this.#rowsAnswered >= this.#unansweredMax) return 'OVERLOADED';
    return this.dispatcher.settlements.settle(this, row);
  }

  /** Rows are handled in order, so all rows after a waiting row wait too. */
  #defer(row: SettlementRow): void {
    if (this.#deferred.length + this.rowsTaken - this.#rowsAnswered >= this.#unansweredMax) {
      this.#refusedNumber = row.number;
      this.#refuse(row.number, 'OVERLOADED');
    } else {
      this.#deferred.push({ ...row });
    }
  }

  get #unansweredMax(): number {
    return this.dispatcher.options.limits.unansweredRowsMax;
  }

  #refuse(number: number, code: ErrorCode): void {
    this.#note(number, code);
    this.#tellSoon();
  }

  #note(number: number, code: ErrorCode): void {
    this.#refused.push(number);
    this.#codes.push(code);
  }

  #tellSoon(): void {
    if (this.#tellScheduled) return;
    this.#tellScheduled = true;
    this.dispatcher.options.clock.soon(() => {
      this.#tellScheduled = false;
      const refused = this.#refused;
      const codes = this.#codes;
      this.#refused = [];
      this.#codes = [];
      if (!this.left) this.sink.settled(this.#answeredNumber, refused, codes);
    });
  }
}

/** Refuses a consumer, because the limit is reached. */
export function tooMany(max: number): RefusalError {
  return new RefusalError(
    'TOO_MANY_CONSUMERS',
    `the subscription has ${max} consumers in this partition, which is the limit; close some`,
  );
}

/** Refuses a consumer whose dispatcher ended before the consumer was attached. */
export function attachingLost(): RefusalError {
  return new RefusalError('NOT_LEADER', 'leadership was lost while the consumer was being attached');
}
