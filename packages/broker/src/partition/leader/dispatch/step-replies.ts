import type { CheckedStep } from '../../../contracts/steps.ts';
import { groupOfKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import type { StoredReply } from '../../state/replies/reply-command.ts';
import { NO_RUN } from './collections/run-pool.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { Lease } from './lease.ts';

/**
 * Gives each reply of a step the offset of its message, which must still be in flight. Nobody can
 * wait for a message without a group, or for a timer ahead of its place, so these get no reply.
 */
export function storedReplies(
  { pool, state }: Pick<DispatchContext, 'pool' | 'state'>,
  { ahead, group: { inFlight, key, routeEpoch } }: Lease,
  { replies }: CheckedStep,
): StoredReply[] | undefined {
  if (!replies?.length || ahead !== null || key === UNGROUPED_KEY) return undefined;
  const group = groupOfKey(key);
  const name = Buffer.from(state.names.view(group));
  const stored: StoredReply[] = [];
  let run = inFlight.first;
  for (const { sequence, value, refused } of replies) {
    while (run !== NO_RUN && sequence >= (pool.sequence[run] as number) + (pool.count[run] as number))
      run = pool.next[run] as number;
    const place = run === NO_RUN ? -1 : sequence - (pool.sequence[run] as number);
    // Retention can leave a gap between two runs.
    if (place < 0) continue;
    const offset = (pool.offset[run] as number) + place;
    stored.push({ offset, group, routeEpoch, sequence, name, value, refused });
  }
  return stored;
}
