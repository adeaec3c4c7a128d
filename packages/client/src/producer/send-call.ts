import type { SeriatimError } from '../contracts/error.ts';
import type { Receipt } from '../contracts/message.ts';
import type { EncodedMessages } from './encoded-messages.ts';

// The status of a message. It is 0 while the message is pending.
const STORED = 1;
const DUPLICATE = 2;
const FAILED = 3;

/**
 * A message has one row of these numbers. Messages are settled in another order than they came, so
 * a column for each number would cost six cache misses instead of one.
 */
const STATUS = 0;
const NEXT = 1;
const PARTITION = 2;
const OFFSET = 3;
const SEQUENCE = 4;
const ROUTE_EPOCH = 5;
const ROW = 6;

const NOBODY = (): void => {};

/** A message of a call that failed. */
export interface SendFailure {
  /** Index in the call's messages. */
  readonly index: number;
  readonly error: SeriatimError;
}

/**
 * The results of the messages of one call, in their order. They are stored as numbers, because an
 * object per message would cost more than sending it.
 */
export class SendResult implements Iterable<Receipt | SeriatimError> {
  readonly #call: SendCall;

  /** @hidden */
  constructor(call: SendCall) {
    this.#call = call;
  }

  /** Number of messages in the call. */
  get length(): number {
    return this.#call.length;
  }

  /** Number of stored messages, duplicates included. */
  get stored(): number {
    return this.length - this.#call.failures.length;
  }

  /** Number of messages that an earlier attempt, or an earlier send with the id, had stored. */
  get duplicates(): number {
    return this.#call.duplicates;
  }

  /** The messages that are not stored, or may not be stored. */
  get failures(): readonly SendFailure[] {
    return this.#call.failures;
  }

  /** The receipt of the message at `index`, or its error. */
  at(index: number): Receipt | SeriatimError {
    return this.#call.at(index);
  }

  /** The receipt of the message at `index`; throws its error if it failed. */
  receipt(index: number): Receipt {
    const result = this.#call.at(index);
    if (result instanceof Error) throw result;
    return result;
  }

  *[Symbol.iterator](): Iterator<Receipt | SeriatimError> {
    for (let index = 0; index < this.length; index++) yield this.#call.at(index);
  }
}

/** The promise functions of a caller. */
export interface Waiter<Result> {
  readonly resolve: (result: Result) => void;
  readonly reject: (error: unknown) => void;
}

export interface CallOwner {
  /** Gives each call a higher number than the calls before it. */
  nextNumber(): number;
  /** Runs `tell` soon, after the reports of earlier calls and messages that fail together. */
  report(call: SendCall, index: number, tell: () => void): void;
  /** Fails the remaining messages of a call that has sent nothing. */
  refuseNow(call: SendCall, error: SeriatimError): void;
}

/** The content and limits of a call. */
export interface SendOrder {
  readonly topic: string;
  /** Each message's group. A call that was refused at once has one entry for each of its groups. */
  readonly groups: string[];
  /** Null if the call was refused at once. */
  readonly messages: EncodedMessages | null;
  /** Monotonic milliseconds. */
  readonly deadline: number;
  readonly timeoutMilliseconds: number;
  readonly hasSignal?: boolean;
  /** Approximate size, for the producer's memory limits. */
  readonly bytes: number;
  /** The group's last sequence that the caller expects; only with one group. Undefined: any. */
  readonly expectedSequence?: number | undefined;
  /**
   * True for the send of a `call`. If it fails, the messages that wait behind it fail too, but
   * later ones go on. Nobody could resume the group in a server that only makes calls.
   */
  readonly neverHalts?: boolean | undefined;
  /** See `SendOptions.independent`. */
  readonly independent?: boolean | undefined;
  /** The id of the whole call; only with one group. */
  readonly id?: string | undefined;
  /** Only with `waiters`: the id of each message. Undefined if no message has one. */
  readonly ids?: readonly (string | undefined)[] | undefined;
  /**
   * One for each message. It is called as soon as its message is settled, before the whole call is.
   */
  readonly waiters?: readonly Waiter<Receipt>[] | undefined;
  /** It is called when all messages are settled. */
  readonly waiter?: Waiter<SendResult> | undefined;
}

/**
 * A call of a send method that is not settled yet. The messages of each group form a linked list.
 */
export class SendCall {
  readonly order: SendOrder;
  readonly number: number;
  /** Number of messages. */
  readonly length: number;
  readonly independent: boolean;
  readonly result: Promise<SendResult>;
  readonly failures: SendFailure[] = [];
  duplicates = 0;
  /** Set when the call is given up, with the reason. */
  abandoned: SeriatimError | null = null;
  /** Why the client itself refuses the call. The caller may not know it yet. */
  refusal: SeriatimError | null = null;
  /** True until an asynchronous schema has accepted the messages. */
  validating = false;
  /** True until the producer has space for the call. */
  waitsForSpace = false;
  readonly #owner: CallOwner;
  readonly #rows: Float64Array;
  /** By message: whether the placeholder of a cancel has found a pending timer. */
  #cancelled: Map<number, boolean> | null = null;
  #pending: number;
  #resolve: (result: SendResult) => void = NOBODY;

