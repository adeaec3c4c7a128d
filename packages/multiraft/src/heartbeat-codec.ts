/**
 * The heartbeat frame between two nodes. It shows that the sender is alive, and it carries notices
 * about quiescent shards.
 */

import type { PartsWriter } from '@seriatim/bytes';
import { ByteReader, DecodeError } from '@seriatim/bytes';
import type { Index, ReplicaId, Term } from '@seriatim/raft';
import { FRAME_HEARTBEAT, type ShardId } from './ports.ts';

const VERSION = 1;
const ASK = 1;
const AGREE = 2;
const END = 3;

/**
 * A leader asks a follower to let the shard become quiescent. `last`: what the follower must have
 * applied.
 */
export interface QuiesceRequest {
  readonly type: 'ask';
  readonly shard: ShardId;
  /** Rises with each request of a node; the answer repeats it. */
  readonly request: number;
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  readonly term: Term;
  readonly last: Index;
}
/** The follower's replica is quiescent. */
export interface QuiesceAgreed {
  readonly type: 'agree';
  readonly shard: ShardId;
  readonly request: number;
}
/** The sender's replica is no longer quiescent. Repeated until the receiver has heard it. */
export interface QuiescenceEnded {
  readonly type: 'end';
  readonly shard: ShardId;
}
export type QuiescenceNotice = QuiesceRequest | QuiesceAgreed | QuiescenceEnded;

/** Names a frame: the process that sent it, its number, and the sender's tick at that moment. */
export interface HeartbeatStamp {
  /** Random number that names the sending process; 0: no frame has come yet. */
  readonly process: number;
  readonly sequence: number;
  readonly tick: number;
}

/** What a node sends to another one: once per heartbeat, and as the answer to a heartbeat. */
export interface NodeHeartbeat {
  readonly sent: HeartbeatStamp;
  /** The newest frame that the sender has received from the receiver. */
  readonly heard: HeartbeatStamp;
  readonly wantsAnswer: boolean;
  readonly notices: readonly QuiescenceNotice[];
}

export const NO_STAMP: HeartbeatStamp = { process: 0, sequence: 0, tick: 0 };

export function encodeHeartbeat(writer: PartsWriter, heartbeat: NodeHeartbeat): readonly Uint8Array[] {
  const { sent, heard, wantsAnswer, notices } = heartbeat;
  writer.u8(FRAME_HEARTBEAT);
  writer.u8(VERSION);
  writer.u8(wantsAnswer ? 1 : 0);
  writeStamp(writer, sent);
  writeStamp(writer, heard);
  for (const notice of notices) writeNotice(writer, notice);
  return writer.take();
}

/** Reads a whole frame, or throws a DecodeError. */
export function decodeHeartbeat(frame: Uint8Array): NodeHeartbeat {
  const reader = new ByteReader(frame);
  if (reader.u8() !== FRAME_HEARTBEAT || reader.u8() !== VERSION) {
    throw new DecodeError(`not a heartbeat of version ${VERSION}`);
  }
  const wantsAnswer = reader.u8() === 1;
  const sent = readStamp(reader);
  const heard = readStamp(reader);
  const notices: QuiescenceNotice[] = [];
  while (!reader.done) notices.push(readNotice(reader));
  return { sent, heard, wantsAnswer, notices };
}

function writeStamp(writer: PartsWriter, { process, sequence, tick }: HeartbeatStamp): void {
  writer.varint(process);
  writer.varint(sequence);
  writer.varint(tick);
}

function readStamp(reader: ByteReader): HeartbeatStamp {
  return { process: reader.varint(), sequence: reader.varint(), tick: reader.varint() };
}

function writeNotice(writer: PartsWriter, notice: QuiescenceNotice): void {
  writer.u8(notice.type === 'ask' ? ASK : notice.type === 'agree' ? AGREE : END);
  writer.varint(notice.shard);
  if (notice.type === 'end') return;
  writer.varint(notice.request);
  if (notice.type === 'agree') return;
  writer.varint(notice.from);
  writer.varint(notice.to);
  writer.varint(notice.term);
  writer.varint(notice.last);
}

function readNotice(reader: ByteReader): QuiescenceNotice {
  const type = reader.u8();
  const shard = reader.varint() as ShardId;
  switch (type) {
    case ASK: {
      const request = reader.varint();
      const from = reader.varint() as ReplicaId;
      const to = reader.varint() as ReplicaId;
      const term = reader.varint() as Term;
      return { type: 'ask', shard, request, from, to, term, last: reader.varint() as Index };
    }
    case AGREE:
      return { type: 'agree', shard, request: reader.varint() };
    case END:
      return { type: 'end', shard };
    default:
      throw new DecodeError(`notice type ${type} is not known`);
  }
}
