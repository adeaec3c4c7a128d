import { dirname, join } from 'node:path/posix';
import type { LogPosition, ShardId } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import { type FileSystem, StorageError } from '../files/ports.ts';
import { readSmallFile, writeSmallFile } from '../files/small-file.ts';
import { Serial } from '../runtime/serial.ts';
import { readRecords } from './record-lookup.ts';
import { decodePiece } from './segment-copy.ts';
import type { SegmentRecord } from './segment-format.ts';
import { removeSegmentDirectory } from './segment-recovery.ts';
import { ShardSegments, type ShardSegmentsOptions } from './shard-segments.ts';

/** Marks a directory that durably holds all records up to its image. */
const WHOLE_FILE = 'whole';
/** Holds the index of the first record that came. It shows whether the first segment is lost. */
const FIRST_FILE = 'first';
/** Bytes of this replica's own records that are copied at a time. */
const PIECE_BYTES = 256 * 1024;

/** Where the records of an interrupted transfer lie, and the index of its image. */
export interface InterruptedTransfer {
  readonly directory: string;
  readonly base: Index;
  /**
   * An earlier process wrote the records, so they must be checked. That happens only once: it may
   * take longer than a sender waits, and the next transfer must then succeed.
   */
  readonly isUnchecked?: boolean;
}

/**
 * Stores the records that another replica sends with an image. They go to a segment directory of
 * their own, next to the shard's current one. It becomes the shard's directory when the image is
 * installed. At start, the index of the image tells which directory to use.
 *
 * Call its methods one at a time. Disk faults go to `onFault` of the options.
 */
export class IncomingRecords {
  /** Position of the image. Records that end before it are discarded. */
  readonly base: LogPosition;
  readonly #options: ShardSegmentsOptions;
  /** This replica's own segments, until the image is installed. */
  readonly #own: () => ShardSegments | undefined;
  readonly #serial: Serial;
  #segments: ShardSegments | null = null;

  constructor(options: ShardSegmentsOptions, base: LogPosition, own: () => ShardSegments | undefined) {
    this.#options = options;
    this.base = base;
    this.#own = own;
    this.#serial = new Serial(options.onFault);
  }

  /** The last record that is here; null: there is none. */
  get last(): LogPosition | null {
    const segments = this.#segments;
    return segments === null ? null : { index: (segments.next - 1) as Index, term: segments.lastTerm };
  }

  /**
   * Takes over the directory of an interrupted transfer. Its records are committed, so they are
   * valid for any image and any sender.
   */
  takeOver({ directory: interrupted, isUnchecked = false }: InterruptedTransfer): Promise<void> {
    const { files, directory } = this.#options;
    return this.#serial.run(async () => {
      // A file that can't be read only means that the records must come again.
      const first = await readSmallFile(files, join(interrupted, FIRST_FILE)).catch(() => null);
      if (first?.type !== 'found') return removeSegmentDirectory(files, interrupted);
      if (interrupted !== directory) await files.rename(interrupted, directory);
      await files.syncDirectory(dirname(directory));
      this.#segments = await ShardSegments.reopen(
        this.#options,
        Number(first.text) as Index,
        this.base.index,
        isUnchecked,
      );
    });
  }

  /** Makes the received records durable for {@link takeOver}, and closes their files. */
  async suspend(): Promise<void> {
    this.#segments?.closeNewest();
    await this.#segments?.close();
  }

  /**
   * Adds a piece of records. If it does not follow the last piece, it replaces all earlier ones.
   * Rejects invalid bytes.
   */
  async add(bytes: Uint8Array): Promise<void> {
    // Copy the bytes: the records stay in memory for a while and must not keep the transport's
    // buffer.
    const { head, records, missingTo } = decodePiece(Uint8Array.from(bytes), this.#options.shard);
    if (head.first + records.length - 1 > this.base.index) {
      throw new StorageError(
        'io',
        `records sent for shard ${head.shard}: beyond the image at ${this.base.index}`,
      );
    }
    let segments = this.#segments;
    if (segments === null || head.first !== segments.next || head.previousTerm !== segments.lastTerm) {
      segments = await this.#begin({ index: (head.first - 1) as Index, term: head.previousTerm });
    }
    if (missingTo === null) await append(segments, records);
    else await this.#fill(segments, missingTo.index < this.base.index ? missingTo : this.base);
  }

  /**
   * Makes the received records durable and returns their segments. Returns empty segments if the
   * records don't reach the image.
   */
  async seal(): Promise<ShardSegments> {
    const { files, directory } = this.#options;
    let segments = this.#segments;
    if (segments === null || segments.next - 1 !== this.base.index || segments.lastTerm !== this.base.term) {
      segments = await this.#begin(this.base);
    }
    await segments.sync();
    await this.#serial.run(() => writeSmallFile(files, join(directory, WHOLE_FILE), ''));
    return segments;
  }

  /** Removes all received records. */
  async discard(): Promise<void> {
    const segments = this.#segments;
    this.#segments = null;
    // Remove `whole` first, so that a partly removed directory never counts as complete.
    await this.#serial.run(() => unmark(this.#options.files, this.#options.directory));
    await segments?.remove();
  }

  /**
   * The sender can't read the entries up to `end`. Installing the image deletes this replica's
   * log, which may hold the last copy of these entries. So copy them first, and mark the rest as
   * missing.
   */
  async #fill(segments: ShardSegments, end: LogPosition): Promise<void> {
    const own = this.#own();
    for (let from = segments.next; own !== undefined && from <= end.index; ) {
      const found = await readRecords(own, { type: 'index', from, bytesMax: PIECE_BYTES });
      if (found.type !== 'records') {
        from = (found.type === 'below' ? found.first : found.segment.index.last + 1) as Index;
        continue;
      }
      const records = found.records.filter(({ entry }) => entry.index <= end.index);
      if (records.length === 0) break;
      if (from > segments.next) segments.skip({ index: (from - 1) as Index, term: found.previousTerm });
      await append(segments, records);
      from = segments.next;
    }
    if (segments.next <= end.index) segments.skip(end);
  }

  async #begin(base: LogPosition): Promise<ShardSegments> {
    const { files, directory } = this.#options;
    await this.discard();
    await this.#serial.run(async () => {
      await removeSegmentDirectory(files, directory);
      await files.makeDirectory(directory);
      if (base.index < this.base.index)
        await writeSmallFile(files, join(directory, FIRST_FILE), String(base.index + 1));
    });
    this.#segments = ShardSegments.after(this.#options, base);
    return this.#segments;
  }
}

