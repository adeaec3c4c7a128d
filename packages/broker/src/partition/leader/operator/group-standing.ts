/** Finds the position of one group, and the name of its state. */
import {
  GROUP_STATE_DEAD_LETTERING,
  GROUP_STATE_DELAYED,
  GROUP_STATE_DRAINED,
  GROUP_STATE_HELD,
  GROUP_STATE_MOVING,
  GROUP_STATE_PARKED,
  GROUP_STATE_PAUSED,
  GROUP_STATE_READY,
  GROUP_STATE_WAITING_FOR_HOLDER,
} from '@seriatim/protocol';
import type { Head } from '../../read/log-reader.ts';
import { groupNumbers } from '../../state/former-groups.ts';
import {
  type GroupKey,
  type GroupNumber,
  groupOfKey,
  keyOfGroup,
  NO_GROUP,
  NO_KEY,
  UNGROUPED_KEY,
} from '../../state/group-key.ts';
import type { SubscriptionProgress } from '../../state/subscription-progress.ts';
import {
  FLAG_DEAD_LETTERING,
  FLAG_PARKED,
  FLAG_PAUSED,
  FLAGS_BLOCKING,
  FLAGS_FAILED,
  NO_ROW,
  type Row,
} from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { isSettled } from '../moves/remainders.ts';

/**
 * Key of a group's name; NO_KEY: the partition does not know it. The empty name stands for messages
 * without group. If the group has left the partition, this is its first stay with unsettled
 * messages.
 */
export function keyOf({ applied, state }: SubscriptionDispatcher, name: string): GroupKey {
  if (name === '') return UNGROUPED_KEY;
  const known = groupNumbers(state, name);
  // Nobody waits for messages that retention removed, unless an operator holds the group up.
  const isOpen = (stay: GroupNumber): boolean =>
    (applied.rows.flagsOf(keyOfGroup(stay)) & FLAGS_BLOCKING) !== 0 ||
    (state.records.lastOffset(stay) >= state.lowWatermark && !isSettled(state, applied, stay));
  const group = known.find(isOpen) ?? known.at(-1) ?? NO_GROUP;
  return group < 0 ? NO_KEY : keyOfGroup(group);
}

/**
 * The group's row if it belongs to the current epoch, or zeros. The count of dead letters is valid
 * in all epochs.
 */
function presentRow({ progress: { rows }, state }: SubscriptionDispatcher, key: GroupKey): Row {
  const routeEpoch = state.routeEpochOf(key);
  const at = rows.find(key);
  const row = at < 0 ? NO_ROW : rows.row(at);
  return row.routeEpoch === routeEpoch ? row : { ...NO_ROW, routeEpoch, deadLetters: row.deadLetters };
}

/**
 * Returns the group's position if the leader knows it without reading. Null: the leader must read
 * the group's first message after the floor to find out.
 */
export function knownRow(dispatcher: SubscriptionDispatcher, key: GroupKey): Row | null {
  const { state } = dispatcher;
  // The group sleeps, so only its messages show its position.
  if (!state.names.has(groupOfKey(key)) && key > UNGROUPED_KEY && state.sleep.reserves(groupOfKey(key)))
    return null;
  const row = presentRow(dispatcher, key);
  const group = dispatcher.groups.active.get(key);
  if (group !== undefined && group.settled >= 0 && group.routeEpoch === row.routeEpoch)
    return { ...row, settled: group.settled, next: group.next };
  if (row.flags !== 0 || row.next > dispatcher.window.floor) return row;
  const last = state.lastOffsetOf(key);
  // Nothing of the group is open below the scan position, so all its messages there are settled.
  if (last >= dispatcher.window.end) return null;
  return { ...row, settled: state.lastSequenceOf(key), next: last + 1 };
}

/** What a read has found out about a group. */
export interface Seen {
  /** The offset at which the read began. */
  readonly from: number;
  /** Its first message there; null: it had none. */
  readonly head: Head | null;
  /** Its last sequence, and the high watermark, when the reading began. */
  readonly last: number;
  readonly end: number;
}

