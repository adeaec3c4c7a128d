/**
 * Commands 16 to 20, 25 and 26 of a partition's log. `v` is a varint. `text` and `bytes` are a
 * length v and that many bytes. After version and kind:
 * - 16 steps: v subscription, v generation, bytes of a progress or group action command, *values*,
 *   text source, v sends, each (v key, v topic, text group, u8 timers, bytes)
 * - 17 carryStates and 18 dropStates: v subscription, *values*
 * - 19 forwarded and 26 stuck: v subscription, v position
 * - 20 releaseMarks: up to the end, each (text source, v position)
 * - 25 releaseMarksExcept: text source, v position; up to the end, each (text group, v position)
 *
 * *values* is: v values, each (v group number, v index of the value that it replaces, bytes).
 */
import { Buffer } from 'node:buffer';
import { ByteReader, type ByteWriter } from '@seriatim/bytes';
import type { TopicId } from '../../../contracts/cluster.ts';
import type { ForwardedPosition, Send } from '../../../contracts/steps.ts';
import { beginCommand, commandKind } from '../command.ts';
import type { GroupKey, GroupNumber } from '../group-key.ts';
import {
  COMMAND_REPLIED_STEPS,
  type PlacedReply,
  readReply,
  type StoredReply,
  writeReply,
} from '../replies/reply-command.ts';

/** Kind: a subscription's progress with its effects. */
export const COMMAND_STEPS = 16;
/** Kind: copies of states, so that retention can remove their old entries. */
export const COMMAND_CARRY_STATES = 17;
/** Kind: stays of moved groups lose states that nobody needs. */
export const COMMAND_DROP_STATES = 18;
/** Kind: the targets have stored an outbox up to a position. */
export const COMMAND_FORWARDED = 19;
/** Kind: sources will not send again up to a position, so groups lose these marks. */
export const COMMAND_RELEASE_MARKS = 20;
/** Kind: the same for one source, but some groups keep a lower position. */
export const COMMAND_RELEASE_MARKS_EXCEPT = 25;
/** Kind: the open sends of an outbox are stuck up to a position. A new leader goes by it. */
export const COMMAND_STUCK = 26;

/** A command takes no further group at this size, because reading one state reads all of it. */
export const COMMAND_BYTES: number = 64 * 1024;
/** More than a state takes in a command besides its own bytes. */
export const VALUE_BYTES = 32;
export const NO_STATE: Uint8Array = new Uint8Array(0);
const NO_REPLIES: readonly PlacedReply[] = [];

export interface StateValue {
  readonly group: GroupNumber;
  /** Commands 17 and 18 skip the group unless its state is still in this entry. 0 in command 16. */
  readonly replaces: number;
  readonly stored: Uint8Array;
}

/** A send and the key of the group whose step made it. */
export interface GroupSend extends Send {
  readonly key: GroupKey;
}

export interface StepsCommand {
  readonly subscription: number;
  readonly generation: number;
  readonly inner: Uint8Array;
  readonly values: readonly StateValue[];
  readonly source: string;
  /** With any, the command has the kind 32. See reply-command.ts. */
  readonly replies?: readonly StoredReply[];
}

export interface DecodedSteps extends StepsCommand {
  readonly replies: readonly PlacedReply[];
  /** How many sends follow in `rest`. */
  readonly sends: number;
  readonly rest: ByteReader;
}

/** What a carryStates or dropStates command says. */
export interface ValuesCommand {
  readonly subscription: number;
  readonly values: readonly StateValue[];
}

export function encodeSteps(command: StepsCommand, sends: readonly GroupSend[], bytes: number): Uint8Array {
  const { replies = NO_REPLIES } = command;
  const kind = replies.length > 0 ? COMMAND_REPLIED_STEPS : COMMAND_STEPS;
  const writer = beginCommand(kind, 128 + command.inner.length + bytes);
  if (replies.length > 0) writer.varint(replies.length);
  for (const reply of replies) writeReply(writer, reply);
  writer.varint(command.subscription).varint(command.generation).delimited(command.inner);
  writeValues(writer, command.values).string(command.source).varint(sends.length);
  for (const send of sends) writeSend(writer, send);
  return writer.copy();
}

