/** Makes a pause reach the messages that consumers hold, and have not begun to handle. */
import { RefusalError } from '@seriatim/protocol';
import { groupNumbers } from '../../state/former-groups.ts';
import { keyOfGroup } from '../../state/group-key.ts';
import type { Lease } from '../dispatch/lease.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { waitUntil } from './wait-until.ts';

/** See PartitionAdministration.recall. */
export async function recallLeases(
  context: Pick<LeaderContext, 'clock' | 'term'>,
  dispatcher: SubscriptionDispatcher,
  group: string | null,
  milliseconds: number,
): Promise<readonly string[]> {
  const recalls = new Map<Lease, (() => boolean) | undefined>();
  let unconfirmed: readonly Lease[] = [];
  await waitUntil(context, milliseconds, () => {
    // A consumer that resumes its lease gets a new one, which needs its own recall.
    const leases = pausedLeases(dispatcher, group);
    for (const lease of leases) {
      if (lease.holder.phase === 'active' && !recalls.has(lease))
        recalls.set(lease, recall(dispatcher, lease));
    }
    unconfirmed = leases.filter((lease) => recalls.get(lease)?.() !== true);
    return unconfirmed.length === 0 && !dispatcher.recovery.open;
  });
  if (dispatcher.recovery.open)
    throw new RefusalError('NOT_READY', 'the new leader does not know all leases yet; try again');
  return [...new Set(unconfirmed.map(({ holder }) => holder.identity.consumer))];
}

/** The leases that the pause concerns, and whose holders have messages. */
function pausedLeases({ groups, settings, state }: SubscriptionDispatcher, name: string | null): Lease[] {
  if (name === null && !settings().paused) return [];
  const leases =
    name === null
      ? [...groups.leases.values()]
      : groupNumbers(state, name)
          .flatMap((stay) => groups.active.get(keyOfGroup(stay))?.lease ?? [])
          .filter(({ paused }) => paused);
  return leases.filter(({ group }) => group.inFlightMessages + group.missingMessages > 0);
}

function recall(
  { state, tokenEpoch }: SubscriptionDispatcher,
  { counter: tokenCounter, group: { key, routeEpoch }, holder }: Lease,
): (() => boolean) | undefined {
  return holder.sink.recall?.({ group: state.nameOf(key), routeEpoch, tokenEpoch, tokenCounter });
}
