/**
 * Reads journal files and finds damage. A crash can only break the last frame. That frame was never
 * confirmed to anybody, and is dropped. Any other damage means that confirmed frames may be
 * missing. Then the journal is lost, and with it this node's vote.
 */
import { join } from 'node:path/posix';
import { namesIn, reading, readWholeFile } from '../files/file-operations.ts';
import { type FileSystem, StorageError } from '../files/ports.ts';
import {
  aligned,
  decodeHead,
  FRAME_ALIGNMENT,
  FRAME_HEADER_BYTES,
  type FrameHeader,
  frameBodyAt,
  frameHeaderAt,
  type JournalHead,
} from './journal-format.ts';

/** A sound frame. */
export interface JournalFrame {
  readonly number: number;
  /** Where it lies in its file. */
  readonly position: number;
  /** A view into the file's bytes. */
  readonly body: Uint8Array;
}

/** One file as it was read. */
export interface ScannedFile {
  readonly head: JournalHead;
  readonly frames: readonly JournalFrame[];
  /** End of the last sound frame. */
  readonly end: number;
  /** Length of the file as it was found. */
  readonly size: number;
  /**
   * `torn`: an incomplete frame follows the last readable one. In a reused file, only a frame with
   * a readable header shows that.
   */
  readonly tail: 'clean' | 'torn';
  /** Describes damage to confirmed frames; null if there is none. */
  readonly damage: string | null;
}

const FILE_SUFFIX = '.journal';

/** Name of a file of the journal. */
export function journalFileName(file: number): string {
  return `${String(file).padStart(12, '0')}${FILE_SUFFIX}`;
}

/** Numbers of the journal files in a directory, rising; none when it does not exist. */
export async function listJournalFiles(files: FileSystem, directory: string): Promise<readonly number[]> {
  return journalFilesAmong(await namesIn(files, directory));
}

/** Like {@link listJournalFiles}, for the names in a directory. */
export function journalFilesAmong(names: readonly string[]): readonly number[] {
  return names
    .filter((name) => name.endsWith(FILE_SUFFIX))
    .map((name) => Number(name.slice(0, -FILE_SUFFIX.length)))
    .sort((a, b) => a - b);
}

/**
 * Reads one file and splits it into frames. Returns a text if its head can't be used. `next` lists
 * the numbers that its first frame may have; an empty list allows any. The frames may overwrite
 * `memory`.
 */
export async function scanJournalFile(
  files: FileSystem,
  directory: string,
  file: number,
  next: readonly number[],
  memory?: Uint8Array,
): Promise<ScannedFile | string> {
  const bytes = await readWholeFile(files, join(directory, journalFileName(file)), memory);
  const head = decodeHead(bytes);
  if (typeof head === 'string') return head;
  return scanFrames(bytes, head, next);
}

/** Reads a file that is not the newest. Throws a StorageError unless it has all its frames. */
export async function scanFinishedFile(
  files: FileSystem,
  directory: string,
  file: number,
): Promise<ScannedFile> {
  const damaged = (reason: string): StorageError =>
    new StorageError('io', `${join(directory, journalFileName(file))}: ${reason}`);
  const scanned = await scanJournalFile(files, directory, file, []);
  if (typeof scanned === 'string') throw damaged(scanned);
  if (scanned.damage !== null) throw damaged(scanned.damage);
  // A damaged last frame looks like a torn one. Only the next file shows that it was complete.
  const path = join(directory, journalFileName(file + 1));
  const start = await reading(files, path, (opened) => opened.read(0, 2 * FRAME_ALIGNMENT));
  const head = decodeHead(start);
  const next = typeof head === 'string' ? null : frameHeaderAt(start, FRAME_ALIGNMENT, head.salt);
  if (next === null || !scanned.frames.some(({ number }) => number >= next.number - 1))
    throw damaged('its end, or the start of the next file, is damaged');
  return scanned;
}

/** Splits a file into frames. */
export function scanFrames(bytes: Uint8Array, head: JournalHead, next: readonly number[]): ScannedFile {
  const frames: JournalFrame[] = [];
  let expected = next;
  let position = FRAME_ALIGNMENT;
  const ended = (tail: 'clean' | 'torn', damage: string | null): ScannedFile => ({
    head,
    frames,
    end: position,
    size: bytes.length,
    tail,
    damage,
  });
  for (;;) {
    const header = frameHeaderAt(bytes, position, head.salt);
    if (header === null) return ended(...explainUnreadable(bytes, position, head));
    if (expected.length > 0 && !expected.includes(header.number)) {
      return ended('clean', `frame ${header.number} at ${position}, expected frame ${expected.join(' or ')}`);
    }
    const body = frameBodyAt(bytes, position, header, head.salt);
    const end = aligned(position + FRAME_HEADER_BYTES + header.length);
    if (body === null) {
      // The journal begins a frame only when the one before is durable. So anything that it wrote
      // later proves that this frame was durable. Among old bytes, only a header shows that.
      const proven = head.isReused ? headerFrom(bytes, end, head.salt) !== null : !isZero(bytes, end);
      return ended('torn', proven ? `frame ${header.number} at ${position} is damaged` : null);
    }
    frames.push({ number: header.number, position, body });
    expected = [header.number + 1];
    position = end;
  }
}

/**
 * Tells why there is no readable header where the next frame would be. The journal ends here, or
 * the last frame is torn. If a later frame can be read, this one is damaged.
 */
function explainUnreadable(
  bytes: Uint8Array,
  position: number,
  { salt, isReused }: JournalHead,
): ['clean' | 'torn', string | null] {
  const later = headerFrom(bytes, position + FRAME_ALIGNMENT, salt);
  if (later !== null) return ['torn', `frame before ${later.number} at ${position} can't be read`];
  return [isReused || isZero(bytes, position) ? 'clean' : 'torn', null];
}

/** The first readable header at or after `from`. */
function headerFrom(bytes: Uint8Array, from: number, salt: number): FrameHeader | null {
  for (let at = from; at < bytes.length; at += FRAME_ALIGNMENT) {
    const header = frameHeaderAt(bytes, at, salt);
    if (header !== null) return header;
  }
  return null;
}

const zeros = Buffer.alloc(64 * 1024);

function isZero(bytes: Uint8Array, from: number): boolean {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  for (let at = from; at < buffer.length; at += zeros.length) {
    const piece = buffer.subarray(at, Math.min(at + zeros.length, buffer.length));
    if (piece.compare(zeros, 0, piece.length) !== 0) return false;
  }
  return true;
}
