import { crc32, DecodeError } from '@seriatim/bytes';
import { RefusalError } from '@seriatim/protocol';
import { type IndexChange, StorageError } from '@seriatim/storage';
import { pause, Waiters } from '../../runtime/deadline.ts';
import { SIZES } from '../../runtime/sizes.ts';
import { timeSlices } from '../../runtime/time-slices.ts';
import type { PartitionContext } from '../state/partition-context.ts';
import type { SleepCommand } from '../state/sleep-record.ts';
import { bucketPrefix, type IndexKey, IndexTable, NAME_BUCKETS, readBucket } from './index-table.ts';
import type { NameFilter, NameFilters } from './name-filter.ts';

/** A table is stored when it has this many records, or the configured number of commands. */
const TABLE_RECORDS_MAX = 65_536;
/** Many partitions get smaller tables, so that a topic has about this many records in memory. */
const OPEN_RECORDS_MAX = 1_500_000;
/** A stored table keeps 8 KiB of checksums in memory, which its records share. */
const TABLE_RECORDS_MIN = 8_192;
/** The filter is renewed when it has this many times as many names as the tables have records. */
const SURPLUS_FACTOR = 1.25;
/** Look-ups wait this long for a build that has just begun. Later, another replica is quicker. */
const BUILD_WAIT_MILLISECONDS = 250;
/** Pause before a sleep command that can't be read is tried again. */
const RETRY_MILLISECONDS = 500;
/** A build waits while this many tables can't be stored, as on a full disk. */
const UNSTORED_TABLES_MAX = 16;
const NO_BYTES = new Uint8Array(0);

export interface SleepIndexOptions
  extends Pick<PartitionContext, 'clock' | 'config' | 'indexStore' | 'partitionCount' | 'state' | 'topic'> {
  readonly shardId: number;
  readonly nameFilters: NameFilters;
  /** Reads a sleep command; null: retention has removed it. Rejects with a RefusalError. */
  readonly readCommand: (index: number) => Promise<SleepCommand | null>;
}

/**
 * Says which sleep commands of a partition may have a group's record. Its tables cover all these
 * commands without a gap, and it checks each value that it reads. So it never misses a record.
 * It serves until the store is discarded or an image replaces the state.
 */
export class SleepIndex {
  readonly #options: SleepIndexOptions;
  readonly #generation: number;
  readonly #begunAt: number;
  readonly #built = new Waiters();
  /** Takes the commands that are applied from now on. */
  #newest = new IndexTable();
  #older: IndexTable[] = [];
  /** Counts the tables whose pointers have left memory. */
  #storedTables = 0;
  #storing: Promise<void> = Promise.resolve();
  /** Has the names of all tables, once the index is built. */
  readonly #filter: NameFilter;
  #isRenewing = false;
  #phase: 'building' | 'built' | 'ended' = 'building';
  /** Why the build can't read its next command. */
  #hindrance: RefusalError | null = null;

  /** Begins to cover the sleep commands up to the index `last`. */
  constructor(options: SleepIndexOptions, last: number) {
    this.#options = options;
    this.#generation = options.indexStore.generation;
    this.#begunAt = options.clock.now();
    this.#filter = options.nameFilters.open(options.topic, 'asleep');
    if (last === 0) this.#phase = 'built';
    // The command at `last` can be read only after the current entries are applied.
    else options.clock.soon(() => void this.#build(last));
  }

  get hasEnded(): boolean {
    return this.#phase === 'ended' || this.#generation !== this.#options.indexStore.generation;
  }

  end(): void {
    this.#phase = 'ended';
    this.#filter.close();
  }

  /** Call it with each later sleep command. */
  add(command: SleepCommand): void {
    this.#newest.add(command, this.#filter);
    if (!this.#isFull(this.#newest)) return;
    void this.#complete(this.#newest);
    this.#newest = new IndexTable();
  }

  /** Drops the tables whose commands retention has removed. */
  trim(): void {
    const { shardId, state } = this.#options;
    const removed = this.#older.filter(({ last }) => last < state.firstIndex);
    this.#older = this.#older.filter(({ last }) => last >= state.firstIndex);
    this.#storing = this.#storing.then(async () => {
      for (const table of removed) await this.#write(table.removal(shardId));
    });
    if (removed.length > 0) void this.#renewFilter();
  }