async function append(segments: ShardSegments, records: readonly SegmentRecord[]): Promise<void> {
  const descriptions = new Map(records.map(({ entry, description }) => [entry, description]));
  const entries = records.map(({ entry }) => entry);
  segments.append(entries, (entry) => descriptions.get(entry) ?? null);
  await segments.settled();
}

/**
 * Name of a shard's segment directory. With `base`, the one for records that come with the image at
 * that index.
 */
export function directoryName(shard: ShardId, base?: Index): string {
  return base === undefined ? String(shard) : `${shard}.${base}`;
}

/**
 * Returns the same options with a directory that is not in `used`. A replica that lost its state
 * may get an image at the same index again, while the records of the first one are still in use.
 * The newest of these directories has the longest name.
 */
export function beside(
  options: ShardSegmentsOptions,
  used: readonly (string | undefined)[],
): ShardSegmentsOptions {
  let { directory } = options;
  while (used.some((one) => one === directory || one?.startsWith(`${directory}.`))) directory += '.again';
  return { ...options, directory };
}

/** The shard that a segment directory belongs to, and the index of the image it came with, or 0. */
export function ownerOfDirectory(name: string): { readonly shard: ShardId; readonly base: Index } {
  const [shard = '', base = '0'] = name.split('.');
  return { shard: Number(shard) as ShardId, base: Number(base) as Index };
}

/**
 * Chooses a shard's current directory from `names`. `image` is the index of the shard's newest
 * image. The newest complete directory that came with an image up to there is current, or else the
 * shard's first directory. Older ones may be partly removed.
 */
export async function currentDirectory(
  files: FileSystem,
  root: string,
  names: readonly string[],
  shard: ShardId,
  image: Index,
): Promise<string> {
  const came = names
    .map((name) => ({ name, ...ownerOfDirectory(name) }))
    .filter((found) => found.shard === shard && found.base > 0 && found.base <= image)
    .sort((a, b) => b.base - a.base || b.name.length - a.name.length);
  for (const { name } of came) {
    if ((await files.list(join(root, name))).includes(WHOLE_FILE)) return name;
  }
  return directoryName(shard);
}

/**
 * Chooses from `names` the directory of a transfer that a stop interrupted: its image is beyond
 * `image`. Removes `whole`, or a later image of the replica itself would make it current.
 */
export async function interruptedDirectory(
  files: FileSystem,
  root: string,
  names: readonly string[],
  shard: ShardId,
  image: Index,
): Promise<InterruptedTransfer | null> {
  for (const name of names) {
    const { shard: owner, base } = ownerOfDirectory(name);
    if (owner === shard && base > image) {
      await unmark(files, join(root, name));
      return { directory: join(root, name), base, isUnchecked: true };
    }
  }
  return null;
}

async function unmark(files: FileSystem, directory: string): Promise<void> {
  try {
    await files.unlink(join(directory, WHOLE_FILE));
    await files.syncDirectory(directory);
  } catch (error) {
    if (!(error instanceof StorageError && error.code === 'notFound')) throw error;
  }
}
