import { type ClusterAdmin, clusterAdmin } from './admin/cluster-admin.ts';
import { ClusterConnection } from './connection/cluster-connection.ts';
import { Consumer, type StepConsumer } from './consumer/consumer.ts';
import type { ConsumerOptions } from './consumer/consumer-config.ts';
import { options as optionsOf } from './contracts/arguments.ts';
import { Entity } from './entity/entity.ts';
import type { EntityDefinition } from './entity/entity-types.ts';
import { PartitionProducer } from './producer/partition-producer.ts';
import { OrderedProducer } from './producer/producer.ts';
import { type ProducerSettings, producerConfigOf } from './producer/producer-config.ts';
import { Reader } from './reader/reader.ts';
import type { StandardSchema } from './typed/standard-schema.ts';
import { TypedTopic } from './typed/typed-topic.ts';

/** The topic checks its schema. */
const TOPIC_OPTIONS = optionsOf<{ readonly schema: unknown }>({ schema: (value) => value });

/**
 * The entry point of the client. All that it creates shares its connections, so a process needs one
 * `Cluster`. Close your producers and consumers first, and then the cluster.
 *
 * A client belongs to the first cluster that answers at one of its endpoints. The nodes of any
 * other cluster refuse the client's requests with WRONG_CLUSTER. But if its own cluster does not
 * answer, the client switches to one whose nodes have not restarted since they formed it, for
 * example after a restore from a backup. To prevent a switch to somebody else's cluster, use TLS
 * and tokens.
 *
 * After a switch, producers go on, and consumers start again. Running reads without `onReset` fail
 * with READ_RESET. Requests that the old cluster might have applied fail with WRONG_CLUSTER.
 *
 * @example
 * ```ts
 * const cluster = new Cluster({
 *   endpoints: ['seriatim.example.com:7101'],
 *   token: process.env['SERIATIM_TOKEN'],
 *   tls: { authorityFile: 'authority.pem' },
 * });
 * console.log(await cluster.admin.topics.list());
 * cluster.close();
 * ```
 * @see {@link ClusterOptions}
 */
export class Cluster extends ClusterConnection {
  /** Creates, describes and changes topics, subscriptions, groups, nodes and more. */
  readonly admin: ClusterAdmin = clusterAdmin(this);

  /** Creates a producer. Keep it: order holds within one producer. Throws INVALID_ARGUMENT. */
  producer(options: ProducerSettings = {}): OrderedProducer {
    return new OrderedProducer({ ...producerConfigOf(options), cluster: this });
  }

  /** Creates a producer for messages without a group, which go to a partition that you name. */
  partitionProducer(): PartitionProducer {
    return new PartitionProducer({ cluster: this });
  }

  /** Creates a reader of stored messages. It needs no subscription, and settles nothing. */
  reader(): Reader {
    return new Reader({ cluster: this });
  }

  /** Creates a consumer of a subscription with steps. Throws INVALID_ARGUMENT. */
  consumer(options: ConsumerOptions & { readonly steps: true }): StepConsumer;
  /** Creates a consumer of a subscription. Throws INVALID_ARGUMENT. */
  consumer(options: ConsumerOptions): Consumer;
  consumer(options: ConsumerOptions): Consumer {
    return new Consumer(this, options);
  }

  /**
   * Gives typed access to a topic whose values are JSON. `schema` comes from zod, valibot, arktype,
   * or another library that implements Standard Schema. This call does not create the topic. Throws
   * INVALID_ARGUMENT.
   */
  topic<Input, Output>(
    name: string,
    options: { readonly schema: StandardSchema<Input, Output> },
  ): TypedTopic<Input, Output> {
    const { schema } = TOPIC_OPTIONS(options, 'options');
    return new TypedTopic(this, name, schema as StandardSchema<Input, Output>);
  }

  /**
   * Gives typed access to an entity: a state for each key, and methods that change it. This call
   * creates nothing in the cluster; {@link Entity.serve} does. Throws INVALID_ARGUMENT.
   */
  entity<const Definition extends EntityDefinition>(
    name: string,
    definition: Definition,
  ): Entity<Definition> {
    return new Entity(this, name, definition);
  }
}
