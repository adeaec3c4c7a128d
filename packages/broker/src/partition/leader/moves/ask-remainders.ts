import type { GroupRoute, Remainder, SubscriptionGeneration } from '../../../contracts/move.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { unlessRefused } from '../term/refusals.ts';

/** Time for another partition to answer, milliseconds. */
export const ANSWER_MILLISECONDS = 2_000;

/** See {@link PartitionMoves.remainders}. Gives no answers if the partition can't be asked now. */
export function askRemainders(
  { clock, movesOf }: Pick<LeaderContext, 'clock' | 'movesOf'>,
  partition: number,
  subscription: SubscriptionGeneration | null,
  routes: readonly GroupRoute[],
): Promise<readonly Remainder[]> {
  const deadline = clock.now() + ANSWER_MILLISECONDS;
  return unlessRefused(() => movesOf(partition).remainders(subscription, routes, deadline), []);
}
