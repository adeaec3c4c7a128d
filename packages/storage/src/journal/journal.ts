import { join } from 'node:path/posix';
import { PartsWriter } from '@seriatim/bytes';
import type { Clock, ShardId, ShardWrite } from '@seriatim/multiraft';
import type { Entry, Index } from '@seriatim/raft';
import { unlinkIfThere, withFile } from '../files/file-operations.ts';
import type { FileSystem } from '../files/ports.ts';
import type { StorageConfig } from '../runtime/config.ts';
import { type Extract, Extracts, type StoppedShards } from './extracts.ts';
import {
  closeJournalFile,
  createJournalFile,
  type JournalFileExtent,
  type WritableJournalFile,
} from './journal-file.ts';
import { encodeFrame, FRAME_ALIGNMENT, frameBytes, type JournalShardState } from './journal-format.ts';
import { JournalLedger, noteExtents } from './journal-ledger.ts';
import { type JournalLimits, journalLimits } from './journal-limits.ts';
import { journalFileName } from './journal-scan.ts';
import type { MissedReset } from './missed-reset.ts';
import { SPARE_SUFFIX, SpareFiles } from './spare-files.ts';

/** A start waits until its first file is filled with zeros, so that file is small. */
const START_FILE_BYTES_MAX = 4 * 1024 * 1024;
/**
 * A file is at most this many times as large as the one before. So its zeros have the same head
 * start as those of a full-sized file, which is made while half a file is still free.
 */
const FILE_GROWTH = 2;

/** Options of a journal that continues after a replay. */
export interface JournalOptions {
  /** Their owner closes the files that a failure leaves open. */
  readonly files: FileSystem;
  readonly directory: string;
  readonly clock: Clock;
  readonly config: StorageConfig;
  /** Name of the journal, as in the identity file. */
  readonly journal: number;
  /** Returns a random salt for a new file. */
  readonly salt: () => number;
  /** Whether released files may be reused. */
  readonly mayReuse: () => boolean;
  readonly onFault: (error: Error) => void;
  readonly onSync?: ((milliseconds: number) => void) | undefined;
  readonly pause?: (() => Promise<void> | null) | undefined;
  readonly shards: ReadonlyMap<ShardId, JournalShardState>;
  readonly extents: readonly JournalFileExtent[];
  readonly extracts?: readonly Extract[] | null;
  readonly nextFrame: number;
  readonly nextFile: number;
  readonly resets: readonly MissedReset[];
  /** Called when a new file is in use. */
  readonly onFile: () => void;
}

/** Figures for metrics and tests. */
export interface JournalStatistics {
  readonly flushes: number;
  readonly bytes: number;
  readonly files: number;
  /** How many files were made from spare files. */
  readonly reusedFiles: number;
  /** Bytes of the released files that wait for reuse. */
  readonly spareBytes: number;
  /** Milliseconds that the last flush took, write and sync. */
  readonly lastFlushMilliseconds: number;
}

/**
 * The journal of a node: one sequence of files for all its shards. New writes gather in memory
 * during a flush. Each flush is one frame and one durable write. Frame N+1 is written only
 * after frame N is durable.
 *
 * Large entries are not copied. The journal never retries: it stops at the first failure.
 */
export class Journal {
  readonly #options: JournalOptions;
  readonly #ledger: JournalLedger;
  readonly #extents: JournalFileExtent[];
  readonly #spares: SpareFiles;
  readonly #extracts: Extracts;
  #limits: JournalLimits;
  #current: WritableJournalFile | null = null;
  #coming: Promise<WritableJournalFile> | null = null;
  #releasing: Promise<number> = Promise.resolve(0);
  #nextFrame: number;
  #nextFile: number;
  readonly #filling = new PartsWriter();
  #waiting: (() => void)[] = [];
  #state: 'idle' | 'scheduled' | 'flushing' | 'failed' | 'closed' = 'idle';
  #cancelProof: (() => void) | null = null;
  #idleWaiters: (() => void)[] = [];
  #flushes = 0;
  #reusedFiles = 0;
  #flushedAt = 0;
  #bytes = 0;
  #lastFlushMilliseconds = 0;

  constructor(options: JournalOptions) {
    this.#options = options;
    this.#limits = journalLimits(options.config, Number.POSITIVE_INFINITY);
    this.#spares = new SpareFiles(options.files, options.directory);
    this.#extents = options.extents.map((extent) => ({ ...extent }));
    this.#extracts = new Extracts(options.files, options.directory, options.extracts ?? []);
    this.#nextFrame = options.nextFrame;
    this.#nextFile = options.nextFile;
    this.#ledger = new JournalLedger(options.shards);
    for (const { shard, entries, commit, ...reset } of options.resets) {
      this.#ledger.encodeReset(this.#filling, shard, reset);
      this.#ledger.encodeEntries(this.#filling, shard, entries);
      this.#ledger.encodeCommit(this.#filling, shard, commit);
    }
  }

