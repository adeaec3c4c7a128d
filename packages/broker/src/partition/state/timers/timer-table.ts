import { ByteReader, ByteWriter, DecodeError } from '@seriatim/bytes';
import { KEY_BYTES_MAX, KeySlab, PagedMap } from '@seriatim/storage';
import type { Timer } from '../../../contracts/timers.ts';
import { invariant } from '../../../runtime/invariant.ts';
import type { GroupNumber } from '../group-key.ts';
import type { GroupNames } from '../group-names.ts';
import { mustHold } from '../shard-fault.ts';
import { DueTree, NEVER } from './due-tree.ts';
import { type SpilledRecord, SpilledRecords, type TimerSpill } from './spilled-records.ts';
import { ListOutline, listWeight, NO_MESSAGE, readTimers, withChanges, writeTimers } from './timer-list.ts';

/** An append has changed the timers last, so the group's route leads here. */
export const PHASE_ACTIVE = 0;
/** A move has brought the timers. They must not fire before the move has changed the route. */
export const PHASE_ARRIVED = 1;
/** The group has moved away. The timers stay only for a seal that is repeated. */
export const PHASE_LEFT = 2;

/** What a record outside the slab costs besides its bytes. */
const LARGE_OBJECT_BYTES = 240;
/**
 * An empty table drops its arrays if it has stored one record for this many bytes of them. So a
 * single timer that comes and goes does not allocate them each time.
 */
const DROPPED_BYTES_PER_RECORD = 256;

/** Writes a copy of the table into an image, once, and yields after each group. */
export type TimerImage = (writer: ByteWriter) => Generator<void>;

/**
 * The timers of a partition. Each group with timers has one record, in the group's row: u8 phase,
 * and its list of timers. A change rewrites the record, which the limits of a group keep small.
 * Whether a record is in memory or in the scratch file is no part of the replicated state.
 */
export class TimerTable {
  /** The pending timers and their bytes, without those that have left. */
  count = 0;
  bytes = 0;
  /** The groups with a timer that has fired, without those that have left. */
  readonly withFired: Set<GroupNumber> = new Set();
  readonly #names: GroupNames;
  #small = new KeySlab();
  #large = new PagedMap<Uint8Array>();
  #largeBytes = 0;
  readonly #spilled: SpilledRecords;
  #dues = new DueTree();
  readonly #writer = new ByteWriter(256);
  readonly #reader = new ByteReader(NO_MESSAGE);
  readonly #stored = new ListOutline();
  readonly #change = new ListOutline();
  #records = 0;
  /** Records that were stored since the arrays were new. */
  #stores = 0;

  constructor(names: GroupNames, spill?: TimerSpill) {
    this.#names = names;
    this.#spilled = new SpilledRecords(spill);
  }

  /** Bytes held in memory. */
  get memoryBytes(): number {
    const large = this.#largeBytes + this.#large.size * LARGE_OBJECT_BYTES;
    return this.#small.memoryBytes + large + this.#spilled.memoryBytes + this.#dues.memoryBytes;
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
    return this.#open(group)?.u8() ?? this.#spilledOf(group)?.phase;
  }

  /** When the first pending timer of a group in memory is due; infinity: it has none. */
  dueOf(group: GroupNumber): number {
    return this.#dues.get(this.#names.rowOf(group));
  }

  /** The bytes of a group's list. */
  bytesOf(group: GroupNumber): number {
    return this.#open(group)?.remaining ?? this.#spilledOf(group)?.place.length ?? 0;
  }

  /** The {@link listWeight} of a group's record. */
  weightOf(group: GroupNumber): number {
    const record = this.#open(group);
    if (record === null) {
      const spilled = this.#spilledOf(group);
      return spilled === undefined ? 0 : listWeight(spilled.timers, spilled.place.length);
    }
    const bytes = record.remaining;
    record.advance(1);
    return listWeight(record.varint(), bytes);
  }

