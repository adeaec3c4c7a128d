/** The frames with which nodes watch their links, and go around a broken one. */
import { ByteReader, ByteWriter, DecodeError, decodeOr } from '@seriatim/bytes';
import { FRAME_BROKER } from '@seriatim/multiraft';
import { type Field, flag, list, oneOf, record, varint } from './codec.ts';

/** Kind of a frame with a {@link Beacon}. Earlier releases ignore it. */
export const FRAME_BEACON: number = FRAME_BROKER + 5;
/** Kind of a frame with an {@link Envelope}. Earlier releases ignore it. */
export const FRAME_DETOUR: number = FRAME_BROKER + 6;

/** No pair of nodes changes its path this often. The limit leaves room to count on. */
const EPOCH_MAX: number = 2 ** 48;
const HEAD_BYTES = 32;

/** What a node tells each peer over their own link. It never takes a detour. */
export interface Beacon {
  readonly bootNumber: number;
  /** Rises with each change of the path between the sender and the receiver. */
  readonly epoch: number;
  /** False: the path of this epoch is a detour. */
  readonly isDirect: boolean;
  /** The beacons of the receiver arrive at the sender, whose connections do not keep breaking. */
  readonly hearsYou: boolean;
  /** The nodes to which the sender has a steady link. It passes frames on to them. */
  readonly reaches: readonly number[];
}

/** The head of a frame that goes through a third node. That node changes nothing in it. */
export interface Envelope {
  /** A `probe` and its `answer` try a detour out. `data` carries a frame, or nothing as a ping. */
  readonly type: 'probe' | 'answer' | 'data';
  readonly from: number;
  readonly to: number;
  /** Of the node `from`. */
  readonly bootNumber: number;
  readonly epoch: number;
  /** `data`: counts from 0 in each epoch and channel. An `answer` repeats that of its `probe`. */
  readonly sequence: number;
}

const epoch: Field<number> = {
  write: varint.write,
  read(reader) {
    const value = reader.varint();
    if (value > EPOCH_MAX) throw new DecodeError(`the epoch ${value} is too high`);
    return value;
  },
};

const BEACON = record<Beacon>({
  bootNumber: varint,
  epoch,
  isDirect: flag,
  hearsYou: flag,
  reaches: list(varint),
});

const ENVELOPE = record<Envelope>({
  type: oneOf(['probe', 'answer', 'data'], 'the type of an envelope is not known here'),
  from: varint,
  to: varint,
  bootNumber: varint,
  epoch,
  sequence: varint,
});

export const encodeBeacon = (beacon: Beacon): Uint8Array => encode(FRAME_BEACON, BEACON, beacon);

/** The carried frame follows these bytes. */
export const encodeEnvelope = (envelope: Envelope): Uint8Array => encode(FRAME_DETOUR, ENVELOPE, envelope);

/** Null: the frame is malformed. */
export const decodeBeacon = (frame: Uint8Array): Beacon | null => decode(BEACON, frame)?.head ?? null;

/** Null: the frame is malformed. */
export const decodeEnvelope = (frame: Uint8Array): Decoded<Envelope> | null => decode(ENVELOPE, frame);

interface Decoded<Head> {
  readonly head: Head;
  /** A view of the bytes after the head. */
  readonly body: Uint8Array;
}

function encode<Head>(kind: number, field: Field<Head>, head: Head): Uint8Array {
  const writer = new ByteWriter(HEAD_BYTES).u8(kind);
  field.write(writer, head);
  return writer.view();
}

function decode<Head>(field: Field<Head>, frame: Uint8Array): Decoded<Head> | null {
  const read = (): Decoded<Head> => {
    const reader = new ByteReader(frame, 1);
    const head = field.read(reader);
    return { head, body: frame.subarray(frame.length - reader.remaining) };
  };
  return decodeOr(read, frame, () => null);
}
