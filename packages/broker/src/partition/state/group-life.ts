/** Applies the commands that end groups, put them to sleep, and wake them. */
import { ByteWriter } from '@seriatim/bytes';
import type { GroupEnd } from './command.ts';
import type { CommandTarget } from './command-target.ts';
import { nameKey } from './former-groups.ts';
import type { GroupNumber } from './group-key.ts';
import { GROUP_PARTS, type Leaving } from './group-parts.ts';
import { keepReasons } from './keep-reasons.ts';
import { writeLastingParts } from './lasting-parts.ts';
import type { LastingRecord } from './lasting-records.ts';
import { mustHold } from './shard-fault.ts';
import type { LastingWake } from './sleep-command.ts';
import { detailsIn, isLasting, lastingPartsIn, type SleepCommand, type SleepRecord } from './sleep-record.ts';
import { PHASE_ACTIVE } from './timers/timer-table.ts';

/** Applies an end or forget command. */
export function applyEnd(state: CommandTarget, ends: readonly GroupEnd[], leaving: 'end' | 'forget'): void {
  removeGroups(state, stillFree(state, ends, leaving));
}

/** Applies a sleep command. */
export function applySleep(state: CommandTarget, command: SleepCommand): void {
  extendChain(state, command);
  applySleepAgain(state, command.records);
  state.listeners.notify((listener) => listener.slept?.(command));
}

/** Applies a lastingSleep command. */
export function applyLastingSleep(state: CommandTarget, command: SleepCommand): void {
  extendChain(state, command);
  const free = new Set(stillFree(state, command.records, 'lastingSleep'));
  const writer = new ByteWriter(256);
  // States and timers can change without a new message.
  const isCurrent = ({ data, end, group, lastingStart }: SleepRecord): boolean => {
    writer.reset();
    writeLastingParts(state, group, writer);
    return Buffer.compare(writer.view(), data.subarray(lastingStart, end)) === 0;
  };
  const records = command.records.filter((record) => free.delete(record.group) && isCurrent(record));
  state.sleep.addLasting(command, records.map(withParts));
  removeGroups(
    state,
    records.map(({ group }) => group),
  );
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
export function isAsleep(state: CommandTarget, record: SleepRecord): boolean {
  if (isLasting(record)) return state.sleep.lasting.isLive(record) && !hasEnded(state, withParts(record));
  return record.lastOffset >= state.lowWatermark && !state.names.has(record.group);
}

/** Applies a wake command. It may come twice, or after retention has ended a group. */
export function applyWake(state: CommandTarget, { records }: SleepCommand): void {
  const woken: GroupNumber[] = [];
  for (const record of records) {
    if (!isAsleep(state, record)) continue;
    restoreGroup(state, record, false);
    state.sleep.remove(record.lastOffset);
    woken.push(record.group);
  }
  announce(state, woken);
}

/** Applies a lastingWake command. It may come twice. The record of an ended group only dies. */
export function applyLastingWake(state: CommandTarget, { bounds, records }: LastingWake): void {
  const { sleep } = state;
  const woken: GroupNumber[] = [];
  let freed = Number.POSITIVE_INFINITY;
  for (const record of records) {
    if (!sleep.lasting.isLive(record)) continue;
    // Retention may have removed the states of a discarded record.
    if (sleep.lasting.isDiscarded(record.index)) continue;
    const lasting = withParts(record);
    if (!hasEnded(state, lasting)) {
      restoreLasting(state, lasting);
      woken.push(record.group);
    }
    freed = Math.min(freed, sleep.removeLasting(lasting));
  }
  if (bounds !== null) sleep.lasting.raise(bounds);
  state.listeners.notify((listener) => listener.freed?.(freed as GroupNumber));
  announce(state, woken);
}

const withParts = (record: SleepRecord): LastingRecord => ({ record, parts: lastingPartsIn(record) });

/** A group with a live record ends when its messages, its states and its ids are gone. */
function hasEnded({ ids, lowWatermark, sleep }: CommandTarget, lasting: LastingRecord): boolean {
  if (ids.has(lasting.record.group)) return false;
  const { earlier, isFormer, timers } = lasting.parts;
  if (lasting.record.lastOffset >= lowWatermark || timers.length > 0) return false;
  // A present stay continues the sequence of its earlier stays, which may still have messages.
  return (isFormer || earlier.length === 0) && sleep.lasting.validStates(lasting).length === 0;
}

function extendChain({ sleep }: CommandTarget, { index, previous }: SleepCommand): void {
  mustHold(previous === sleep.lastIndex, `entry ${index} names ${previous} as the last sleep command`);
  sleep.lastIndex = index;
}

function restoreGroup(state: CommandTarget, record: SleepRecord, isFormer: boolean): void {
  const { former, names, records } = state;
  const { group, data, nameStart, nameEnd } = record;
  // A recovery can lose a part of meta's log. The group may then have begun again.
  const hasLeft = isFormer || names.find(data, nameStart, nameEnd) >= 0;
  state.addGroup(group, data, nameStart, nameEnd);
  records.beginEpoch(group, record.routeEpoch);
  records.advance(group, record.lastSequence, record.lastOffset, record.lastTimestamp);
  const details = detailsIn(record);
  for (const { sleep } of GROUP_PARTS) sleep?.read(state, group, details);
  if (!hasLeft) return;
  names.unlist(group);
  former.add(group, nameKey(data, nameStart, nameEnd));
}

function restoreLasting(state: CommandTarget, lasting: LastingRecord): void {
  const { record, parts } = lasting;
  const { group } = record;
  restoreGroup(state, record, parts.isFormer);
  state.records.setStays(group, parts.earlier);
  // The timers of a group whose name is taken must not fire.
  if (!state.former.has(group)) state.timers.set(group, parts.timers, PHASE_ACTIVE);
  for (const pointer of state.sleep.lasting.validStates(lasting))
    state.steps.restoreState(pointer.subscription, group, pointer);
}

/** Tells the listeners what the woken groups have brought back. */
function announce(state: CommandTarget, woken: readonly GroupNumber[]): void {
  for (const group of woken) {
    if (state.subscriptions.hasLetters(group))
      state.listeners.notify((listener) => listener.lettersRestored?.(group));
    if (state.timers.has(group)) state.timersChanged(group);
  }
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
