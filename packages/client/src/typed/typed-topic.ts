import type { TopicInfo } from '@seriatim/protocol';
import type { ClusterAdmin } from '../admin/cluster-admin.ts';
import { type ListedState, STATE_LIST_OPTIONS } from '../admin/state-list.ts';
import type { NewSubscription, Subscription } from '../admin/subscription-info.ts';
import type { NewTopic, TopicChanges } from '../admin/topic-calls.ts';
import { beginNow, optionsReader } from '../connection/cluster-client.ts';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import type { Consumer } from '../consumer/consumer.ts';
import { type ConsumerOptions, plainName } from '../consumer/consumer-config.ts';
import { invalidArgument, object } from '../contracts/arguments.ts';
import { SeriatimError } from '../contracts/error.ts';
import type { StoredMessage } from '../contracts/record.ts';
import { textOrBytes } from '../contracts/request-checks.ts';
import type { ProducerSettings } from '../producer/producer-config.ts';
import { Reader, type ReadOptions } from '../reader/reader.ts';
import { interruptible } from '../runtime/interruptible.ts';
import { describeIssues, fitting, readValue } from './json-value.ts';
import type { StandardSchema } from './standard-schema.ts';
import { TypedConsumer, type TypedStepConsumer } from './typed-consumer.ts';
import { TypedProducer } from './typed-producer.ts';
import { type TypedStateListOptions, typedStates } from './typed-states.ts';
import { topicSchemas } from './typed-step.ts';

/** A stored message whose value fits the schema of its topic. */
export interface TypedStoredMessage<Value> extends Omit<StoredMessage, 'value'> {
  readonly value: Value;
}

/** What a topic uses of its `Cluster`. */
type Cluster = ClusterConnection & {
  readonly admin: ClusterAdmin;
  consumer(options: ConsumerOptions): Consumer;
};

const ANY_JSON: StandardSchema = { '~standard': { version: 1, validate: (value) => ({ value }) } };

const statesOptions = optionsReader<TypedStateListOptions>({
  ...STATE_LIST_OPTIONS,
  schema: (schema) => schema as StandardSchema | undefined,
});

/**
 * A topic whose values are JSON and fit a schema. Producers send the schema's input; consumers and
 * readers get its output. Only the client checks values: the broker does not know the schema.
 */
export class TypedTopic<Input, Output = Input> {
  readonly name: string;
  readonly #cluster: Cluster;
  readonly #schema: StandardSchema<Input, Output>;

  /** Use `cluster.topic()` to create one. */
  constructor(cluster: Cluster, name: string, schema: StandardSchema<Input, Output>) {
    this.name = plainName(name, 'topic');
    checkSchema(schema, 'schema');
    topicSchemas.set(this, schema);
    this.#cluster = cluster;
    this.#schema = schema;
  }

  /** Creates the topic unless it exists. See `cluster.admin.topics.create`. */
  async create(
    settings: Omit<NewTopic, 'name'> | Omit<NewTopic & TopicChanges, 'name'> = {},
  ): Promise<TopicInfo> {
    object(settings ?? {}, 'settings');
    return this.#cluster.admin.topics.create({ ...settings, name: this.name });
  }

  /** Creates a subscription unless it exists. See `cluster.admin.subscriptions.create`. */
  async createSubscription(
    name: string,
    settings: Omit<NewSubscription, 'topic' | 'name'> = {},
  ): Promise<Subscription> {
    object(settings ?? {}, 'settings');
    return this.#cluster.admin.subscriptions.create({ ...settings, topic: this.name, name });
  }

