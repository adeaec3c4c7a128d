/**
 * Encodes questions for records and their answers, for readers whose node does not lead the
 * partition.
 */
import { ByteReader, ByteWriter, DecodeError } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import type { Offset } from '../contracts/cluster.ts';
import type { RecordStretch, StayStatus } from '../contracts/partition.ts';

const VERSION = 1;
/** Only for a group's stay. Nodes that know only version 1 understand the rest. */
const VERSION_WITH_STAY = 2;

/** Where a reader wants to start, or to go on. */
export type ReadFrom = 'offset' | 'earliest' | 'latest';
const FROM: readonly ReadFrom[] = ['offset', 'earliest', 'latest'];

/** One question to the leader of a partition. */
export interface ReadRequest {
  readonly shard: ShardId;
  readonly from: ReadFrom;
  /** Used only if `from` is `offset`. */
  readonly offset: number;
  readonly bytesMax: number;
  /** Empty: every group. */
  readonly group: string;
  /** Not 0: only records of the group in this epoch of its route. */
  readonly routeEpoch: number;
  /**
   * How long to wait for records at the end of the partition before an empty answer, milliseconds.
   */
  readonly waitMilliseconds: number;
  /** True: a quorum must confirm the answer's high watermark after the question. */
  readonly confirm: boolean;
}

/** Records from the requested start on; empty if there are none yet. */
export interface ReadAnswer {
  readonly highWatermark: number;
  readonly stretch: RecordStretch;
  /** Only if a route epoch was asked for. It was true before the stretch was read. */
  readonly stay: StayStatus | null;
}

/** A question's bytes. */
export function encodeReadRequest(request: ReadRequest): Uint8Array {
  const writer = new ByteWriter(64 + request.group.length * 3);
  writer.varint(request.routeEpoch === 0 ? VERSION : VERSION_WITH_STAY);
  writer.varint(request.shard);
  writer.varint(FROM.indexOf(request.from));
  writer.varint(request.offset);
  writer.varint(request.bytesMax);
  writer.varint(request.waitMilliseconds);
  writer.varint(request.confirm ? 1 : 0);
  writer.string(request.group);
  if (request.routeEpoch > 0) writer.varint(request.routeEpoch);
  return writer.view();
}

/** Reads a question. Throws a DecodeError if the bytes are not one. */
export function decodeReadRequest(bytes: Uint8Array): ReadRequest {
  const reader = new ByteReader(bytes);
  const version = readVersion(reader);
  const shard = reader.varint() as ShardId;
  const from = FROM[reader.varint()];
  if (from === undefined) throw new DecodeError('an unknown start');
  return {
    shard,
    from,
    offset: reader.varint(),
    bytesMax: reader.varint(),
    waitMilliseconds: reader.varint(),
    confirm: reader.varint() === 1,
    group: reader.string(),
    routeEpoch: version === VERSION ? 0 : reader.varint(),
  };
}

/** Parts of an answer; the records are not copied. */
export function encodeReadAnswer(answer: ReadAnswer): readonly Uint8Array[] {
  const { stay, stretch } = answer;
  const writer = new ByteWriter(64 + stretch.runLengths.length * 24).u32(0);
  writer.varint(stay === null ? VERSION : VERSION_WITH_STAY);
  writer.varint(answer.highWatermark);
  writer.varint(stretch.baseOffset);
  writer.varint(stretch.nextOffset);
  for (const column of columnsOf(stretch)) {
    writer.varint(column.length);
    for (const value of column) writer.varint(value);
  }
  if (stay !== null) writeStay(writer, stay);
  writer.bytes.writeUInt32LE(writer.length - 4);
  return [writer.view(), ...stretch.body];
}

/** Reads an answer; its records share memory with `bytes`. Throws a DecodeError. */
export function decodeReadAnswer(bytes: Uint8Array): ReadAnswer {
  const outer = new ByteReader(bytes);
  const reader = new ByteReader(outer.view(outer.u32()));
  const version = readVersion(reader);
  const highWatermark = reader.varint();
  const baseOffset = reader.varint() as Offset;
  const nextOffset = reader.varint() as Offset;
  const column = (): number[] => {
    const values: number[] = [];
    for (let left = reader.varint(); left > 0; left--) values.push(reader.varint());
    return values;
  };
  return {
    highWatermark,
    stretch: {
      baseOffset,
      nextOffset,
      runLengths: column(),
      runSequences: column(),
      runRouteEpochs: column(),
      runTimestampsMs: column(),
      runOffsets: column(),
      body: [outer.view(outer.remaining)],
    },
    stay: version === VERSION ? null : readStay(reader),
  };
}

const columnsOf = (stretch: RecordStretch): readonly (readonly number[])[] => [
  stretch.runLengths,
  stretch.runSequences,
  stretch.runRouteEpochs,
  stretch.runTimestampsMs,
  stretch.runOffsets,
];

function writeStay(writer: ByteWriter, { isOver, earlier }: StayStatus): void {
  writer.varint(isOver ? 1 : 0);
  writer.varint(earlier.length);
  for (const { partition, routeEpoch } of earlier) writer.varint(partition).varint(routeEpoch);
}

function readStay(reader: ByteReader): StayStatus {
  return {
    isOver: reader.varint() === 1,
    earlier: Array.from({ length: reader.count() }, () => ({
      partition: reader.varint(),
      routeEpoch: reader.varint(),
    })),
  };
}

function readVersion(reader: ByteReader): number {
  const version = reader.varint();
  if (version === VERSION || version === VERSION_WITH_STAY) return version;
  throw new DecodeError(`version ${version}, known are ${VERSION} and ${VERSION_WITH_STAY}`);
}

/** The part of a stretch below `end`. Walks the messages only if the stretch goes beyond `end`. */
export function cutStretch(stretch: RecordStretch, end: number): RecordStretch {
  if (stretch.nextOffset <= end) return stretch;
  const runs = stretch.runOffsets.filter((offset) => offset < end);
  const first = <T>(column: readonly T[]): T[] => column.slice(0, runs.length);
  const runLengths = runs.map((offset, run) => Math.min(stretch.runLengths[run] ?? 0, end - offset));
  const messages = runLengths.reduce((sum, length) => sum + length, 0);
  return {
    baseOffset: stretch.baseOffset,
    nextOffset: end as Offset,
    runLengths,
    runSequences: first(stretch.runSequences),
    runRouteEpochs: first(stretch.runRouteEpochs),
    runTimestampsMs: first(stretch.runTimestampsMs),
    runOffsets: runs,
    body: firstMessages(stretch.body, messages),
  };
}

/** The parts that hold the first `count` messages. No message crosses the border of a part. */
function firstMessages(body: readonly Uint8Array[], count: number): Uint8Array[] {
  const kept: Uint8Array[] = [];
  let left = count;
  for (const part of body) {
    if (left === 0) break;
    const reader = new ByteReader(part);
    for (; left > 0 && !reader.done; left--) {
      reader.advance(1);
      reader.advance(reader.varint());
    }
    kept.push(part.subarray(0, reader.position));
  }
  return kept;
}
