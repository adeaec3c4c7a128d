/** One view of a group's stay in this partition, whether it is in memory or asleep. */
import type { GroupStatus } from '../../contracts/partition.ts';
import type { Timer } from '../../contracts/timers.ts';
import type { GroupNumber } from './group-key.ts';
import type { Stay } from './group-records.ts';
import type { StateTables } from './image-sections.ts';
import { lastingPartsIn, type SleepRecord } from './sleep-record.ts';
import type { StatePointer } from './steps/state-table.ts';

/** Use a view at once: it is exact only until the next `await`. */
export interface StayView extends GroupStatus {
  readonly group: GroupNumber;
  /** True if the group has moved away from this stay. */
  readonly isFormer: boolean;
  /** The group's stays before this one. */
  readonly earlier: readonly Stay[];
  /** True if any subscription has a state in this stay. */
  readonly hasState: boolean;
  pointer(subscription: number): StatePointer | undefined;
  timers(): readonly Timer[];
}

/** The view of a group in memory. NO_GROUP gives an empty one. */
export function viewOfGroup(state: StateTables, group: GroupNumber): StayView {
  const { former, records, steps, timers } = state;
  return {
    ...records.status(group),
    group,
    isFormer: former.has(group),
    earlier: records.stays(group),
    hasState: steps.hasState(group),
    pointer: (subscription) => steps.pointer(subscription, group),
    timers: () => timers.of(group),
  };
}

/** The view of a group that sleeps with this record. */
export function viewOfRecord({ sleep }: StateTables, record: SleepRecord): StayView {
  const { group, routeEpoch, lastSequence, lastOffset, lastTimestamp } = record;
  const parts = lastingPartsIn(record);
  const states = sleep.lasting.validStates({ record, parts });
  return {
    routeEpoch,
    lastSequence,
    lastOffset,
    lastTimestamp,
    group,
    isFormer: parts.isFormer,
    earlier: parts.earlier,
    hasState: states.length > 0,
    pointer: (subscription) => states.find((state) => state.subscription === subscription),
    timers: () => parts.timers,
  };
}
