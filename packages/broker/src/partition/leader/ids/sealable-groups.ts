import { RefusalError } from '@seriatim/protocol';
import type { GroupRoute } from '../../../contracts/move.ts';
import { groupAt, groupNumbers } from '../../state/former-groups.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import type { Appender } from '../append/appender.ts';
import type { LeaderContext } from '../term/leader-context.ts';

/**
 * The first groups of a move whose ids fit one seal. It leaves out the groups that must wait until
 * ids have expired: those of earlier moves, or their own above the limit (see IdLimits).
 * A group above the limit stops sharing runs. Throws OVERLOADED if all groups must wait.
 * Propose the seal at once, before further ids come.
 *
 * A partition keeps a copy of each id that moves away, for as long as the new partition has it. So
 * the limit for these copies also bounds the ids that arrive anywhere. It holds before the seal,
 * while a group that waits still takes sends.
 */
export function sealableGroups(
  { config, state }: Pick<LeaderContext, 'config' | 'state'>,
  appends: Appender['ids'],
  routes: readonly GroupRoute[],
): readonly GroupRoute[] {
  const { formerIdsMax, groupIdsMax, sealIdsMax } = config;
  const isFull = state.ids.movedSize >= formerIdsMax && formerIds(state) >= formerIdsMax;
  const sealable: GroupRoute[] = [];
  let total = 0;
  for (const { group, routeEpoch } of routes) {
    const name = Buffer.from(group, 'utf8');
    const isSealed = state.former.has(groupAt(state, name, routeEpoch));
    const stays = groupNumbers(state, group).filter((stay) => state.former.has(stay) === isSealed);
    const pending = isSealed ? 0 : appends.pendingIdsOf(name);
    const count = stays.reduce((sum, stay) => sum + state.ids.countOf(stay), pending);
    if (!isSealed && count > groupIdsMax) for (const stay of stays) appends.sharing.pauseForMove(stay);
    if (!isSealed && count > (isFull ? 0 : groupIdsMax)) continue;
    total += count;
    if (sealable.length > 0 && total > sealIdsMax) break;
    sealable.push({ group, routeEpoch });
  }
  if (sealable.length > 0 || routes.length === 0) return sealable;
  const message = isFull
    ? `the partition keeps ${formerIdsMax} ids of groups that have moved away, which is its limit; groups with ids move when the window of those is over and their steps are done`
    : `a group with more than ${groupIdsMax} ids can't move; it moves when enough of them have expired`;
  throw new RefusalError('OVERLOADED', message);
}

function formerIds({ former, ids }: PartitionState): number {
  return ids.movedGroups().reduce((sum, group) => sum + (former.has(group) ? ids.countOf(group) : 0), 0);
}
