import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import { ownBytes } from '@seriatim/multiraft';
import { PagedMap, SharedPages } from '@seriatim/storage';
import type { NamedCause } from '../../contracts/causes.ts';
import type { GroupKey } from './group-key.ts';

/** The group has unsettled messages below the floor. It reads them through its index. */
export const FLAG_BEHIND = 1;
/** Waits for an operator. */
export const FLAG_PARKED = 2;
/** Paused by an operator. */
export const FLAG_PAUSED = 4;
/** The head is on its way to the dead-letter topic. */
export const FLAG_DEAD_LETTERING = 8;
/** The head has a replacement. */
export const FLAG_REPLACED = 16;
/** The group was rewound, and no consumer got it since. Earlier leases are lost. */
export const FLAG_REWOUND = 32;
/**
 * A holder died or hung while it had the head. The head is delivered alone now, to find out whether
 * it is the cause.
 */
export const FLAG_SUSPECT = 64;
/** A consumer postponed the head, and no consumer got it since. */
export const FLAG_POSTPONED = 128;
/**
 * The head is the group's first fired timer, which has come ahead of its place. The failures, the
 * reason and the replacement belong to that timer.
 */
export const FLAG_TIMER_AHEAD = 256;
/** The postponed task comes again as a whole. Commands use the bit 512. */
export const FLAG_WHOLE = 1024;
/** The unit of a count in two bits: suspicions that have ended. They count only as attempts. */
export const ONE_EARLIER_DEATH = 2048;
/** The bits of that count. If it is full, further ones count as failures. */
export const FLAGS_OF_EARLIER_DEATHS: number = 3 * ONE_EARLIER_DEATH;

/** Flags that end with a postponement. */
export const FLAGS_OF_POSTPONEMENT: number = FLAG_POSTPONED | FLAG_WHOLE;

/** Flags that belong to the head. They are cleared when the head is settled. */
export const FLAGS_OF_HEAD: number =
  FLAG_REPLACED | FLAG_SUSPECT | FLAGS_OF_EARLIER_DEATHS | FLAGS_OF_POSTPONEMENT | FLAG_TIMER_AHEAD;

/** Flags of a group that no consumer gets. */
export const FLAGS_BLOCKING: number = FLAG_PARKED | FLAG_PAUSED | FLAG_DEAD_LETTERING;

/** Flags of a group that waits. A retrying one waits too, and has no flag. */
export const FLAGS_WAITING: number = FLAGS_BLOCKING | FLAG_POSTPONED;

/** Flags of a group whose head failed for good. */
export const FLAGS_FAILED: number = FLAG_PARKED | FLAG_DEAD_LETTERING;

/** The failures of one head. */
export interface Streak {
  /**
   * The first failure that was no crash, in milliseconds since 1970. 0: there was none, or the
   * leader could not trust its clock.
   */
  readonly since: number;
  /** How many of the failures were crashes or hangs of consumers, since the head last became a suspect. */
  readonly crashes: number;
  /** Milliseconds by which the head was postponed since the first failure. Needs level 11. */
  readonly postponed: number;
}

/** A row as plain values. */
export interface Row {
  readonly routeEpoch: number;
  /** Last settled sequence. */
  readonly settled: number;
  /** Offset after the last settled message. Nothing of the group is settled from there on. */
  readonly next: number;
  readonly flags: number;
  /** Failures of the head. */
  readonly failures: number;
  /**
   * Milliseconds that the group waits after its last failure or postponement; 0: it does not. This
   * is no point in time, because clocks differ.
   */
  readonly delay: number;
  /** Producer's sequence of the group's last dead letter; 0: none was written. */
  readonly deadLetters: number;
  /** It counts only while there are failures. */
  readonly streak?: Streak | undefined;
}

/** Stands for a row that is not there, or is empty. */
export const NO_ROW: Row = {
  routeEpoch: 0,
  settled: 0,
  next: 0,
  flags: 0,
  failures: 0,
  delay: 0,
  deadLetters: 0,
};

/** Details that only few rows have. */
export interface RowDetail {
  readonly reason: string;
  /** Since when the row has its flags; milliseconds since 1970. */
  readonly time: number;
  /** The cause of the reason, once this replica has worked it out. Images don't have it. */
  cause?: NamedCause | undefined;
}

