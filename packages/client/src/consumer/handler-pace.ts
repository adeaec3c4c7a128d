/** A group gets as many messages at a time as a handler does in this time, and one more. */
const TURN_MILLISECONDS = 100;
/** Handlers that take less than this for a message get all that the credit allows. */
const BULK_MILLISECONDS = 0.5;
/** More messages of one group than a broker gives. */
const UNLIMITED_MESSAGES = 16_383;
/** The waiting messages of all groups together are to fill at most 1/BYTES_PART of the credit. */
const BYTES_PART = 4;
/** The pace is judged only after the handlers have worked for this long. */
const EVIDENCE_MILLISECONDS = 50;
/** Handlers that end more messages between two looks, in less time each, ask for no search. */
const BRISK_MESSAGES = 500;
const BRISK_MILLISECONDS = 5;
/** Credit of each node that only quiet groups may use. */
const RESERVED_MESSAGES = 2;
/** After this many quiet messages in a row for each handler, quiet groups no longer go first. */
const QUIET_IN_A_ROW_MAX = 8;
/** A group that must not lose its place waits at least this long before it is given back. */
const KEPT_MILLISECONDS = 10_000;
/** With long handlers, it waits for this many of them instead. */
const KEPT_HANDLER_TIMES = 8;

/** A group is given back if a handler would need longer than this for its waiting messages. */
export const WAITING_MILLISECONDS_MAX = 1_000;

/** Moves a mean towards a new value. A negative mean is unknown. */
export function smoothed(mean: number, value: number): number {
  return mean < 0 ? value : mean + (value - mean) / 4;
}

/**
 * How long the application takes for a message, and what the brokers are told because of it: how
 * many messages a group gets at a time, and whether quiet groups need credit of their own.
 */
export class HandlerPace {
  /** Messages that a new group gets at a time; 0: the consumer sets no limit. */
  groupMessages = 0;
  /** Called with each {@link look}. */
  onLook: (now: number) => void = () => {};
  readonly #creditBytes: number;
  #handlers = 1;
  #mean = -1;
  #running = 0;
  /** Messages that were handled since the pace was last judged, and the time that they took. */
  #handled = 0;
  #milliseconds = 0;
  /** How many looks in a row have found the handlers slow. */
  #slowLooks = 0;
  /** False if the handlers that ended last were slow. The first ones may only wait for a start. */
  #wasFast = true;
  #quietInARow = Number.POSITIVE_INFINITY;

  constructor(creditBytes: number) {
    this.#creditBytes = creditBytes;
  }

  /** Not 0 while busy groups keep handlers for long enough to delay a quiet one. */
  get reservedMessages(): number {
    return this.#slowLooks > 0 && this.#quietInARow < QUIET_IN_A_ROW_MAX * this.#handlers
      ? RESERVED_MESSAGES
      : 0;
  }

  /**
   * True if the brokers are to read past the backlog for quiet groups. The backlog then costs them
   * more to read, so a pause of fast handlers is not enough.
   */
  get seeksQuiet(): boolean {
    return this.#slowLooks > 1 && this.reservedMessages > 0;
  }

  /** How long a group that must not lose its place waits for a handler before it is given back. */
  get keptMilliseconds(): number {
    return Math.max(KEPT_MILLISECONDS, this.#mean * KEPT_HANDLER_TIMES);
  }

  /**
   * A pool of handlers begins. Only a pool limits groups, because a loop may collect any number of
   * messages before it settles one.
   */
  usePool(handlers: number): void {
    this.#handlers = handlers;
    this.groupMessages = 1;
  }

  /** The application begins a message. */
  began(quiet: boolean): void {
    this.#running++;
    this.#quietInARow = quiet ? this.#quietInARow + 1 : 0;
  }

  /** The application has finished a message. */
  ended(milliseconds: number): void {
    this.#running--;
    this.#handled++;
    this.#milliseconds += milliseconds;
    this.#mean = smoothed(this.#mean, milliseconds);
  }

  /** Sets {@link groupMessages} for `groups` groups with messages of `bytes` each. */
  limitGroups(bytes: number, groups: number): void {
    this.groupMessages = this.messagesFor(this.#mean, bytes, groups);
  }

  /** How many messages one of `groups` groups gets at a time, if each has this time and size. */
  messagesFor(milliseconds: number, bytes: number, groups: number): number {
    if (milliseconds < BULK_MILLISECONDS) return UNLIMITED_MESSAGES;
    const byBytes = Math.floor(this.#creditBytes / (BYTES_PART * groups * bytes));
    return 1 + Math.min(Math.round(TURN_MILLISECONDS / milliseconds), byBytes);
  }

  /** Judges the pace since the last look. `now`: monotonic milliseconds. */
  look(now: number): void {
    if (this.#handled === 0) {
      if (this.#running > 0) this.#slowLooks = this.#wasFast ? this.#slowLooks || 1 : this.#slowLooks + 1;
    } else if (this.#milliseconds < this.#handled * BULK_MILLISECONDS) {
      this.#slowLooks = 0;
      this.#wasFast = true;
    } else if (this.#milliseconds >= EVIDENCE_MILLISECONDS) {
      // Handlers that compute wait for each other, so a busy process makes them look slower.
      const isBrisk =
        this.#handled > BRISK_MESSAGES && this.#milliseconds < this.#handled * BRISK_MILLISECONDS;
      this.#slowLooks = this.#wasFast || isBrisk ? 1 : this.#slowLooks + 1;
      this.#wasFast = isBrisk;
    }
    this.#handled = 0;
    this.#milliseconds = 0;
    this.onLook(now);
  }
}
