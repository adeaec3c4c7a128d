import type { HandlerPace } from './demand.ts';

/** How the consumer's credit is divided. */
export interface CreditShares {
  /** How many messages may be on their way or wait for a handler, over all streams. */
  readonly demand: {
    readonly messages: number;
    /** More credit of each stream, which only quiet groups may use. */
    readonly reservedMessages?: number;
    /** How many of the messages may be retries, over all streams. */
    readonly retries?: () => number;
    readonly pace?: Pick<HandlerPace, 'seeksQuiet' | 'groupMessages' | 'taskMessages'>;
  };
  /** How many bytes may be on their way or in memory, over all streams. */
  readonly bytes: number;
  /** This stream has one of so many equal parts; it need not be a whole number. */
  readonly streams: number;
}

/** A node is told when its credit is off by 1/TOP_UP_PART of its share. */
const TOP_UP_PART = 4;

/**
 * The credit of one node; it outlives the node's single streams. It counts what the node may still
 * send, and what arrived and waits. The sum of both stays within the node's share. Only one large
 * message may exceed it; the free bytes are then negative until it is taken.
 */
export class CreditAccount {
  /** True once the current stream has a partition. Its pace and its limits apply from then on. */
  #isAttached = false;
  readonly #shares: CreditShares;
  #grantedMessages = 0;
  #grantedBytes = 0;
  #waitingMessages = 0;
  #waitingBytes = 0;
  /** The waiting messages that go before all others. */
  #waitingFirst = 0;
  #reserved = 0;
  #seeksQuiet = false;
  #retriesReceived = 0;
  #retriesBelow = 0;
  /** True from {@link onDue} until the next {@link look}. */
  #told = false;
  /** Called when the node has to be told of another credit. */
  onDue: () => void = () => {};

  constructor(shares: CreditShares) {
    this.#shares = shares;
  }

  /** True if messages arrived that the application has not taken. */
  get waits(): boolean {
    return this.#waitingBytes > 0;
  }

  /** How much of the granted credit only quiet groups may use. */
  get reservedMessages(): number {
    return this.#reserved;
  }

  /** True if the node is to read past the backlog for quiet groups. */
  get seeksQuiet(): boolean {
    return this.#seeksQuiet;
  }

  /** The number of the stream's first retry that the node is not to send; 0: no limit. */
  get retriesBelow(): number {
    return this.#retriesBelow;
  }

  /** Messages that a new group gets at a time; 0: no limit. */
  get groupMessages(): number {
    return this.#isAttached ? (this.#shares.demand.pace?.groupMessages ?? 0) : 0;
  }

  /** The size of tasks that the node is to fill; 0: none. */
  get taskMessages(): number {
    return this.#isAttached && this.#wantsTasks ? (this.#shares.demand.pace?.taskMessages ?? 0) : 0;
  }

  /** A new stream begins without credit. */
  reset(): void {
    this.#isAttached = false;
    this.#retriesReceived = 0;
    this.#retriesBelow = 0;
    this.#reserved = 0;
    this.#seeksQuiet = false;
    this.#grantedMessages = 0;
    this.#grantedBytes = 0;
    this.#told = false;
  }

  /** The node has attached a partition. */
  attached(): void {
    this.#isAttached = true;
    if (this.#wantsTasks || Number.isFinite(this.#wantedRetries)) this.check();
  }

  received(messages: number, bytes: number, retries = 0): void {
    this.#retriesReceived += retries;
    this.#grantedMessages -= messages;
    this.#grantedBytes -= bytes;
    this.#waitingMessages += messages;
    this.#waitingBytes += bytes;
  }

  /** So many more of the waiting messages go before all others; negative: fewer. */
  wentFirst(messages: number): void {
    this.#waitingFirst += messages;
  }

  /**
   * Frees the credit of messages that no longer wait, and of bytes that are no longer in memory.
   */
  released(messages: number, bytes: number): void {
    this.#waitingMessages -= messages;
    this.#waitingBytes -= bytes;
    this.check();
  }

  /** The demand may have changed. */
  check(): void {
    if (this.#told || !this.due) return;
    this.#told = true;
    this.onDue();
  }

  /** Tells whether the credit is due. From now on {@link onDue} is called again. */
  look(): boolean {
    this.#told = false;
    return this.due;
  }

  get due(): boolean {
    const messages = this.#lackingMessages();
    if (this.#reserved !== this.#toReserve || this.#seeksQuiet !== this.#toSeek) return true;
    if (this.#retriesBelow !== this.#toRetryBelow) return true;
    if (messages > 0 && this.#grantedMessages < this.#reserved) return true;
    const share = this.#share(this.#shares.demand.messages);
    if (messages !== 0 && Math.abs(messages) * TOP_UP_PART >= share) return true;
    const bytes = this.#lackingBytes();
    return bytes > 0 && bytes * TOP_UP_PART >= this.#share(this.#shares.bytes);
  }

  /** Brings the credit up to date, and gives the changes. Negative messages are withdrawn. */
  grant(): { readonly messages: number; readonly bytes: number } {
    const messages = this.#lackingMessages();
    const bytes = Math.max(0, this.#lackingBytes());
    this.#reserved = this.#toReserve;
    this.#seeksQuiet = this.#toSeek;
    this.#retriesBelow = this.#toRetryBelow;
    this.#grantedMessages += messages;
    this.#grantedBytes += bytes;
    return { messages, bytes };
  }

  get #wantsTasks(): boolean {
    return (this.#shares.demand.pace?.taskMessages ?? 1) > 1;
  }

  get #toSeek(): boolean {
    return this.#isAttached && this.#shares.demand.pace?.seeksQuiet === true;
  }

  get #wantedRetries(): number {
    return this.#shares.demand.retries?.() ?? Number.POSITIVE_INFINITY;
  }

  get #toRetryBelow(): number {
    const wanted = this.#isAttached ? this.#wantedRetries : Number.POSITIVE_INFINITY;
    return Number.isFinite(wanted) ? this.#retriesReceived + this.#share(wanted) + 1 : 0;
  }

  get #toReserve(): number {
    return this.#isAttached ? (this.#shares.demand.reservedMessages ?? 0) : 0;
  }

  #share(all: number): number {
    return all === 0 ? 0 : Math.max(1, Math.floor(all / Math.max(1, this.#shares.streams)));
  }

  #lackingMessages(): number {
    // The node would spread early credit over many groups, and their first tasks would be small.
    if (!this.#isAttached && this.#wantsTasks) return 0;
    // The node would spend early credit on retries, because it does not have their limit yet.
    if (!this.#isAttached && Number.isFinite(this.#wantedRetries)) return 0;
    const free = this.#share(this.#shares.demand.messages) - this.#waitingMessages;
    return Math.max(0, free) + Math.max(0, this.#toReserve - this.#waitingFirst) - this.#grantedMessages;
  }

  #lackingBytes(): number {
    return this.#share(this.#shares.bytes) - this.#grantedBytes - this.#waitingBytes;
  }
}
