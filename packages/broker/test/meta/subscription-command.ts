/** Subscriptions as most tests want them. */
import type { TopicId } from '../../src/contracts/cluster.ts';
import type { SubscriptionSettings } from '../../src/contracts/subscription.ts';
import type { MetaCommand } from '../../src/meta/execute.ts';

/** Settings from the start of what is stored, parking. */
export function settings(changed: Partial<SubscriptionSettings> = {}): SubscriptionSettings {
  return {
    start: { kind: 0, offset: 0, time: 0 },
    maxDeliveries: 5,
    poisonPolicy: 0,
    deadLetterTopic: null,
    leaseMilliseconds: 30_000,
    retainUnread: false,
    backoffMilliseconds: 100,
    backoffMaxMilliseconds: 30_000,
    ...changed,
  };
}

/** A createSubscription command. */
export function createCommand(
  topic: TopicId,
  name: string,
  token: string,
  changed: Partial<SubscriptionSettings> = {},
): MetaCommand {
  return { type: 'createSubscription', topic, name, settings: settings(changed), token, time: 40 };
}