/** Reads the group's first message at or after `from`. Rejects like LogReader.read. */
export async function look(
  { kept, state }: SubscriptionDispatcher,
  key: GroupKey,
  from: number,
): Promise<Seen> {
  const last = state.lastSequenceOf(key);
  const end = state.nextOffset;
  return { from, head: await kept.head(key, from), last, end };
}

/**
 * Returns {@link knownRow}, or what an earlier read has seen if that is still valid. Null: the
 * group has to be read again from the floor.
 */
export function standingBy(dispatcher: SubscriptionDispatcher, key: GroupKey, seen: Seen | null): Row | null {
  const known = knownRow(dispatcher, key);
  if (known !== null || seen === null) return known;
  const { head, last, end } = seen;
  // The floor has passed this message, so it was settled during the read.
  if ((head?.offset ?? end) < dispatcher.window.floor) return null;
  const [settled, next] = head === null ? [last, end] : [head.sequence - 1, head.offset];
  return { ...presentRow(dispatcher, key), settled, next };
}

/** Like {@link standingBy}, but reads until the answer is known. Rejects like {@link look}. */
export async function standingOf(dispatcher: SubscriptionDispatcher, key: GroupKey): Promise<Row> {
  let row = standingBy(dispatcher, key, null);
  while (row === null)
    row = standingBy(dispatcher, key, await look(dispatcher, key, dispatcher.window.floor));
  return row;
}

/** Returns the group's state. If several states apply, the first one in this order counts. */
export function stateOf(dispatcher: SubscriptionDispatcher, key: GroupKey, row: Row): number {
  if ((row.flags & FLAG_PARKED) !== 0) return GROUP_STATE_PARKED;
  if ((row.flags & FLAG_DEAD_LETTERING) !== 0) return GROUP_STATE_DEAD_LETTERING;
  if ((row.flags & FLAG_PAUSED) !== 0 || dispatcher.settings().paused) return GROUP_STATE_PAUSED;
  if (row.settled >= dispatcher.state.lastSequenceOf(key)) return GROUP_STATE_DRAINED;
  const lease = dispatcher.groups.active.get(key)?.lease ?? null;
  if (lease !== null) return lease.waiting ? GROUP_STATE_WAITING_FOR_HOLDER : GROUP_STATE_HELD;
  if (dispatcher.recovery.waitsUntil(key) > 0) return GROUP_STATE_WAITING_FOR_HOLDER;
  if (dispatcher.earlier.waits(key)) return GROUP_STATE_MOVING;
  if (dispatcher.groups.delays.get(key) !== undefined) return GROUP_STATE_DELAYED;
  return GROUP_STATE_READY;
}

/**
 * Why an operator has paused a group that is not parked. A row has one reason, and that of a
 * retrying group stays its failure. Undefined: the row's own reason applies.
 */
export function pauseReasonOf({ actions, rows }: SubscriptionProgress, key: GroupKey): string | undefined {
  if ((rows.flagsOf(key) & (FLAG_PAUSED | FLAGS_FAILED)) !== FLAG_PAUSED) return undefined;
  const since = rows.details.get(key)?.time;
  return actions.findLast((one) => one.key === key && one.action === 'pause' && one.time === since)?.why;
}

/** Why only an operator can let the group continue; empty: it is neither parked nor paused. */
export function blockageOf(progress: SubscriptionProgress, key: GroupKey): string {
  const { rows } = progress;
  const flags = rows.flagsOf(key);
  if ((flags & (FLAG_PARKED | FLAG_PAUSED)) === 0) return '';
  const reason = pauseReasonOf(progress, key) ?? rows.details.get(key)?.reason ?? '';
  const state = (flags & FLAG_PARKED) !== 0 ? 'parked' : 'paused';
  return reason === '' ? `the group is ${state}` : `the group is ${state}: ${reason}`;
}

/**
 * True if retention removed the head of a group. `first` is the group's first stored message from
 * `row.next` on. Messages without a group have gaps in their sequences even without retention.
 */
export function isHeadGone(key: GroupKey, row: Row, first: Head | null, lowWatermark: number): boolean {
  if (first === null) return true;
  return first.sequence !== row.settled + 1 && (key !== UNGROUPED_KEY || row.next < lowWatermark);
}
