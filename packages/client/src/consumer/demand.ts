import { TASK_BYTES_MAX } from '@seriatim/protocol';

/** The shortest time over which the speed is measured. */
const MEASURE_MILLISECONDS = 10;
/** The consumer keeps as many messages in stock as it handles in this time. */
const STOCK_MILLISECONDS = 100;
/** If more than this many times its stock waits, the consumer gives groups back. */
const SURPLUS_PART = 3;
/** A group gets as many messages at a time as a handler does in this time, and one more. */
const DELIVERED_WORK_MILLISECONDS = 100;
/** Handlers that take less than this for a message get all that the credit allows. */
const BULK_MILLISECONDS = 0.5;
/** More messages of one group than a broker gives. */
const UNLIMITED_MESSAGES = 16_383;
/** The waiting messages of all groups together are to fill at most 1/BYTES_PART of the credit. */
const BYTES_PART = 4;
/** The pace counts only after the handlers have worked for this long. */
const EVIDENCE_MILLISECONDS = 50;
/** Handlers that end more messages between two looks, in less time each, ask for no search. */
const BRISK_MESSAGES = 500;
const BRISK_MILLISECONDS = 5;
/** Credit of each node that only quiet groups may use. */
const RESERVED_MESSAGES = 2;
/** After this many quiet messages in a row for each handler, quiet groups no longer go first. */
const QUIET_IN_A_ROW_MAX = 8;
/** After this many due retries in a row, they no longer get reserved credit: busy groups need a turn. */
const RETRIES_IN_A_ROW_MAX = 2;
/** The handlers are overdue if none has begun for this long, and for so many handler times. */
const OVERDUE_MILLISECONDS = 300;
const OVERDUE_HANDLER_TIMES = 2;
/** They are overdue again each time that their standstill has doubled, or has grown by this. */
const OVERDUE_AGAIN_MILLISECONDS = 10_000;

/**
 * What the last looks have found.
 *
 * - `fast`: The handlers take almost no time. No credit is reserved.
 * - `unsure`: They are brisk, or have paused, or the first ones still run. Credit is reserved.
 * - `slowing`: Slow handlers have ended, for the first time.
 * - `slow`: The next look has found nothing faster. The brokers search for quiet groups.
 */
type Speed = 'fast' | 'unsure' | 'slowing' | 'slow';

/** The speed after a look at which the handlers still run, or at which slow ones have ended. */
const AFTER_NO_END: Record<Speed, Speed> = {
  fast: 'unsure',
  unsure: 'unsure',
  slowing: 'slow',
  slow: 'slow',
};
const AFTER_SLOW_END: Record<Speed, Speed> = {
  fast: 'slowing',
  unsure: 'slowing',
  slowing: 'slow',
  slow: 'slow',
};

/** A group is given back if a handler would need longer than this for its waiting messages. */
export const WAITING_MILLISECONDS_MAX = 1_000;

