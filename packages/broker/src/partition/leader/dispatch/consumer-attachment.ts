import { type ErrorCode, hasSettleReason, type RefusalError, SETTLEMENT_KIND_ACK } from '@seriatim/protocol';
import type {
  Attachment,
  ConsumerIdentity,
  ConsumerSink,
  Departure,
  LastAnswers,
  SettlementColumns,
} from '../../../contracts/consume.ts';
import type { Time } from '../../../runtime/time.ts';
import { type HolderOptions, LeaseHolder } from './lease-holder.ts';
import type { Settlement, SettlementResult } from './settlements.ts';
import type { SubscriptionDispatcher } from './subscription-dispatcher.ts';

type Dispatcher = Pick<
  SubscriptionDispatcher,
  'detach' | 'groups' | 'handled' | 'isSealed' | 'recovery' | 'settlements' | 'wake'
>;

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
  handledCount = 0;
  readonly #clock: Time;
  readonly #unansweredMax: number;
  #answeredNumber = 0;
  #answeredCount = 0;
  // One object is reused for all settlements, to avoid an allocation per message.
  readonly #settlement: Settlement = {
    number: 0,
    kind: 0,
    tokenEpoch: 0,
    tokenCounter: 0,
    sequence: 0,
    milliseconds: 0,
    groupMessages: 0,
    reason: '',
    step: undefined,
  };
  #deferred: Settlement[] = [];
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

  /** True until the sink has the answer to each settlement that was handled. */
  get owesAnswers(): boolean {
    return this.#answeredNumber < this.lastNumber || this.#tellScheduled;
  }

  get hasDueRetry(): boolean {
    const { declined, retries } = this.dispatcher.groups;
    return retries.length > 0 || (declined.size > 0 && this.sink.creditRetries !== 0);
  }

  creditGranted(): void {
    this.noteCredit();
    if (!this.left) this.dispatcher.wake();
  }

  settle(columns: SettlementColumns): void {
    if (this.left) return;
    this.stalled = false;
    const settlement = this.#settlement;
    let reasonAt = 0;
    let stepAt = 0;
    for (let at = 0; at < columns.rows; at++) {
      const kind = columns.kinds[at] as number;
      settlement.number = columns.numbers[at] as number;
      settlement.kind = kind;
      settlement.tokenEpoch = columns.tokenEpochs[at] as number;
      settlement.tokenCounter = columns.tokenCounters[at] as number;
      settlement.sequence = columns.sequences[at] as number;
      settlement.milliseconds = columns.milliseconds[at] as number;
      settlement.groupMessages = columns.groupMessages?.[at] ?? 0;
      settlement.reason = hasSettleReason(kind) ? (columns.reasons[reasonAt++] ?? '') : '';
      settlement.step =
        kind === SETTLEMENT_KIND_ACK && columns.steps?.length ? columns.steps[stepAt++] : undefined;
      this.#take(settlement);
    }
    settlement.step = undefined;
    this.dispatcher.handled(this);
  }

  /** Retries the settlements that wait for the position of their group, or for a hand-over. */
  retryDeferred(): void {
    const waiting = this.#deferred;
    const before = this.handledCount;
    this.#deferred = [];
    for (const settlement of waiting) this.#take(settlement);
    if (this.#deferred.length === 0) this.lastNumber = Math.max(this.lastNumber, this.#refusedNumber);
    if (this.handledCount > before) this.dispatcher.handled(this);
  }

  /**
   * Notes that all settlements up to `number` are durable or refused. There are `count` of them.
   */
  answered(number: number, count: number): void {
    if (number <= this.#answeredNumber) return;
    this.#answeredNumber = number;
    this.#answeredCount = count;
    if (number >= this.lastNumber) this.#waiting?.(true);
    this.#tellSoon();
  }

  async detach(how: Departure): Promise<LastAnswers> {
    // Deferred settlements are refused, so their messages are delivered again.
    for (const settlement of this.#deferred) this.#note(settlement.number, 'LEASE_LOST');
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

  #take(settlement: Settlement): void {
    const result = this.#deferred.length > 0 ? 'later' : this.#decide(settlement);
    if (result === 'later') {
      this.#defer(settlement);
      return;
    }
    this.lastNumber = settlement.number;
    this.handledCount++;
    if (result !== null) this.#refuse(settlement.number, result);
  }

  #decide(settlement: Settlement): SettlementResult {
    if (this.handledCount - this.#answeredCount >= this.#unansweredMax) return 'OVERLOADED';
    if (this.dispatcher.isSealed()) return 'later';
    return this.dispatcher.settlements.settle(this, settlement);
  }

  /** Keeps a settlement for later. All later settlements wait too, so that the order holds. */
  #defer(settlement: Settlement): void {
    if (this.#deferred.length + this.handledCount - this.#answeredCount >= this.#unansweredMax) {
      this.#refusedNumber = settlement.number;
      this.#refuse(settlement.number, 'OVERLOADED');
    } else {
      this.#deferred.push({ ...settlement });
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
      // The hand-over might wait for just this answer.
      if (this.dispatcher.isSealed()) this.dispatcher.wake();
    });
  }
}