  constructor(order: SendOrder, owner: CallOwner) {
    const count = order.groups.length;
    this.order = order;
    this.number = owner.nextNumber();
    this.length = count;
    this.independent = order.independent === true;
    this.#owner = owner;
    this.#rows = new Float64Array(count * ROW);
    this.#pending = count;
    this.result = new Promise((resolve) => {
      this.#resolve = resolve;
    });
    if (count === 0) this.#finish();
  }

  /** True while the call must not be sent. An ordered call keeps its place in its lanes. */
  get held(): boolean {
    return this.waitsForSpace || this.validating || this.refusal !== null;
  }

  get settled(): boolean {
    return this.#pending === 0;
  }

  /** The index of the next message in the same list. It has no meaning for a list's last one. */
  next(index: number): number {
    return this.#rows[index * ROW + NEXT] as number;
  }

  link(index: number, next: number): void {
    this.#rows[index * ROW + NEXT] = next;
  }

  /** Call it before {@link stored} for the same message. */
  noteCancel(index: number, cancelled: boolean): void {
    this.#cancelled ??= new Map();
    this.#cancelled.set(index, cancelled);
  }

  /** `routeEpoch` is 0 if the node has not told it. */
  stored(
    index: number,
    partition: number,
    offset: number,
    sequence: number,
    routeEpoch: number,
    duplicate: boolean,
  ): void {
    this.#rows[index * ROW + STATUS] = duplicate ? DUPLICATE : STORED;
    this.#rows[index * ROW + PARTITION] = partition;
    this.#rows[index * ROW + OFFSET] = offset;
    this.#rows[index * ROW + SEQUENCE] = sequence;
    this.#rows[index * ROW + ROUTE_EPOCH] = routeEpoch;
    if (duplicate) this.duplicates++;
    // Not from the row: V8 would allocate each number that comes from a Float64Array.
    const waiter = this.order.waiters?.[index];
    waiter?.resolve(this.#receipt(index, partition, offset, sequence, routeEpoch, duplicate));
    if (--this.#pending === 0) this.#finish();
  }

  failed(index: number, reason: SeriatimError): void {
    const error = this.refusal ?? reason;
    this.#rows[index * ROW + STATUS] = FAILED;
    this.failures.push({ index, error });
    const waiter = this.order.waiters?.[index];
    if (waiter !== undefined) this.#owner.report(this, index, () => waiter.reject(error));
    if (--this.#pending === 0) this.#finish();
    else if (this.validating || this.refusal !== null) this.#owner.refuseNow(this, error);
  }

  at(index: number): Receipt | SeriatimError {
    const status = this.#rows[index * ROW + STATUS];
    if (status === undefined)
      throw new RangeError(`there is no message ${index}; the call has ${this.length}`);
    if (status === FAILED) return this.#failure(index);
    const partition = this.#rows[index * ROW + PARTITION] as number;
    const offset = this.#rows[index * ROW + OFFSET] as number;
    const sequence = this.#rows[index * ROW + SEQUENCE] as number;
    const routeEpoch = this.#rows[index * ROW + ROUTE_EPOCH] as number;
    return this.#receipt(index, partition, offset, sequence, routeEpoch, status === DUPLICATE);
  }

  #receipt(
    index: number,
    partition: number,
    offset: number,
    sequence: number,
    routeEpoch: number,
    duplicate: boolean,
  ): Receipt {
    const receipt: Receipt =
      routeEpoch === 0
        ? { partition, offset, sequence, duplicate }
        : { partition, offset, sequence, duplicate, routeEpoch };
    const cancelled = this.#cancelled?.get(index);
    return cancelled === undefined ? receipt : Object.assign(receipt, { cancelled });
  }

  #finish(): void {
    if (this.failures.length > 1) this.failures.sort((a, b) => a.index - b.index);
    const result = new SendResult(this);
    const { refusal } = this;
    const { waiter } = this.order;
    if (this.failures.length === 0) waiter?.resolve(result);
    else if (waiter !== undefined) {
      this.#owner.report(this, 0, () => (refusal === null ? waiter.resolve(result) : waiter.reject(refusal)));
    }
    this.#resolve(result);
  }

  /**
   * Finds the error of a message by binary search: `failures` is sorted when the call has finished.
   */
  #failure(index: number): SeriatimError {
    let low = 0;
    let high = this.failures.length - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.failures[middle] as SendFailure).index < index) low = middle + 1;
      else high = middle;
    }
    return (this.failures[low] as SendFailure).error;
  }
}