/** Shifts a mean towards a new value. A negative mean is unknown. */
export function smoothed(mean: number, value: number): number {
  return mean < 0 ? value : mean + (value - mean) / 4;
}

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
  /** How many of the messages may be retries. */
  retries: () => number = () => Number.POSITIVE_INFINITY;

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

  /** The application has finished so many messages. */
  finished(messages = 1): void {
    this.#finished += messages;
  }

  /**
   * Measures the speed. `now`: monotonic milliseconds. A higher speed counts soon, a lower one only
   * after {@link STOCK_MILLISECONDS}, because messages arrive in bursts.
   */
  measure(now: number): void {
    const elapsed = now - this.#since;
    if (elapsed < MEASURE_MILLISECONDS) return;
    // Slow handlers that end together look fast. A due retry would wait for their surplus.
    const most = this.pace.topSpeed * STOCK_MILLISECONDS || Number.POSITIVE_INFINITY;
    const stock = Math.floor(Math.min((this.#finished * STOCK_MILLISECONDS) / elapsed, most));
    if (stock < this.#stock && elapsed < STOCK_MILLISECONDS) return;
    this.#stock = stock;
    if (this.#finished === 0) return;
    this.#finished = 0;
    this.pace.topSpeed = 0;
    this.#since = now;
  }

  /** The application takes no more messages. */
  stop(): void {
    this.#over = true;
    this.onChange();
  }
}

/**
 * How long the application takes for a message or a task, and what the brokers are told because of
 * it: how many messages a group gets at a time, and whether quiet groups need credit of their own.
 */
export class HandlerPace {
  /** Messages that a new group gets at a time; 0: the consumer sets no limit. */
  groupMessages = 0;
  /** Maximum number of messages that a handler gets in one call. */
  taskMessages = 1;
  /** True at single looks, ever more rarely, while handlers hang. No group keeps its place then. */
  overdue = false;
  /** True from the first look that finds the handlers overdue, until a handler begins. */
  hangs = false;
  /** When a look last found that fast handlers had all stopped; monotonic milliseconds. */
  pausedAt: number = Number.NEGATIVE_INFINITY;
  /**
   * Messages in a millisecond, if all handlers were as fast as the fastest since Demand last measured
   * the speed. 0: none has ended.
   */
  topSpeed = 0;
  /** Called with each {@link look}. */
  onLook: (now: number) => void = () => {};
  readonly #creditBytes: number;
  #handlers = 1;
  #mean = -1;
  #running = 0;
  /** Messages that were handled since the last look, and the time that they took. */
  #handled = 0;
  #milliseconds = 0;
  #speed: Speed = 'fast';
  /** The first look after a handler last began; null: it is still to come. */
  #stillSince: number | null = null;
  #overdueAt = 0;
  #quietInARow = Number.POSITIVE_INFINITY;
  #retriesInARow = 0;

  constructor(creditBytes: number) {
    this.#creditBytes = creditBytes;
  }

  /** Not 0 while busy groups keep handlers for long enough to delay a quiet one. */
  get reservedMessages(): number {
    if (this.#retriesInARow >= RETRIES_IN_A_ROW_MAX) return 0;
    return this.#speed !== 'fast' && this.#quietInARow < QUIET_IN_A_ROW_MAX * this.#handlers
      ? RESERVED_MESSAGES
      : 0;
  }

  /** False if the message that began last was a due retry. */
  get isRetryNext(): boolean {
    return this.#retriesInARow === 0;
  }

  /**
   * True if the brokers are to read past the backlog for quiet groups. The backlog then costs them
   * more to read, so a pause of fast handlers is not enough.
   */
  get seeksQuiet(): boolean {
    return this.#speed === 'slow' && this.reservedMessages > 0;
  }

  /**
   * A pool of handlers begins. Only a pool limits groups, because a loop may collect any number of
   * messages before it settles one.
   */
  usePool(handlers: number, taskMessages = 1): void {
    this.#handlers = handlers;
    this.taskMessages = taskMessages;
    this.groupMessages = taskMessages;
  }

  /** The application begins a message. */
  began(quiet: boolean, isDue = false): void {
    this.#retriesInARow = isDue ? this.#retriesInARow + 1 : 0;
    this.#running++;
    this.#stillSince = null;
    this.#quietInARow = quiet ? this.#quietInARow + 1 : 0;
  }

  /** The application has finished a message, or a batch of `messages`. */
  ended(milliseconds: number, messages = 1): void {
    this.#running--;
    this.#handled += messages;
    const speed = (this.#handlers * Math.max(messages, this.taskMessages)) / milliseconds;
    this.topSpeed = Math.max(this.topSpeed, speed);
    this.#milliseconds += milliseconds;
    this.#mean = smoothed(this.#mean, milliseconds);
  }

  /** Sets {@link groupMessages} for `groups` groups with messages of `bytes` each. */
  limitGroups(bytes: number, groups: number): void {
    this.groupMessages = this.messagesFor(this.#mean, bytes, groups);
  }

  /** How many messages of this size fill a task. */
  messagesInTask(bytes: number): number {
    return Math.max(1, Math.min(this.taskMessages, Math.floor(TASK_BYTES_MAX / bytes)));
  }

  /**
   * How many messages one of `groups` groups gets at a time, if a task takes `milliseconds` and a
   * message has `bytes`. They fill whole tasks.
   */
  messagesFor(milliseconds: number, bytes: number, groups: number): number {
    if (milliseconds < BULK_MILLISECONDS) return UNLIMITED_MESSAGES;
    const messages = this.messagesInTask(bytes);
    const byBytes = Math.floor(this.#creditBytes / (BYTES_PART * groups * bytes * messages));
    return messages * (1 + Math.min(Math.round(DELIVERED_WORK_MILLISECONDS / milliseconds), byBytes));
  }

  /** Measures the pace since the last look. `now`: monotonic milliseconds. */
  look(now: number): void {
    if (this.#handled === 0) {
      if (this.#running > 0 && this.#speed === 'fast' && this.#mean >= 0) this.pausedAt = now;
      if (this.#running > 0) this.#speed = AFTER_NO_END[this.#speed];
    } else if (this.#milliseconds < this.#handled * BULK_MILLISECONDS) {
      this.#speed = 'fast';
    } else if (this.#milliseconds >= EVIDENCE_MILLISECONDS) {
      // Handlers that compute wait for each other, so a busy process makes them look slower.
      const isBrisk =
        this.#handled > BRISK_MESSAGES && this.#milliseconds < this.#handled * BRISK_MILLISECONDS;
      this.#speed = isBrisk ? 'unsure' : AFTER_SLOW_END[this.#speed];
    }
    this.#handled = 0;
    this.#milliseconds = 0;
    this.#checkOverdue(now);
    this.onLook(now);
  }

  #checkOverdue(now: number): void {
    if (this.#stillSince === null) {
      this.#stillSince = now;
      this.hangs = false;
      this.#overdueAt = now + Math.max(OVERDUE_MILLISECONDS, this.#mean * OVERDUE_HANDLER_TIMES);
    }
    this.overdue = now >= this.#overdueAt;
    this.hangs ||= this.overdue;
    if (this.overdue) this.#overdueAt = now + Math.min(now - this.#stillSince, OVERDUE_AGAIN_MILLISECONDS);
  }
}
