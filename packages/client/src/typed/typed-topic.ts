import type { TopicInfo } from '@seriatim/protocol';
import type { ClusterAdmin } from '../admin/cluster-admin.ts';
import type { Created, DeclarationReport } from '../admin/declarations.ts';
import { type ListedState, STATE_LIST_OPTIONS } from '../admin/state-list.ts';
import type { NewSubscription, Subscription } from '../admin/subscription-info.ts';
import type { NewTopic } from '../admin/topic-calls.ts';
import type { AwaitedReceipt } from '../calls/call-error.ts';
import { beginNow, optionsReader } from '../connection/cluster-client.ts';
import type { CallOptions, ClusterConnection } from '../connection/cluster-connection.ts';
import type { Consumer } from '../consumer/consumer.ts';
import { type ConsumerOptions, plainName } from '../consumer/consumer-config.ts';
import { invalidArgument, object, optional } from '../contracts/arguments.ts';
import { SeriatimError } from '../contracts/error.ts';
import { idSourceOf, withLazyId } from '../contracts/lazy-id.ts';
import type { StoredMessage } from '../contracts/record.ts';
import { textOrBytes } from '../contracts/request-checks.ts';
import {
  DEFAULT_PRODUCER_CONFIG,
  type ProducerSettings,
  producerConfigOf,
} from '../producer/producer-config.ts';
import { ProducerCore } from '../producer/producer-core.ts';
import { Reader, type ReadOptions } from '../reader/reader.ts';
import { interruptible } from '../runtime/interruptible.ts';
import { describeIssues, fitting, readValue } from './json-value.ts';
import { ANY_JSON, checkSchema } from './schema-check.ts';
import type { StandardSchema } from './standard-schema.ts';
import { TypedConsumer, type TypedStepConsumer } from './typed-consumer.ts';
import { type Sent, TypedProducer } from './typed-producer.ts';
import type { TypedCallOptions, TypedReplyOptions } from './typed-reply.ts';
import { type TypedStateListOptions, typedStates } from './typed-states.ts';
import { emitTargets } from './typed-step.ts';

/** A stored message whose value fits the schema of its topic. */
export interface TypedStoredMessage<Value> extends Omit<StoredMessage, 'value'> {
  readonly value: Value;
}

/** What a topic uses of its `Cluster`. */
type Cluster = ClusterConnection & {
  readonly admin: ClusterAdmin;
  consumer(options: ConsumerOptions): Consumer;
};

const replySchema = optional((schema, field) => {
  checkSchema(schema as StandardSchema, field);
  return schema as StandardSchema;
});

/** The producers that make the calls of typed topics: one for each cluster, however many topics. */
const callProducers = new WeakMap<Cluster, ProducerCore>();

const statesOptions = optionsReader<TypedStateListOptions>({
  ...STATE_LIST_OPTIONS,
  schema: (schema) => schema as StandardSchema | undefined,
});

/**
 * A topic whose values are JSON and fit a schema. Producers send the schema's input; consumers and
 * readers get its output. Only the client checks values: the broker does not know the schema.
 *
 * A value arrives as it was sent, or it does not fit. Fields that the schema drops don't count.
 *
 * - The schema gets a number that JavaScript would round, such as a 64-bit id, as a bigint, or else
 *   as a text. It fits if the output has its digits. So `z.any()` gives a bigint for a long integer,
 *   and refuses a long decimal. The schema may run several times for such a value.
 * - `null`, or a time with digits below the millisecond, does not fit if it becomes a `Date`.
 *
 * @example
 * ```ts
 * const orders = cluster.topic('orders', { schema: z.object({ cents: z.int() }) });
 * await orders.create();
 * await orders.createSubscription('billing');
 * await orders.producer().send({ group: 'order-17', value: { cents: 1200 } });
 * await orders.consumer({ subscription: 'billing' }).run(({ value }) => bill(value.cents));
 * ```
 */
export class TypedTopic<Input, Output = Input> {
  readonly name: string;
  readonly #cluster: Cluster;
  readonly #schema: StandardSchema<Input, Output>;

  /** @hidden Use `cluster.topic()` to create one. */
  constructor(cluster: Cluster, name: string, schema: StandardSchema<Input, Output>) {
    this.name = plainName(name, 'topic');
    checkSchema(schema, 'schema');
    emitTargets.set(this, { schema });
    this.#cluster = cluster;
    this.#schema = schema;
  }

  /** Creates the topic unless it exists. See `cluster.admin.topics.create`. */
  async create(settings: Omit<NewTopic, 'name'> = {}): Promise<Created<TopicInfo>> {
    object(settings ?? {}, 'settings');
    return this.#cluster.admin.topics.create({ ...settings, name: this.name });
  }

  /** Creates a subscription unless it exists. See `cluster.admin.subscriptions.create`. */
  async createSubscription(
    name: string,
    settings: Omit<NewSubscription, 'topic' | 'name'> = {},
  ): Promise<Created<Subscription>> {
    object(settings ?? {}, 'settings');
    return this.#cluster.admin.subscriptions.create({ ...settings, topic: this.name, name });
  }

