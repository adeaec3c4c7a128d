import type { SubscriptionDispatcher } from './subscription-dispatcher.ts';

/** True if a consumer holds a group whose head has not failed. Retries promise no progress. */
export function runsFirstAttempt({ groups, progress: { rows } }: SubscriptionDispatcher): boolean {
  for (const { group } of groups.leases.values()) {
    const row = rows.find(group.key);
    if (row < 0 || rows.tries(row) === 0) return true;
  }
  return false;
}
