/** Encodes the request for a range of records, and its answer. */
import { ByteReader, ByteWriter, DecodeError } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import type { RecordRange, StayStatus } from '../contracts/partition.ts';
import { type Codec, type Field, flag, list, oneOf, record, text, varint } from '../peer/codec.ts';

const VERSION = 1;
/** Only for a group's stay. Nodes that know only version 1 understand the rest. */
const VERSION_WITH_STAY = 2;

/** Where a reader wants to start, or to go on. */
export type ReadFrom = 'offset' | 'earliest' | 'latest';

/** One request to the leader of a partition. */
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
  /** True: a quorum must confirm the answer's high watermark after the request. */
  readonly confirm: boolean;
}

/** Records from the requested start on; empty if there are none yet. */
export interface ReadAnswer {
  readonly highWatermark: number;
  readonly range: RecordRange;
  /** Only if a route epoch was asked for. It was true before the range was read. */
  readonly stay: StayStatus | null;
}

const requestFields = record<Omit<ReadRequest, 'routeEpoch'>>({
  shard: varint,
  from: oneOf(['offset', 'earliest', 'latest'], 'an unknown start'),
  offset: varint,
  bytesMax: varint,
  waitMilliseconds: varint,
  confirm: flag,
  group: text,
});

/** The version, the fields, and in version 2 the route epoch. */
export const readRequestCodec: Codec<ReadRequest> = {
  encode(request) {
    const { routeEpoch } = request;
    const writer = new ByteWriter(128).varint(routeEpoch === 0 ? VERSION : VERSION_WITH_STAY);
    requestFields.write(writer, request);
    if (routeEpoch > 0) writer.varint(routeEpoch);
    return [writer.view()];
  },
  decode(bytes) {
    const reader = new ByteReader(bytes);
    const version = readVersion(reader);
    return { ...requestFields.read(reader), routeEpoch: version === VERSION ? 0 : reader.varint() };
  },
};

/** Has the bytes of `list(varint)`. A run may be one message, so this avoids a call per item. */
const column: Field<number[]> = {
  write(writer, values) {
    writer.varint(values.length);
    for (const value of values) writer.varint(value);
  },
  read(reader) {
    const values: number[] = [];
    for (let left = reader.varint(); left > 0; left--) values.push(reader.varint());
    return values;
  },
};
const rangeFields = record<Omit<RecordRange, 'body'>>({
  baseOffset: varint,
  nextOffset: varint,
  runLengths: column,
  runSequences: column,
  runRouteEpochs: column,
  runTimestampsMs: column,
  runOffsets: column,
});
const stayFields = record<StayStatus>({
  isOver: flag,
  earlier: list(record({ partition: varint, routeEpoch: varint })),
});

/**
 * The length of the head as u32, the head, then the records, which are not copied. The head has the
 * version, the high watermark, the range's fields, and in version 2 the stay.
 */
export const readAnswerCodec: Codec<ReadAnswer> = {
  encode({ highWatermark, range, stay }) {
    const writer = new ByteWriter(64 + range.runLengths.length * 24).u32(0);
    writer.varint(stay === null ? VERSION : VERSION_WITH_STAY).varint(highWatermark);
    rangeFields.write(writer, range);
    if (stay !== null) stayFields.write(writer, stay);
    writer.bytes.writeUInt32LE(writer.length - 4);
    return [writer.view(), ...range.body];
  },
  decode(bytes) {
    const outer = new ByteReader(bytes);
    const head = new ByteReader(outer.view(outer.u32()));
    const version = readVersion(head);
    return {
      highWatermark: head.varint(),
      range: { ...rangeFields.read(head), body: [outer.view(outer.remaining)] },
      stay: version === VERSION ? null : stayFields.read(head),
    };
  },
};

function readVersion(reader: ByteReader): number {
  const version = reader.varint();
  if (version === VERSION || version === VERSION_WITH_STAY) return version;
  throw new DecodeError(`version ${version}, known are ${VERSION} and ${VERSION_WITH_STAY}`);
}
