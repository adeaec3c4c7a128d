import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import { SKEW_MILLISECONDS_MAX } from '../../../contracts/node-time.ts';
import type { GroupNumber } from '../group-key.ts';
import { IdQueue } from './id-queue.ts';
import {
  copyRow,
  groupIn,
  type IdRow,
  isHeldIn,
  lastOffsetIn,
  lastSequenceIn,
  MOVED_WORDS,
  newRow,
  setWindow,
  stampIn,
} from './id-row.ts';
import { IdBlock, type MovedIds, readMovedIds, withSealed, writeMovedIds } from './moved-ids.ts';

/** Rows of each queue that one command looks at. That takes a few milliseconds. */
const ROWS_AT_ONCE = 8_192;
/** A moved id with its two slots in the index of its block. */
const MOVED_MEMORY_BYTES = 4 * (MOVED_WORDS + 2);
const NO_STAYS: readonly MovedIds[] = [];

/** The leader's clock at a check in the middle of windows, as stamps: seconds since 1970. */
export interface CheckTimes {
  readonly now: number;
  /** A window that began before this stamp is half over. */
  readonly halfBefore: number;
}

/** The leader's clock at a review of ids, as stamps. */
export interface ReviewTimes {
  readonly now: number;
  /** A window that began before this stamp is over. */
  readonly dueBefore: number;
  /** It has been over for long. Nobody has looked, so a step may have been outstanding just now. */
  readonly overdueBefore: number;
}

/** True for a stamp that only a wrong clock can have made. Its window begins again. */
export const isAhead = (stamp: number, { now }: { readonly now: number }): boolean =>
  stamp > now + SKEW_MILLISECONDS_MAX / 1_000;

/** True if a review must look at a window that began at `stamp`. */
export const isDue = (stamp: number, times: ReviewTimes): boolean =>
  stamp < times.dueBefore || isAhead(stamp, times);

/** True if a check must look at a window that began at `stamp`. */
export const isHalfOver = (stamp: number, times: CheckTimes): boolean =>
  stamp < times.halfBefore || isAhead(stamp, times);

/** True if a subscription with steps has not settled this message, and it is not deleted. */
export type IsUnsettled = (group: GroupNumber, offset: number) => boolean;

/**
 * The ids of a partition's sends, by group number. They stay here while their group sleeps. Each id
 * is in one of three places:
 *
 * ```
 * append ──▶ fresh ──▶ prolonged ──▶ gone      at the end of a window, by `expire`
 *              └───────────┴──▶ moved ──▶ gone      at a seal, and then by `setMoved`
 * ```
 *
 * Only commands remove ids, so all replicas agree. The leader proposes them when a window has ended
 * (leader/ids/id-expiry.ts).
 */
export class IdTable {
  /** The ids in their first window, in the order of the log. */
  #fresh = new IdQueue();
  /** The ids that got a further window, in the order of its start. */
  #prolonged = new IdQueue();
  /** No message below this offset has a fresh id. It is 0 while there are none. */
  #freshFrom = 0;
  /** Of a former stay: the ids that its group took along. Otherwise those that it brought. */
  readonly #moved = new Map<GroupNumber, readonly MovedIds[]>();
  #movedCount = 0;
  readonly #found: IdRow = newRow();
  readonly #copy: IdRow = newRow();

  get size(): number {
    return this.#fresh.size + this.#prolonged.size + this.#movedCount;
  }

  /** The part of {@link size} that moves have brought here, or have left behind as a copy. */
  get movedSize(): number {
    return this.#movedCount;
  }

  get memoryBytes(): number {
    return this.#fresh.memoryBytes + this.#prolonged.memoryBytes + this.#movedCount * MOVED_MEMORY_BYTES;
  }

  /** The part of {@link size} that has got a further window. */
  get prolongedSize(): number {
    return this.#prolonged.size;
  }

  prolongedOf(group: GroupNumber): number {
    return this.#prolonged.countOf(group);
  }

