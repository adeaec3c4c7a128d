import { ClusterConnection } from './connection/cluster-connection.ts';
import { Consumer } from './consumer/consumer.ts';
import type { ConsumerOptions } from './consumer/consumer-options.ts';
import { options as optionsOf } from './contracts/arguments.ts';
import type { StandardSchema } from './typed/standard-schema.ts';
import { TypedTopic } from './typed/typed-topic.ts';

/** The topic checks its schema. */
const TOPIC_OPTIONS = optionsOf<{ readonly schema: unknown }>({ schema: (value) => value });

/**
 * The connections to a cluster's nodes, and what is known about the cluster. Producers, consumers,
 * readers and admin clients can share it.
 */
export class Cluster extends ClusterConnection {
  /**
   * Creates a {@link Consumer} of a subscription. Close it before the cluster. Throws
   * INVALID_ARGUMENT.
   */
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
}