  /** Creates the topic, or raises its settings. See `cluster.admin.topics.ensure`. */
  async ensure(settings: Omit<NewTopic, 'name'> = {}, options?: CallOptions): Promise<DeclarationReport> {
    object(settings ?? {}, 'settings');
    return this.#cluster.admin.topics.ensure({ ...settings, name: this.name }, options);
  }

  /** Creates a subscription, or raises its settings. See `cluster.admin.subscriptions.ensure`. */
  async ensureSubscription(
    name: string,
    settings: Omit<NewSubscription, 'topic' | 'name'> = {},
    options?: CallOptions,
  ): Promise<DeclarationReport> {
    object(settings ?? {}, 'settings');
    return this.#cluster.admin.subscriptions.ensure({ ...settings, topic: this.name, name }, options);
  }

  /** Creates a producer. Keep it and use it for all messages: order holds within one producer. */
  producer(config: ProducerSettings = {}): TypedProducer<Input> {
    object(config ?? {}, 'config');
    return new TypedProducer(
      new ProducerCore(this.#cluster, producerConfigOf(config ?? {}), false),
      this.name,
      this.#schema,
    );
  }

  /**
   * Sends a message, and resolves with the reply of its step. It needs no producer: all calls of
   * the cluster share one, which ends with the cluster. See {@link TypedProducer.call}.
   */
  call<Reply = unknown>(
    subscription: string,
    message: Sent<Input>,
    options?: TypedCallOptions<Reply>,
  ): Promise<Reply> {
    return this.#callProducer().call(subscription, message, options);
  }

  /** Waits again for the reply to a stored message. See {@link TypedProducer.reply}. */
  reply<Reply = unknown>(
    subscription: string,
    receipt: AwaitedReceipt,
    options?: TypedReplyOptions<Reply>,
  ): Promise<Reply> {
    return this.#callProducer().reply(subscription, receipt, options);
  }

  #callProducer(): TypedProducer<Input> {
    let core = callProducers.get(this.#cluster);
    if (core === undefined) {
      core = new ProducerCore(this.#cluster, DEFAULT_PRODUCER_CONFIG, false);
      callProducers.set(this.#cluster, core);
    }
    return new TypedProducer(core, this.name, this.#schema);
  }

  /**
   * Creates a consumer with steps. `state` is the schema of a group's state, and `reply` is the
   * schema of its replies. Each of them turns `steps` on. Their default: any JSON.
   */
  consumer<StateInput = unknown, State = StateInput, Reply = unknown>(
    options: Omit<ConsumerOptions, 'topic'> & {
      readonly state?: StandardSchema<StateInput, State> | undefined;
      readonly reply?: StandardSchema<Reply, unknown> | undefined;
    } & ({ readonly state: object } | { readonly reply: object } | { readonly steps: true }),
  ): TypedStepConsumer<Input, Output, StateInput, State, Reply>;
  /** Creates a consumer of a subscription. Close it before the cluster. */
  consumer(options: Omit<ConsumerOptions, 'topic'>): TypedConsumer<Output>;
  consumer(
    options: Omit<ConsumerOptions, 'topic'> & { state?: StandardSchema | undefined; reply?: unknown },
  ): TypedConsumer<Output> {
    object(options, 'options');
    const { state = ANY_JSON, reply: givenReply, ...rest } = options;
    checkSchema(state, 'state');
    const reply = replySchema(givenReply, 'reply') ?? ANY_JSON;
    const { steps = state !== ANY_JSON || reply !== ANY_JSON, ...others } = rest;
    if (!steps && state !== ANY_JSON) throw invalidArgument('steps', 'the option "state" needs steps');
    if (!steps && reply !== ANY_JSON) throw invalidArgument('steps', 'the option "reply" needs steps');
    return new TypedConsumer(
      this.#cluster.consumer({ ...others, steps, topic: this.name }),
      this.#schema,
      state,
      reply,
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
      const { topic = this.name } = object(options ?? {}, 'options');
      if (topic !== this.name) throw invalidArgument('topic', `this object reads only topic "${this.name}"`);
      const messages = new Reader({ cluster: this.#cluster }).read({ ...options, topic: this.name });
      return interruptible(this.#parsed(messages), () => messages.return());
    });
  }

  async *#parsed(
    messages: AsyncIterable<StoredMessage>,
  ): AsyncGenerator<TypedStoredMessage<Output>, void, void> {
    for await (const message of messages)
      yield withLazyId({ ...message, value: await this.parse(message) }, idSourceOf(message));
  }

  /**
   * Gives the value of a message from an untyped consumer or reader. Throws INVALID_MESSAGE if it
   * does not fit. The error's `details` then have the message's place and the schema's `issues`.
   */
  async parse(stored: StoredMessage): Promise<Output> {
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
