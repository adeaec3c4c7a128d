import { PartsWriter } from '@seriatim/bytes';
import { type Clock, type EntryDescription, type LogPosition, META_SHARD } from '@seriatim/multiraft';
import type { Entry, Index, Term } from '@seriatim/raft';
import { countLeading } from '../runtime/count-leading.ts';
import { invariant } from '../runtime/invariant.ts';
import { Serial } from '../runtime/serial.ts';
import type { EarlySyncs } from './early-syncs.ts';
import type { IndexCache } from './index-cache.ts';
import { SEGMENT_SUFFIX, type Segment, segmentPath, writeIndexFile } from './segment.ts';
import {
  encodeSegmentHead,
  encodeSegmentRecord,
  plainBytesOf,
  type SegmentRecord,
} from './segment-format.ts';
import { SegmentIndex } from './segment-index.ts';
import {
  boundGaps,
  endBefore,
  gap,
  keepClosedSegments,
  recoverSegments,
  removeSegmentDirectory,
  removeSegmentFiles,
  type SegmentPlace,
} from './segment-recovery.ts';
import { SegmentTail } from './segment-tail.ts';
import type { WriteBacklog } from './write-backlog.ts';

/** A partition without records gets its first file when its entries have this many bytes. */
const FIRST_FILE_BYTES_MIN = 4_096;

/** What a shard's segments need. */
export interface ShardSegmentsOptions extends SegmentPlace {
  readonly clock: Clock;
  readonly onFault: (error: Error) => void;
  /** Called with the number of bytes that were written to a file. */
  readonly onWritten: (bytes: number) => void;
  readonly indexCache: IndexCache;
  readonly backlog?: WriteBacklog;
  readonly earlySyncs?: EarlySyncs | undefined;
}

/** Adjacent pieces of a segment that wait for their turn, up to the entry `last`. */
interface QueuedWrite {
  readonly segment: Segment;
  readonly position: number;
  readonly parts: Uint8Array[];
  bytes: number;
  last: Index;
}

/**
 * A shard's committed entries on disk, in append-only files. They are written in pieces, later than
 * the journal. A crash may lose unsynced entries. The journal keeps them until a checkpoint has
 * synced them here.
 *
 * Reading is in `record-lookup.ts`.
 */
export class ShardSegments {
  readonly options: ShardSegmentsOptions;
  /** In the order of the log, without a gap. Only the last one grows. */
  readonly segments: Segment[];
  /** Segments with damage that a read could work around. `DamagedSegments` takes them out. */
  readonly toCheck: Set<Segment> = new Set();
  tail: SegmentTail;
  /** What compression has saved in the entries appended since the last image began. */
  savedBytes = 0;
  readonly #serial: Serial;
  #next: Index;
  #lastTerm: Term;
  readonly #piece = new PartsWriter();
  #piecePosition = 0;
  /** The newest write, until it begins. */
  #queued: QueuedWrite | null = null;
  /** First indexes of files from before the start, whose entries will be written again. */
  #outdated: readonly number[] = [];
  #written: Index;
  #unsyncedBytes = 0;
  #newNames = false;
  #cancelTimer: (() => void) | null = null;
  #closed = false;

  /** Segments of a shard that has none yet. */
  static fresh(options: ShardSegmentsOptions): ShardSegments {
    return ShardSegments.after(options, { index: 0 as Index, term: 0 as Term });
  }

  /** Starts without segments. The first one will begin after `base`. */
  static after(options: ShardSegmentsOptions, base: LogPosition): ShardSegments {
    return new ShardSegments(options, base, []);
  }

  private constructor(options: ShardSegmentsOptions, base: LogPosition, segments: readonly Segment[]) {
    this.options = options;
    this.segments = [...segments];
    this.tail = new SegmentTail((base.index + 1) as Index, base.term);
    this.#serial = new Serial(options.onFault);
    this.#next = (base.index + 1) as Index;
    this.#lastTerm = base.term;
    this.#written = base.index;
  }

