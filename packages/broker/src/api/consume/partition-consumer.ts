import { countRetries, type ErrorCode, type RefusalError } from '@seriatim/protocol';
import type {
  Attachment,
  ConsumerEvent,
  ConsumerIdentity,
  ConsumerSink,
  Delivery,
  Departure,
  LastAnswers,
  Lease,
  ResumedLease,
  SettlementColumns,
} from '../../contracts/consume.ts';
import type { Partition } from '../../contracts/partition.ts';
import type { CheckedStep } from '../../contracts/steps.ts';
import type { ConsumeCredit, CreditTaker } from './consume-credit.ts';

/** The stream of a {@link PartitionConsumer}, which hears what happens at the partition. */
export interface ConsumerStream {
  readonly credit: ConsumeCredit;
  readonly writable: boolean;
  readonly isClosing: boolean;
  deliver(partition: number, delivery: Delivery): void;
  settled(partition: number, row: number, refused: readonly number[], codes: readonly ErrorCode[]): void;
  event(partition: number, event: ConsumerEvent): void;
  expired(): void;
  recall(partition: number, lease: Lease): () => boolean;
  attached(partition: number, awaitsResume: boolean): void;
  /** The consumer could not attach. The leases that it wanted to resume there are lost. */
  refused(partition: number, refusal: unknown, leases: readonly ResumedLease[]): void;
  replaced(reason: RefusalError): void;
}

const NOTHING: LastAnswers = { durable: true, refused: [], codes: [] };

/**
 * Connects a consumer's stream to one partition. It is attached while this node leads that
 * partition.
 */
