/**
 * Writes and reads the image of a partition's state: a stream in chunks of at most 64 KiB. Its
 * layout (`v` is a varint):
 * - u8 version, v applied index, v next offset, v low watermark, v first index kept, v highest
 *   forgotten epoch, v last time stamp, v rows
 * - since version 5: v groups that moved away, each v group
 * - the groups' names in order of row, each v length and bytes; a free row has length 0. Since
 *   version 7, v group number follows each name. Before, the row is the number.
 * - the groups' rows as they are in memory (GroupRecords.rowBytes), which makes an image cheap
 * - v groups with further writers, each v row and writers (WriterRows.write)
 * - v groups with stays, each v row, v stays, each (v partition, v route epoch, v first
 *   sequence, v last sequence)
 * - since version 2: v fenced producers, each v id, v epoch
 * - since version 3: the subscriptions (SubscriptionsState.write); since version 6 their actions
 *   have the names of ended groups
 * - since version 7: the sleeping groups (SleepSummary.write)
 * - since version 8: the timers (TimerTable.image)
 * - since version 9: states, outboxes and marks (StepsState.image)
 *
 * Replicas with the same applied index write the same image. So its checksum is the hash of the
 * applied state.
 */
import { ByteReader, ByteWriter } from '@seriatim/bytes';
import { FormerGroups, nameKey } from './former-groups.ts';
import type { GroupNames, NamesSnapshot } from './group-names.ts';
import { GroupRecords } from './group-records.ts';
import { mustHold } from './shard-fault.ts';
import { SleepSummary } from './sleep-summary.ts';
import { StepsState } from './steps/steps-state.ts';
import { ENDED_NAMES_SINCE } from './subscription-progress.ts';
import { SubscriptionsState } from './subscription-state.ts';
import { type TimerImage, TimerTable } from './timers/timer-table.ts';
import { WriterFences } from './writer-fences.ts';

const IMAGE_VERSION = 9;
/** The first image version that has the part. In an older image the part is empty. */
const FENCES_SINCE = 2;
const SUBSCRIPTIONS_SINCE = 3;
const FORMER_GROUPS_SINCE = 5;
const SLEEP_SINCE = 7;
const TIMERS_SINCE = 8;
const STEPS_SINCE = 9;
/** Largest chunk that the log store accepts. */
export const IMAGE_CHUNK_BYTES_MAX: number = 64 * 1024;
/** A chunk ends at this size, so that one more group with all its writers still fits. */
const CUT_BYTES = IMAGE_CHUNK_BYTES_MAX - 8 * 1024;

const ITEMS_AT_ONCE = 512;
const NO_NAME = new Uint8Array(0);

/** The parts of the state that are single numbers. */
export interface StateNumbers {
  readonly appliedIndex: number;
  readonly nextOffset: number;
  readonly lowWatermark: number;
  readonly firstIndex: number;
  readonly highestForgotten: number;
  readonly lastTimestamp: number;
}

/**
 * Writes an image. The arguments must be copies, because nothing may change while the caller takes
 * the chunks.
 */
