import { META_SHARD } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { ApiContext } from '../context.ts';

/** Long enough for an election, and for a node to notice that it is unfit. */
const WAIT_MILLISECONDS_MAX = 2_000;

/**
 * Brings the meta state up to date, for a call that must also work without a quorum. A node that
 * is cut off can't tell whether a majority exists, so it goes on with what it knows. A node that
 * is behind because of its disk rejects with NOT_READY, and the client asks another one.
 */
export async function catchUpIfPossible(
  { catchUp, clock, fitness, leaders }: ApiContext,
  deadline: number,
): Promise<void> {
  const now = clock.now();
  try {
    await catchUp(now + Math.min(WAIT_MILLISECONDS_MAX, (deadline - now) / 2));
  } catch (error) {
    if (!(error instanceof RefusalError)) throw error;
    if (fitness.trouble === 'stalled-disk' && leaders.leader(META_SHARD) !== undefined) throw error;
  }
}
