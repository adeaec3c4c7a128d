/**
 * The parts of a sleeping group that outlive its messages: states, timers, and the traces of a
 * move. A record that has any of them is a *lasting record*. So is that of a group with ids, which
 * stay in their table.
 *
 * The layout, where `v` is a varint: u8 1 for a former stay, the earlier stays, the timers
 * (timer-list.ts), v states, each (v subscription, v index, v start, v length, v checksum, v
 * generation).
 */
import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import type { Timer } from '../../contracts/timers.ts';
import type { GroupTables } from './former-groups.ts';
import type { GroupNumber } from './group-key.ts';
import { readStays, type Stay, writeStays } from './group-records.ts';
import type { IdTable } from './ids/id-table.ts';
import type { StatePointer } from './steps/state-table.ts';
import type { StepsState } from './steps/steps-state.ts';
import { readTimers, writeTimers } from './timers/timer-list.ts';
import type { TimerTable } from './timers/timer-table.ts';

/** The tables that have these parts while the group is in memory. */
interface PartTables extends GroupTables {
  readonly ids: IdTable;
  readonly steps: StepsState;
  readonly timers: TimerTable;
}

/** Where one subscription's state of a sleeping group lies. */
export interface SleepingState extends StatePointer {
  readonly subscription: number;
}

export interface LastingParts {
  /** True if the group has moved away from this partition. */
  readonly isFormer: boolean;
  readonly earlier: readonly Stay[];
  readonly timers: readonly Timer[];
  readonly states: readonly SleepingState[];
}

/** True if a group in memory needs a lasting record. It allocates nothing. */
export function hasLastingParts(state: PartTables, group: GroupNumber): boolean {
  if (state.ids.has(group)) return true;
  return state.steps.hasState(group) || state.timers.has(group) || hasMoved(state, group);
}

/** True for each stay of a group that has more than one. */
export function hasMoved({ former, records }: PartTables, group: GroupNumber): boolean {
  return former.has(group) || records.stays(group).length > 0;
}

/** Writes the parts of a group in memory. All replicas write the same bytes. */
export function writeLastingParts(state: PartTables, group: GroupNumber, writer: ByteWriter): void {
  const { former, records, steps, timers } = state;
  writeStays(writer.u8(Number(former.has(group))), records.stays(group));
  writeTimers(writer, timers.of(group));
  const subscriptions = [...steps.tables.keys()].filter((id) => steps.pointer(id, group) !== undefined);
  writer.varint(subscriptions.length);
  for (const id of subscriptions.sort((a, b) => a - b)) {
    const { index, start, length, checksum, generation } = steps.pointer(id, group) as StatePointer;
    writer.varint(id).varint(index).varint(start).varint(length).varint(checksum).varint(generation);
  }
}

/** The messages of the timers share memory with the reader. */
export function readLastingParts(reader: ByteReader): LastingParts {
  const isFormer = reader.u8() === 1;
  const earlier = readStays(reader);
  const timers = readTimers(reader);
  const states: SleepingState[] = [];
  for (let left = reader.count(); left > 0; left--) {
    states.push({
      subscription: reader.varint(),
      index: reader.varint(),
      start: reader.varint(),
      length: reader.varint(),
      checksum: reader.varint(),
      generation: reader.varint(),
    });
  }
  return { isFormer, earlier, timers, states };
}
