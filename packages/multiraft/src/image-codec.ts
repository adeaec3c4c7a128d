/**
 * Frames that carry a state image from a leader's node to a follower's, and the answers to them.
 */
import { ByteReader, crc32, DecodeError, PartsWriter } from '@seriatim/bytes';
import {
  encodeConfiguration,
  type Index,
  type ReplicaId,
  readConfiguration,
  type SnapshotMeta,
  type Term,
} from '@seriatim/raft';
import { FRAME_IMAGE, type LogPosition, type ShardId } from './ports.ts';

const VERSION = 1;
const OFFER = 1;
const CHUNK = 2;
const END = 3;
const ACKNOWLEDGED = 4;
const RESULT = 5;
const INQUIRY = 6;
const RECORDS = 7;
const REQUEST = 8;
const STORED = 9;
/** Transfer id of a request, which is sent before there is a transfer. */
const NO_TRANSFER = 0;

/**
 * "I have an image for your replica": opens a transfer. `transfer` is drawn at random by the
 * sender.
 */
export interface ImageOffer {
  readonly type: 'offer';
  readonly transfer: number;
  readonly shard: ShardId;
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  readonly term: Term;
  readonly meta: SnapshotMeta;
}
/**
 * Part `number` of the transfer, from 0: a chunk of the image, or records that the image's receiver
 * lacks.
 */
export interface ImageChunk {
  readonly type: 'chunk' | 'records';
  readonly transfer: number;
  readonly number: number;
  readonly chunk: Uint8Array;
}
/** All parts were sent; `count` says how many. */
export interface ImageEnd {
  readonly type: 'end';
  readonly transfer: number;
  readonly count: number;
}
/** The receiver has stored `count` parts. */
export interface ImageAcknowledged {
  readonly type: 'acknowledged';
  readonly transfer: number;
  readonly count: number;
}
/**
 * The receiver has the records up to `last`, perhaps from an earlier transfer. It says so before
 * each acknowledgement. Without this frame, all records travel.
 */
export interface ImageStored {
  readonly type: 'stored';
  readonly transfer: number;
  readonly last: LogPosition;
}
/** The transfer ended: `ok` means that the receiver's state reaches the image's index, durably. */
export interface ImageResult {
  readonly type: 'result';
  readonly transfer: number;
  readonly ok: boolean;
}
/**
 * "I have sent `count` parts, do you have them?" The sender asks this after a silence: an answer
 * may be lost, or the receiver may have lost the transfer.
 */
export interface ImageInquiry {
  readonly type: 'inquiry';
  readonly transfer: number;
  readonly count: number;
}
/** "Replica `from` lost its state: send it an image that reaches `index`." */
export interface ImageRequest {
  readonly type: 'request';
  readonly shard: ShardId;
  readonly from: ReplicaId;
  readonly index: Index;
}
export type ImageFrame =
  | ImageOffer
  | ImageChunk
  | ImageEnd
  | ImageAcknowledged
  | ImageStored
  | ImageResult
  | ImageInquiry
  | ImageRequest;

/** The frame's parts; a chunk is not copied. */
export function encodeImageFrame(frame: ImageFrame): readonly Uint8Array[] {
  const writer = new PartsWriter();
  writer.u8(FRAME_IMAGE);
  writer.u8(VERSION);
  switch (frame.type) {
    case 'offer':
      writeHead(writer, OFFER, frame.transfer);
      writeOffer(writer, frame);
      break;
    case 'chunk':
    case 'records':
      writeHead(writer, frame.type === 'chunk' ? CHUNK : RECORDS, frame.transfer);
      writer.varint(frame.number);
      writer.varint(crc32(frame.chunk));
      writer.raw(frame.chunk);
      break;
    case 'end':
      writeHead(writer, END, frame.transfer);
      writer.varint(frame.count);
      break;
    case 'acknowledged':
      writeHead(writer, ACKNOWLEDGED, frame.transfer);
      writer.varint(frame.count);
      break;
    case 'stored':
      writeHead(writer, STORED, frame.transfer);
      writer.varint(frame.last.index);
      writer.varint(frame.last.term);
      break;
    case 'inquiry':
      writeHead(writer, INQUIRY, frame.transfer);
      writer.varint(frame.count);
      break;
    case 'result':
      writeHead(writer, RESULT, frame.transfer);
      writer.u8(frame.ok ? 1 : 0);
      break;
    case 'request':
      writeHead(writer, REQUEST, NO_TRANSFER);
      writer.varint(frame.shard);
      writer.varint(frame.from);
      writer.varint(frame.index);
      break;
  }
  return writer.take();
}

/** Reads a whole frame, or throws a DecodeError. */
export function decodeImageFrame(bytes: Uint8Array): ImageFrame {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== FRAME_IMAGE) throw new DecodeError('not an image frame');
  const version = reader.u8();
  if (version !== VERSION) throw new DecodeError(`version ${version} is not known, only ${VERSION}`);
  const type = reader.u8();
  const frame = readBody(reader, type, reader.varint());
  if (!reader.done) throw new DecodeError('bytes are left over');
  return frame;
}

function writeHead(writer: PartsWriter, type: number, transfer: number): void {
  writer.u8(type);
  writer.varint(transfer);
}

function writeOffer(writer: PartsWriter, offer: ImageOffer): void {
  const configuration = encodeConfiguration(offer.meta.configuration);
  writer.varint(offer.shard);
  writer.varint(offer.from);
  writer.varint(offer.to);
  writer.varint(offer.term);
  writer.varint(offer.meta.index);
  writer.varint(offer.meta.term);
  writer.delimited(configuration);
}

function readBody(reader: ByteReader, type: number, transfer: number): ImageFrame {
  switch (type) {
    case OFFER:
      return readOffer(reader, transfer);
    case CHUNK:
    case RECORDS: {
      const number = reader.varint();
      const checksum = reader.varint();
      const chunk = reader.view(reader.remaining);
      if (crc32(chunk) !== checksum) throw new DecodeError('the checksum of the chunk is wrong');
      return { type: type === CHUNK ? 'chunk' : 'records', transfer, number, chunk };
    }
    case END:
      return { type: 'end', transfer, count: reader.varint() };
    case ACKNOWLEDGED:
      return { type: 'acknowledged', transfer, count: reader.varint() };
    case STORED: {
      const last = { index: reader.varint() as Index, term: reader.varint() as Term };
      return { type: 'stored', transfer, last };
    }
    case INQUIRY:
      return { type: 'inquiry', transfer, count: reader.varint() };
    case RESULT:
      return { type: 'result', transfer, ok: reader.u8() === 1 };
    case REQUEST: {
      const shard = reader.varint() as ShardId;
      const from = reader.varint() as ReplicaId;
      return { type: 'request', shard, from, index: reader.varint() as Index };
    }
    default:
      throw new DecodeError(`image frame type ${type} is not known`);
  }
}

function readOffer(reader: ByteReader, transfer: number): ImageOffer {
  const shard = reader.varint() as ShardId;
  const from = reader.varint() as ReplicaId;
  const to = reader.varint() as ReplicaId;
  const term = reader.varint() as Term;
  const index = reader.varint() as Index;
  const indexTerm = reader.varint() as Term;
  const configuration = readConfiguration(reader.delimited());
  if (configuration === null) throw new DecodeError('the configuration is unreadable');
  return { type: 'offer', transfer, shard, from, to, term, meta: { index, term: indexTerm, configuration } };
}