  /** The positions of the names that some command may have. It reads nothing. */
  candidates(keys: readonly IndexKey[]): readonly number[] {
    return this.#phase === 'built' ? this.#filter.candidates(keys) : [...keys.keys()];
  }

  /**
   * For each key, the log indexes of the commands that may have its record. Commands that are added
   * meanwhile may be missing. Rejects with NOT_READY while the index is being built.
   */
  async pointers(keys: readonly IndexKey[]): Promise<readonly (readonly number[])[]> {
    const { clock } = this.#options;
    const isOver = (): true | undefined => this.#phase !== 'building' || undefined;
    await this.#built.until(clock, this.#begunAt + BUILD_WAIT_MILLISECONDS, isOver, () => this.#notReady());
    const wanted = new Map<number, Map<number, number[]>>();
    if (this.hasEnded) throw this.#notReady();
    for (const { bucket, key } of keys) {
      // The keys may be from before the filter was complete.
      if (bucket < NAME_BUCKETS && !this.#filter.mayHave(bucket, key)) continue;
      wanted.set(bucket, (wanted.get(bucket) ?? new Map()).set(key, []));
    }
    const slices = timeSlices(clock, 'records');
    for (const left = [...wanted]; left.length > 0; ) {
      if (slices.over) await slices.next();
      await this.#search(left.splice(-SIZES.sleepIndexBuckets)).catch((error: unknown) => {
        this.#failed(error);
        throw this.#notReady();
      });
    }
    return keys.map(({ bucket, key }) => wanted.get(bucket)?.get(key) ?? []);
  }

  /** Reads buckets, and adds their indexes to the lists of the wanted keys. */
  async #search(wanted: readonly (readonly [number, ReadonlyMap<number, number[]>])[]): Promise<void> {
    const { indexStore, shardId } = this.#options;
    const prefixes = wanted.map(([bucket]) => bucketPrefix(shardId, bucket));
    let values: readonly Uint8Array[] = [];
    // A table that is stored during the read is neither in the result nor in memory.
    // Without stored tables, nothing is read.
    for (let covered = 0; covered !== this.#storedTables && prefixes.length > 0; ) {
      covered = this.#storedTables;
      values = await indexStore.read(prefixes);
    }
    if (this.hasEnded) throw this.#notReady();
    for (const [at, [bucket, found]] of wanted.entries()) {
      const stored = readBucket(values[at] ?? NO_BYTES);
      for (const table of [...this.#older, this.#newest]) table.collect(bucket, stored, found);
    }
  }

  /** Walks the chain of sleep commands backwards. It jumps over each table that the store has. */
  async #build(last: number): Promise<void> {
    this.#filter.expect(this.#options.state.sleep.count);
    const heads = await this.#heads();
    let table = new IndexTable();
    for (let command = await this.#read(last); command !== null; ) {
      const head = heads.get(command.index);
      const isStored =
        head !== undefined && head.commandChecksum === crc32(command.data) && (await this.#addNames(head));
      if (isStored) {
        this.#older.push(head);
        this.#storedTables++;
      } else {
        table.add(command, this.#filter);
      }
      if (isStored || this.#isFull(table)) {
        await this.#complete(table);
        while (this.#unstored.length >= UNSTORED_TABLES_MAX && !this.hasEnded)
          await pause(this.#options.clock, RETRY_MILLISECONDS);
        table = new IndexTable();
      }
      command = await this.#read(isStored ? head.previous : command.previous);
    }
    this.#filter.expect(0);
    void this.#complete(table);
    this.#phase = this.hasEnded ? 'ended' : 'built';
    this.#built.wake();
    for (const head of heads.values()) {
      const isUsed = this.#older.some((one) => one.last === head.last);
      if (!isUsed) await this.#write(head.removal(this.#options.shardId));
    }
  }

  /** Adds a table's names to the filter. False: the store does not have them. */
  async #addNames(table: IndexTable): Promise<boolean> {
    const { clock, indexStore, shardId } = this.#options;
    const slices = timeSlices(clock, 'records');
    if (slices.over) await slices.next();
    if (!table.isStored) {
      table.addNames(this.#filter);
      return true;
    }
    try {
      const [bytes = NO_BYTES] = await indexStore.read([table.namesKey(shardId)]);
      if (slices.over) await slices.next();
      return table.addStoredNames(this.#filter, bytes);
    } catch (error) {
      this.#failed(error);
      return false;
    }
  }

  /** Drops the names of removed tables from the filter, if it has many of them. */
  async #renewFilter(): Promise<void> {
    const tables = [...this.#older, this.#newest];
    const records = tables.reduce((sum, table) => sum + table.records, 0);
    if (this.#phase !== 'built' || this.#isRenewing || this.#filter.size <= SURPLUS_FACTOR * records) return;
    this.#isRenewing = true;
    await this.#filter.renew(async () => {
      for (const table of tables) {
        if (this.hasEnded) return false;
        if ((await this.#addNames(table)) || !this.#older.includes(table)) continue;
        this.#failed(new DecodeError(`the names of table ${table.last} can't be read`));
        return false;
      }
      return true;
    });
    this.#isRenewing = false;
  }

  /** The stored tables by their last index. None if they can't be read. */
  async #heads(): Promise<ReadonlyMap<number, IndexTable>> {
    const { indexStore, shardId } = this.#options;
    try {
      const [bytes = NO_BYTES] = await indexStore.read([bucketPrefix(shardId, 'head')]);
      return new Map(IndexTable.readHeads(bytes).map((table) => [table.last, table]));
    } catch (error) {
      this.#failed(error);
      return new Map();
    }
  }

  /** Tries until it has the command. Null: the chain or this index has ended. */
  async #read(index: number): Promise<SleepCommand | null> {
    while (index > 0 && !this.hasEnded) {
      try {
        const command = await this.#options.readCommand(index);
        this.#options.clock.work?.begin('sleep');
        this.#hindrance = null;
        return command;
      } catch (error) {
        if (!(error instanceof RefusalError)) throw error;
        this.#hindrance = error;
        await pause(this.#options.clock, RETRY_MILLISECONDS);
      }
    }
    return null;
  }

  #isFull({ commands, records }: IndexTable): boolean {
    const { config, partitionCount } = this.#options;
    const share = Math.max(TABLE_RECORDS_MIN, OPEN_RECORDS_MAX / partitionCount());
    return records >= Math.min(TABLE_RECORDS_MAX, share) || commands >= config.indexTableCommandsMax;
  }

  #complete(table: IndexTable): Promise<void> {
    if (table.commands === 0) return this.#storing;
    this.#older.push(table);
    return this.store();
  }

  get #unstored(): IndexTable[] {
    return this.#older.filter(({ isStored }) => !isStored);
  }

  /** Stores the complete tables. If that fails, they stay in memory until the next call. */
  store(): Promise<void> {
    this.#storing = this.#storing.then(async () => {
      const { clock, shardId } = this.#options;
      for (const table of this.#unstored) {
        const slices = timeSlices(clock, this.#phase === 'building' ? 'records' : 'background');
        if (!(await this.#write(await table.encode(shardId, slices)))) return;
        table.stored();
        this.#storedTables++;
      }
    });
    return this.#storing;
  }

  async #write(changes: readonly IndexChange[]): Promise<boolean> {
    if (this.hasEnded) return false;
    try {
      await this.#options.indexStore.write(changes);
      return true;
    } catch (error) {
      this.#failed(error);
      return false;
    }
  }

  /** Discards the store if it gave wrong bytes. Throws errors that are not about the store. */
  #failed(error: unknown): void {
    if (error instanceof StorageError) return;
    if (!(error instanceof DecodeError)) throw error;
    if (!this.hasEnded) this.#options.indexStore.discard(`shard ${this.#options.shardId}: ${error.message}`);
  }

  #notReady(): RefusalError {
    if (this.#hindrance === null)
      return new RefusalError('NOT_READY', 'the index of sleeping groups is being built; try again');
    const { code, message } = this.#hindrance;
    return new RefusalError(code, `the records of sleeping groups can't be read: ${message}`);
  }
}