  /** A copy of the group's timers, pending and fired. */
  of(group: GroupNumber): readonly Timer[] {
    const record = this.#open(group);
    if (record === null) {
      const spilled = this.#spilled.read(this.#names.rowOf(group));
      return spilled === undefined ? [] : readTimers(new ByteReader(spilled, 1));
    }
    const copy = Buffer.allocUnsafe(record.remaining);
    copy.set(record.view(record.remaining));
    return readTimers(new ByteReader(copy, 1));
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

  /** Applies the list of changes at the reader's position. */
  change(group: GroupNumber, changes: ByteReader): void {
    const { bytes, position } = changes;
    const change = this.#change.read(changes);
    if (!this.#replacesAll(group, change, bytes)) {
      changes.position = position;
      this.set(group, withChanges(this.of(group), readTimers(changes)), PHASE_ACTIVE);
      return;
    }
    // Most groups have one timer. The change is then the new list, byte for byte.
    this.#remove(group);
    if (change.firstDue === 0) {
      this.#shrink();
      return;
    }
    this.#writer.reset();
    this.#writer.u8(PHASE_ACTIVE).raw(bytes, position, changes.position);
    this.#store(group, change, PHASE_ACTIVE);
  }

  set(group: GroupNumber, timers: readonly Timer[], phase: number): void {
    this.#remove(group);
    this.#put(group, timers, phase);
    this.#shrink();
  }

  /** Removes and returns all timers of a group. */
  take(group: GroupNumber): readonly Timer[] {
    const timers = this.of(group);
    this.#remove(group);
    this.#shrink();
    return timers;
  }

  /** Removes all timers. Call it before you drop a table, because it shares the scratch file. */
  clear(): void {
    this.#spilled.clear();
    this.#small = new KeySlab();
    this.#large = new PagedMap();
    this.#dues = new DueTree();
    this.withFired.clear();
    this.#largeBytes = 0;
    this.#records = 0;
    this.#stores = 0;
    this.count = 0;
    this.bytes = 0;
  }

  /** Null: the table is empty. The layout is v records, each (v row, the record). */
  image(): TimerImage | null {
    if (this.#records === 0) return null;
    const small = this.#small.snapshot();
    const large = this.#large.copy();
    const spilled = this.#spilled.snapshot();
    const records = this.#records;
    return function* (writer) {
      writer.varint(records);
      try {
        for (let row = 0, left = records; left > 0; row++) {
          const record = small.has(row) ? small.view(row) : (large.get(row) ?? spilled?.read(row));
          if (record === undefined) continue;
          writer.varint(row).raw(record);
          left--;
          yield;
        }
      } finally {
        spilled?.close();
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
      this.#readList(group, reader, phase);
      yield;
    }
  }

  #readList(group: GroupNumber, reader: ByteReader, phase: number): void {
    const { bytes, position, end } = reader;
    const list = this.#reader;
    list.open(bytes, position, end);
    try {
      this.#change.read(list);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      // The list goes on in the image's next chunk, which only `reader` can load.
      this.#put(group, readTimers(reader), phase);
      return;
    }
    reader.position = list.position;
    this.#writer.reset();
    this.#writer.u8(phase).raw(bytes, position, list.position);
    if (this.#change.timers > 0) this.#store(group, this.#change, phase);
  }

  #shrink(): void {
    if (this.#records > 0 || this.#stores === 0) return;
    if (this.#stores * DROPPED_BYTES_PER_RECORD >= this.memoryBytes) this.clear();
  }

  #spilledOf(group: GroupNumber): SpilledRecord | undefined {
    return this.#spilled.get(this.#names.rowOf(group));
  }

  /** A reader at the start of a group's record, valid until the next call. Null: not in memory. */
  #open(group: GroupNumber): ByteReader | null {
    const row = this.#names.rowOf(group);
    if (this.#small.has(row)) {
      this.#small.open(row, this.#reader);
      return this.#reader;
    }
    const large = this.#large.get(row);
    if (large === undefined) return null;
    this.#reader.open(large);
    return this.#reader;
  }

  /** True if a change concerns the only timer of a group, or the group has none. */
  #replacesAll(group: GroupNumber, change: ListOutline, bytes: Uint8Array): boolean {
    if (change.timers !== 1 || change.pending !== 1) return false;
    const record = this.#open(group);
    if (record === null) return this.#spilledOf(group) === undefined;
    record.advance(1);
    return change.isSameTimer(bytes, this.#stored.read(record), record.bytes);
  }

  #put(group: GroupNumber, timers: readonly Timer[], phase: number): void {
    if (timers.length === 0) return;
    const writer = this.#writer;
    writer.reset();
    writeTimers(writer.u8(phase), timers);
    this.#reader.open(writer.bytes, 1, writer.length);
    this.#store(group, this.#stored.read(this.#reader), phase);
  }

  /** Stores the record that the writer holds. */
  #store(group: GroupNumber, list: ListOutline, phase: number): void {
    const row = this.#names.rowOf(group);
    invariant(row >= 0, 'only a group in memory can have timers');
    if (!this.#spilled.offer(row, this.#writer.bytes, this.#writer.length, list)) this.#keep(row);
    this.#stores++;
    this.#count(list, phase, 1);
    if (phase === PHASE_LEFT) return;
    this.#dues.set(row, list.firstDue);
    if (list.pending < list.timers) this.withFired.add(group);
  }

  /** Puts the record that the writer holds into memory. */
  #keep(row: number): void {
    const writer = this.#writer;
    if (writer.length <= KEY_BYTES_MAX) {
      this.#small.add(row, writer.bytes, 0, writer.length);
      return;
    }
    this.#large.set(row, writer.copy());
    this.#largeBytes += writer.length;
  }

  #remove(group: GroupNumber): void {
    const record = this.#open(group);
    const row = this.#names.rowOf(group);
    if (record === null) {
      const spilled = this.#spilled.get(row);
      if (spilled === undefined) return;
      this.#count(spilled, spilled.phase, -1);
      this.#spilled.delete(row);
    } else this.#removeKept(row, record);
    this.#dues.set(row, NEVER);
    this.withFired.delete(group);
  }

  #removeKept(row: number, record: ByteReader): void {
    const length = record.remaining;
    const phase = record.u8();
    this.#count(this.#stored.read(record), phase, -1);
    this.#spilled.refund(length);
    if (this.#small.has(row)) {
      this.#small.remove(row);
      return;
    }
    this.#large.delete(row);
    this.#largeBytes -= length;
  }

  #count({ pending, bytes }: Pick<ListOutline, 'pending' | 'bytes'>, phase: number, sign: 1 | -1): void {
    this.#records += sign;
    if (phase === PHASE_LEFT) return;
    this.count += sign * pending;
    invariant(this.count >= 0, 'no more timers are removed than were added');
    this.bytes += sign * bytes;
  }
}