  /**
   * Opens a shard's segments and truncates them to `base`, the position of its image. `endOffset`
   * is the offset after the last record there. The caller has the `unsound` segments restored.
   * With `removesLater`, the files above `base` stay until the first work on files. Removing them
   * can take seconds, which then pass while the shard replays its log.
   */
  static async open(
    options: ShardSegmentsOptions,
    base: LogPosition,
    endOffset = -1,
    removesLater = false,
  ): Promise<{
    readonly opened: ShardSegments;
    readonly unsound: readonly Segment[];
    readonly damage: readonly string[];
  }> {
    const { segments, unsound, damage, outdated } = await recoverSegments(options, { ...base, endOffset });
    const opened = new ShardSegments(options, base, segments);
    opened.#outdated = outdated;
    if (!removesLater) await opened.#removeOutdated();
    return { opened, unsound, damage };
  }

  /** Appends after the segments that {@link keepClosedSegments} keeps. Null if it keeps none. */
  static async reopen(
    options: ShardSegmentsOptions,
    from: Index,
    to: Index,
    checksRecords: boolean,
  ): Promise<ShardSegments | null> {
    const segments = await keepClosedSegments(options, from, to, checksRecords);
    const end = segments.at(-1)?.index;
    return end === undefined
      ? null
      : new ShardSegments(options, { index: end.last, term: end.lastTerm }, segments);
  }

  /** Index of the next entry to be appended. */
  get next(): Index {
    return this.#next;
  }

  /** Term of the last entry. */
  get lastTerm(): Term {
    return this.#lastTerm;
  }

  /** First index kept. */
  get first(): Index {
    return this.segments[0]?.index.head.first ?? this.#next;
  }

  /** The first segment that ends at or after `index`. */
  segmentFrom(index: Index): Segment | undefined {
    const { segments } = this;
    return segments[countLeading(segments.length, (at) => (segments[at] as Segment).index.last < index)];
  }

  /** The first `countMax` segments that may hold a record at or after `offset`. */
  segmentsReaching(offset: number, countMax: number): Segment[] {
    const { segments } = this;
    const passed = countLeading(segments.length, (from) => {
      // A segment without a known end counts like the next one that has one.
      let at = from;
      while (segments[at]?.index.endOffset === -1) at++;
      return segments[at]?.index.mayReach(offset) === false;
    });
    const reaching: Segment[] = [];
    for (let at = passed; at < segments.length && reaching.length < countMax; at++) {
      const segment = segments[at] as Segment;
      if (segment.index.mayReach(offset)) reaching.push(segment);
    }
    return reaching;
  }

