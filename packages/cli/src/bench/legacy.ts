/** `bench --compare` loads the client of another clone, which may lack `cluster.admin`. */
import type { Cluster, ClusterAdmin } from '@seriatim/client';

/** The administrative calls that a benchmark makes. */
export interface BenchAdmin {
  readonly topics: Pick<ClusterAdmin['topics'], 'create' | 'get' | 'delete'>;
  readonly subscriptions: Pick<ClusterAdmin['subscriptions'], 'create' | 'delete'>;
  readonly cluster: Pick<ClusterAdmin['cluster'], 'get'>;
}

/** Uses the deprecated classes, because every release of the client has them. */
export function benchAdmin(library: typeof import('@seriatim/client'), cluster: Cluster): BenchAdmin {
  const admin = new library.Admin({ cluster });
  const subscriptions = () => new library.SubscriptionAdmin({ cluster });
  return {
    topics: {
      create: (topic, options) => admin.createTopic(topic, options),
      get: (name, options) => admin.describeTopic(name, options),
      delete: (name, options) => admin.deleteTopic(name, options),
    },
    subscriptions: {
      create: (subscription, options) => subscriptions().create(subscription, options),
      delete: (topic, name, options) => subscriptions().delete(topic, name, options),
    },
    cluster: { get: (options) => admin.describeCluster(options) },
  };
}