  /** Up to `count` prolonged ids, each with the offset of its last message; -1: it has none. */
  sampleProlonged(count: number): { readonly group: GroupNumber; readonly offset: number }[] {
    return this.#prolonged.sample(count, (row) => ({
      group: groupIn(row),
      offset: lastSequenceIn(row) > 0 ? lastOffsetIn(row) : -1,
    }));
  }

  countOf(group: GroupNumber): number {
    return this.queuedOf(group) + countIn(this.movedOf(group));
  }

  /** The part of {@link countOf} that has not moved. */
  queuedOf(group: GroupNumber): number {
    return this.#fresh.countOf(group) + this.#prolonged.countOf(group);
  }

  /** Includes each group that got more than `count` ids here. It reads the counts of all groups. */
  largeGroups(count: number): Set<GroupNumber> {
    return new Set([this.#fresh, this.#prolonged].flatMap((queue) => queue.groupsAbove(count / 2)));
  }

  has(group: GroupNumber): boolean {
    return this.size > 0 && this.countOf(group) > 0;
  }

  /**
   * False if no send can get the receipt of this message of this partition any more, neither here
   * nor where its group has moved. So its reply may go. The answer errs towards true, and depends
   * only on the replicated state. The group may sleep, or be a former stay.
   */
  mayBeRepeated(group: GroupNumber, offset: number): boolean {
    if (offset >= this.#freshFrom && this.#fresh.countOf(group) > 0) return true;
    return this.#prolonged.countOf(group) > 0 || this.#moved.has(group);
  }

  /** Gives `take` the offset of each id's last message. That can lie in another partition. */
  eachLastOffset(take: (offset: number) => void): void {
    const onRow = (row: IdRow): void => {
      if (lastSequenceIn(row) > 0) take(lastOffsetIn(row));
    };
    for (const queue of [this.#fresh, this.#prolonged]) queue.each(onRow);
    for (const stays of this.#moved.values()) {
      for (const { block } of stays)
        for (let at = 0; at < block.rows.length; at += MOVED_WORDS) onRow({ rows: block.rows, at });
    }
  }

  /** The group's row with the hash that begins at `ids[from]`. */
  find(group: GroupNumber, ids: Int32Array, from: number): IdRow | null {
    const row = this.#fresh.find(group, ids, from) ?? this.#prolonged.find(group, ids, from);
    if (row !== null || this.#movedCount === 0) return row;
    for (const { block } of this.movedOf(group)) if (block.find(ids, from, this.#found)) return this.#found;
    return null;
  }

  add(row: IdRow): void {
    this.#fresh.push(row);
  }

  /** The stamps of the rows that {@link expire} looks at first. */
  firstStamps(): number[] {
    return [this.#fresh.first(), this.#prolonged.first()].flatMap((row) => (row ? stampIn(row) : []));
  }

  /** The stamp of the row that {@link check} looks at first. Infinity: there is none. */
  firstUncheckedStamp(): number {
    const row = this.#fresh.firstUnchecked();
    return row === null ? Number.POSITIVE_INFINITY : stampIn(row);
  }

  /** So many calls of {@link check} are enough for all rows whose window is half over. */
  checksNeeded(times: CheckTimes): number {
    return this.#fresh.uncheckedRanges(ROWS_AT_ONCE, (row) => isHalfOver(stampIn(row), times));
  }

  /**
   * Marks the ids as held whose message is unsettled in the middle of their first window. So a step
   * just before the end still prolongs its id. It takes up to {@link ROWS_AT_ONCE} rows.
   */
  check(times: CheckTimes, isUnsettled: IsUnsettled): void {
    const fresh = this.#fresh;
    for (let left = ROWS_AT_ONCE; left > 0; left--) {
      const row = fresh.firstUnchecked();
      if (row === null || !isHalfOver(stampIn(row), times)) return;
      fresh.check(lastSequenceIn(row) > 0 && isUnsettled(groupIn(row), lastOffsetIn(row)));
    }
  }

  /**
   * Removes the first ids whose window is over. An id gets a further window instead if its step is
   * outstanding, or may have been so during the last window. It then goes to the end of a queue, so
   * it delays no other id.
   */
  expire(times: ReviewTimes, lowWatermark: number, isUnsettled: IsUnsettled): void {
    const row = this.#copy;
    for (const queue of [this.#prolonged, this.#fresh]) {
      for (let left = Math.min(queue.size, ROWS_AT_ONCE); left > 0; left--) {
        copyRow(queue.first() as IdRow, row);
        const stamp = stampIn(row);
        if (!isDue(stamp, times)) break;
        queue.shift();
        const hasMessage = lastSequenceIn(row) > 0;
        if (queue === this.#fresh && hasMessage) this.#freshFrom = lastOffsetIn(row) + 1;
        const isOpen = hasMessage && isUnsettled(groupIn(row), lastOffsetIn(row));
        // No step can begin for a message that retention has removed, but one may still run.
        const isHeld = isOpen && lastOffsetIn(row) >= lowWatermark;
        const mayRun = isOpen && queue === this.#fresh;
        const wasHeld = isHeldIn(row) || stamp < times.overdueBefore;
        if (!isHeld && !mayRun && !wasHeld && !isAhead(stamp, times)) continue;
        setWindow(row, times.now, isHeld);
        this.#prolonged.push(row);
      }
    }
    this.#freeEmptyQueues();
  }

  /** Removes all ids of a group. */
  drop(group: GroupNumber): void {
    if (!this.has(group)) return;
    this.#fresh = this.#fresh.without(group);
    this.#prolonged = this.#prolonged.without(group);
    this.setMoved(group, NO_STAYS);
    this.#freeEmptyQueues();
  }

  /** Turns up to `countMax` ids of each group that moves away into {@link MovedIds}. */
  seal(groups: readonly GroupNumber[], routeEpochOf: (group: GroupNumber) => number, countMax: number): void {
    const small = groups.filter((group) => this.queuedOf(group) <= countMax);
    const large = groups.filter((group) => this.queuedOf(group) > countMax);
    // One walk over the ids serves all small groups.
    this.#gather(small, routeEpochOf, Number.POSITIVE_INFINITY);
    for (const group of large) this.#gather([group], routeEpochOf, countMax);
  }

  /** True if {@link seal} has taken only some of the ids of this stay. */
  isPartlySealed(group: GroupNumber, routeEpoch: number): boolean {
    return this.movedOf(group).at(-1)?.routeEpoch === routeEpoch && this.queuedOf(group) > 0;
  }

  /** Only a single group may have a finite `countMax`. */
  #gather(
    groups: readonly GroupNumber[],
    routeEpochOf: (group: GroupNumber) => number,
    countMax: number,
  ): void {
    const leaving = new Map<GroupNumber, IdRow & { stamp: number; lastStamp: number; isHeld: boolean }>();
    for (const group of groups) {
      const count = Math.min(this.queuedOf(group), countMax);
      if (count === 0) continue;
      const rows = new Int32Array(count * MOVED_WORDS);
      leaving.set(group, { rows, at: 0, stamp: Number.POSITIVE_INFINITY, lastStamp: 0, isHeld: false });
    }
    const firstUnchecked = this.firstUncheckedStamp();
    let taken = 0;
    const gather = (row: IdRow): void => {
      const into = leaving.get(groupIn(row));
      if (into === undefined) return;
      copyRow(row, into, MOVED_WORDS);
      taken++;
      into.at += MOVED_WORDS;
      into.stamp = Math.min(into.stamp, stampIn(row));
      into.lastStamp = Math.max(into.lastStamp, stampIn(row));
      into.isHeld ||= isHeldIn(row);
    };
    for (const queue of [this.#prolonged, this.#fresh])
      queue.take(new Set(leaving.keys()), gather, countMax - taken);
    for (const [group, { rows, stamp, lastStamp, isHeld }] of leaving) {
      const window = { stamp, lastStamp, isHeld, isChecked: lastStamp < firstUnchecked };
      const ids = { routeEpoch: routeEpochOf(group), ...window, block: new IdBlock(rows) };
      this.setMoved(group, withSealed(this.movedOf(group), ids, this.queuedOf(group)));
    }
    this.#freeEmptyQueues();
  }

  /** The groups that have {@link movedOf}. */
  movedGroups(): GroupNumber[] {
    return [...this.#moved.keys()];
  }

  /** The oldest stay comes first. */
  movedOf(group: GroupNumber): readonly MovedIds[] {
    return this.#movedCount === 0 ? NO_STAYS : (this.#moved.get(group) ?? NO_STAYS);
  }

  setMoved(group: GroupNumber, stays: readonly MovedIds[]): void {
    const before = countIn(this.movedOf(group));
    this.#movedCount += countIn(stays) - before;
    if (stays.length > 0) this.#moved.set(group, stays);
    else this.#moved.delete(group);
  }

  /**
   * Returns a function that writes the table as it is now: v first offset with a fresh id, the two
   * queues, v checked fresh rows, and v groups with moved ids, each v group and its stays.
   */
  image(): (writer: ByteWriter) => Generator<void> {
    const freshFrom = this.#freshFrom;
    const queues = [this.#fresh.image(), this.#prolonged.image()];
    const { checkedCount } = this.#fresh;
    const moved = [...this.#moved];
    return function* (writer) {
      writer.varint(freshFrom);
      for (const writeQueue of queues) yield* writeQueue(writer);
      writer.varint(checkedCount).varint(moved.length);
      for (const [group, stays] of moved) yield* writeMovedIds(writer.varint(group), stays);
    };
  }

  /** Fills an empty table with what {@link image} wrote. */
  *read(reader: ByteReader): Generator<void> {
    this.#freshFrom = reader.varint();
    yield* this.#fresh.read(reader);
    yield* this.#prolonged.read(reader);
    for (let left = reader.varint(); left > 0; left--) {
      this.#fresh.check(false);
      if (left % ROWS_AT_ONCE === 0) yield;
    }
    for (let left = reader.varint(); left > 0; left--)
      this.setMoved(reader.varint() as GroupNumber, yield* readMovedIds(reader));
  }

  #freeEmptyQueues(): void {
    if (this.#prolonged.size === 0) this.#prolonged = new IdQueue();
    if (this.#fresh.size > 0) return;
    this.#fresh = new IdQueue();
    this.#freshFrom = 0;
  }
}

function countIn(stays: readonly MovedIds[]): number {
  let count = 0;
  for (const { block } of stays) count += block.count;
  return count;
}
