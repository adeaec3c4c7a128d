import { RefusalError, SUBSCRIPTION_START_LATEST } from '@seriatim/protocol';
import type { SubscriptionView } from '../../contracts/subscription.ts';
import type { ApiContext } from '../context.ts';

const WAIT_MILLISECONDS_MAX = 2_000;

/**
 * Counts the messages that a new subscription asks for, but that retention has removed. The
 * subscription exists, so a partition that does not answer is left out. It still tells a consumer.
 */
export async function removedBeforeStart(
  { administration, clock, state }: ApiContext,
  { id, start, topic }: SubscriptionView,
  deadline: number,
): Promise<number> {
  if (start.kind === SUBSCRIPTION_START_LATEST) return 0;
  const until = clock.now() + Math.min(WAIT_MILLISECONDS_MAX, (deadline - clock.now()) / 2);
  const counts = (state.topicById(topic)?.partitions ?? []).map(async ({ shard }) => {
    try {
      return (await administration.at(shard).preview(id, start, until)).removedMessages ?? 0;
    } catch (error) {
      if (error instanceof RefusalError) return 0;
      throw error;
    }
  });
  return (await Promise.all(counts)).reduce((sum, count) => sum + count, 0);
}
