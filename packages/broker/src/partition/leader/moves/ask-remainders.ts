import { RefusalError } from '@seriatim/protocol';
import type { GroupRoute, Remainder, SubscriptionGeneration } from '../../../contracts/move.ts';
import type { PartitionContext } from '../../state/partition-context.ts';

/** Time for another partition to answer, milliseconds. */
export const ANSWER_MILLISECONDS = 2_000;

/** See {@link PartitionMoves.remainders}. Gives no answers if the partition can't be asked now. */
export async function askRemainders(
  { clock, movesOf }: Pick<PartitionContext, 'clock' | 'movesOf'>,
  partition: number,
  subscription: SubscriptionGeneration | null,
  routes: readonly GroupRoute[],
): Promise<readonly Remainder[]> {
  try {
    return await movesOf(partition).remainders(subscription, routes, clock.now() + ANSWER_MILLISECONDS);
  } catch (error) {
    if (error instanceof RefusalError) return [];
    throw error;
  }
}
