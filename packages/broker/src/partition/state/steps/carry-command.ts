/**
 * Command 24 of a partition's log. After version and kind come v
 * subscription, v first position and v last position. Then, up to the end, each send: v position,
 * text source (empty: as before), and the send as in a steps command.
 */
import { Buffer } from 'node:buffer';
import { ByteReader } from '@seriatim/bytes';
import { beginCommand, commandKind } from '../command.ts';
import { decodeSteps, type GroupSend, readSend, writeSend } from './step-command.ts';

/** Kind: entries of an outbox give way to a copy of those sends that are still wanted. */
export const COMMAND_CARRY_SENDS = 24;

/** A send with the two values by which its target recognises a repeat. */
export interface PlacedSend extends GroupSend {
  readonly source: string;
  readonly position: number;
}

export interface CarryCommand {
  readonly subscription: number;
  /** The command replaces the entries whose last position is in this range. */
  readonly first: number;
  readonly last: number;
  /** In the order of their positions. */
  readonly sends: readonly PlacedSend[];
}

export function encodeCarry({ subscription, first, last, sends }: CarryCommand): Uint8Array {
  const writer = beginCommand(COMMAND_CARRY_SENDS).varint(subscription).varint(first).varint(last);
  for (const [at, send] of sends.entries()) {
    writer.varint(send.position).string(send.source === sends[at - 1]?.source ? '' : send.source);
    writeSend(writer, send);
  }
  return writer.copy();
}

/** All bytes are views of `data`. */
export function decodeCarry(data: Uint8Array): CarryCommand {
  const reader = new ByteReader(Buffer.from(data.buffer, data.byteOffset, data.length), 2);
  const head = { subscription: reader.varint(), first: reader.varint(), last: reader.varint() };
  const sends: PlacedSend[] = [];
  for (let source = ''; !reader.done; ) {
    const position = reader.varint();
    source = reader.string() || source;
    sends.push(readPlaced(reader, source, position));
  }
  return { ...head, sends };
}

/** The sends of a steps command or a carry command. `first` is the position of the first one. */
export function sendsIn(data: Uint8Array, first: number): readonly PlacedSend[] {
  if (commandKind(data) === COMMAND_CARRY_SENDS) return decodeCarry(data).sends;
  const { source, sends, rest } = decodeSteps(data);
  return Array.from({ length: sends }, (_, at) => readPlaced(rest, source, first + at));
}

function readPlaced(reader: ByteReader, source: string, position: number): PlacedSend {
  const { key, topic, group, isTimers, bytes } = readSend(reader);
  return { key, topic, group, isTimers, bytes, source, position };
}
