/**
 * Format of a journal file: a head block of 512 bytes, then frames. Each frame starts at a multiple
 * of 512, so no two frames share a sector. A torn write then never touches the frame before. Every
 * checksum includes the file's salt. So bytes of another file, of an earlier use of this file, or
 * inside a message never pass for a frame. After the last frame, a new file has zeros, and a reused
 * file has its old bytes.
 *
 * A frame has a header, a body, and zeros up to the next multiple of 512. The header holds the
 * magic number, body length, frame number, body checksum, 4 unused bytes, and its own checksum.
 */

import { ByteReader, ByteWriter, crc32, crc32OfImmutable } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import type { EntryType, Index, ReplicaId, Term } from '@seriatim/raft';

/** Frames start at multiples of this. */
export const FRAME_ALIGNMENT = 512;
/** Bytes of a frame before its body. */
export const FRAME_HEADER_BYTES = 28;
/** Bytes of an entry's record before its data. */
export const ENTRY_HEADER_BYTES = 26;

/** Version of a reused file, and the highest one that this program reads. */
const JOURNAL_VERSION = 2;
/** Version of a file that was filled with zeros. */
const VERSION_WITH_ZEROS = 1;
const FILE_MAGIC = 0x4e524a53; // "SJRN"
const FRAME_MAGIC = 0x4d415246; // "FRAM"
const HEAD_BYTES = 44;
const PADDING = Buffer.alloc(FRAME_ALIGNMENT);

/** The head block of a file. */
export interface JournalHead {
  /** Rises by one from file to file. */
  readonly file: number;
  /** Name of the journal that the file belongs to, as in the identity file. */
  readonly journal: number;
  /** Size of the file at its creation. It is truncated only after a later file is in use. */
  readonly bytes: number;
  readonly salt: number;
  /** The file had another number before, and still holds bytes from then. */
  readonly isReused: boolean;
}

/** A frame's header. */
export interface FrameHeader {
  readonly number: number;
  readonly length: number;
  readonly bodyChecksum: number;
}

/** A record in the body of a frame. */
export type JournalRecord =
  | {
      readonly type: 'entry';
      readonly shard: ShardId;
      readonly index: Index;
      readonly term: Term;
      readonly entryType: EntryType;
      /** A view into the frame. */
      readonly data: Uint8Array;
    }
  | {
      readonly type: 'state';
      readonly shard: ShardId;
      readonly replica: ReplicaId;
      readonly term: Term;
      readonly vote: ReplicaId;
    }
  /** An image was installed: the log now begins after this index. */
  | { readonly type: 'reset'; readonly shard: ShardId; readonly index: Index; readonly term: Term }
  /** Everything up to this index is known committed. */
  | { readonly type: 'commit'; readonly shard: ShardId; readonly index: Index }
  | { readonly type: 'removed'; readonly shard: ShardId }
  /** Written for each shard into the first frame of a file. */
  | ({ readonly type: 'shard'; readonly shard: ShardId } & JournalShardState);

/**
 * State of a shard at the start of a new file. `first` and `last` are the bounds of its log in the
 * journal. If the log is empty, `last` is `first` - 1.
 */
export interface JournalShardState {
  readonly replica: ReplicaId;
  readonly term: Term;
  readonly vote: ReplicaId;
  readonly first: Index;
  readonly last: Index;
  readonly commit: Index;
}

const ENTRY = 1;
const STATE = 2;
const RESET = 3;
const COMMIT = 4;
const REMOVED = 5;
const SHARD = 6;
const ENTRY_TYPES: readonly EntryType[] = ['noop', 'command', 'configuration'];

/** The next multiple of {@link FRAME_ALIGNMENT} at or above `position`. */
export function aligned(position: number): number {
  return Math.ceil(position / FRAME_ALIGNMENT) * FRAME_ALIGNMENT;
}

/** A head block. */
export function encodeHead(head: JournalHead): Uint8Array {
  const writer = new ByteWriter(FRAME_ALIGNMENT);
  writer.u32(FILE_MAGIC).u32(head.isReused ? JOURNAL_VERSION : VERSION_WITH_ZEROS);
  writer.f64(head.file).f64(head.journal).f64(head.bytes).f64(head.salt);
  writer.u32(crc32(writer.view(0, HEAD_BYTES - 4)));
  return writer.zeros(FRAME_ALIGNMENT - HEAD_BYTES).view();
}

/**
 * Reads a head block. Returns a text if the head is damaged. Throws for an unknown version, because
 * that is no damage.
 */
export function decodeHead(bytes: Uint8Array): JournalHead | string {
  if (bytes.length < FRAME_ALIGNMENT) return `the file has only ${bytes.length} bytes, less than its head`;
  const reader = new ByteReader(bytes);
  const magic = reader.u32();
  const version = reader.u32();
  const head = { file: reader.f64(), journal: reader.f64(), bytes: reader.f64(), salt: reader.f64() };
  if (magic !== FILE_MAGIC || reader.u32() !== crc32(bytes.subarray(0, HEAD_BYTES - 4)))
    return 'head damaged';
  const isReused = version === JOURNAL_VERSION;
  if (isReused || version === VERSION_WITH_ZEROS) return { ...head, isReused };
  throw new Error(
    `journal file has version ${version}, this program reads version ${JOURNAL_VERSION}: use a newer program`,
  );
}

