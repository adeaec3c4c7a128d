/**
 * Commands 32 to 34 of a partition's log. `v` is a varint. `bytes` is a
 * length v and that many bytes. After version and kind:
 * - 32 repliedSteps: v replies, each a *reply*; then the same as command 16
 * - 33 expireReplies: v time, v end; up to the end, each v row that stays
 * - 34 carryReplies: up to the end, each (v subscription, v index of the original, *reply*)
 *
 * A *reply* is: v offset, v group number, v route epoch, v sequence, bytes name, bytes value.
 * Since feature level 11, a refusal has a 0 before its sequence. No message has that sequence.
 */
import { ByteReader, type ByteWriter } from '@seriatim/bytes';
import { beginCommand } from '../command.ts';
import type { GroupNumber } from '../group-key.ts';

/** Kind: a steps command with replies. */
export const COMMAND_REPLIED_STEPS = 32;
/** Kind: the oldest replies leave the table, and the newest get their time. */
export const COMMAND_EXPIRE_REPLIES = 33;
/** Kind: copies of replies, so that retention can remove their old entries. */
export const COMMAND_CARRY_REPLIES = 34;

const REFUSAL_MARK = 0;

/** A reply, and the message that it answers. So a receipt is checked without that message. */
export interface StoredReply {
  readonly offset: number;
  readonly group: GroupNumber;
  readonly routeEpoch: number;
  readonly sequence: number;
  readonly name: Uint8Array;
  readonly value: Uint8Array;
  readonly refused?: boolean | undefined;
}

/** A reply, and where its bytes lie in its entry. */
export interface PlacedReply extends StoredReply {
  readonly start: number;
  readonly length: number;
}

export interface ReplyExpiry {
  /** The replies so far are no newer than this, milliseconds since 1970; 0: not known. */
  readonly time: number;
  /** The rows below this number leave. */
  readonly end: number;
  /** These of them are added again, and so begin a new window. */
  readonly renewed: readonly number[];
}

export interface ReplyCopy<Reply = StoredReply> {
  readonly subscription: number;
  /** The copy counts only if the reply is still in this entry. */
  readonly replaces: number;
  readonly reply: Reply;
}

export function writeReply(writer: ByteWriter, reply: StoredReply): void {
  writer.varint(reply.offset).varint(reply.group).varint(reply.routeEpoch);
  if (reply.refused) writer.varint(REFUSAL_MARK);
  writer.varint(reply.sequence).delimited(reply.name).delimited(reply.value);
}

/** The reader must be on a whole entry. Name and value are views of it. */
export function readReply(reader: ByteReader): PlacedReply {
  const start = reader.position;
  const offset = reader.varint();
  const group = reader.varint() as GroupNumber;
  const routeEpoch = reader.varint();
  const sequenceOrMark = reader.varint();
  const refused = sequenceOrMark === REFUSAL_MARK;
  return {
    offset,
    group,
    routeEpoch,
    refused,
    sequence: refused ? reader.varint() : sequenceOrMark,
    name: reader.delimited(),
    value: reader.delimited(),
    start,
    length: reader.position - start,
  };
}

/** The reply that begins at `start` in an entry. */
export const replyIn = (entry: Uint8Array, start: number): PlacedReply =>
  readReply(new ByteReader(entry, start));

export function encodeReplyExpiry({ time, end, renewed }: ReplyExpiry): Uint8Array {
  const writer = beginCommand(COMMAND_EXPIRE_REPLIES).varint(time).varint(end);
  for (const row of renewed) writer.varint(row);
  return writer.copy();
}

export function decodeReplyExpiry(data: Uint8Array): ReplyExpiry {
  const reader = new ByteReader(data, 2);
  const head = { time: reader.varint(), end: reader.varint() };
  const renewed: number[] = [];
  while (!reader.done) renewed.push(reader.varint());
  return { ...head, renewed };
}

export function encodeReplyCopies(copies: readonly ReplyCopy[]): Uint8Array {
  const writer = beginCommand(COMMAND_CARRY_REPLIES);
  for (const { subscription, replaces, reply } of copies)
    writeReply(writer.varint(subscription).varint(replaces), reply);
  return writer.copy();
}

export function decodeReplyCopies(data: Uint8Array): ReplyCopy<PlacedReply>[] {
  const reader = new ByteReader(data, 2);
  const copies: ReplyCopy<PlacedReply>[] = [];
  while (!reader.done)
    copies.push({ subscription: reader.varint(), replaces: reader.varint(), reply: readReply(reader) });
  return copies;
}
