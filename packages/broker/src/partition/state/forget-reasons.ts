/**
 * The command that empties the reasons of a deleted group, if the partition has no stay of it to
 * delete. After version and kind it has: text group.
 */
import { ByteReader } from '@seriatim/bytes';
import { beginCommand } from './command.ts';
import type { CommandTarget } from './command-target.ts';
import { groupNumbers } from './former-groups.ts';
import { type GroupKey, keyOfGroup } from './group-key.ts';

/** Kind: the actions on a group lose their reasons. */
export const COMMAND_FORGET_REASONS = 36;

/** The command's bytes. */
export function encodeForgetReasons(group: string): Uint8Array {
  return beginCommand(COMMAND_FORGET_REASONS).string(group).copy();
}

/** Returns the group. Throws a DecodeError for bytes that end early. */
export function decodeForgetReasons(data: Uint8Array): string {
  return new ByteReader(data, 2).string();
}

/** Applies a forgetReasons command. */
export function applyForgetReasons(state: CommandTarget, group: string): void {
  state.subscriptions.forgetReasons(keysOf(state, group), group);
}

/** True if the command would change something. */
export const hasReasons = (state: CommandTarget, group: string): boolean =>
  state.subscriptions.hasReasons(keysOf(state, group), group);

/** A stay can still be in memory when neither a route nor a later stay names it. */
const keysOf = (state: CommandTarget, group: string): GroupKey[] =>
  groupNumbers(state, group).map((stay) => keyOfGroup(stay));