const KEY = 0;
const ROUTE_EPOCH = 1;
const SETTLED = 2;
const NEXT = 3;
const FLAGS = 4;
const FAILURES = 5;
const DELAY = 6;
const DEAD_LETTERS = 7;
const STRIDE = 8;
/** In an image, a yield costs more than a row. */
const ROWS_PER_YIELD = 64;
/** More than any delay that a NACK can ask for, and less than any time stamp. */
const DELAY_MILLISECONDS_MAX = 2 ** 33;
/** Rows in a page, a power of two. */
const PAGE_ROWS = 64;
const PAGE_SHIFT = 6;
const SLOTS_MIN = 32;
/** Fewer rows are never swept. */
const SWEEP_ROWS_MIN = 1024;

/**
 * The positions of groups in one subscription. Only a group that is ahead of the floor, is behind
 * it, or has failed needs a row. Rows are found by {@link GroupKey}, so all messages without a
 * group share one row.
 *
 * A row has 64 bytes in a page of numbers, and about 8 bytes in a hash index. The garbage collector
 * has nothing to walk. Maps hold the reasons and replacements.
 *
 * A row's number is valid until the next {@link SubscriptionRows.sweepIfDue}.
 */
export class SubscriptionRows {
  details: PagedMap<RowDetail, GroupKey> = new PagedMap();
  /** Only a row with failures has a streak. */
  streaks: PagedMap<Streak, GroupKey> = new PagedMap();
  /** Messages without tag and length that are delivered in place of the head, by key. */
  replacements: PagedMap<Uint8Array, GroupKey> = new PagedMap();
  /**
   * When this replica applied a group's delay, by key, in milliseconds of `delayTime`. This is not
   * part of the replicated state. After a restart it is unknown, and a failed group waits for the
   * whole delay again.
   */
  delayedAt: PagedMap<number, GroupKey> = new PagedMap();
  #pages = new SharedPages((page: Float64Array) => page.slice());
  /** Row number + 1 by hash; 0: free. At most half full. Null: made when it is needed. */
  #index: Int32Array | null = null;
  #count = 0;
  #behind = 0;
  #parked = 0;
  #retrying = 0;
  #sweepAt = SWEEP_ROWS_MIN;

  get count(): number {
    return this.#count;
  }
  /** Rows of groups that are behind. */
  get behind(): number {
    return this.#behind;
  }
  /** Rows of groups that are parked. */
  get parked(): number {
    return this.#parked;
  }
  /** Rows for which {@link isRetrying} holds. */
  get retrying(): number {
    return this.#retrying;
  }

