import { ByteReader, ByteWriter } from '@seriatim/bytes';
import { KEY_BYTES_MAX, KeySlab, PagedMap } from '@seriatim/storage';
import type { Timer } from '../../../contracts/timers.ts';
import { invariant } from '../../../runtime/invariant.ts';
import type { GroupNumber } from '../group-key.ts';
import type { GroupNames } from '../group-names.ts';
import { mustHold } from '../shard-fault.ts';
import { DueTree, NEVER } from './due-tree.ts';
import { isPending, listWeight, readTimers, timerBytes, withChanges, writeTimers } from './timer-list.ts';

/** An append has changed the timers last, so the group's route leads here. */
export const PHASE_ACTIVE = 0;
/** A move has brought the timers. They must not fire before the move has changed the route. */
export const PHASE_ARRIVED = 1;
/** The group has moved away. The timers stay only for a seal that is repeated. */
export const PHASE_LEFT = 2;

/** Writes a copy of the table into an image, and yields after each group. */
export type TimerImage = (writer: ByteWriter) => Generator<void>;

/**
 * The timers of a partition. Each group with timers has one record, in the group's row: u8 phase,
 * and its list of timers. A change rewrites the record, which the limits of a group keep small.
 */
export class TimerTable {
  /** The pending timers and their bytes, without those that have left. */
  count = 0;
  bytes = 0;
  /** True once a timer had an origin, which needs feature level 9. Not part of an image. */
  hasSeenOrigin = false;
  /** The groups with a timer that has fired, without those that have left. */
  readonly withFired: Set<GroupNumber> = new Set();
  readonly #names: GroupNames;
  readonly #small = new KeySlab();
  readonly #large = new PagedMap<Uint8Array>();
  readonly #dues = new DueTree();
  readonly #writer = new ByteWriter(256);
  #records = 0;

  constructor(names: GroupNames) {
    this.#names = names;
  }

  /** Infinity: no timer is pending. */
  get firstDue(): number {
    return this.#dues.first;
  }

  /** Also true for timers that have left. */
  has(group: GroupNumber): boolean {
    return this.phaseOf(group) !== undefined;
  }

  phaseOf(group: GroupNumber): number | undefined {
    return this.#record(this.#names.rowOf(group))?.[0];
  }

  /** When the first pending timer of a group in memory is due; infinity: it has none. */
  dueOf(group: GroupNumber): number {
    return this.#dues.get(this.#names.rowOf(group));
  }

  /** The bytes of a group's list. */
  bytesOf(group: GroupNumber): number {
    return this.#record(this.#names.rowOf(group))?.length ?? 0;
  }

  /** The {@link listWeight} of a group's record. */
  weightOf(group: GroupNumber): number {
    const record = this.#record(this.#names.rowOf(group));
    return record === undefined ? 0 : listWeight(new ByteReader(record, 1).varint(), record.length);
  }

  /** A copy of the group's timers, pending and fired. */
  of(group: GroupNumber): readonly Timer[] {
    const record = this.#record(this.#names.rowOf(group));
    return record === undefined ? [] : readTimers(new ByteReader(Buffer.from(record), 1));
  }

  /** The groups with a timer that is due by `time`, earliest first. Change nothing meanwhile. */
  *dueGroups(time: number): Generator<GroupNumber> {
    for (const row of this.#dues.rows(time)) yield this.#names.groupIn(row);
  }

  /** The groups with a pending timer, in no order. The table may change meanwhile. */
  *pendingGroups(): Generator<GroupNumber> {
    for (let row = 0; row < this.#dues.end; row++)
      if (this.#dues.get(row) !== NEVER) yield this.#names.groupIn(row);
  }

  change(group: GroupNumber, changes: readonly Timer[]): void {
    this.#put(group, withChanges(this.take(group), changes), PHASE_ACTIVE);
  }

  set(group: GroupNumber, timers: readonly Timer[], phase: number): void {
    this.take(group);
    this.#put(group, timers, phase);
  }

  /** Removes and returns all timers of a group. */
  take(group: GroupNumber): readonly Timer[] {
    const timers = this.of(group);
    if (timers.length === 0) return timers;
    const row = this.#names.rowOf(group);
    this.#count(timers, this.phaseOf(group), -1);
    this.#dues.set(row, NEVER);
    this.withFired.delete(group);
    if (this.#small.has(row)) this.#small.remove(row);
    else this.#large.delete(row);
    return timers;
  }

  /** Null: the table is empty. The layout is v records, each (v row, the record). */
  image(): TimerImage | null {
    if (this.#records === 0) return null;
    const small = this.#small.snapshot();
    const large = this.#large.copy();
    const records = this.#records;
    return function* (writer) {
      writer.varint(records);
      for (let row = 0, left = records; left > 0; row++) {
        const record = small.has(row) ? small.view(row) : large.get(row);
        if (record === undefined) continue;
        writer.varint(row).raw(record);
        left--;
        yield;
      }
    };
  }

  /** Reads what {@link image} wrote, and yields after each group. */
  *read(reader: ByteReader): Generator<void, void> {
    for (let left = reader.varint(); left > 0; left--) {
      const group = this.#names.groupIn(reader.varint());
      mustHold(group >= 0, 'partition image: timers belong to no group');
      const phase = reader.u8();
      mustHold(phase <= PHASE_LEFT, 'partition image: timers have an unknown phase');
      this.#put(group, readTimers(reader), phase);
      yield;
    }
  }

  #record(row: number): Uint8Array | undefined {
    return this.#small.has(row) ? this.#small.view(row) : this.#large.get(row);
  }

  #put(group: GroupNumber, timers: readonly Timer[], phase: number): void {
    if (timers.length === 0) return;
    const row = this.#names.rowOf(group);
    invariant(row >= 0, 'only a group in memory can have timers');
    const writer = this.#writer;
    writer.reset();
    writeTimers(writer.u8(phase), timers);
    if (writer.length <= KEY_BYTES_MAX) this.#small.add(row, writer.bytes, 0, writer.length);
    else this.#large.set(row, writer.copy());
    this.#count(timers, phase, 1);
    this.hasSeenOrigin ||= timers.some(({ origin }) => origin !== undefined);
    if (phase === PHASE_LEFT) return;
    this.#dues.set(row, timers.find(isPending)?.due ?? NEVER);
    if (!timers.every(isPending)) this.withFired.add(group);
  }

  #count(timers: readonly Timer[], phase: number | undefined, sign: 1 | -1): void {
    this.#records += sign;
    if (phase === PHASE_LEFT) return;
    const pending = timers.filter(isPending);
    this.count += sign * pending.length;
    invariant(this.count >= 0, 'no more timers are removed than were added');
    this.bytes += sign * timerBytes(pending);
  }
}
