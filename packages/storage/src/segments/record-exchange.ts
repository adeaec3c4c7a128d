/**
 * Encodes the questions for committed records that replicas ask each other, and the answers. Both
 * carry a checksum, because an answer may be written into a segment to restore it.
 */
import { ByteReader, ByteWriter, crc32 } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import type { Index, Term } from '@seriatim/raft';
import { StorageError } from '../files/ports.ts';
import type { RecordQuestion, RecordsFound } from './record-lookup.ts';
import { decodeSegmentRecord, encodeSegmentRecord, type SegmentRecord } from './segment-format.ts';

/**
 * The answer of another replica. `below`: it removed the records. `damaged`: it should have the
 * records but can't read them. `unknown`: it does not have the shard.
 */
export type ReplicaAnswer = RecordsFound | { readonly type: 'below' | 'damaged' | 'unknown' };

const QUESTIONS = ['index', 'offset', 'group', 'time'] as const;
const ANSWERS = ['records', 'below', 'damaged', 'unknown'] as const;
const ANSWER_HEAD_BYTES = 21;
/** Limit for the data in one answer, in bytes. A single larger record is still sent. */
const ANSWER_BYTES_MAX = 1024 * 1024;

/** A question about a shard. */
export function encodeQuestion(shard: ShardId, question: RecordQuestion): Uint8Array {
  const writer = new ByteWriter(40).u32(0).u32(shard).u8(QUESTIONS.indexOf(question.type));
  switch (question.type) {
    case 'index':
      writer.f64(question.from).u32(question.bytesMax).u32(0);
      break;
    case 'offset':
      writer.f64(question.offset).u32(question.bytesMax).u32(0);
      break;
    case 'group':
      writer.f64(question.offset).u32(question.bytesMax).u32(question.group);
      break;
    case 'time':
      writer.f64(question.timestamp).u32(0).u32(0);
  }
  writer.bytes.writeUInt32LE(crc32(writer.view(4)));
  return writer.view();
}

/** Reads a question. Throws a StorageError of code `io` for invalid bytes. */
export function decodeQuestion(bytes: Uint8Array): {
  readonly shard: ShardId;
  readonly question: RecordQuestion;
} {
  if (bytes.length < 25 || new ByteReader(bytes).u32() !== crc32(bytes.subarray(4))) {
    throw new StorageError('io', 'a question for records was damaged on its way');
  }
  const reader = new ByteReader(bytes.subarray(4));
  const shard = reader.u32() as ShardId;
  const type = QUESTIONS[reader.u8()];
  const position = reader.f64();
  const bytesMax = Math.min(reader.u32(), ANSWER_BYTES_MAX);
  const group = reader.u32();
  switch (type) {
    case 'index':
      return { shard, question: { type, from: position as Index, bytesMax } };
    case 'offset':
      return { shard, question: { type, offset: position, bytesMax } };
    case 'group':
      return { shard, question: { type, group, offset: position, bytesMax } };
    case 'time':
      return { shard, question: { type, timestamp: position } };
    default:
      throw new StorageError('io', 'a question for records of an unknown kind');
  }
}

/** An answer about a shard. */
export function encodeAnswer(shard: ShardId, answer: ReplicaAnswer): Uint8Array {
  const found = answer.type === 'records' ? answer : { records: [], previousTerm: 0, nextOffset: 0 };
  const bytes = found.records.reduce((sum, { entry }) => sum + entry.data.length + 80, ANSWER_HEAD_BYTES);
  const writer = new ByteWriter(bytes).u32(0).u8(ANSWERS.indexOf(answer.type));
  writer.f64(found.previousTerm).f64(found.nextOffset);
  writer.bytes.writeUInt32LE(crc32(writer.view(4), shard));
  for (const { entry, description } of found.records) encodeSegmentRecord(writer, shard, entry, description);
  return writer.view();
}

/**
 * Reads an answer and verifies every record. Throws a StorageError of code `io` if a byte is
 * damaged.
 */
export function decodeAnswer(bytes: Uint8Array, shard: ShardId): ReplicaAnswer {
  const failed = new StorageError('io', `records sent for shard ${shard} were damaged on their way`);
  const head = bytes.subarray(4, ANSWER_HEAD_BYTES);
  if (bytes.length < ANSWER_HEAD_BYTES || new ByteReader(bytes).u32() !== crc32(head, shard)) throw failed;
  const reader = new ByteReader(head);
  const type = ANSWERS[reader.u8()];
  const previousTerm = reader.f64() as Term;
  const nextOffset = reader.f64();
  if (type !== 'records') return { type: type ?? 'unknown' };
  const records: SegmentRecord[] = [];
  for (let at = ANSWER_HEAD_BYTES; at < bytes.length; ) {
    const decoded = decodeSegmentRecord(bytes, at, shard);
    if (decoded.type !== 'record') throw failed;
    records.push(decoded.record);
    at = decoded.end;
  }
  return { type, records, previousTerm, nextOffset };
}