  /** Records that are not yet in a file. */
  waiting(): SegmentRecord[] {
    const from = Math.max(0, this.#written + 1 - this.tail.first);
    return this.tail.take(from, Number.POSITIVE_INFINITY);
  }

  /** Appends committed entries, which must have no gap. Skips entries that it already has. */
  append(entries: readonly Entry[], describe: (entry: Entry) => EntryDescription | null): void {
    for (const entry of entries) {
      if (entry.index < this.#next) continue;
      invariant(
        entry.index === this.#next,
        `segments of shard ${this.options.shard}: entry ${entry.index} after ${this.#next - 1}`,
      );
      this.#append({ entry, description: describe(entry) });
    }
    const { segmentPieceBytes, segmentDelayMilliseconds } = this.options.config;
    if (this.#piece.totalBytes >= segmentPieceBytes) void this.#writePiece();
    else if (this.#piece.totalBytes > 0 && this.#cancelTimer === null && this.#isWorthWriting) {
      this.#cancelTimer = this.options.clock.after(segmentDelayMilliseconds, () => void this.#writePiece());
    }
  }

  /** Skips missing entries up to `end`. A placeholder takes their place until they are restored. */
  skip(end: LogPosition): void {
    this.closeNewest();
    this.segments.push(gap(this.options, this.segments.at(-1), end, this.#next));
    this.#beginBehind(end);
  }

  /** Resolves when all writes to files that have begun are done, durable or not. */
  settled(): Promise<void> {
    return this.#run(async () => {});
  }

  /** Resolves when every entry appended so far is durable. */
  async sync(): Promise<void> {
    void this.#writePiece();
    const grown = this.segments[this.segments.length - 1];
    await this.#run(async () => {
      if (grown?.handle) await grown.handle.sync();
      this.#unsyncedBytes = 0;
      await this.#syncNames();
    });
  }

  /** Removes closed segments that end below `index`, but the newest only if `kept` is 0. */
  async removeBefore(index: Index, kept: 0 | 1 = 1): Promise<number> {
    const removed: Segment[] = [];
    for (;;) {
      const oldest = this.segments[0];
      if (
        oldest === undefined ||
        this.segments.length <= kept ||
        !oldest.closed ||
        oldest.index.last >= index
      )
        break;
      this.segments.shift();
      removed.push(oldest);
    }
    if (removed.length > 0) await this.#removeFiles(removed);
    return removed.length;
  }

  /**
   * Notes that all entries from `first` up to the offset `endOffset` must be here. If the first of
   * them are missing, adds a placeholder for them and returns it.
   */
  expect(first: Index, endOffset: number): Segment | null {
    const from = Math.max(first, 1) as Index;
    const oldest = this.segments[0];
    let missing: Segment | null = null;
    if (from < this.first) {
      const end =
        oldest === undefined ? { index: (this.#next - 1) as Index, term: this.#lastTerm } : endBefore(oldest);
      missing = gap(this.options, undefined, end, from);
      this.segments.unshift(missing);
    }
    boundGaps(this.segments, endOffset);
    return missing;
  }

  /** Closes the segment that grows; the next entry begins another one. */
  closeNewest(): void {
    const newest = this.segments[this.segments.length - 1];
    if (newest === undefined || newest.closed) return;
    void this.#writePiece();
    newest.closed = true;
    void this.#run(() => this.#finish(newest));
  }

  /**
   * Changes the files of a segment, after all earlier writes. Does nothing and resolves with false
   * if the segment was removed.
   */
  async change(segment: Segment, run: () => Promise<void>): Promise<boolean> {
    let isKept = false;
    await this.#run(async () => {
      isKept = this.segments.includes(segment);
      if (isKept) await run();
    });
    return isKept;
  }

  /** Removes everything. The log then continues after `base`. */
  async reset(base: LogPosition): Promise<void> {
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    this.#piece.take();
    this.#beginBehind(base);
    await this.#removeFiles(this.segments.splice(0));
  }

  /** Removes everything and the directory. */
  async remove(): Promise<void> {
    await this.reset({ index: 0 as Index, term: 0 as Term });
    this.#closed = true;
    await this.#run(() => removeSegmentDirectory(this.options.files, this.options.directory));
  }

  /** Writes what waits (unsynced) and closes the files. */
  async close(): Promise<void> {
    if (this.#closed) return;
    if (this.#isWorthWriting) void this.#writePiece();
    this.#closed = true;
    await this.#serial.settled();
    for (const segment of this.segments) {
      await segment.handle?.close().catch(this.options.onFault);
      segment.handle = null;
    }
  }

  /**
   * False for the first few entries of a partition without records. They wait for its first record
   * or checkpoint, because the first file costs a directory, a sync and a descriptor.
   */
  get #isWorthWriting(): boolean {
    // Its directory tells a node that has lost identity and journal from a node with a blank disk.
    if (this.options.shard === META_SHARD) return true;
    const [oldest, next] = this.segments;
    if (oldest === undefined || next !== undefined || oldest.written > 0) return true;
    const { bytes, firstOffset, head } = oldest.index;
    return head.first > 1 || firstOffset >= 0 || bytes >= FIRST_FILE_BYTES_MIN;
  }

  /** Changes files after all earlier changes, and after the removal of the outdated ones. */
  #run(task: () => Promise<void>): Promise<void> {
    if (this.#outdated.length > 0) void this.#serial.run(() => this.#removeOutdated());
    return this.#serial.run(task);
  }

  async #removeOutdated(): Promise<void> {
    const { files, directory } = this.options;
    for (const first of this.#outdated) await removeSegmentFiles(files, directory, first);
    this.#outdated = [];
  }

  #beginBehind({ index, term }: LogPosition): void {
    this.#next = (index + 1) as Index;
    this.#lastTerm = term;
    this.#written = index;
    this.tail = new SegmentTail(this.#next, term);
  }

  #append(record: SegmentRecord): void {
    const { entry } = record;
    const { directory, shard } = this.options;
    const { segmentBytes, segmentIndexStrideBytes } = this.options.config;
    let segment = this.segments[this.segments.length - 1];
    if (segment === undefined || segment.closed) {
      const head = { shard, first: entry.index, previousTerm: this.#lastTerm };
      const index = new SegmentIndex(head, segmentIndexStrideBytes);
      segment = { index, directory, written: 0, handle: null, closed: false };
      this.segments.push(segment);
    }
    if (this.#piece.totalBytes === 0) this.#piecePosition = segment.index.bytes;
    const before = this.#piece.totalBytes;
    encodeSegmentRecord(this.#piece, shard, entry, record.description);
    const isFirstRecord = record.description !== null && segment.index.firstOffset < 0;
    segment.index.add(record, segment.index.bytes + this.#piece.totalBytes - before);
    if (isFirstRecord) boundGaps(this.segments);
    this.tail.push(record);
    this.savedBytes += plainBytesOf(record) - entry.data.length;
    this.#next = (entry.index + 1) as Index;
    this.#lastTerm = entry.term;
    if (segment.index.plainBytes >= segmentBytes) this.closeNewest();
  }

  async #writePiece(): Promise<void> {
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    const segment = this.segments[this.segments.length - 1];
    if (this.#piece.totalBytes === 0 || segment === undefined || this.#closed) return;
    const bytes = this.#piece.totalBytes;
    const parts = this.#piece.take();
    const last = (this.#next - 1) as Index;
    this.options.backlog?.add(bytes);
    const queued = this.#queued;
    if (queued?.segment === segment) {
      // Each write may cost an eviction, and so a sync. With larger writes, a shard catches up.
      for (const part of parts) queued.parts.push(part);
      queued.bytes += bytes;
      queued.last = last;
      return;
    }
    const write = { segment, position: this.#piecePosition, parts: [...parts], bytes, last };
    this.#queued = write;
    await this.#run(() => this.#write(write));
  }

  async #write(write: QueuedWrite): Promise<void> {
    if (this.#queued === write) this.#queued = null;
    const { segment, position, parts, bytes, last } = write;
    const handle = segment.handle ?? (await this.#create(segment));
    await handle.write(position, parts);
    segment.written = position + bytes;
    this.options.onWritten(bytes);
    this.options.backlog?.written(bytes);
    if (last <= this.#written || last >= this.#next) return; // reset meanwhile
    this.#written = last;
    this.tail.evict(last);
    this.#unsyncedBytes += bytes;
    if (await this.options.earlySyncs?.offer(handle, this.#unsyncedBytes)) this.#unsyncedBytes = 0;
  }

  async #create(segment: Segment): Promise<NonNullable<Segment['handle']>> {
    await this.options.files.makeDirectory(this.options.directory);
    const handle = await this.options.files.create(segmentPath(segment, SEGMENT_SUFFIX));
    segment.handle = handle;
    this.#unsyncedBytes = 0;
    await handle.write(0, [encodeSegmentHead(segment.index.head)]);
    this.#newNames = true;
    return handle;
  }

  /** Syncs a full segment, writes its index file and closes it. */
  async #finish(segment: Segment): Promise<void> {
    await segment.handle?.sync();
    const { bytes, outline } = await writeIndexFile(this.options, segment, segment.index);
    this.#newNames = false;
    await segment.handle?.close();
    segment.handle = null;
    segment.index.keepOnlyBounds();
    this.options.indexCache.outlines.set(segment, outline);
    this.options.onWritten(bytes);
  }

  async #syncNames(): Promise<void> {
    if (!this.#newNames) return;
    this.#newNames = false;
    await this.options.files.syncDirectory(this.options.directory);
  }

  #removeFiles(removed: readonly Segment[]): Promise<void> {
    return this.#run(async () => {
      for (const segment of removed) {
        await segment.handle?.close();
        segment.handle = null;
        this.options.indexCache.forget(segment);
        await removeSegmentFiles(this.options.files, this.options.directory, segment.index.head.first);
      }
    });
  }
}
