import type { Clock } from '@seriatim/multiraft';
import {
  type ErrorCode,
  type RefusalError,
  SETTLEMENT_KIND_NACK,
  SETTLEMENT_KIND_REJECT,
} from '@seriatim/protocol';
import type {
  Attachment,
  ConsumerIdentity,
  ConsumerSink,
  LastAnswers,
  SettlementColumns,
} from '../../contracts/consume.ts';
import { type HolderOptions, LeaseHolder } from './lease-holder.ts';
import type { SettlementResult, SettlementRow } from './settlements.ts';
import type { SubscriptionDispatcher } from './subscription-dispatcher.ts';

type Dispatcher = Pick<SubscriptionDispatcher, 'detach' | 'handled' | 'recovery' | 'settlements' | 'wake'>;

/**
 * Takes the calls of one consumer that is attached to this leader. It passes the consumer's
 * settlements to the dispatcher in order, and sends the answers.
 */
export class ConsumerAttachment extends LeaseHolder implements Attachment {
  readonly replaced: (reason: RefusalError) => void;
  /** Replaced when a new generation of the subscription begins. */
  dispatcher: Dispatcher;
  /** The number that the consumer gave to the last handled settlement. */
  lastNumber = 0;
  rowsTaken = 0;
  readonly #clock: Clock;
  readonly #unansweredMax: number;
  #answeredNumber = 0;
  #rowsAnswered = 0;
  // One object is reused for all settlements, to avoid an allocation per message.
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
   * The number of the last settlement that `#defer` refused with OVERLOADED. That settlement counts
   * as handled when all deferred settlements have been handled.
   */
  #refusedNumber = 0;
  #refused: number[] = [];
  #codes: ErrorCode[] = [];
  #tellScheduled = false;
  #waiting: ((durable: boolean) => void) | null = null;

  constructor(
    options: HolderOptions,
    dispatcher: Dispatcher,
    identity: ConsumerIdentity,
    sink: ConsumerSink,
    replaced: (reason: RefusalError) => void,
  ) {
    super(options, identity, sink);
    this.#clock = options.clock;
    this.#unansweredMax = options.limits.unansweredRowsMax;
    this.dispatcher = dispatcher;
    this.replaced = replaced;
  }

  get awaitsResume(): boolean {
    return this.dispatcher.recovery.awaits(this.identity.session);
  }

  get hasDeferred(): boolean {
    return this.#deferred.length > 0;
  }

  creditGranted(): void {
    this.noteCredit();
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

  /** Retries the settlements that wait until the position of their group is found. */
  retryDeferred(): void {
    const waiting = this.#deferred;
    const before = this.rowsTaken;
    this.#deferred = [];
    for (const row of waiting) this.#take(row);
    if (this.#deferred.length === 0) this.lastNumber = Math.max(this.lastNumber, this.#refusedNumber);
    if (this.rowsTaken > before) this.dispatcher.handled(this);
  }

  /** Notes that the first `count` settlements, up to `number`, are durable or refused. */
  answered(number: number, rows: number): void {
    if (number <= this.#answeredNumber) return;
    this.#answeredNumber = number;
    this.#rowsAnswered = rows;
    if (number >= this.lastNumber) this.#waiting?.(true);
    this.#tellSoon();
  }

  async detach(how: 'clean' | 'broken'): Promise<LastAnswers> {
    // Deferred settlements are refused, so their messages are delivered again.
    for (const row of this.#deferred) this.#note(row.number, 'LEASE_LOST');
    const answers = { refused: this.#refused, codes: this.#codes };
    if (this.left) return { durable: false, ...answers };
    this.close();
    return { durable: await this.dispatcher.detach(this, how), ...answers };
  }

  /**
   * Resolves with true when all handled settlements are durable or refused. Resolves with false if
   * the dispatcher ends first, because their outcome is then unknown.
   */
  whenAnswered(): Promise<boolean> {
    if (this.#answeredNumber >= this.lastNumber) return Promise.resolve(true);
    return new Promise((resolve) => {
      this.#waiting = resolve;
    });
  }

  /** Makes a pending {@link whenAnswered} resolve with false. */
  forsake(): void {
    this.#waiting?.(false);
  }

  override close(): void {
    super.close();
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

  /** Keeps a settlement for later. All later settlements wait too, so that the order holds. */
  #defer(row: SettlementRow): void {
    if (this.#deferred.length + this.rowsTaken - this.#rowsAnswered >= this.#unansweredMax) {
      this.#refusedNumber = row.number;
      this.#refuse(row.number, 'OVERLOADED');
    } else {
      this.#deferred.push({ ...row });
    }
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
    this.#clock.soon(() => {
      this.#tellScheduled = false;
      const refused = this.#refused;
      const codes = this.#codes;
      this.#refused = [];
      this.#codes = [];
      if (!this.left) this.sink.settled(this.#answeredNumber, refused, codes);
    });
  }
}
