import type { CreateOptions } from '../connection/cluster-client.ts';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import { type ClusterAdmin, clusterAdmin } from './cluster-admin.ts';
import { type EnsureReport, ensure } from './ensure.ts';
import type { SubscriptionCalls } from './subscription-calls.ts';
import { declaredSubscription, type SubscriptionDeclaration } from './subscription-declaration.ts';
import type { TopicCalls } from './topic-calls.ts';
import { declaredTopic, type TopicDeclaration } from './topic-declaration.ts';

/**
 * The type of `cluster.admin`: a {@link ClusterAdmin} with `ensure`. A program calls `ensure` at
 * each start. It creates what is missing, and changes settings only in the safe direction. So an
 * old process that restarts does not lower what a newer one has raised.
 *
 * - It leaves alone each setting that you don't name.
 * - It does override an operator's lower value. To lower a setting, deploy first, and then `alter`.
 * - If nothing needs a change, any right on the topic is enough. A change needs `admin`.
 * - An unknown or invalid setting is an error. `timeout` applies to each request that it makes.
 * - After it has raised a setting, it waits a second and checks again, because another process may
 *   have written a lower value at the same moment. If that write takes longer to arrive, the lower
 *   value holds until the next `ensure`.
 */
export interface EnsuringAdmin extends ClusterAdmin {
  /** Creates, describes and changes topics. */
  readonly topics: TopicCalls & {
    /**
     * Creates a topic, or raises its settings. Throws as `create` and `alter` do.
     *
     * | Setting | Changes to |
     * |---|---|
     * | `retention`, `retentionBytes` | a higher limit, or 0, which means no limit |
     * | `idWindow`, `groupTtl`, `groupsMax` | a higher value; 0 counts as the default |
     * | `partitions` | more; you can't remove them again |
     * | all others | never |
     *
     * @example
     * ```ts
     * const { changed } = await cluster.admin.topics.ensure({ name: 'orders', idWindow: '1h' });
     * console.log(changed); // [{ setting: 'idWindow', found: 600000, wanted: 3600000 }]
     * ```
     */
    ensure(topic: TopicDeclaration, options?: CreateOptions): Promise<EnsureReport>;
  };
  /** Creates, describes and changes subscriptions. */
  readonly subscriptions: SubscriptionCalls & {
    /**
     * Creates a subscription, or raises its settings. Throws as `create` and `alter` do. If the
     * cluster is too old for `retryFor`, it throws UNSUPPORTED at once, and changes nothing.
     *
     * | Setting | Changes to |
     * |---|---|
     * | `maxDeliveries`, `lease` | a higher value; 0 counts as the default |
     * | `retryFor` | a longer time; off counts as the sum of the back-offs up to `maxDeliveries` |
     * | `retainUnread`, `timersInOrder` | true |
     * | `emitsTo` | the present topics and yours |
     * | `steps` | never; SUBSCRIPTION_EXISTS if it differs |
     * | `start` | never, and the report leaves it out |
     * | all others | never |
     */
    ensure(subscription: SubscriptionDeclaration, options?: CreateOptions): Promise<EnsureReport>;
  };
}

/** Makes `cluster.admin`. Programs implement `ClusterAdmin` in fakes, so it gets no new method. */
export function ensuringAdmin(cluster: ClusterConnection): EnsuringAdmin {
  const admin = clusterAdmin(cluster);
  return {
    ...admin,
    topics: {
      ...admin.topics,
      ensure: async (topic, options) => ensure(cluster, declaredTopic(admin.topics, topic), options),
    },
    subscriptions: {
      ...admin.subscriptions,
      ensure: async (subscription, options) =>
        ensure(cluster, declaredSubscription(cluster, admin, subscription), options),
    },
  };
}
