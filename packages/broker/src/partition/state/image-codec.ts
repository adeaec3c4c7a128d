/**
 * Writes and reads the image of a partition's state: a stream in chunks of at most 64 KiB. Its
 * layout (`v` is a varint):
 * - u8 version, v applied index, v next offset, v low watermark, v first index kept, v highest
 *   forgotten epoch, v last time stamp, v rows
 * - since version 5: v groups that moved away, each v group
 * - the groups' names in order of row, each v length and bytes; a free row has length 0. Since
 *   version 7, v group number follows each name. Before, the row is the number.
 * - the groups' rows as they are in memory (GroupRecords.rowBytes), which makes an image cheap
 * - v groups with further writers, each v row and writers (WriterTable.write); since version 15
 *   named writers can be kept apart
 * - v groups with stays, each v row, v stays, each (v partition, v route epoch, v first
 *   sequence, v last sequence)
 * - since version 2: v fenced producers, each v id, v epoch
 * - since version 3: the subscriptions (SubscriptionsState.write); since version 6 their actions
 *   have the names of ended groups, and since version 16 each one ends with its streaks of failures.
 *   Since version 17, a streak has its postponed time. Since version 18, v removed and v end of the
 *   history follow the start. Since version 19, its cancels come before its rows.
 * - since version 7: the sleeping groups (SleepSummary.write)
 * - since version 8: the timers (TimerTable.image)
 * - since version 9: states, outboxes and marks (StepsState.image)
 * - since version 10: which records are deleted (DeletedRecords.write)
 * - since version 11: the lasting records of sleeping groups (SleepSummary.writeLasting)
 * - since version 12: v deleted records directly below the low watermark
 * - since version 13: the ids of sends (IdTable.image)
 * - since version 14: the replies (ReplyTable.image)
 *
 * Replicas with the same applied index write the same image. So its checksum is the hash of the
 * applied state.
 */
import { ByteReader, ByteWriter } from '@seriatim/bytes';
import { DeletedRecords } from './deleted-records.ts';
import { FormerGroups, nameKey } from './former-groups.ts';
import { type GroupKey, type GroupNumber, groupOfKey } from './group-key.ts';
import type { GroupNames } from './group-names.ts';
import { GROUP_PARTS } from './group-parts.ts';
import { GroupRecords } from './group-records.ts';
import { IdTable } from './ids/id-table.ts';
import {
  DELETED_SECTION,
  FENCES_SECTION,
  LAST_REMOVED_SECTION,
  LASTING_SECTION,
  NAMED_WRITERS_SINCE,
  REPLIES_SECTION,
  SLEEP_SECTION,
  type StateTables,
} from './image-sections.ts';
import { ReplyTable } from './replies/reply-table.ts';
import { mustHold, ShardFault } from './shard-fault.ts';
import { SleepSummary } from './sleep-summary.ts';
import { StepsState } from './steps/steps-state.ts';
import { CANCELS_SINCE } from './subscription-progress.ts';
import { SubscriptionsState } from './subscription-state.ts';
import type { TimerTable } from './timers/timer-table.ts';
import { WriterFences } from './writer-fences.ts';

/** The partition's own sections, and those of its groups' parts, in the order of an image. */
const SECTIONS = [
  ...new Set([
    FENCES_SECTION,
    REPLIES_SECTION,
    SLEEP_SECTION,
    DELETED_SECTION,
    LASTING_SECTION,
    LAST_REMOVED_SECTION,
    ...GROUP_PARTS.map(({ image }) => image),
  ]),
].sort((a, b) => a.since - b.since);
const IMAGE_VERSION = Math.max(NAMED_WRITERS_SINCE, CANCELS_SINCE, ...SECTIONS.map(({ since }) => since));
/** The first image version that lists the groups that moved away. No older one is written. */
const FORMER_GROUPS_SINCE = 5;
/** Largest chunk that the log store accepts. */
export const IMAGE_CHUNK_BYTES_MAX: number = 64 * 1024;
/** A chunk ends at this size, so that one more group with all its writers still fits. */
const CUT_BYTES = IMAGE_CHUNK_BYTES_MAX - 8 * 1024;

const ITEMS_AT_ONCE = 512;

/** The parts of the state that are single numbers. */
export interface StateNumbers {
  readonly appliedIndex: number;
  readonly nextOffset: number;
  readonly lowWatermark: number;
  readonly firstIndex: number;
  readonly highestForgotten: number;
  readonly lastTimestamp: number;
}

/** Writes an image of the state as it is now. The state may change while the caller takes it. */
export function writeImage(state: StateNumbers & StateTables): Iterable<Uint8Array> {
  const { appliedIndex, nextOffset, lowWatermark, firstIndex, highestForgotten, lastTimestamp } = state;
  const numbers = [appliedIndex, nextOffset, lowWatermark, firstIndex, highestForgotten, lastTimestamp];
  const rows = state.records.end;
  const names = state.names.snapshot();
  const former = state.former.numbers();
  const sections = SECTIONS.map((section) => ({ since: section.since, copy: section.copy(state) }));
  // The lowest version that can hold the state.
  const version = Math.max(FORMER_GROUPS_SINCE, ...sections.map(({ copy }) => copy.versionMin));

  function* chunks(): Generator<Uint8Array> {
    const writer = new ByteWriter(IMAGE_CHUNK_BYTES_MAX).u8(version);
    for (const number of numbers) writer.varint(number);
    writer.varint(rows).varint(former.length);
    for (const group of former) {
      writer.varint(group);
      if (writer.length >= CUT_BYTES) yield* cut(writer);
    }
    for (let row = 0; row < rows; row++) {
      const isUsed = names.keys.has(row);
      const length = isUsed ? names.keys.length(row) : 0;
      writer.varint(length).reserve(length);
      if (isUsed) writer.length = names.keys.copyTo(row, writer.bytes, writer.length);
      if (version >= SLEEP_SECTION.since && isUsed)
        writer.varint(groupOfKey(names.numbers.get(row) as GroupKey));
      if (writer.length >= CUT_BYTES) yield* cut(writer);
    }
    yield* cut(writer);
    for (const { since, copy } of sections) {
      if (version < since) break;
      for (const chunk of copy.write(writer, version)) {
        if (chunk instanceof Uint8Array) {
          yield* cut(writer);
          yield chunk;
        } else if (writer.length >= CUT_BYTES) {
          yield* cut(writer);
        }
      }
    }
    yield* cut(writer);
  }
  return chunks();
}

