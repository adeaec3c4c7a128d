/** Applies the commands that end groups, put them to sleep, and wake them. */
import type { GroupEnd } from './command.ts';
import { nameKey } from './former-groups.ts';
import type { PartitionState } from './partition-state.ts';
import { detailsIn, type SleepRecord } from './sleep-command.ts';

/**
 * A group with a higher number stays in memory. Sleeping groups keep their numbers, and a number
 * must fit into 31 bits.
 */
const SLEEPING_NUMBER_MAX = 1_000_000_000;

/** The groups of an end command that can still end. `byPast`: see SubscriptionsState.needed. */
export function ending(state: PartitionState, ends: readonly GroupEnd[], byPast: boolean): number[] {
  const isNeeded = state.subscriptions.needed(byPast);
  const due = ends.filter(
    (end) =>
      isUnchanged(state, end) &&
      !isNeeded(end.group) &&
      !state.timers.has(end.group) &&
      !state.steps.keeps(end.group),
  );
  return [...new Set(due.map(({ group }) => group))];
}

/** Notes and returns the groups of a sleep command that can still sleep. */
export function fallingAsleep(state: PartitionState, ends: readonly GroupEnd[]): number[] {
  const { records, sleep } = state;
  const groups = ending(state, ends, false).filter((group) => canLeaveMemory(state, group));
  for (const group of groups) sleep.add(group, records.lastOffset(group), records.lastTimestamp(group));
  return groups;
}

/**
 * True if a sleep command can keep the group's record. Retention removes that command soon after
 * the group's last message here. So a group stays in memory if it has no stored message here, or
 * if it has moved: its records then keep its order across partitions.
 */
export function canLeaveMemory({ former, lowWatermark, records }: PartitionState, group: number): boolean {
  const hasMoved = former.has(group) || records.stays(group).length > 0;
  return !hasMoved && records.lastOffset(group) >= lowWatermark && group <= SLEEPING_NUMBER_MAX;
}

/** True if the group of a newest record sleeps: it is not in memory, and has not ended. */
export function isAsleep({ lowWatermark, names }: PartitionState, record: SleepRecord): boolean {
  return record.lastOffset >= lowWatermark && !names.has(record.group);
}

/**
 * Applies a wake command. It may come twice, or after retention has ended a group. Returns the
 * groups that have got their counts of dead letters back.
 */
export function applyWake(state: PartitionState, woken: readonly SleepRecord[]): number[] {
  const withLetters: number[] = [];
  const { former, names, records } = state;
  for (const record of woken) {
    if (!isAsleep(state, record)) continue;
    const { group, data, nameStart, nameEnd } = record;
    const isTaken = names.find(data, nameStart, nameEnd) >= 0;
    state.addGroup(group, data, nameStart, nameEnd);
    records.beginEpoch(group, record.routeEpoch);
    records.advance(group, record.lastSequence, record.lastOffset, record.lastTimestamp);
    const details = detailsIn(record);
    records.readWriters(group, details);
    if (!details.done) withLetters.push(group);
    state.subscriptions.readLetters(group, details);
    state.sleep.remove(record.lastOffset);
    if (!isTaken) continue;
    // A recovery has lost a part of meta's log, and the group has begun again since.
    names.unlist(group);
    former.add(group, nameKey(data, nameStart, nameEnd));
  }
  return withLetters;
}

function isUnchanged(
  { names, records }: PartitionState,
  { group, routeEpoch, lastSequence }: GroupEnd,
): boolean {
  return (
    names.has(group) &&
    records.routeEpoch(group) === routeEpoch &&
    records.lastSequence(group) === lastSequence
  );
}