export function writeSend(writer: ByteWriter, { key, topic, group, isTimers, bytes }: GroupSend): void {
  writer.varint(key).varint(topic).string(group).u8(Number(isTimers)).delimited(bytes);
}

/** All bytes are views of `data`. The reader `rest` is at the first send. */
export function decodeSteps(data: Uint8Array): DecodedSteps {
  const rest = new ByteReader(Buffer.from(data.buffer, data.byteOffset, data.length), 2);
  const hasReplies = commandKind(data) === COMMAND_REPLIED_STEPS;
  return {
    replies: hasReplies ? Array.from({ length: rest.count() }, () => readReply(rest)) : NO_REPLIES,
    subscription: rest.varint(),
    generation: rest.varint(),
    inner: rest.delimited(),
    values: readValues(rest),
    source: rest.string(),
    sends: rest.count(),
    rest,
  };
}

export const readSend = (reader: ByteReader): GroupSend => ({
  key: reader.varint() as GroupKey,
  topic: reader.varint() as TopicId,
  group: reader.string(),
  isTimers: reader.u8() === 1,
  bytes: reader.delimited(),
});

/** Encodes command 17 or 18. */
export const encodeValues = (kind: number, subscription: number, values: readonly StateValue[]): Uint8Array =>
  writeValues(beginCommand(kind, COMMAND_BYTES).varint(subscription), values).copy();

export const encodeForwarded = (subscription: number, position: number): Uint8Array =>
  beginCommand(COMMAND_FORWARDED).varint(subscription).varint(position).copy();

export const encodeStuck = (subscription: number, position: number): Uint8Array =>
  beginCommand(COMMAND_STUCK).varint(subscription).varint(position).copy();

export function encodeReleaseMarks(forwardedTo: ReadonlyMap<string, number>): Uint8Array {
  const writer = beginCommand(COMMAND_RELEASE_MARKS);
  for (const [source, position] of forwardedTo) writer.string(source).varint(position);
  return writer.copy();
}

export function encodeReleaseMarksExcept(
  source: string,
  { position, exceptions }: ForwardedPosition,
): Uint8Array {
  const writer = beginCommand(COMMAND_RELEASE_MARKS_EXCEPT).string(source).varint(position);
  for (const [group, lower] of exceptions) writer.string(group).varint(lower);
  return writer.copy();
}

export function decodeReleaseMarksExcept(data: Uint8Array): ForwardedPosition & { readonly source: string } {
  const reader = new ByteReader(data, 2);
  const head = { source: reader.string(), position: reader.varint() };
  const exceptions: [string, number][] = [];
  while (!reader.done) exceptions.push([reader.string(), reader.varint()]);
  return { ...head, exceptions };
}

export function decodeValues(data: Uint8Array): ValuesCommand {
  const reader = new ByteReader(data, 2);
  return { subscription: reader.varint(), values: readValues(reader) };
}

/** Decodes command 19 or 26. */
export function decodeOutboxPosition(data: Uint8Array): { subscription: number; position: number } {
  const reader = new ByteReader(data, 2);
  return { subscription: reader.varint(), position: reader.varint() };
}

export function decodeReleaseMarks(data: Uint8Array): { source: string; forwardedTo: number }[] {
  const reader = new ByteReader(data, 2);
  const releases = [];
  while (!reader.done) releases.push({ source: reader.string(), forwardedTo: reader.varint() });
  return releases;
}

function readValues(reader: ByteReader): StateValue[] {
  const values: StateValue[] = [];
  for (let left = reader.count(); left > 0; left--)
    values.push({
      group: reader.varint() as GroupNumber,
      replaces: reader.varint(),
      stored: reader.delimited(),
    });
  return values;
}

function writeValues(writer: ByteWriter, values: readonly StateValue[]): ByteWriter {
  writer.varint(values.length);
  for (const { group, replaces, stored } of values) writer.varint(group).varint(replaces).delimited(stored);
  return writer;
}
