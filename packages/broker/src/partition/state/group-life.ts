/** Applies the commands that end groups, put them to sleep, and wake them. */
import type { GroupEnd } from './command.ts';
import type { CommandTarget } from './command-target.ts';
import { nameKey } from './former-groups.ts';
import type { GroupNumber } from './group-key.ts';
import { GROUP_PARTS, type Leaving } from './group-parts.ts';
import { keepReasons } from './keep-reasons.ts';
import { mustHold } from './shard-fault.ts';
import { detailsIn, type SleepCommand, type SleepRecord } from './sleep-command.ts';

/** Applies an end or forget command. */
export function applyEnd(state: CommandTarget, ends: readonly GroupEnd[], leaving: 'end' | 'forget'): void {
  removeGroups(state, stillFree(state, ends, leaving));
}

/** Applies a sleep command. */
export function applySleep(state: CommandTarget, command: SleepCommand): void {
  const { index, previous, records } = command;
  mustHold(previous === state.sleep.lastIndex, `entry ${index} names ${previous} as the last sleep command`);
  state.sleep.lastIndex = index;
  applySleepAgain(state, records);
  state.listeners.notify((listener) => listener.slept?.(command));
}

/** Puts groups to sleep whose records are in a sleep command. */
export function applySleepAgain(state: CommandTarget, ends: readonly GroupEnd[]): void {
  const { records, sleep } = state;
  const groups = stillFree(state, ends, 'sleep');
  for (const group of groups) sleep.add(group, records.lastOffset(group), records.lastTimestamp(group));
  removeGroups(state, groups);
}

/** True if the group of a newest record sleeps: it is not in memory, and has not ended. */
export function isAsleep({ lowWatermark, names }: CommandTarget, record: SleepRecord): boolean {
  return record.lastOffset >= lowWatermark && !names.has(record.group);
}

/** Applies a wake command. It may come twice, or after retention has ended a group. */
export function applyWake(state: CommandTarget, { records: woken }: SleepCommand): void {
  const withLetters: GroupNumber[] = [];
  const { former, names, records } = state;
  for (const record of woken) {
    if (!isAsleep(state, record)) continue;
    const { group, data, nameStart, nameEnd } = record;
    const isTaken = names.find(data, nameStart, nameEnd) >= 0;
    state.addGroup(group, data, nameStart, nameEnd);
    records.beginEpoch(group, record.routeEpoch);
    records.advance(group, record.lastSequence, record.lastOffset, record.lastTimestamp);
    const details = detailsIn(record);
    for (const { sleep } of GROUP_PARTS) sleep?.read(state, group, details);
    if (state.subscriptions.hasLetters(group)) withLetters.push(group);
    state.sleep.remove(record.lastOffset);
    if (!isTaken) continue;
    // A recovery has lost a part of meta's log, and the group has begun again since.
    names.unlist(group);
    former.add(group, nameKey(data, nameStart, nameEnd));
  }
  for (const group of withLetters) state.listeners.notify((listener) => listener.lettersRestored?.(group));
}

/** The groups of a command that can still leave. Others have changed since it was proposed. */
function stillFree(state: CommandTarget, ends: readonly GroupEnd[], leaving: Leaving): GroupNumber[] {
  const reasonOf = keepReasons(state, leaving);
  const free = ends.filter((end) => isUnchanged(state, end) && reasonOf(end.group) === null);
  return [...new Set(free.map(({ group }) => group))];
}

/** Takes groups out of memory. No append can begin them again with their route epochs. */
function removeGroups(state: CommandTarget, groups: readonly GroupNumber[]): void {
  for (const group of groups) {
    state.highestForgotten = Math.max(state.highestForgotten, state.records.routeEpoch(group));
  }
  for (const { drop } of GROUP_PARTS) drop?.(state, groups);
  for (const group of groups) {
    state.names.remove(group);
    state.former.remove(group);
  }
  state.listeners.notify((listener) => listener.forgotten?.(groups));
}

function isUnchanged(
  { names, records }: CommandTarget,
  { group, routeEpoch, lastSequence }: GroupEnd,
): boolean {
  return (
    names.has(group) &&
    records.routeEpoch(group) === routeEpoch &&
    records.lastSequence(group) === lastSequence
  );
}
