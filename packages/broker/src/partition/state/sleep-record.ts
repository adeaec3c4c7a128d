/** The records of sleeping groups, as decoded. sleep-command.ts describes their bytes. */
import { ByteReader } from '@seriatim/bytes';
import type { GroupStatus } from '../../contracts/partition.ts';
import type { GroupEnd } from './command.ts';
import { type LastingParts, readLastingParts } from './lasting-parts.ts';
import type { SleepTimes } from './record-bounds.ts';

/** The record of a sleeping group. */
export interface SleepRecord extends GroupStatus, GroupEnd {
  /** The command that contains it. The next five fields are places there. */
  readonly data: Uint8Array;
  readonly start: number;
  readonly nameStart: number;
  readonly nameEnd: number;
  /** Where the lasting parts begin. It equals `end` if the record has none. */
  readonly lastingStart: number;
  readonly end: number;
  /** The index of its sleep command, and its position among the records there. */
  readonly index: number;
  readonly position: number;
}

/** What a sleep or wake command says. */
export interface SleepCommand extends SleepTimes {
  readonly index: number;
  readonly data: Uint8Array;
  readonly previous: number;
  readonly records: readonly SleepRecord[];
}

/** A reader of a record's details. */
export function detailsIn({ data, nameEnd, end }: SleepRecord): ByteReader {
  const reader = new ByteReader(data, nameEnd, end);
  const start = reader.advance(reader.varint());
  return new ByteReader(data, start, reader.position);
}

export const isLasting = ({ lastingStart, end }: SleepRecord): boolean => lastingStart < end;

/** True for the record of a stay that its group has left. It decodes nothing. */
export const isFormer = (record: SleepRecord): boolean =>
  isLasting(record) && record.data[record.lastingStart] === 1;

const NO_PARTS: LastingParts = { isFormer: false, earlier: [], timers: [], states: [] };

/** The lasting parts as they were written. A reset may have cleared their states since. */
export const lastingPartsIn = (record: SleepRecord): LastingParts =>
  isLasting(record)
    ? readLastingParts(new ByteReader(record.data, record.lastingStart, record.end))
    : NO_PARTS;

export const nameIn = ({ data, nameStart, nameEnd }: SleepRecord): string =>
  Buffer.from(data.buffer, data.byteOffset + nameStart, nameEnd - nameStart).toString('utf8');
