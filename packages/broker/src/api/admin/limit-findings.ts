/** Warns of limits that a cluster reaches slowly, long before it refuses anything. */
import type { Finding } from '@seriatim/protocol';
import { count } from '@seriatim/protocol/words';
import type { IdHolder } from '../../contracts/partition.ts';
import type { SubscriptionId } from '../../contracts/subscription.ts';
import { NAMED_WRITERS_MAX } from '../../meta/model.ts';
import type { MetaState } from '../../meta/state.ts';
import { finding } from './findings.ts';

/** Parts of the limits, as in cluster/prometheus/alerts.yml. */
const HELD_IDS_PART = 0.1;
const NAMES_PART = 0.8;

/** `holders` has those of all partitions. The fullest one counts for each subscription. */
export function* heldIdFindings(holders: readonly IdHolder[], state: MetaState): Generator<Finding> {
  const ratios = new Map<SubscriptionId, number>();
  for (const { subscription, ratio } of holders)
    ratios.set(subscription, Math.max(ratio, ratios.get(subscription) ?? 0));
  for (const [id, ratio] of ratios) {
    const subscription = state.subscriptionById(id);
    const topic = subscription && state.topicById(subscription.topic)?.name;
    if (ratio < HELD_IDS_PART || subscription === undefined || topic === undefined) continue;
    const { name } = subscription;
    const problem = `Subscription ${name} of ${topic} holds ids whose steps have not run: ${Math.floor(ratio * 100)} % of the limit of a partition or group. At the limit, all calls and sends with an id fail there.`;
    const advice = `Start its workers, and resolve its parked groups. If nobody needs it: npx seriatim subscription delete ${topic} ${name}`;
    yield { ...finding(24, problem, advice), topic, subscription: name };
  }
}

export function* producerNameFindings(names: number): Generator<Finding> {
  if (names < NAMES_PART * NAMED_WRITERS_MAX) return;
  yield finding(
    25,
    `The cluster knows ${count(names, 'producer name')}, and never forgets one. At ${NAMED_WRITERS_MAX.toLocaleString('en')} it refuses new names.`,
    'Find the program that makes up new names. Give it fixed names, or none.',
  );
}
