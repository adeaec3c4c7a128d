import type { ShardId } from '@seriatim/multiraft';
import type { WorkOpen } from '@seriatim/protocol';
import type { Admission } from '@seriatim/work';
import { requireSubscription } from '../admin/subscription-requests.ts';
import type { ApiContext } from '../context.ts';
import { AbsentError, confirmAbsence } from '../look-up.ts';

/** How long a worker waits to learn whether its subscription exists. */
const CATCH_UP_MILLISECONDS = 4_000;

/** Rejects if a worker can't start now. */
export async function admitWorker(context: ApiContext, open: WorkOpen): Promise<Admission> {
  const { state, clock, catchUp } = context;
  const find = async () => {
    const { subscription } = requireSubscription(state, open.topic, open.subscription);
    if (subscription.ready) return subscription;
    // A worker often starts just after its subscription was created at another node.
    throw new AbsentError('SUBSCRIPTION_NOT_READY', `subscription "${subscription.name}" is being changed`);
  };
  const found = await confirmAbsence(find, () => catchUp(clock.now() + CATCH_UP_MILLISECONDS));
  const leaseMilliseconds = (): number => (state.subscriptionById(found.id) ?? found).leaseMilliseconds;
  const isCutOffFrom = (partition: number): boolean =>
    isCutOff(context, state.topicById(found.topic)?.partitions[partition]?.shard);
  return { steps: found.steps === true, leaseMilliseconds, isCutOffFrom };
}

/** True if this node has no quorum, and no leader of the shard is on its side. */
function isCutOff({ fitness, leaders }: ApiContext, shard: ShardId | undefined): boolean {
  if (fitness.trouble !== 'no-quorum' || shard === undefined) return false;
  const leader = leaders.leader(shard)?.node;
  return leader === undefined || fitness.isSilent(leader);
}
