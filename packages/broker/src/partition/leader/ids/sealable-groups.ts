import { RefusalError } from '@seriatim/protocol';
import type { GroupRoute } from '../../../contracts/move.ts';
import { groupAt, groupNumbers } from '../../state/former-groups.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import type { LeaderContext } from '../term/leader-context.ts';

/**
 * The first groups of a move whose ids fit one seal. Throws OVERLOADED if the first group must wait
 * until the ids of earlier moves have expired.
 *
 * A partition keeps a copy of each id that moves away, for as long as the new partition has it. So
 * the limit for these copies also bounds the ids that arrive anywhere. It holds before the seal,
 * while a group that waits still takes sends.
 */
export function sealableGroups(
  { config, state }: Pick<LeaderContext, 'config' | 'state'>,
  routes: readonly GroupRoute[],
): readonly GroupRoute[] {
  const { formerIdsMax, sealIdsMax } = config;
  const isFull = state.ids.movedSize >= formerIdsMax && formerIds(state) >= formerIdsMax;
  let total = 0;
  for (const [at, { group, routeEpoch }] of routes.entries()) {
    const isSealed = state.former.has(groupAt(state, Buffer.from(group, 'utf8'), routeEpoch));
    const stays = groupNumbers(state, group).filter((stay) => state.former.has(stay) === isSealed);
    const count = stays.reduce((sum, stay) => sum + state.ids.countOf(stay), 0);
    const mustWait = isFull && count > 0 && !isSealed;
    total += count;
    if (at > 0 && (mustWait || total > sealIdsMax)) return routes.slice(0, at);
    if (mustWait) {
      const message = `the partition keeps ${formerIdsMax} ids of groups that have moved away, which is its limit; the move continues when their window is over and their steps are done`;
      throw new RefusalError('OVERLOADED', message);
    }
  }
  return routes;
}

function formerIds({ former, ids }: PartitionState): number {
  return ids.movedGroups().reduce((sum, group) => sum + (former.has(group) ? ids.countOf(group) : 0), 0);
}
