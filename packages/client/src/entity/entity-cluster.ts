import type { ClusterAdmin } from '../admin/cluster-admin.ts';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import type { StepConsumer } from '../consumer/consumer.ts';
import type { ConsumerOptions } from '../consumer/consumer-config.ts';
import type { StandardSchema } from '../typed/standard-schema.ts';
import type { TypedTopic } from '../typed/typed-topic.ts';

/** What entities need of a `Cluster`. */
export interface EntityCluster extends ClusterConnection {
  readonly admin: ClusterAdmin;
  consumer(options: ConsumerOptions & { readonly steps: true }): StepConsumer;
  topic(name: string, options: { readonly schema: StandardSchema }): TypedTopic<unknown>;
}
