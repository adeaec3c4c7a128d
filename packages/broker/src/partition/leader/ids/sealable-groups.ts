import { RefusalError } from '@seriatim/protocol';
import type { GroupRoute } from '../../../contracts/move.ts';
import { groupAt, groupNumbers } from '../../state/former-groups.ts';
import type { Appender } from '../append/appender.ts';
import type { LeaderContext } from '../term/leader-context.ts';

type SealOptions = Pick<LeaderContext, 'config' | 'memory' | 'state'>;

/**
 * The first groups of a move whose ids fit one seal. It leaves out the groups that must wait until
 * the ids of earlier moves have expired. Throws OVERLOADED if all groups must wait.
 *
 * A partition keeps a copy of each id that moves away, for as long as the new partition has it. So
 * the limit for these copies also bounds the ids that arrive anywhere. It holds before the seal,
 * while a group that waits still takes sends.
 */
export function sealableGroups(
  options: SealOptions,
  appends: Appender['ids'],
  routes: readonly GroupRoute[],
): readonly GroupRoute[] {
  const { config, state } = options;
  const { formerIdsMax, sealIdsMax } = config;
  const isFull = state.ids.movedSize >= formerIdsMax && formerIds(options) >= formerIdsMax;
  const sealable: GroupRoute[] = [];
  let total = 0;
  for (const { group, routeEpoch } of routes) {
    const name = Buffer.from(group, 'utf8');
    const asked = groupAt(state, name, routeEpoch);
    const isSealed = state.former.has(asked);
    const stays = isSealed ? [asked] : groupNumbers(state, group).filter((stay) => !state.former.has(stay));
    const pending = isSealed ? 0 : appends.pendingIdsOf(name);
    const count = stays.reduce((sum, stay) => sum + state.ids.countOf(stay), pending);
    if (!isSealed && isFull && count > 0) continue;
    total += count;
    if (sealable.length > 0 && total > sealIdsMax) break;
    sealable.push({ group, routeEpoch });
  }
  if (sealable.length > 0 || routes.length === 0) return sealable;
  const message = `the partition keeps ${formerIdsMax} ids of groups that have moved away, which is its limit; groups with ids move when the window of those is over and their steps are done`;
  throw new RefusalError('OVERLOADED', message);
}

/** Ids from the allowance for shared runs delay other moves only while memory is tight. */
function formerIds({ config, memory, state: { former, ids } }: SealOptions): number {
  const countMax = memory?.isTight() ? Number.POSITIVE_INFINITY : config.groupIdsMax;
  const stays = ids.movedGroups().filter((group) => former.has(group));
  return stays.reduce((sum, group) => sum + Math.min(ids.countOf(group), countMax), 0);
}
