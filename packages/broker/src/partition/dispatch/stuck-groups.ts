import type { StuckGroups } from '../../contracts/repair.ts';
import type { Lease } from './lease.ts';
import type { SubscriptionDispatcher } from './subscription-dispatcher.ts';

/** A held group is stuck after this time without an acknowledgement, and after two lease times. */
const STUCK_MILLISECONDS_MIN = 60_000;

/** Finds the groups whose handlers seem to hang. */
export function stuckGroups({ groups, options }: SubscriptionDispatcher): StuckGroups | undefined {
  const now = options.clock.now();
  const limit = Math.max(STUCK_MILLISECONDS_MIN, 2 * options.settings().leaseMilliseconds);
  let count = 0;
  let longest: Lease | undefined;
  for (const lease of groups.leases.values()) {
    if (now - lease.progressAt < limit) continue;
    count++;
    if (longest === undefined || lease.progressAt < longest.progressAt) longest = lease;
  }
  if (longest === undefined) return undefined;
  const { group, holder, progressAt } = longest;
  const { consumer } = holder.identity;
  return {
    groups: count,
    group: groups.name(group.key),
    consumer,
    milliseconds: Math.round(now - progressAt),
  };
}