  /**
   * Begins a new file with the state of every shard, and truncates the unused end of the previous
   * file.
   */
  async start(): Promise<void> {
    this.#state = 'flushing';
    await this.#guard(() => this.#syncLast());
    // A crash may have left extracts that don't count.
    if (this.#options.extracts) await this.#saveExtracts(() => 0 as Index);
    await this.#flush(true);
  }

  statistics(): JournalStatistics {
    return {
      flushes: this.#flushes,
      bytes: this.#bytes,
      files: this.#extents.length,
      reusedFiles: this.#reusedFiles,
      spareBytes: this.#spares.bytes,
      lastFlushMilliseconds: this.#lastFlushMilliseconds,
    };
  }

  /** Sets new limits, and removes the spare files that exceed them. */
  limitTo(limits: JournalLimits): void {
    this.#limits = limits;
    void this.#guard(() => this.#spares.shrinkTo(this.#spareBytesMax()));
  }

  /** Bytes of all files in use. The newest file takes more space on disk. */
  get fileBytes(): number {
    return this.#extents.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** They don't count for the limits. */
  get extracts(): readonly Extract[] {
    return this.#extracts.all;
  }

  /**
   * Shards that still need the oldest file: it has entries above `coveredTo`, the index of their
   * image. Returns none if the oldest file is also the newest.
   */
  holdsOldest(coveredTo: (shard: ShardId) => Index): readonly ShardId[] {
    const oldest = this.#extents[0];
    if (oldest === undefined || this.#extents.length < 2) return [];
    return [...oldest.highest]
      .filter(([shard, highest]) => highest > coveredTo(shard))
      .map(([shard]) => shard);
  }

  /**
   * Adds a shard's write to the next frame. `durable` is called when this write and all earlier
   * ones are on disk. These calls keep the order of the writes.
   */
  write(write: ShardWrite, durable: () => void): void {
    this.#ledger.encodeWrite(this.#filling, write);
    this.#enqueue(durable);
  }

  /** Notes a shard's commit index. It is written with the next flush, but does not start one. */
  noteCommit(shard: ShardId, index: Index): void {
    this.#ledger.encodeCommit(this.#filling, shard, index);
  }

  /** Records that a shard is no longer on this node. */
  removeShard(shard: ShardId): Promise<void> {
    if (!this.#ledger.has(shard)) return Promise.resolve();
    this.#ledger.encodeRemoved(this.#filling, shard);
    return new Promise((resolve) => this.#enqueue(resolve));
  }

  /**
   * Copies entries from old files into the next frame, so that the old files can be removed.
   * `entries` must reach to the end of the log.
   */
  copyForward(shard: ShardId, entries: readonly Entry[], durable: () => void): void {
    if (entries.length === 0 || !this.#ledger.has(shard)) return;
    this.#ledger.encodeEntries(this.#filling, shard, entries);
    this.#enqueue(durable);
  }

  /**
   * Releases the oldest files that no shard needs: all their entries are at or below `coveredTo`.
   * Each becomes a spare file, or is removed. Resolves with the number of released files.
   * A journal above its limit also releases the files that only `stopped` shards need.
   */
  release(coveredTo: (shard: ShardId) => Index, stopped?: StoppedShards): Promise<number> {
    // One at a time, so that a crash leaves no gap between the files.
    this.#releasing = this.#releasing.then(() => this.#release(coveredTo, stopped));
    return this.#releasing;
  }

  async #release(coveredTo: (shard: ShardId) => Index, stopped?: StoppedShards): Promise<number> {
    let released = 0;
    while (this.#extents.length > 1 && !this.#isOver()) {
      const oldest = this.#extents[0] as JournalFileExtent;
      const holders = this.holdsOldest(coveredTo);
      const isExtracted = stopped !== undefined && this.#mayExtract(oldest, holders, stopped);
      if (isExtracted) await this.#guard(() => this.#extracts.takeFrom(oldest, holders, stopped));
      const isFree = (isExtracted ? this.holdsOldest(coveredTo) : holders).length === 0;
      if (isFree) this.#extents.shift();
      if (isExtracted || (isFree && this.extracts.length > 0)) await this.#saveExtracts(coveredTo);
      if (!isFree) break;
      await this.#guard(() => this.#spares.add(oldest, this.#spareBytesMax()));
      released++;
    }
    if (released > 0) await this.#guard(() => this.#options.files.syncDirectory(this.#options.directory));
    if (this.#extracts.hasUnneeded(coveredTo)) await this.#saveExtracts(coveredTo);
    return released;
  }

  #mayExtract({ bytes }: JournalFileExtent, holders: readonly ShardId[], stopped: StoppedShards): boolean {
    if (holders.length === 0 || this.fileBytes <= this.#limits.totalBytes) return false;
    return holders.every((shard) => stopped.has(shard)) && stopped.claimSpace(bytes);
  }

  #saveExtracts(coveredTo: (shard: ShardId) => Index): Promise<void> {
    return this.#guard(() => this.#extracts.save(this.#extents[0]?.file ?? this.#nextFile, coveredTo));
  }

  #spareBytesMax(): number {
    return this.#options.mayReuse() ? Math.max(0, this.#limits.withSparesBytes - this.fileBytes) : 0;
  }

  /**
   * Removes the spare files, waits for the running flush, writes an empty frame that proves the
   * last one, and closes the file. Resolves with the number of the last frame, or null if the
   * journal has failed.
   */
  async close(): Promise<number | null> {
    await this.#guard(() => this.#spares.shrinkTo(0));
    await this.#settled();
    await this.#prove();
    await this.#settled();
    this.#cancelProof?.();
    const failed = this.#state === 'failed';
    this.#state = failed ? 'failed' : 'closed';
    // No extract may change after the directory is unlocked.
    await this.#releasing;
    const coming = await this.#coming?.catch(() => null);
    for (const file of [this.#current, coming]) {
      if (file) await (failed ? closeJournalFile(file).catch(() => {}) : closeJournalFile(file));
    }
    return failed ? null : this.#nextFrame - 1;
  }

  async #settled(): Promise<void> {
    while (this.#state === 'flushing' || this.#state === 'scheduled') {
      await new Promise<void>((resolve) => this.#idleWaiters.push(resolve));
    }
  }

  #enqueue(durable: () => void): void {
    if (this.#isOver()) return;
    this.#waiting.push(durable);
    // Before the start there is no file. The first flush then takes the write.
    if (this.#state !== 'idle' || this.#current === null) return;
    this.#state = 'scheduled';
    // The caller adds the writes of all shards in one step, so the flush needs no timer.
    void Promise.resolve().then(() => this.#flush(false));
  }

  #isOver(): boolean {
    return this.#state === 'failed' || this.#state === 'closed';
  }

  async #flush(newFile: boolean): Promise<void> {
    if (this.#isOver()) return;
    this.#state = 'flushing';
    try {
      await this.#flushOnce(newFile);
      while (this.#waiting.length > 0 && !this.#isOver()) await this.#flushOnce(false);
    } catch (error) {
      this.#fail(error);
    }
    if (!this.#isOver()) {
      this.#state = 'idle';
      if (this.#cancelProof === null) this.#proveWhenQuiet();
    }
    for (const resolve of this.#idleWaiters.splice(0)) resolve();
  }

  /** One timer serves many flushes, because setting it again for each would cost more. */
  #proveWhenQuiet(): void {
    const { clock, config } = this.#options;
    const flushedAt = this.#flushedAt;
    this.#cancelProof = clock.after(Math.max(0, flushedAt + config.quietMilliseconds - clock.now()), () => {
      this.#cancelProof = null;
      if (this.#flushedAt === flushedAt) void this.#prove();
      else this.#proveWhenQuiet();
    });
  }

  /** Takes the gathered writes synchronously, then makes them durable. */
  async #flushOnce(newFile: boolean): Promise<void> {
    const frame = this.#filling;
    const waiting = this.#waiting;
    const touched = this.#ledger.takeTouched();
    const before = this.#current;
    const switching = newFile || before === null || this.#isFull(before, frame.totalBytes);
    if (switching) this.#ledger.encodeShards(frame);
    const bytes = frameBytes(frame.totalBytes);
    const body = frame.take();
    this.#waiting = [];
    const file = switching ? await this.#takeFile() : before;
    const started = this.#options.clock.now();
    const number = this.#nextFrame++;
    const parts = encodeFrame(body, number, file.salt);
    await file.durable.write(file.extent.bytes, parts);
    this.#flushedAt = this.#options.clock.now();
    this.#lastFlushMilliseconds = this.#flushedAt - started;
    this.#options.onSync?.(this.#lastFlushMilliseconds);
    this.#flushes++;
    this.#bytes += bytes;
    file.extent.bytes += bytes;
    // Only now may the earlier files go, because this one has the state of every shard.
    if (switching) this.#extents.push(file.extent);
    noteExtents(this.#extents, file.extent, touched);
    this.#extracts.forget(touched);
    const pause = this.#options.pause?.();
    if (pause) await pause;
    if (switching) await this.#trimBefore(before);
    this.#prepareAhead(file);
    if (switching) this.#options.onFile();
    for (const durable of waiting) durable();
  }

  /**
   * Whether a frame does not fit into a file. The last sector stays free. So truncation makes a
   * file shorter, which tells the replay that a later file exists. The exception is a file that a
   * single large frame has filled.
   */
  #isFull(file: WritableJournalFile, bodyBytes: number): boolean {
    const end = file.extent.bytes + frameBytes(bodyBytes);
    return end + FRAME_ALIGNMENT > Math.min(file.bytes, this.#limits.fileBytes);
  }

  async #takeFile(): Promise<WritableJournalFile> {
    const file = await (this.#coming ?? this.#create());
    this.#coming = null;
    this.#current = file;
    return file;
  }

  async #create(): Promise<WritableJournalFile> {
    const { files, directory, journal, salt } = this.#options;
    const bytesMax = this.#current === null ? START_FILE_BYTES_MAX : FILE_GROWTH * this.#current.bytes;
    const bytes = Math.min(this.#limits.fileBytes, bytesMax);
    const head = { file: this.#nextFile++, journal, bytes };
    const reused = await this.#spares.reuse(head);
    if (reused !== null) this.#reusedFiles++;
    return reused ?? createJournalFile(files, directory, { ...head, salt: salt(), isReused: false });
  }

  /** Makes the next file while this one fills, so that no flush waits for it. */
  #prepareAhead(file: WritableJournalFile): void {
    const { fileBytes } = this.#limits;
    const freeBytes = Math.min(file.bytes, fileBytes) - file.extent.bytes;
    if (this.#coming !== null || freeBytes * 2 > fileBytes) return;
    const coming = this.#create();
    coming.catch((error: unknown) => this.#fail(error));
    this.#coming = coming;
  }

  /**
   * If the previous process was killed, the replay may have read frames that were only in the
   * system's memory. Sync them before anything depends on them. Otherwise a power loss could still
   * remove them.
   */
  async #syncLast(): Promise<void> {
    const last = this.#extents.at(-1);
    if (last === undefined) return;
    const { files, directory } = this.#options;
    const handle = await files.open(join(directory, journalFileName(last.file)), 'readWrite');
    await withFile(handle, (file) => file.sync());
  }

  /**
   * Truncates the previous file. The new file must be durable. A file that may be reused loses only
   * its last sector, because its next use would have to fill the rest with zeros again.
   */
  async #trimBefore(before: WritableJournalFile | null): Promise<void> {
    if (before !== null) {
      const { extent, bytes } = before;
      if (this.#spareBytesMax() > 0) extent.bytes = Math.max(extent.bytes, bytes - FRAME_ALIGNMENT);
      await before.handle.truncate(extent.bytes);
      await closeJournalFile(before);
      return;
    }
    const last = this.#extents[this.#extents.length - 2];
    if (last === undefined) return;
    const { files, directory } = this.#options;
    const handle = await files.open(join(directory, journalFileName(last.file)), 'readWrite');
    await withFile(handle, (file) => file.truncate(last.bytes));
  }

  /**
   * Writes an empty frame after the last one, in a quiet moment or at an orderly stop. It proves
   * that the last frame was complete, so later damage to that frame is not taken for a torn write.
   * The empty frame is not synced, and nothing depends on it: the next frame takes its place and
   * number.
   */
  async #prove(): Promise<void> {
    const file = this.#current;
    if (this.#state !== 'idle' || file === null) return;
    this.#state = 'flushing';
    const parts = encodeFrame([], this.#nextFrame, file.salt);
    await this.#guard(() => file.handle.write(file.extent.bytes, parts));
    if (this.#isOver()) return;
    this.#state = 'idle';
    if (this.#waiting.length > 0) void this.#flush(false);
    else for (const resolve of this.#idleWaiters.splice(0)) resolve();
  }

  async #guard(run: () => Promise<void>): Promise<void> {
    if (this.#isOver()) return;
    try {
      await run();
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    if (this.#isOver()) return;
    this.#state = 'failed';
    this.#cancelProof?.();
    for (const resolve of this.#idleWaiters.splice(0)) resolve();
    this.#options.onFault(error instanceof Error ? error : new Error(String(error)));
  }
}

/**
 * Removes spare files, and journal files without a readable frame: those were created ahead, or
 * their first frame is torn.
 */
export async function removeLeftover(
  files: FileSystem,
  directory: string,
  leftover: readonly number[],
): Promise<void> {
  for (const name of await files.list(directory)) {
    if (name.endsWith('.new') || name.endsWith(SPARE_SUFFIX))
      await unlinkIfThere(files, join(directory, name));
  }
  for (const file of leftover) await unlinkIfThere(files, join(directory, journalFileName(file)));
  await files.syncDirectory(directory);
}