export class PartitionConsumer implements ConsumerSink, CreditTaker {
  portion: number = Number.POSITIVE_INFINITY;
  readonly #stream: ConsumerStream;
  readonly #partition: Partition;
  readonly #identity: ConsumerIdentity;
  readonly #stopListening: () => void;
  /** Rows gathered for the next {@link Attachment.settle}; the same arrays each time. */
  readonly #rows = {
    rows: 0,
    numbers: [] as number[],
    kinds: [] as number[],
    tokenEpochs: [] as number[],
    tokenCounters: [] as number[],
    sequences: [] as number[],
    milliseconds: [] as number[],
    groupMessages: [] as number[],
    reasons: [] as string[],
    steps: [] as CheckedStep[],
  } satisfies SettlementColumns;
  /**
   * Leases to resume here, from the stream's first request; null if the stream was opened before
   * this node led.
   */
  #leases: readonly ResumedLease[] | null;
  /** True if the consumer may have further leases here. */
  readonly #isPartial: boolean;
  #attachment: Attachment | null = null;
  #attaching = false;
  #closed: Departure | null = null;

  constructor(
    stream: ConsumerStream,
    partition: Partition,
    identity: ConsumerIdentity,
    leases: readonly ResumedLease[] | null,
    isPartial: boolean,
  ) {
    this.#stream = stream;
    this.#partition = partition;
    this.#identity = identity;
    this.#leases = leases;
    this.#isPartial = isPartial;
    this.#stopListening = partition.dispatch.onDispatchChange(() => this.look());
  }

  get creditMessages(): number {
    return Math.min(this.portion, this.#stream.credit.messages);
  }
  get creditBytes(): number {
    return this.#stream.credit.bytes;
  }
  get creditRetries(): number {
    return this.#stream.credit.retries;
  }
  get seeksQuiet(): boolean {
    return this.#stream.credit.seeksQuiet;
  }
  get hasReserve(): boolean {
    return this.#stream.credit.hasReserve;
  }
  get groupMessages(): number {
    return this.#stream.credit.groupMessages;
  }
  get taskMessages(): number {
    return this.#stream.credit.taskMessages;
  }
  get busyMilliseconds(): number {
    return this.#stream.credit.busyMilliseconds;
  }
  get writable(): boolean {
    return this.#stream.writable;
  }
  get isClosing(): boolean {
    return this.#stream.isClosing;
  }
  get hasDueRetry(): boolean {
    return this.#attachment?.hasDueRetry === true;
  }
  /** True while the partition takes settlements. */
  get isAttached(): boolean {
    return this.#attachment !== null;
  }
  /**
   * The replica that this was made for. If the partition is placed here again, it gets another
   * replica.
   */
  get partition(): Partition {
    return this.#partition;
  }

  /** Attaches when this node leads the partition and it is not attached. */
  look(): void {
    if (this.#closed !== null || this.#attaching || this.#attachment !== null) return;
    if (!this.#partition.dispatch.leads) return;
    this.#attaching = true;
    const leases = this.#leases;
    this.#leases = null;
    this.#partition.dispatch
      .attach(this.#identity, this, leases, (reason) => this.#stream.replaced(reason), this.#isPartial)
      .then(
        (attachment) => this.#attached(attachment),
        (refusal: unknown) => {
          this.#attaching = false;
          if (this.#closed === null) this.#stream.refused(this.#partition.partition, refusal, leases ?? []);
        },
      );
  }

  /** Adds one row, which {@link flush} hands over. */
  add(
    number: number,
    kind: number,
    tokenEpoch: number,
    tokenCounter: number,
    sequence: number,
    milliseconds: number,
    groupMessages: number,
    reason: string | null,
    step: CheckedStep | undefined,
  ): void {
    const rows = this.#rows;
    rows.rows++;
    rows.numbers.push(number);
    rows.kinds.push(kind);
    rows.tokenEpochs.push(tokenEpoch);
    rows.tokenCounters.push(tokenCounter);
    rows.sequences.push(sequence);
    rows.milliseconds.push(milliseconds);
    rows.groupMessages.push(groupMessages);
    if (reason !== null) rows.reasons.push(reason);
    if (step !== undefined) rows.steps.push(step);
  }

  /** Hands the gathered rows to the partition. */
  flush(): void {
    const rows = this.#rows;
    if (rows.rows === 0) return;
    this.#attachment?.settle(rows);
    rows.rows = 0;
    for (const column of [
      rows.numbers,
      rows.kinds,
      rows.tokenEpochs,
      rows.tokenCounters,
      rows.sequences,
      rows.milliseconds,
      rows.groupMessages,
      rows.reasons,
      rows.steps,
    ]) {
      column.length = 0;
    }
  }

  creditGranted(): void {
    this.#attachment?.creditGranted();
  }

  /**
   * Ends the attachment. After a normal leave, resolves with the outcome of the rows that had no
   * answer yet.
   */
  async close(how: Departure): Promise<LastAnswers> {
    this.#closed = how;
    this.#stopListening();
    this.#stream.credit.leave(this);
    const attachment = this.#attachment;
    this.#attachment = null;
    return attachment === null ? NOTHING : attachment.detach(how);
  }

  deliver(delivery: Delivery): void {
    this.#stream.credit.spend(this, delivery.messages, delivery.bodyBytes);
    this.#stream.credit.spendRetries(this, countRetries(delivery));
    this.#stream.credit.isRetryNext = delivery.dueRuns.length === 0;
    this.#stream.deliver(this.#partition.partition, delivery);
  }

  settled(row: number, refused: readonly number[], codes: readonly ErrorCode[]): void {
    this.#stream.settled(this.#partition.partition, row, refused, codes);
  }

  event(event: ConsumerEvent): void {
    if (event.type === 'leadership-ended') {
      this.#attachment = null;
      this.#stream.credit.leave(this);
    }
    this.#stream.event(this.#partition.partition, event);
  }

  expired(): void {
    this.#stream.expired();
  }

  recall(lease: Lease): () => boolean {
    return this.#stream.recall(this.#partition.partition, lease);
  }

  #attached(attachment: Attachment): void {
    this.#attaching = false;
    if (this.#closed !== null) {
      void attachment.detach(this.#closed);
      return;
    }
    this.#attachment = attachment;
    this.portion = Number.POSITIVE_INFINITY;
    this.#stream.credit.join(this);
    this.#stream.attached(this.#partition.partition, attachment.awaitsResume);
  }
}
