/**
 * The commands that end the windows of ids. `v` is a varint, and times are
 * seconds since 1970. After version and kind:
 * - 30 expireIds: v now, v dueBefore, v overdueBefore, v subscriptions with steps, each v id
 * - 31 reviewMovedIds: v changes, each (v group number, v route epoch of the ids' stay, v new stamp
 *   or 0 to remove them, u8 flags as in moved-ids.ts)
 * - 35 checkIds: v now, v halfBefore, v subscriptions with steps, each v id
 */
import { ByteReader } from '@seriatim/bytes';
import { beginCommand } from '../command.ts';
import type { CommandTarget } from '../command-target.ts';
import type { GroupNumber } from '../group-key.ts';
import { firstOutstanding } from './first-outstanding.ts';
import type { CheckTimes, IsUnsettled, ReviewTimes } from './id-table.ts';
import { byteOfFlags, flagsOfByte } from './moved-ids.ts';

/** Kind: ids whose window is over leave, or get a further one. */
export const COMMAND_EXPIRE_IDS = 30;
/** Kind: the same for ids that have moved with their groups. */
export const COMMAND_REVIEW_MOVED_IDS = 31;
/** Kind: ids whose step is outstanding in the middle of their window are marked as held. */
export const COMMAND_CHECK_IDS = 35;

/** What a checkIds command says. */
export interface IdCheck extends CheckTimes {
  /** The subscriptions that have steps. */
  readonly subscriptions: readonly number[];
}

/** What an expireIds command says. */
export interface IdExpiration extends ReviewTimes {
  /** The subscriptions that have steps. */
  readonly subscriptions: readonly number[];
}

/** In place of a stamp: the ids leave. */
export const EXPIRED = 0;

/** What becomes of the ids that a group got during one stay. */
export interface MovedIdsChange {
  readonly group: GroupNumber;
  readonly routeEpoch: number;
  readonly stamp: number;
  readonly isHeld: boolean;
  readonly isChecked: boolean;
}

export function encodeExpireIds({ now, dueBefore, overdueBefore, subscriptions }: IdExpiration): Uint8Array {
  const writer = beginCommand(COMMAND_EXPIRE_IDS).varint(now).varint(dueBefore).varint(overdueBefore);
  writer.varint(subscriptions.length);
  for (const id of subscriptions) writer.varint(id);
  return writer.copy();
}

/** Throws a DecodeError for bytes that end early. */
export function decodeExpireIds(data: Uint8Array): IdExpiration {
  const reader = new ByteReader(data, 2);
  const times = { now: reader.varint(), dueBefore: reader.varint(), overdueBefore: reader.varint() };
  return { ...times, subscriptions: Array.from({ length: reader.count() }, () => reader.varint()) };
}

export function applyExpireIds(state: CommandTarget, command: IdExpiration): void {
  state.ids.expire(command, state.lowWatermark, unsettledIn(state, command.subscriptions));
}

export function encodeCheckIds({ now, halfBefore, subscriptions }: IdCheck): Uint8Array {
  const writer = beginCommand(COMMAND_CHECK_IDS).varint(now).varint(halfBefore).varint(subscriptions.length);
  for (const id of subscriptions) writer.varint(id);
  return writer.copy();
}

/** Throws a DecodeError for bytes that end early. */
export function decodeCheckIds(data: Uint8Array): IdCheck {
  const reader = new ByteReader(data, 2);
  const times = { now: reader.varint(), halfBefore: reader.varint() };
  return { ...times, subscriptions: Array.from({ length: reader.count() }, () => reader.varint()) };
}

export function applyCheckIds(state: CommandTarget, command: IdCheck): void {
  state.ids.check(command, unsettledIn(state, command.subscriptions));
}

function unsettledIn(state: CommandTarget, subscriptions: readonly number[]): IsUnsettled {
  const withSteps = subscriptions.flatMap((id) => state.subscriptions.get(id) ?? []);
  return (group, offset) => {
    for (const progress of withSteps) if (offset >= firstOutstanding(state, progress, group)) return true;
    return false;
  };
}

export function encodeReviewMovedIds(changes: readonly MovedIdsChange[]): Uint8Array {
  const writer = beginCommand(COMMAND_REVIEW_MOVED_IDS).varint(changes.length);
  for (const { group, routeEpoch, stamp, ...flags } of changes)
    writer.varint(group).varint(routeEpoch).varint(stamp).u8(byteOfFlags(flags));
  return writer.copy();
}

/** Throws a DecodeError for bytes that end early. */
export function decodeReviewMovedIds(data: Uint8Array): MovedIdsChange[] {
  const reader = new ByteReader(data, 2);
  return Array.from({ length: reader.count() }, () => ({
    group: reader.varint() as GroupNumber,
    routeEpoch: reader.varint(),
    stamp: reader.varint(),
    ...flagsOfByte(reader.u8()),
  }));
}

export function applyReviewMovedIds({ ids }: CommandTarget, changes: readonly MovedIdsChange[]): void {
  for (const { group, routeEpoch, stamp, ...flags } of changes) {
    const stays = ids.movedOf(group).flatMap((stay) => {
      if (stay.routeEpoch !== routeEpoch) return stay;
      if (stamp === EXPIRED) return [];
      // A renewed window also replaces a stamp from the future.
      return { ...stay, ...flags, stamp, lastStamp: stamp };
    });
    ids.setMoved(group, stays);
  }
}
