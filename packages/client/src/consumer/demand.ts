import { HandlerPace } from './handler-pace.ts';

/** The shortest time over which the speed is measured. */
const MEASURE_MILLISECONDS = 10;
/** The consumer keeps as many messages in stock as it handles in this time. */
const STOCK_MILLISECONDS = 100;
/** If more than this many times its stock waits, the consumer gives groups back. */
const SURPLUS_PART = 3;

/**
 * How many messages the application wants: one for each free handler, and what it handles in
 * {@link STOCK_MILLISECONDS}. Brokers get credit for no more, so a slow consumer leaves to others
 * what would only wait here.
 */
export class Demand {
  readonly pace: HandlerPace;
  readonly #messagesMax: number;
  #free = 0;
  #stock = 0;
  #finished = 0;
  #since = 0;
  #over = false;
  /** Called when the demand may have changed. */
  onChange: () => void = () => {};

  /** It never wants more than `messagesMax`, apart from the messages reserved for quiet groups. */
  constructor(messagesMax: number, bytesMax: number = Number.POSITIVE_INFINITY) {
    this.pace = new HandlerPace(bytesMax);
    this.#messagesMax = messagesMax;
  }

  get messages(): number {
    return this.#over ? 0 : Math.min(this.#messagesMax, this.#free + this.#stock);
  }

  /** Credit of each node that only quiet groups may use. */
  get reservedMessages(): number {
    return this.#over ? 0 : this.pace.reservedMessages;
  }

  /** True if the brokers are to read past the backlog for quiet groups. */
  get seeksQuiet(): boolean {
    return this.pace.seeksQuiet;
  }

  /** Messages that a new group gets at a time; 0: no limit. */
  get groupMessages(): number {
    return this.pace.groupMessages;
  }

  /** Maximum number of messages that may wait for a handler. The consumer gives the rest back. */
  get waitingMax(): number {
    return this.#free > 0 ? Number.POSITIVE_INFINITY : this.#stock * SURPLUS_PART;
  }

  /** The application could begin so many messages now. */
  ready(free: number): void {
    if (free === this.#free) return;
    const before = this.messages;
    this.#free = free;
    if (this.messages !== before) this.onChange();
  }

  /** The application has finished a message. */
  finished(): void {
    this.#finished++;
  }

  /**
   * Measures the speed. `now`: monotonic milliseconds. A higher speed counts soon, a lower one only
   * after {@link STOCK_MILLISECONDS}, because messages arrive in bursts.
   */
  measure(now: number): void {
    const elapsed = now - this.#since;
    if (elapsed < MEASURE_MILLISECONDS) return;
    const stock = Math.floor((this.#finished * STOCK_MILLISECONDS) / elapsed);
    if (stock < this.#stock && elapsed < STOCK_MILLISECONDS) return;
    this.#stock = stock;
    if (this.#finished === 0) return;
    this.#finished = 0;
    this.#since = now;
  }

  /** The application takes no more messages. */
  stop(): void {
    this.#over = true;
    this.onChange();
  }
}
