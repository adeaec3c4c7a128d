/** Handles the messages that retention removed before they were settled. */
import type { Head, LogReader } from '../read/log-reader.ts';
import { FLAG_BEHIND, type Row } from '../state/subscription-rows.ts';
import type { ActiveGroup } from './active-group.ts';
import type { GroupQueues } from './group-queues.ts';

/**
 * Counts the messages that a subscription loses because retention removed everything up to a point
 * after the scan position. Groups that are behind are left out: each counts its own messages when
 * it reads on.
 *
 * The count begins with the low watermark minus the total of done messages. Two corrections follow:
 * - Add settled messages that are still stored, because the total includes them.
 * - Subtract removed messages of groups that are behind, because the total lacks them.
 *
 * For a group, both follow from its last settled sequence and its last removed sequence.
 *
 * Rejects like LogReader.read.
 */
export async function countRemoved(groups: GroupQueues, log: LogReader): Promise<number> {
  const { progress, state } = groups.options;
  const { lowWatermark, records } = state;
  const { rows } = progress;
  const keys: number[] = [];
  let lost = lowWatermark - progress.done;
  let ungroupedTo = 0;
  for (let row = 0; row < rows.count; row++) {
    const key = rows.key(row);
    const isAhead = rows.next(row) > lowWatermark;
    if (!isAhead && (rows.flags(row) & FLAG_BEHIND) === 0) continue;
    if (!isDense(groups, key)) {
      ungroupedTo = rows.next(row);
    } else if (key === 0 || rows.routeEpoch(row) === records.routeEpoch(key - 1)) {
      lost += rows.settled(row);
      keys.push(key);
    }
  }
  const ungrouped = isDense(groups, 0) ? undefined : groups.active.get(0);
  if (ungrouped !== undefined) lost -= ungrouped.inFlightMessages + ungrouped.readAheadMessages;
  for (const key of keys) lost -= await lastRemoved(key, groups, log);
  await log.findRun(0, lowWatermark, ungroupedTo, ({ count }) => {
    lost += count;
  });
  return Math.max(0, lost);
}

/** Sequence of a group's last message before the low watermark. */
async function lastRemoved(key: number, groups: GroupQueues, log: LogReader): Promise<number> {
  const { lowWatermark, records } = groups.options.state;
  if (key === 0) return lowWatermark;
  const last = records.lastSequence(key - 1);
  if (records.lastOffset(key - 1) < lowWatermark) return last;
  const head = await log.head(key, lowWatermark);
  return head === null ? last : head.sequence - 1;
}

/**
 * True if a gap in the sequences of a key shows that retention removed messages. Messages without a
 * group have their offsets as sequences, so they have no gaps only while there are no groups.
 */
export function isDense(groups: GroupQueues, key: number): boolean {
  return key !== 0 || groups.options.state.names.size === 0;
}

/**
 * Moves an empty group over messages that retention removed, to `sequence` at `offset`. A group
 * that is behind counts them here. For other groups the scan has counted them.
 */
export function passRemoved(groups: GroupQueues, group: ActiveGroup, sequence: number, offset: number): void {
  group.gap = { first: group.gap?.first ?? group.settled + 1, last: sequence - 1 };
  groups.tellGap(group);
  if (group.phase !== 'ordinary') groups.options.progress.lose(sequence - 1 - group.settled);
  group.settled = sequence - 1;
  group.next = offset;
  groups.writeRow(group, true);
}

/**
 * True if retention may have removed messages of a group that is behind, and the group has not
 * counted them. It counts them here if it has no later messages. Otherwise its next message shows
 * how many they are.
 */
export function missesRemoved(groups: GroupQueues, group: ActiveGroup): boolean {
  const { state, window } = groups.options;
  const { key, routeEpoch, settled, next } = group;
  if (next >= state.lowWatermark || !isDense(groups, key)) return false;
  if (key !== 0 && state.records.routeEpoch(key - 1) !== routeEpoch) return false;
  if (!group.empty) return true;
  const last = key === 0 ? state.nextOffset - 1 : state.records.lastOffset(key - 1);
  if (last >= Math.max(window.end, state.lowWatermark)) return true;
  const lastSequence = key === 0 ? last + 1 : state.records.lastSequence(key - 1);
  if (lastSequence > settled) passRemoved(groups, group, lastSequence + 1, last + 1);
  // The group has nothing to deliver, so it may get no holder to tell.
  groups.tellGap(group, groups.witness);
  return false;
}

/** Drops what was read ahead of groups whose next message retention has removed. */
export function dropRemoved(groups: GroupQueues): void {
  const { pool, state } = groups.options;
  for (const group of groups.active.values()) {
    if (group.readAheadMessages === 0) continue;
    if ((pool.offset[group.readAhead.first] as number) >= state.lowWatermark) continue;
    groups.dropReadAhead(group);
    groups.readOn(group);
  }
}

/**
 * True if retention removed the head of a group. `first` is the group's first stored message from
 * `row.next` on. Messages without a group have gaps in their sequences even without retention.
 */
export function isHeadGone(key: number, row: Row, first: Head | null, lowWatermark: number): boolean {
  if (first === null) return true;
  return first.sequence !== row.settled + 1 && (key !== 0 || row.next < lowWatermark);
}