export function* writeImage(
  numbers: StateNumbers,
  names: NamesSnapshot,
  former: readonly number[],
  records: GroupRecords,
  fences: WriterFences,
  subscriptions: SubscriptionsState,
  sleep: SleepSummary,
  timers: TimerImage | null,
  steps: ReturnType<StepsState['image']>,
): Generator<Uint8Array> {
  const writer = new ByteWriter(IMAGE_CHUNK_BYTES_MAX);
  // The lowest version that can hold the state. Until feature level 8, that is one which a program
  // of level 7 can read.
  const awake = subscriptions.hasEndedNames ? ENDED_NAMES_SINCE : FORMER_GROUPS_SINCE;
  const withoutSteps = timers !== null ? TIMERS_SINCE : sleep.hasBegun ? SLEEP_SINCE : awake;
  const version = steps === null ? withoutSteps : STEPS_SINCE;
  writer.u8(version);
  writer.varint(numbers.appliedIndex);
  writer.varint(numbers.nextOffset);
  writer.varint(numbers.lowWatermark);
  writer.varint(numbers.firstIndex);
  writer.varint(numbers.highestForgotten);
  writer.varint(numbers.lastTimestamp);
  writer.varint(records.end);
  writer.varint(former.length);
  for (const group of former) {
    writer.varint(group);
    if (writer.length >= CUT_BYTES) yield* cut(writer);
  }
  for (let row = 0; row < records.end; row++) {
    const isUsed = names.keys.has(row);
    writer.delimited(isUsed ? names.keys.view(row) : NO_NAME);
    if (version >= SLEEP_SINCE && isUsed) writer.varint(names.numbers.get(row) - 1);
    if (writer.length >= CUT_BYTES) yield* cut(writer);
  }
  yield* cut(writer);
  yield* records.rowBytes();
  for (const _ of records.writeExtras(writer)) if (writer.length >= CUT_BYTES) yield* cut(writer);
  for (const _ of fences.write(writer)) if (writer.length >= CUT_BYTES) yield* cut(writer);
  for (const _ of subscriptions.write(writer, version)) if (writer.length >= CUT_BYTES) yield* cut(writer);
  if (version >= SLEEP_SINCE)
    for (const _ of sleep.write(writer)) if (writer.length >= CUT_BYTES) yield* cut(writer);
  for (const _ of timers?.(writer) ?? []) if (writer.length >= CUT_BYTES) yield* cut(writer);
  if (steps !== null && timers === null) writer.varint(0);
  for (const _ of steps?.(writer) ?? []) if (writer.length >= CUT_BYTES) yield* cut(writer);
  yield* cut(writer);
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

/** What an image contains, except the names. */
export interface ImageContent {
  readonly numbers: StateNumbers;
  readonly former: FormerGroups;
  readonly records: GroupRecords;
  readonly fences: WriterFences;
  readonly subscriptions: SubscriptionsState;
  readonly sleep: SleepSummary;
  readonly timers: TimerTable;
  readonly steps: StepsState;
}

/**
 * Reads an image. The group names go into `names`, which must be empty. Yields after each chunk and
 * after {@link ITEMS_AT_ONCE} items. Throws a ShardFault for an unknown version and a DecodeError
 * for bytes that end early.
 */
export function* readImage(chunks: Iterable<Uint8Array>, names: GroupNames): Generator<void, ImageContent> {
  const reader = new ChunkReader(chunks[Symbol.iterator]());
  const items = readItems(reader, names);
  for (let chunksRead = 0, count = 1; ; count++) {
    const item = items.next();
    if (item.done === true) return item.value;
    if (reader.chunksRead === chunksRead && count % ITEMS_AT_ONCE !== 0) continue;
    chunksRead = reader.chunksRead;
    yield;
  }
}

function* readItems(reader: ChunkReader, names: GroupNames): Generator<void, ImageContent> {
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
  const left = new Set<number>();
  for (let more = version < FORMER_GROUPS_SINCE ? 0 : reader.varint(); more > 0; more--) {
    left.add(reader.varint());
    yield;
  }
  const keys = new Map<number, string>();
  for (let row = 0; row < count; row++) {
    const length = reader.varint();
    const start = reader.advance(length);
    const { bytes } = reader;
    const group = version >= SLEEP_SINCE && length > 0 ? reader.varint() : row;
    const hasMoved = length > 0 && left.has(group);
    mustHold(
      length === 0 || hasMoved || names.find(bytes, start, start + length) < 0,
      `partition image: it has the name of group ${group} twice`,
    );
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
  const records = yield* GroupRecords.read(reader, count, names);
  const fences = version < FENCES_SINCE ? new WriterFences() : yield* WriterFences.read(reader);
  const subscriptions =
    version < SUBSCRIPTIONS_SINCE
      ? new SubscriptionsState()
      : yield* SubscriptionsState.read(reader, version);
  const sleep = version < SLEEP_SINCE ? new SleepSummary() : yield* SleepSummary.read(reader);
  const timers = new TimerTable(names);
  if (version >= TIMERS_SINCE) yield* timers.read(reader);
  const steps = new StepsState({ former, names, records });
  if (version >= STEPS_SINCE) yield* steps.read(reader);
  mustHold(reader.atEnd, 'partition image: unexpected bytes after its end');
  return { numbers, former, records, fences, subscriptions, sleep, timers, steps };
}
