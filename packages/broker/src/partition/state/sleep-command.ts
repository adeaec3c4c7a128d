/**
 * The commands that take groups out of memory and bring them back; since feature level 8. The
 * layout after version and kind, where `v` is a varint and `bytes` a length v and that many bytes:
 * - 12 sleep: v index of the sleep command before it, then records up to the end
 * - 13 wake: v 0, then records up to the end
 * - 14 sleepAgain: like forget. The groups are unchanged since their last sleep command.
 *
 * A record is: v group number, v route epoch, v last sequence, v last offset, v last time stamp,
 * bytes name, bytes details (the parts of GROUP_PARTS that go into a sleep record).
 */
import { ByteReader, ByteWriter } from '@seriatim/bytes';
import type { GroupStatus } from '../../contracts/partition.ts';
import { beginCommand, type GroupEnd } from './command.ts';
import type { GroupNumber } from './group-key.ts';
import { GROUP_PARTS } from './group-parts.ts';
import type { StateTables } from './image-sections.ts';

/** Kind: groups leave memory, and the command keeps their records. */
export const COMMAND_SLEEP = 12;
/** Kind: sleeping groups return with their records. */
export const COMMAND_WAKE = 13;
/** Kind: groups leave memory, and an earlier sleep command has their records. */
export const COMMAND_SLEEP_AGAIN = 14;

/** The record of a sleeping group. */
export interface SleepRecord extends GroupStatus, GroupEnd {
  /** The command that contains it. The next four fields are positions there. */
  readonly data: Uint8Array;
  readonly start: number;
  readonly nameStart: number;
  readonly nameEnd: number;
  readonly end: number;
  /** The index of that command. */
  readonly index: number;
}

/** What a sleep or wake command says. */
export interface SleepCommand {
  readonly index: number;
  readonly data: Uint8Array;
  readonly previous: number;
  readonly records: readonly SleepRecord[];
}

export function encodeSleep(
  state: StateTables,
  previous: number,
  groups: readonly GroupNumber[],
): Uint8Array {
  const writer = beginCommand(COMMAND_SLEEP, 16 + groups.length * 96).varint(previous);
  const { names, records } = state;
  const details = new ByteWriter(256);
  for (const group of groups) {
    writer.varint(group).varint(records.routeEpoch(group)).varint(records.lastSequence(group));
    writer.varint(records.lastOffset(group)).varint(records.lastTimestamp(group));
    details.reset();
    for (const { sleep } of GROUP_PARTS) sleep?.write(state, group, details);
    writer.delimited(names.view(group)).varint(details.length).raw(details.bytes, 0, details.length);
  }
  return writer.copy();
}

export function encodeWake(records: readonly SleepRecord[]): Uint8Array {
  const writer = beginCommand(COMMAND_WAKE, 16 + records.length * 96).varint(0);
  for (const { data, start, end } of records) writer.raw(data, start, end);
  return writer.copy();
}

/** Reads a sleep or wake command. Throws a DecodeError for bytes that end early. */
export function decodeSleep(index: number, data: Uint8Array): SleepCommand {
  const reader = new ByteReader(data, 2);
  const previous = reader.varint();
  const records: SleepRecord[] = [];
  const skipDetails = (): number => {
    reader.advance(reader.varint());
    return reader.position;
  };
  while (!reader.done) {
    records.push({
      data,
      index,
      start: reader.position,
      group: reader.varint() as GroupNumber,
      routeEpoch: reader.varint(),
      lastSequence: reader.varint(),
      lastOffset: reader.varint(),
      lastTimestamp: reader.varint(),
      nameStart: reader.advance(reader.varint()),
      nameEnd: reader.position,
      end: skipDetails(),
    });
  }
  return { index, data, previous, records };
}

/** A reader at the start of a record's details. */
export function detailsIn({ data, nameEnd, end }: SleepRecord): ByteReader {
  const reader = new ByteReader(data, nameEnd, end);
  reader.varint();
  return reader;
}

export const nameIn = ({ data, nameStart, nameEnd }: SleepRecord): string =>
  Buffer.from(data.buffer, data.byteOffset + nameStart, nameEnd - nameStart).toString('utf8');
