import { PagedMap, type ScratchFile, type ScratchPlace } from '@seriatim/storage';
import type { ListOutline } from './timer-list.ts';

/** A smaller record stays in memory, because its place in the file would save too little. */
const SPILLED_BYTES_MIN = 512;
/** The memory of a {@link SpilledRecord} with its place and its entry in the map. */
const RECORD_OBJECT_BYTES = 240;

/** Where large records of timers go. All partitions of a node share it. */
export interface TimerSpill {
  readonly file: Pick<ScratchFile, 'write' | 'read' | 'free'>;
  /** How many more bytes of large records may stay in memory. Negative while the disk is full. */
  allowanceBytes: number;
}

/** What a table knows of a record without reading it. */
export interface SpilledRecord extends Readonly<Pick<ListOutline, 'timers' | 'pending' | 'bytes'>> {
  readonly phase: number;
  readonly place: ScratchPlace;
  /** Number of the first snapshot that can have the record. */
  readonly since: number;
  /** The table counts as one. After the removal, each open snapshot with the record does. */
  users: number;
}

/** The records at one moment. Their space in the file is not reused before `close`. */
interface SpilledSnapshot {
  read(row: number): Uint8Array | undefined;
  close(): void;
}

/** The reader of an image may drop it at any time, without a word. */
const dropped = new FinalizationRegistry<() => void>((close) => close());

/** The records of one timer table that are in the scratch file, by row. */
export class SpilledRecords {
  readonly #spill: TimerSpill | undefined;
  #records = new PagedMap<SpilledRecord>();
  /** The open snapshots by number, each with its records that the table has removed. */
  readonly #snapshots = new Map<number, SpilledRecord[]>();
  #nextSnapshot = 0;
  /** This table's use of the allowance. */
  #keptBytes = 0;

  /** Without `spill`, all records stay in memory. */
  constructor(spill: TimerSpill | undefined) {
    this.#spill = spill;
  }

  get memoryBytes(): number {
    return this.#records.size * RECORD_OBJECT_BYTES;
  }

  get(row: number): SpilledRecord | undefined {
    return this.#records.get(row);
  }

  /** The bytes of a record, in memory of their own. */
  read(row: number): Uint8Array | undefined {
    return this.#read(this.#records.get(row));
  }

  /** Offers the first `length` bytes of `record`. False: the caller must keep them in memory. */
  offer(row: number, record: Uint8Array, length: number, list: ListOutline): boolean {
    const spill = this.#spill;
    if (spill === undefined || length < SPILLED_BYTES_MIN) return false;
    const place = length > spill.allowanceBytes ? spill.file.write(record.subarray(0, length)) : null;
    if (place === null) {
      this.#charge(length);
      return false;
    }
    const { timers, pending, bytes } = list;
    const phase = record[0] as number;
    this.#records.set(row, { timers, pending, bytes, phase, place, since: this.#nextSnapshot, users: 1 });
    return true;
  }

  /** The caller has removed a record that it kept in memory. */
  refund(length: number): void {
    if (length >= SPILLED_BYTES_MIN) this.#charge(-length);
  }

  delete(row: number): void {
    const record = this.#records.get(row);
    this.#records.delete(row);
    if (record !== undefined) this.#retire(record);
  }

  /** Gives back all of the table's space and allowance. */
  clear(): void {
    for (const [, record] of this.#records.entries()) this.#retire(record);
    this.#records = new PagedMap();
    this.#charge(-this.#keptBytes);
  }

  /** Null: there are no records. */
  snapshot(): SpilledSnapshot | null {
    if (this.#records.size === 0) return null;
    const records = this.#records.copy();
    const number = this.#nextSnapshot++;
    this.#snapshots.set(number, []);
    // A closure would keep `records` alive.
    const close = this.#close.bind(this, number);
    dropped.register(records, close);
    return { read: (row) => this.#read(records.get(row)), close };
  }

  #close(snapshot: number): void {
    for (const record of this.#snapshots.get(snapshot) ?? []) this.#release(record);
    this.#snapshots.delete(snapshot);
  }

  #read(record: SpilledRecord | undefined): Uint8Array | undefined {
    return record && this.#spill?.file.read(record.place);
  }

  #retire(record: SpilledRecord): void {
    for (const [number, removed] of this.#snapshots) {
      if (number < record.since) continue;
      removed.push(record);
      record.users++;
    }
    this.#release(record);
  }

  #release(record: SpilledRecord): void {
    if (--record.users === 0) this.#spill?.file.free(record.place);
  }

  #charge(bytes: number): void {
    if (this.#spill === undefined) return;
    this.#keptBytes += bytes;
    this.#spill.allowanceBytes -= bytes;
  }
}
