/** Finds where one group stands, and the name of its state. */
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
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import type { Head } from '../read/log-reader.ts';
import { groupNumbers } from '../state/former-groups.ts';
import {
  FLAG_DEAD_LETTERING,
  FLAG_PARKED,
  FLAG_PAUSED,
  FLAGS_BLOCKING,
  NO_ROW,
  type Row,
} from '../state/subscription-rows.ts';
import { isSettled } from './remainders.ts';

/**
 * Key of a group's name; -1: the partition does not know it. The empty name stands for messages
 * without group. If the group has left the partition, this is its first stay with unsettled
 * messages.
 */
export function keyOf(dispatcher: SubscriptionDispatcher, name: string): number {
  if (name === '') return 0;
  const { state, applied } = dispatcher.options;
  const known = groupNumbers(state, name);
  // Nobody waits for messages that retention removed, unless an operator holds the group up.
  const isOpen = (stay: number): boolean =>
    (applied.rows.flagsOf(stay + 1) & FLAGS_BLOCKING) !== 0 ||
    (state.records.lastOffset(stay) >= state.lowWatermark && !isSettled(state, applied, stay));
  const group = known.find(isOpen) ?? known.at(-1) ?? -1;
  return group < 0 ? -1 : group + 1;
}

/** Last sequence stored of a group; of messages without group the high watermark. */
export function lastSequence(dispatcher: SubscriptionDispatcher, key: number): number {
  const { state } = dispatcher.options;
  return key === 0 ? state.nextOffset : state.records.lastSequence(key - 1);
}

/** Epoch of the group's route; 0 for messages without a group, and for a group that has ended. */
export function routeEpochOf(dispatcher: SubscriptionDispatcher, key: number): number {
  return key === 0 ? 0 : dispatcher.options.state.records.routeEpoch(key - 1);
}

/**
 * The group's row if it belongs to the current epoch, or zeros. The count of dead letters is valid
 * in all epochs.
 */
function presentRow(dispatcher: SubscriptionDispatcher, key: number): Row {
  const { rows } = dispatcher.progress;
  const routeEpoch = routeEpochOf(dispatcher, key);
  const at = rows.find(key);
  const row = at < 0 ? NO_ROW : rows.row(at);
  return row.routeEpoch === routeEpoch ? row : { ...NO_ROW, routeEpoch, deadLetters: row.deadLetters };
}

/**
 * Returns where the group stands if the leader knows it without reading. Null: the leader must read
 * the group's first message after the floor to find out.
 */
export function knownRow(dispatcher: SubscriptionDispatcher, key: number): Row | null {
  const { state } = dispatcher.options;
  const row = presentRow(dispatcher, key);
  const group = dispatcher.groups.active.get(key);
  if (group !== undefined && group.settled >= 0 && group.routeEpoch === row.routeEpoch)
    return { ...row, settled: group.settled, next: group.next };
  if (row.flags !== 0 || row.next > dispatcher.window.floor) return row;
  const last = key === 0 ? state.nextOffset - 1 : state.records.lastOffset(key - 1);
  // Nothing of the group is open below the scan position, so all its messages there are settled.
  if (last >= dispatcher.window.end) return null;
  return { ...row, settled: lastSequence(dispatcher, key), next: last + 1 };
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
export async function look(dispatcher: SubscriptionDispatcher, key: number, from: number): Promise<Seen> {
  const last = lastSequence(dispatcher, key);
  const { log, state } = dispatcher.options;
  const end = state.nextOffset;
  return { from, head: await log.head(key, from), last, end };
}

/**
 * Returns {@link knownRow}, or what an earlier read has seen if that is still valid. Null: the
 * group has to be read again from the floor.
 */
export function standingBy(dispatcher: SubscriptionDispatcher, key: number, seen: Seen | null): Row | null {
  const known = knownRow(dispatcher, key);
  if (known !== null || seen === null) return known;
  const { head, last, end } = seen;
  // The floor has passed this message, so it was settled during the read.
  if ((head?.offset ?? end) < dispatcher.window.floor) return null;
  const [settled, next] = head === null ? [last, end] : [head.sequence - 1, head.offset];
  return { ...presentRow(dispatcher, key), settled, next };
}

/** Like {@link standingBy}, but reads until the answer is known. Rejects like {@link look}. */
export async function standingOf(dispatcher: SubscriptionDispatcher, key: number): Promise<Row> {
  let row = standingBy(dispatcher, key, null);
  while (row === null)
    row = standingBy(dispatcher, key, await look(dispatcher, key, dispatcher.window.floor));
  return row;
}

/** Returns the group's state. If several states apply, the first one in this order counts. */
export function stateOf(dispatcher: SubscriptionDispatcher, key: number, row: Row): number {
  if ((row.flags & FLAG_PARKED) !== 0) return GROUP_STATE_PARKED;
  if ((row.flags & FLAG_DEAD_LETTERING) !== 0) return GROUP_STATE_DEAD_LETTERING;
  if ((row.flags & FLAG_PAUSED) !== 0 || dispatcher.options.settings().paused) return GROUP_STATE_PAUSED;
  if (row.settled >= lastSequence(dispatcher, key)) return GROUP_STATE_DRAINED;
  const lease = dispatcher.groups.active.get(key)?.lease ?? null;
  if (lease !== null) return lease.waiting ? GROUP_STATE_WAITING_FOR_HOLDER : GROUP_STATE_HELD;
  if (dispatcher.recovery.waitsUntil(key) > 0) return GROUP_STATE_WAITING_FOR_HOLDER;
  if (dispatcher.earlier.waits(key)) return GROUP_STATE_MOVING;
  if (dispatcher.groups.delays.get(key) !== undefined) return GROUP_STATE_DELAYED;
  return GROUP_STATE_READY;
}
