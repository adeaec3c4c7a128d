/**
 * The commands that take groups out of memory and bring them back. The layout after version and
 * kind, where `v` is a varint and `bytes` a length v and that many bytes:
 * - 12 sleep: v index of the sleep command before it, then records up to the end
 * - 13 wake: v 0, then records up to the end
 * - 14 sleepAgain: like forget. The groups are unchanged since their last sleep command.
 * - 27 lastingSleep: v index of the sleep command before it, v time stamp, v reviewedBefore, then
 *   lasting records up to the end
 * - 28 lastingWake: v index of a sleep command or 0, and with an index v checkedAt and its new
 *   bounds; then up to the end, each (v index of a sleep command, v position there, lasting
 *   record)
 *
 * A record is: v group number, v route epoch, v last sequence, v last offset, v last time stamp,
 * bytes name, bytes details (the parts of GROUP_PARTS that go into every sleep record). A lasting
 * record has its last offset + 1, and ends with the bytes of its lasting parts.
 */
import { ByteReader, ByteWriter } from '@seriatim/bytes';
import { beginCommand } from './command.ts';
import type { GroupNumber } from './group-key.ts';
import { GROUP_PARTS } from './group-parts.ts';
import type { StateTables } from './image-sections.ts';
import { writeLastingParts } from './lasting-parts.ts';
import { type NewBounds, readBounds, type SleepTimes, writeBounds } from './record-bounds.ts';
import type { SleepCommand, SleepRecord } from './sleep-record.ts';

/** Kind: groups leave memory, and the command keeps their records. */
export const COMMAND_SLEEP = 12;
/** Kind: sleeping groups return with their records. */
export const COMMAND_WAKE = 13;
/** Kind: groups leave memory, and an earlier sleep command has their records. */
export const COMMAND_SLEEP_AGAIN = 14;
/** Kind: like {@link COMMAND_SLEEP}, with records that outlive the groups' messages. */
export const COMMAND_LASTING_SLEEP = 27;
/** Kind: like {@link COMMAND_WAKE}, for those records. */
export const COMMAND_LASTING_WAKE = 28;

/** What a lastingWake command says. */
export interface LastingWake {
  readonly bounds: NewBounds | null;
  readonly records: readonly SleepRecord[];
}

export function encodeSleep(
  state: StateTables,
  previous: number,
  groups: readonly GroupNumber[],
): Uint8Array {
  const writer = beginCommand(COMMAND_SLEEP, 16 + groups.length * 96).varint(previous);
  return writeRecords(state, groups, writer, false);
}

export function encodeLastingSleep(
  state: StateTables,
  previous: number,
  { timestamp, reviewedBefore }: SleepTimes,
  groups: readonly GroupNumber[],
): Uint8Array {
  const writer = beginCommand(COMMAND_LASTING_SLEEP, 32 + groups.length * 128);
  return writeRecords(state, groups, writer.varint(previous).varint(timestamp).varint(reviewedBefore), true);
}

function writeRecords(
  state: StateTables,
  groups: readonly GroupNumber[],
  writer: ByteWriter,
  areLasting: boolean,
): Uint8Array {
  const { names, records } = state;
  const part = new ByteWriter(256);
  const flush = (): void => {
    writer.varint(part.length).raw(part.bytes, 0, part.length);
    part.reset();
  };
  for (const group of groups) {
    writer.varint(group).varint(records.routeEpoch(group)).varint(records.lastSequence(group));
    writer.varint(records.lastOffset(group) + Number(areLasting)).varint(records.lastTimestamp(group));
    writer.delimited(names.view(group));
    for (const { sleep } of GROUP_PARTS) sleep?.write(state, group, part);
    flush();
    if (!areLasting) continue;
    writeLastingParts(state, group, part);
    flush();
  }
  return writer.copy();
}

export function encodeWake(records: readonly SleepRecord[]): Uint8Array {
  const writer = beginCommand(COMMAND_WAKE, 16 + records.length * 96).varint(0);
  for (const { data, start, end } of records) writer.raw(data, start, end);
  return writer.copy();
}

export function encodeLastingWake({ bounds, records }: LastingWake): Uint8Array {
  const writer = beginCommand(COMMAND_LASTING_WAKE, 64 + records.length * 128).varint(bounds?.index ?? 0);
  if (bounds !== null) writeBounds(writer.varint(bounds.checkedAt), bounds);
  for (const { data, start, end, index, position } of records)
    writer.varint(index).varint(position).raw(data, start, end);
  return writer.copy();
}

/** Reads a sleep, lastingSleep or wake command. Throws a DecodeError for bytes that end early. */
export function decodeSleep(index: number, data: Uint8Array): SleepCommand {
  const areLasting = data[1] === COMMAND_LASTING_SLEEP;
  const reader = new ByteReader(data, 2);
  const previous = reader.varint();
  const timestamp = areLasting ? reader.varint() : 0;
  const reviewedBefore = areLasting ? reader.varint() : 0;
  const records: SleepRecord[] = [];
  while (!reader.done) records.push(readRecord(reader, index, records.length, areLasting));
  return { index, data, previous, timestamp, reviewedBefore, records };
}

/** Throws a DecodeError for bytes that end early. */
export function decodeLastingWake(data: Uint8Array): LastingWake {
  const reader = new ByteReader(data, 2);
  const index = reader.varint();
  const bounds = index === 0 ? null : { index, checkedAt: reader.varint(), ...readBounds(reader) };
  const records: SleepRecord[] = [];
  while (!reader.done) records.push(readRecord(reader, reader.varint(), reader.varint(), true));
  return { bounds, records };
}

function readRecord(reader: ByteReader, index: number, position: number, isLasting: boolean): SleepRecord {
  const start = reader.position;
  const group = reader.varint() as GroupNumber;
  const routeEpoch = reader.varint();
  const lastSequence = reader.varint();
  const lastOffset = reader.varint() - Number(isLasting);
  const lastTimestamp = reader.varint();
  const nameStart = reader.advance(reader.varint());
  const nameEnd = reader.position;
  reader.advance(reader.varint());
  const lastingStart = isLasting ? reader.advance(reader.varint()) : reader.position;
  return {
    group,
    routeEpoch,
    lastSequence,
    lastOffset,
    lastTimestamp,
    data: reader.bytes,
    start,
    nameStart,
    nameEnd,
    lastingStart,
    end: reader.position,
    index,
    position,
  };
}
