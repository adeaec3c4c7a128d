/** Answers "may this group leave memory, and if not, why?" from the replicated state. */

import type { CommandTarget } from './command-target.ts';
import type { GroupNumber } from './group-key.ts';
import { GROUP_PARTS, type KeepReason, type Leaving } from './group-parts.ts';
import { hasLastingParts, hasMoved } from './lasting-parts.ts';

/**
 * A group with a higher number stays in memory. Sleeping groups keep their numbers, and a number
 * must fit into 31 bits.
 */
const SLEEPING_NUMBER_MAX = 1_000_000_000;

const MOVED: KeepReason = {
  name: 'moved',
  sentence: 'The group has moved, and its record keeps its order across partitions.',
};
export const NO_MESSAGE: KeepReason = {
  name: 'no-message',
  sentence: 'The group has no stored message here, so retention would remove its sleep record.',
};
const HIGH_NUMBER: KeepReason = {
  name: 'high-number',
  sentence: 'The number of the group is too high for a sleeping group.',
};

/**
 * Returns a function that gives the first reason why a group in memory must stay, or null. Prepare
 * it once for a scan. The reasons of the parts come before those of {@link sleepObstacle}.
 *
 * Replicas decide with this function when they apply a command. So its answers must not change for
 * commands that are in a log already.
 */
export function keepReasons(
  state: CommandTarget,
  leaving: Leaving,
): (group: GroupNumber) => KeepReason | null {
  const tests = GROUP_PARTS.flatMap(({ keeps }) =>
    keeps === null ? [] : [{ reason: keeps.reason, holds: keeps.test(state, leaving) }],
  );
  return (group) => {
    for (const { reason, holds } of tests) {
      if (holds(group)) return reason;
    }
    return leaving === 'sleep' || leaving === 'lastingSleep' ? sleepObstacle(state, group, leaving) : null;
  };
}

/**
 * Why a sleep command can't keep the group's record; null: it can. Retention removes a record
 * without lasting parts soon after the group's last message here.
 */
export function sleepObstacle(
  state: CommandTarget,
  group: GroupNumber,
  leaving: 'sleep' | 'lastingSleep',
): KeepReason | null {
  if (leaving === 'sleep' && hasMoved(state, group)) return MOVED;
  const lasts = leaving === 'lastingSleep' && hasLastingParts(state, group);
  if (!lasts && state.records.lastOffset(group) < state.lowWatermark) return NO_MESSAGE;
  return group > SLEEPING_NUMBER_MAX ? HIGH_NUMBER : null;
}
