import { ERRORS, RefusalError } from '@seriatim/protocol';
import type { PartitionView } from '../../contracts/cluster.ts';
import { pause } from '../../runtime/deadline.ts';
import type { ApiContext } from '../context.ts';

/** How long a stream waits for a leader before it ends with an error, milliseconds. */
const LEADERLESS_MILLISECONDS = 5_000;
export const RETRY_MILLISECONDS = 25;
/** Hundreds of readers can be beyond the leader's limit. Their retries must not add to its load. */
const OVERLOADED_RETRY_MILLISECONDS = 500;

/**
 * Asks until a leader answers, or no leader was found for {@link LEADERLESS_MILLISECONDS}. A node
 * without a quorum asks only once. Null: `signal` aborted.
 */
export async function untilLed<Answer>(
  { clock, fitness, state }: Pick<ApiContext, 'clock' | 'fitness' | 'state'>,
  { shard }: Pick<PartitionView, 'shard'>,
  ask: () => Promise<Answer>,
  signal?: AbortSignal,
): Promise<Answer | null> {
  const giveUp = clock.now() + LEADERLESS_MILLISECONDS;
  while (signal?.aborted !== true) {
    let milliseconds = RETRY_MILLISECONDS;
    try {
      return await ask();
    } catch (error) {
      if (!(error instanceof RefusalError) || !ERRORS[error.code].retryable) throw error;
      if (clock.now() >= giveUp || fitness.trouble === 'no-quorum') throw error;
      if (error.code === 'OVERLOADED') milliseconds = OVERLOADED_RETRY_MILLISECONDS;
    }
    if (state.shardOwner(shard) === undefined) {
      throw new RefusalError('UNKNOWN_TOPIC', 'the topic was deleted');
    }
    await pause(clock, milliseconds);
  }
  return null;
}