  /** The row of a key, or -1. */
  find(key: GroupKey): number {
    const index = this.#index ?? this.#reindex(SLOTS_MIN);
    const mask = index.length - 1;
    for (let at = hash(key) & mask; ; at = (at + 1) & mask) {
      const row = (index[at] as number) - 1;
      if (row < 0 || this.#get(row, KEY) === key) return row;
    }
  }

  /** Adds a row of zeros; the key must not be there. */
  add(key: GroupKey): number {
    let index = this.#index ?? this.#reindex(SLOTS_MIN);
    if ((this.#count + 1) * 2 > index.length) index = this.#reindex(index.length * 2);
    const row = this.#count++;
    if (row >> PAGE_SHIFT === this.#pages.pages.length)
      this.#pages.push(new Float64Array(PAGE_ROWS * STRIDE));
    const at = (row & (PAGE_ROWS - 1)) * STRIDE;
    this.#pages.change(row >> PAGE_SHIFT).fill(0, at, at + STRIDE);
    this.#set(row, KEY, key);
    enter(index, key, row);
    return row;
  }

  key(row: number): GroupKey {
    return this.#get(row, KEY) as GroupKey;
  }
  routeEpoch(row: number): number {
    return this.#get(row, ROUTE_EPOCH);
  }
  settled(row: number): number {
    return this.#get(row, SETTLED);
  }
  next(row: number): number {
    return this.#get(row, NEXT);
  }
  flags(row: number): number {
    return this.#get(row, FLAGS);
  }
  failures(row: number): number {
    return this.#get(row, FAILURES);
  }
  /** Milliseconds. Earlier releases wrote a point in time here, which counts as no delay. */
  delay(row: number): number {
    const delay = this.#get(row, DELAY);
    return delay > DELAY_MILLISECONDS_MAX ? 0 : delay;
  }
  deadLetters(row: number): number {
    return this.#get(row, DEAD_LETTERS);
  }

  /** Flags of a key; 0 when it has no row. */
  flagsOf(key: GroupKey): number {
    const row = this.find(key);
    return row < 0 ? 0 : this.flags(row);
  }

  /** Like {@link isRetrying}; false when the key has no row. */
  isRetryingKey(key: GroupKey): boolean {
    const row = this.find(key);
    return row >= 0 && this.isRetrying(row);
  }

  /** Dead letters of a key; 0 when it has no row. */
  deadLettersOf(key: GroupKey): number {
    const row = this.find(key);
    return row < 0 ? 0 : this.deadLetters(row);
  }

  /** Gives a group that wakes its count back, so that its next letter is not taken for a repeat. */
  restoreDeadLetters(key: GroupKey, deadLetters: number): void {
    const row = this.find(key);
    this.setDeadLetters(row < 0 ? this.add(key) : row, deadLetters);
  }

  /** How often the head was delivered without success, as far as that is known. */
  tries(row: number): number {
    const flags = this.flags(row);
    const deaths =
      (flags & FLAGS_OF_EARLIER_DEATHS) / ONE_EARLIER_DEATH + ((flags & FLAG_SUSPECT) === 0 ? 0 : 1);
    return this.failures(row) + deaths;
  }

  /**
   * True if the head has failed, and gets another attempt without an operator. That stays so during
   * the attempt, and during a postponement that keeps the failures.
   */
  isRetrying(row: number): boolean {
    return this.failures(row) > 0 && (this.flags(row) & FLAGS_BLOCKING) === 0;
  }

  /** True when failures, a delay or dead letters are noted. */
  hasMore(row: number): boolean {
    return this.failures(row) !== 0 || this.delay(row) !== 0 || this.deadLetters(row) !== 0;
  }

  /** Sets how far the group is settled, and in which route epoch. */
  setPosition(row: number, routeEpoch: number, settled: number, next: number): void {
    this.#set(row, ROUTE_EPOCH, routeEpoch);
    this.#set(row, SETTLED, settled);
    this.#set(row, NEXT, next);
  }
  setFlags(row: number, flags: number): void {
    this.#tally(row, -1);
    this.#set(row, FLAGS, flags);
    this.#tally(row, 1);
  }
  setFailures(row: number, failures: number, delay: number): void {
    if (failures === 0 && this.failures(row) > 0) this.streaks.delete(this.key(row));
    if (this.isRetrying(row)) this.#retrying--;
    this.#set(row, FAILURES, failures);
    if (this.isRetrying(row)) this.#retrying++;
    this.#set(row, DELAY, delay);
  }
  setDeadLetters(row: number, deadLetters: number): void {
    this.#set(row, DEAD_LETTERS, deadLetters);
  }

  /** Clears what was noted about the head, because it is settled or gone. */
  forgetHead(row: number): void {
    if (this.failures(row) !== 0 || this.delay(row) !== 0) this.setFailures(row, 0, 0);
    if (this.details.size > 0) this.details.delete(this.key(row));
    if ((this.flags(row) & FLAGS_OF_HEAD) === 0) return;
    this.setFlags(row, this.flags(row) & ~FLAGS_OF_HEAD);
    this.replacements.delete(this.key(row));
  }

  row(row: number): Row {
    return {
      routeEpoch: this.routeEpoch(row),
      settled: this.settled(row),
      next: this.next(row),
      flags: this.flags(row),
      failures: this.failures(row),
      delay: this.delay(row),
      deadLetters: this.deadLetters(row),
      streak: this.streaks.get(this.key(row)),
    };
  }

  setRow(row: number, values: Row): void {
    this.setPosition(row, values.routeEpoch, values.settled, values.next);
    this.setFlags(row, values.flags);
    this.setFailures(row, values.failures, values.delay);
    this.setDeadLetters(row, values.deadLetters);
    if (values.failures > 0 && values.streak !== undefined) this.streaks.set(this.key(row), values.streak);
  }

  /** Empties the row of a group. */
  clear(key: GroupKey): void {
    const row = this.find(key);
    if (row < 0) return;
    this.setRow(row, NO_ROW);
    this.details.delete(key);
    this.replacements.delete(key);
    this.delayedAt.delete(key);
  }

  /** True if the row can be dropped: with this floor it says nothing new. */
  saysNothing(row: number, floor: number): boolean {
    return this.next(row) <= floor && this.flags(row) === 0 && !this.hasMore(row);
  }

  /**
   * Drops the rows that say nothing, when the number of rows has doubled since the last time. The
   * others keep their order.
   */
  sweepIfDue(floor: number): void {
    if (this.#count >= this.#sweepAt) this.sweep(floor);
  }

  /**
   * Drops the rows that say nothing. Their positions may be out of date, because they are not
   * replicated again.
   */
  sweep(floor: number): void {
    let kept = 0;
    for (let row = 0; row < this.#count; row++) {
      if (this.saysNothing(row, floor)) {
        this.details.delete(this.key(row));
        this.delayedAt.delete(this.key(row));
        continue;
      }
      if (kept !== row) this.#move(row, kept);
      kept++;
    }
    this.#count = kept;
    this.#sweepAt = Math.max(SWEEP_ROWS_MIN, kept * 2);
    this.#index = null;
  }

  /** Copies the rows. Both sides share pages until one changes them, see {@link SharedPages}. */
  copy(): SubscriptionRows {
    const copy = new SubscriptionRows();
    copy.#pages = this.#pages.copy();
    copy.#count = this.#count;
    copy.#behind = this.#behind;
    copy.#parked = this.#parked;
    copy.#retrying = this.#retrying;
    copy.#sweepAt = this.#sweepAt;
    copy.details = this.details.copy();
    copy.streaks = this.streaks.copy();
    copy.replacements = this.replacements.copy();
    copy.delayedAt = this.delayedAt.copy();
    return copy;
  }

  /**
   * v next sweep, v rows, each v key, route epoch, settled, next, flags, failures, delay, dead
   * letters; then details and replacements.
   */
  *write(writer: ByteWriter): Generator<void> {
    writer.varint(this.#sweepAt);
    writer.varint(this.#count);
    for (let row = 0; row < this.#count; row++) {
      for (let field = 0; field < STRIDE; field++) writer.varint(this.#get(row, field));
      if (row % ROWS_PER_YIELD === 0) yield;
    }
    writer.varint(this.details.size);
    for (const [key, { time, reason }] of this.details.entries()) {
      writer.varint(key);
      writer.varint(time);
      writer.string(reason);
      yield;
    }
    writer.varint(this.replacements.size);
    for (const [key, replacement] of this.replacements.entries()) {
      writer.varint(key);
      writer.delimited(replacement);
      yield;
    }
  }

  /** Reads what {@link write} wrote, and yields between its items. */
  static *read(reader: ByteReader): Generator<void, SubscriptionRows> {
    const rows = new SubscriptionRows();
    const sweepAt = reader.varint();
    for (let left = reader.varint(); left > 0; left--) {
      const row = rows.add(reader.varint() as GroupKey);
      for (let field = ROUTE_EPOCH; field < STRIDE; field++) rows.#set(row, field, reader.varint());
      rows.#tally(row, 1);
      yield;
    }
    rows.#sweepAt = sweepAt;
    for (let left = reader.varint(); left > 0; left--) {
      const key = reader.varint() as GroupKey;
      const time = reader.varint();
      rows.details.set(key, { time, reason: reader.string() });
      yield;
    }
    for (let left = reader.varint(); left > 0; left--) {
      const key = reader.varint() as GroupKey;
      rows.replacements.set(key, ownBytes(reader.delimited()));
      yield;
    }
    return rows;
  }

  #tally(row: number, by: 1 | -1): void {
    const flags = this.flags(row);
    if (this.isRetrying(row)) this.#retrying += by;
    if ((flags & FLAG_BEHIND) !== 0) this.#behind += by;
    if ((flags & FLAG_PARKED) !== 0) this.#parked += by;
  }

  #get(row: number, field: number): number {
    const page = this.#pages.pages[row >> PAGE_SHIFT] as Float64Array;
    return page[(row & (PAGE_ROWS - 1)) * STRIDE + field] as number;
  }

  #set(row: number, field: number, value: number): void {
    this.#pages.change(row >> PAGE_SHIFT)[(row & (PAGE_ROWS - 1)) * STRIDE + field] = value;
  }

  #move(from: number, to: number): void {
    for (let field = 0; field < STRIDE; field++) this.#set(to, field, this.#get(from, field));
  }

  /** A new index with at least `slots` places, a power of two. */
  #reindex(slots: number): Int32Array {
    let length = slots;
    while (length < this.#count * 2) length *= 2;
    const index = new Int32Array(length);
    for (let row = 0; row < this.#count; row++) enter(index, this.key(row), row);
    this.#index = index;
    return index;
  }
}

function enter(index: Int32Array, key: GroupKey, row: number): void {
  const mask = index.length - 1;
  let at = hash(key) & mask;
  while (index[at] !== 0) at = (at + 1) & mask;
  index[at] = row + 1;
}

/** Spreads dense keys over the index (the finalizer of MurmurHash3, shortened). */
function hash(key: GroupKey): number {
  let mixed = Math.imul(key ^ (key >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}