  /** Creates a producer. Keep it and use it for all messages: order holds within one producer. */
  producer(config: ProducerSettings = {}): TypedProducer<Input> {
    object(config ?? {}, 'config');
    return new TypedProducer(this.#cluster, config ?? {}, this.name, this.#schema);
  }

  /** Creates a consumer with steps. `state` is the schema of a group's state. Default: any JSON. */
  consumer<StateInput = unknown, State = StateInput>(
    options: Omit<ConsumerOptions, 'topic'> &
      ({ readonly state: StandardSchema<StateInput, State> } | { readonly steps: true }),
  ): TypedStepConsumer<Input, Output, StateInput, State>;
  /** Creates a consumer of a subscription. Close it before the cluster. */
  consumer(options: Omit<ConsumerOptions, 'topic'>): TypedConsumer<Output>;
  consumer(options: Omit<ConsumerOptions, 'topic'> & { state?: StandardSchema }): TypedConsumer<Output> {
    object(options, 'options');
    const { state = ANY_JSON, steps = state !== ANY_JSON, ...others } = options;
    checkSchema(state, 'state');
    if (!steps && state !== ANY_JSON) throw invalidArgument('steps', 'the option "state" needs steps');
    return new TypedConsumer(
      this.#cluster.consumer({ ...others, steps, topic: this.name }),
      this.#schema,
      state,
    );
  }

  /**
   * Gives the committed state of a group in a subscription with steps; undefined: it has none.
   * Throws INVALID_MESSAGE if the state is not JSON, or does not fit `schema`.
   */
  async state<State = unknown>(
    subscription: string,
    group: string,
    schema: StandardSchema<unknown, State> = ANY_JSON as StandardSchema<unknown, State>,
  ): Promise<State | undefined> {
    checkSchema(schema, 'schema');
    const stored = await this.#cluster.admin.subscriptions.state(this.name, subscription, group);
    return stored && fitting(await readValue(schema, stored), `the state of group "${group}"`);
  }

  /**
   * Gives the committed states of all groups, as `cluster.admin.subscriptions.listStates` does. At
   * a state that is not JSON, or does not fit `schema`, it throws INVALID_MESSAGE. With `onError`,
   * it reports that error and goes on.
   */
  states<State = unknown>(
    subscription: string,
    options: TypedStateListOptions<State> = {},
  ): AsyncGenerator<ListedState<State>, void, void> {
    return beginNow(() => {
      if (Object(options)['~standard'] !== undefined)
        throw invalidArgument('options', 'it is a schema; write { schema }');
      const { schema = ANY_JSON, ...others } = statesOptions(options);
      checkSchema(schema, 'schema');
      const stored = this.#cluster.admin.subscriptions.listStates(this.name, subscription, others);
      return typedStates(stored, this.name, schema as StandardSchema<unknown, State>, others.onError);
    });
  }

  /**
   * Reads stored messages, as {@link Reader.read} does. At a value that does not fit, it throws as
   * {@link parse} does.
   */
  read(options: Omit<ReadOptions, 'topic'> = {}): AsyncGenerator<TypedStoredMessage<Output>, void, void> {
    return beginNow(() => {
      object(options ?? {}, 'options');
      const messages = new Reader({ cluster: this.#cluster }).read({ ...options, topic: this.name });
      return interruptible(this.#parsed(messages), () => messages.return());
    });
  }

  async *#parsed(
    messages: AsyncIterable<StoredMessage>,
  ): AsyncGenerator<TypedStoredMessage<Output>, void, void> {
    for await (const message of messages) yield { ...message, value: await this.parse(message) };
  }

  /**
   * Gives the value of a message from an untyped consumer or reader. Throws INVALID_MESSAGE if it
   * does not fit. The error's `details` then have the message's place and the schema's `issues`.
   */
  async parse(stored: Omit<StoredMessage, 'life'>): Promise<Output> {
    object(stored, 'message');
    const { value, group, sequence, partition, offset } = stored;
    const result = await readValue(this.#schema, textOrBytes(value, 'value'));
    if (result.issues === undefined) return result.value;
    const { issues } = result;
    const message = `message ${sequence} of group "${group}" in topic ${this.name}: ${describeIssues(issues)}`;
    const details = { topic: this.name, group, sequence, partition, offset, issues };
    throw new SeriatimError('INVALID_MESSAGE', message, { details });
  }
}

function checkSchema(schema: StandardSchema, field: string): void {
  if (schema?.['~standard']?.version !== 1 || typeof schema['~standard'].validate !== 'function') {
    const problem = 'it does not implement Standard Schema; use zod (3.24 or newer), valibot or arktype';
    throw invalidArgument(field, problem);
  }
}