/** Bytes of a whole frame with a body of this length. */
export function frameBytes(bodyBytes: number): number {
  return aligned(FRAME_HEADER_BYTES + bodyBytes);
}

/** Puts a header and padding around a body. The parts of the body must never change. */
export function encodeFrame(
  body: readonly Uint8Array[],
  number: number,
  salt: number,
): readonly Uint8Array[] {
  let length = 0;
  let checksum = salt;
  for (const part of body) {
    length += part.length;
    checksum = crc32OfImmutable(part, checksum);
  }
  const header = new ByteWriter(FRAME_HEADER_BYTES);
  header.u32(FRAME_MAGIC).u32(length).f64(number).u32(checksum).u32(0);
  header.u32(crc32(header.view(), salt));
  return [header.bytes, ...body, PADDING.subarray(0, frameBytes(length) - FRAME_HEADER_BYTES - length)];
}

/** The header at `position`, or null if there is no undamaged one. */
export function frameHeaderAt(bytes: Uint8Array, position: number, salt: number): FrameHeader | null {
  if (position + FRAME_HEADER_BYTES > bytes.length) return null;
  if (bytes[position] !== (FRAME_MAGIC & 0xff)) return null;
  const header = bytes.subarray(position, position + FRAME_HEADER_BYTES);
  const reader = new ByteReader(header);
  const magic = reader.u32();
  const length = reader.u32();
  const number = reader.f64();
  const bodyChecksum = reader.u32();
  reader.advance(4);
  if (magic !== FRAME_MAGIC || reader.u32() !== crc32(header.subarray(0, FRAME_HEADER_BYTES - 4), salt))
    return null;
  return { number, length, bodyChecksum };
}

/** A frame's body, or null when it is damaged or cut off. */
export function frameBodyAt(
  bytes: Uint8Array,
  position: number,
  header: FrameHeader,
  salt: number,
): Uint8Array | null {
  const from = position + FRAME_HEADER_BYTES;
  const body = bytes.subarray(from, from + header.length);
  return body.length === header.length && crc32(body, salt) === header.bodyChecksum ? body : null;
}

/** Appends a record. */
export function encodeRecord(writer: ByteWriter, record: JournalRecord): void {
  switch (record.type) {
    case 'entry':
      writer.u8(ENTRY).u8(ENTRY_TYPES.indexOf(record.entryType)).u32(record.shard).u32(record.data.length);
      writer.f64(record.index).f64(record.term).raw(record.data);
      return;
    case 'state':
      writer.u8(STATE).u32(record.shard).f64(record.replica).f64(record.term).f64(record.vote);
      return;
    case 'reset':
      writer.u8(RESET).u32(record.shard).f64(record.index).f64(record.term);
      return;
    case 'commit':
      writer.u8(COMMIT).u32(record.shard).f64(record.index);
      return;
    case 'removed':
      writer.u8(REMOVED).u32(record.shard);
      return;
    case 'shard':
      writer.u8(SHARD).u32(record.shard).f64(record.replica).f64(record.term).f64(record.vote);
      writer.f64(record.first).f64(record.last).f64(record.commit);
      return;
  }
}

/** Records of a body whose checksum is right; throws for a kind that this version does not know. */
export function* decodeRecords(body: Uint8Array): Iterable<JournalRecord> {
  const reader = new ByteReader(body);
  while (!reader.done) {
    const kind = reader.u8();
    yield decodeRecord(reader, kind);
  }
}

function decodeRecord(reader: ByteReader, kind: number): JournalRecord {
  if (kind === ENTRY) {
    const entryType = ENTRY_TYPES[reader.u8()] ?? 'command';
    const shard = reader.u32() as ShardId;
    const length = reader.u32();
    const index = reader.f64() as Index;
    const term = reader.f64() as Term;
    return { type: 'entry', shard, index, term, entryType, data: reader.view(length) };
  }
  const shard = reader.u32() as ShardId;
  switch (kind) {
    case STATE:
      return { type: 'state', shard, ...decodeState(reader) };
    case RESET:
      return { type: 'reset', shard, index: reader.f64() as Index, term: reader.f64() as Term };
    case COMMIT:
      return { type: 'commit', shard, index: reader.f64() as Index };
    case REMOVED:
      return { type: 'removed', shard };
    case SHARD: {
      const state = decodeState(reader);
      const first = reader.f64() as Index;
      const last = reader.f64() as Index;
      return { type: 'shard', shard, ...state, first, last, commit: reader.f64() as Index };
    }
    default:
      throw new Error(`journal record of kind ${kind}: not known to version ${JOURNAL_VERSION}`);
  }
}

function decodeState(reader: ByteReader): { replica: ReplicaId; term: Term; vote: ReplicaId } {
  return {
    replica: reader.f64() as ReplicaId,
    term: reader.f64() as Term,
    vote: reader.f64() as ReplicaId,
  };
}
