/**
 * Commands in a partition's log. Every value is absolute, and the time is part of the command. So a
 * replica needs only its state to apply one.
 *
 * The first byte is {@link COMMAND_VERSION}, the second is the kind. A shard stops at a version or
 * kind that its node does not know. `v` is a varint (LEB128, at most 2^53 - 1), `u32` is little
 * endian, `bytes` is a length v and that many bytes.
 *
 * command-table.ts lists all kinds. Those of this file have these bytes after version and kind:
 * - append: see below
 * - removeBefore: v timestamp, v low watermark (offset), v first index kept; unless it is 0,
 *   v deleted records at the end
 * - openWriter: v timestamp, v producer id (or KEEP_NAMED), v epoch
 * - forget, end, dropTimers: v groups, each (v group number, v route epoch, v last sequence)
 *
 * After an openWriter command, the log has no append of this producer with a lower epoch. A forget
 * command removes a group only if its epoch and last sequence are still the same, and no
 * subscription needs it. It also spares a group that had a dead letter, or that a kept action
 * names. An end command removes such a group too.
 *
 * An append command has a header and a body:
 * - u32 header length, from byte 0 to the body
 * - v timestamp (ms since 1970), v base offset, v records
 * - v producers, each (v id, v epoch)
 * - v new groups, each (v group number, bytes name)
 * - v runs, each:
 *   - v group number + 1, or 0 without a group
 *   - v producer's place in the table, counted from 1, or 0 without a producer
 *   - v records
 *   - with a group: v route epoch, v first sequence
 *   - with a producer: v producer's first sequence
 *   - u32 CRC-32, v body bytes
 * - if runs have ids: v runs + 1, v ids, each (u32 run, 16 bytes hash of the
 *   id, u32 checksum of the values). If runs have parts: v runs + 2, the
 *   same, and bytes with a v for each id: the messages of its run that follow its part
 * - for each run that changes timers: v run, v placeholders, the changes
 *   (timer-list.ts). A run with placeholders has 0 records.
 * - if runs come from an outbox: v runs again. Then for each such run, up to the body: v run · 2,
 *   plus 1 if a text with another source follows; v position of its last message.
 * - the body: field-15 messages, run after run
 *
 * The runs of an entry are in the order of their offsets. The first run starts at the base offset.
 */
import { ByteReader, ByteWriter } from '@seriatim/bytes';
import type { GroupNumber } from './group-key.ts';
import { mustHold } from './shard-fault.ts';

/** First byte of each command. */
export const COMMAND_VERSION = 1;
/** Kind: records. */
export const COMMAND_APPEND = 1;
/** Kind: retention, see {@link RemoveBefore}. */
export const COMMAND_REMOVE_BEFORE = 2;

/** Kind: a named producer's newest instance, see {@link OpenWriter}. */
export const COMMAND_OPEN_WRITER = 3;

/** Fences the lower epochs of a named producer. */
export interface OpenWriter {
  readonly timestamp: number;
  readonly producerId: number;
  readonly epoch: number;
}

/**
 * Removes old records. Readers no longer see offsets below `lowWatermark`. Replicas may delete log
 * entries below `firstIndex`.
 */
export interface RemoveBefore {
  readonly timestamp: number;
  readonly lowWatermark: number;
  readonly firstIndex: number;
  /** How many of the last records that this command removes are deleted ones. */
  readonly deletedAtEnd?: number;
}

/** Kind: groups end, see {@link GroupEnd}. */
export const COMMAND_FORGET = 4;
/** Kind: groups end, also those that only their past would keep. */
export const COMMAND_END = 11;
/** Kind: groups whose move is over lose the copy of their timers. */
export const COMMAND_DROP_TIMERS = 15;

/** A group as it stood when its end was proposed: it ends only if nothing came since. */
export interface GroupEnd {
  readonly group: GroupNumber;
  readonly routeEpoch: number;
  readonly lastSequence: number;
}

/** The kind of a command. Throws {@link ShardFault} for a version that this node does not know. */
export function commandKind(data: Uint8Array): number {
  mustHold(data.length >= 2, `command of ${data.length} bytes is too short`);
  const version = data[0] as number;
  mustHold(
    version === COMMAND_VERSION,
    `command version ${version} is not known here (known: ${COMMAND_VERSION}); upgrade this node`,
  );
  return data[1] as number;
}

/** Returns a writer that has the version and kind of a command. `bytes` is its first capacity. */
export function beginCommand(kind: number, bytes = 256): ByteWriter {
  return new ByteWriter(bytes).u8(COMMAND_VERSION).u8(kind);
}

/** The command's bytes. */
export function encodeRemoveBefore(command: RemoveBefore): Uint8Array {
  const writer = beginCommand(COMMAND_REMOVE_BEFORE, 32);
  writer.varint(command.timestamp);
  writer.varint(command.lowWatermark);
  writer.varint(command.firstIndex);
  if (command.deletedAtEnd) writer.varint(command.deletedAtEnd);
  return writer.copy();
}

/** Throws a DecodeError for bytes that end early. */
export function decodeRemoveBefore(data: Uint8Array): RemoveBefore {
  const reader = new ByteReader(data, 2);
  const command = { timestamp: reader.varint(), lowWatermark: reader.varint(), firstIndex: reader.varint() };
  return reader.done ? command : { ...command, deletedAtEnd: reader.varint() };
}

/** The command's bytes. */
export function encodeOpenWriter(command: OpenWriter): Uint8Array {
  const writer = beginCommand(COMMAND_OPEN_WRITER, 32);
  writer.varint(command.timestamp);
  writer.varint(command.producerId);
  writer.varint(command.epoch);
  return writer.copy();
}

/** Throws a DecodeError for bytes that end early. */
export function decodeOpenWriter(data: Uint8Array): OpenWriter {
  const reader = new ByteReader(data, 2);
  return { timestamp: reader.varint(), producerId: reader.varint(), epoch: reader.varint() };
}

/** The command's bytes. */
export function encodeForget(groups: readonly GroupEnd[], kind: number = COMMAND_FORGET): Uint8Array {
  const writer = beginCommand(kind, 16 + groups.length * 16);
  writer.varint(groups.length);
  for (const { group, routeEpoch, lastSequence } of groups) {
    writer.varint(group);
    writer.varint(routeEpoch);
    writer.varint(lastSequence);
  }
  return writer.copy();
}

/** Throws a DecodeError for bytes that end early. */
export function decodeForget(data: Uint8Array): GroupEnd[] {
  const reader = new ByteReader(data, 2);
  const ends: GroupEnd[] = [];
  for (let left = reader.count(); left > 0; left--) {
    const group = reader.varint() as GroupNumber;
    ends.push({ group, routeEpoch: reader.varint(), lastSequence: reader.varint() });
  }
  return ends;
}