/** Yields the written bytes as chunks and resets the writer. */
function* cut(writer: ByteWriter): Generator<Uint8Array> {
  const bytes = writer.copy();
  writer.reset();
  for (let at = 0; at < bytes.length; at += IMAGE_CHUNK_BYTES_MAX) {
    yield bytes.subarray(at, Math.min(bytes.length, at + IMAGE_CHUNK_BYTES_MAX));
  }
}

/** Reads a sequence of chunks as one stream. It takes each chunk only when it needs it. */
class ChunkReader extends ByteReader {
  /** Chunks taken so far. */
  chunksRead = 0;
  readonly #chunks: Iterator<Uint8Array>;

  constructor(chunks: Iterator<Uint8Array>) {
    super(new Uint8Array(0));
    this.#chunks = chunks;
  }

  /** True if nothing is left. Ask only at the end, because this takes the next chunk. */
  get atEnd(): boolean {
    return this.done && this.#chunks.next().done === true;
  }

  protected override refill(length: number): void {
    const parts = [this.bytes.subarray(this.position, this.end)];
    let available = this.remaining;
    while (available < length) {
      const next = this.#chunks.next();
      if (next.done === true) break;
      this.chunksRead++;
      parts.push(next.value);
      available += next.value.length;
    }
    if (available < length) super.refill(length);
    this.open(Buffer.concat(parts));
  }
}

/** What an image contains. */
export interface ImageContent {
  readonly numbers: StateNumbers;
  readonly tables: StateTables;
}

/**
 * Reads an image. It fills `names` and `timers`, which must be empty. Yields after each chunk and
 * after {@link ITEMS_AT_ONCE} items. Throws a ShardFault for an unknown version and a DecodeError
 * for bytes that end early.
 */
export function* readImage(
  chunks: Iterable<Uint8Array>,
  names: GroupNames,
  timers: TimerTable,
): Generator<void, ImageContent> {
  const reader = new ChunkReader(chunks[Symbol.iterator]());
  const items = readItems(reader, names, timers);
  for (let chunksRead = 0, count = 1; ; count++) {
    const item = items.next();
    if (item.done === true) return item.value;
    if (reader.chunksRead === chunksRead && count % ITEMS_AT_ONCE !== 0) continue;
    chunksRead = reader.chunksRead;
    yield;
  }
}

function* readItems(
  reader: ChunkReader,
  names: GroupNames,
  timers: TimerTable,
): Generator<void, ImageContent> {
  const version = reader.u8();
  mustHold(
    version >= 1 && version <= IMAGE_VERSION,
    `partition image version ${version} is not known here; upgrade this node`,
  );
  const numbers = {
    appliedIndex: reader.varint(),
    nextOffset: reader.varint(),
    lowWatermark: reader.varint(),
    firstIndex: reader.varint(),
    highestForgotten: reader.varint(),
    lastTimestamp: reader.varint(),
  };
  const count = reader.varint();
  names.reserve(count);
  const left = new Set<GroupNumber>();
  for (let more = version < FORMER_GROUPS_SINCE ? 0 : reader.varint(); more > 0; more--) {
    left.add(reader.varint() as GroupNumber);
    yield;
  }
  const keys = new Map<GroupNumber, string>();
  for (let row = 0; row < count; row++) {
    const length = reader.varint();
    const start = reader.advance(length);
    const { bytes } = reader;
    const group = (version >= SLEEP_SECTION.since && length > 0 ? reader.varint() : row) as GroupNumber;
    const hasMoved = length > 0 && left.has(group);
    if (length > 0 && !hasMoved && names.find(bytes, start, start + length) >= 0)
      throw new ShardFault(`partition image: it has the name of group ${group} twice`);
    if (length > 0) names.add(row, group, bytes, start, start + length);
    if (hasMoved) {
      names.unlist(group);
      keys.set(group, nameKey(bytes, start, start + length));
    }
    yield;
  }
  const former = new FormerGroups();
  for (const group of left) {
    former.add(group, keys.get(group) ?? '');
    yield;
  }
  // A table stays empty if the image is older than its section.
  const withoutSteps = {
    names,
    former,
    records: new GroupRecords(names),
    deleted: new DeletedRecords(),
    fences: new WriterFences(),
    replies: new ReplyTable(),
    subscriptions: new SubscriptionsState(),
    sleep: new SleepSummary(),
    timers,
    ids: new IdTable(),
  };
  // StepsState must see the records that a section puts there, so both use the same object.
  const tables = Object.assign(withoutSteps, { steps: new StepsState(withoutSteps) });
  for (const section of SECTIONS) {
    if (version >= section.since) yield* section.read(tables, reader, { version, rows: count });
  }
  mustHold(reader.atEnd, 'partition image: unexpected bytes after its end');
  return { numbers, tables };
}
