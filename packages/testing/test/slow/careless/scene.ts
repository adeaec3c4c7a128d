import { Buffer } from 'node:buffer';
import {
  type BrokerConnection,
  Cluster,
  type ClusterOptions,
  type ConsumedMessage,
  type Consumer,
  OrderedProducer,
  type StandardSchema,
} from '@seriatim/client';
import { TestBroker } from '../../../src/index.ts';

export const SCHEMA: StandardSchema<unknown> = new (class {
  readonly '~standard' = {
    version: 1,
    // It is asynchronous, so that a caller has time to change the value.
    validate: async (value: unknown) =>
      JSON.stringify(value) === '{"value":1}' ? { value } : { issues: [{ message: 'it is another value' }] },
  } as const;
})();

/** Every call that sends has this content, so any other stored content is wrong. */
export const content = () => ({
  key: Buffer.from('key'),
  value: Buffer.from('{"value":1}'),
  producerTimestamp: 7,
  headers: [{ name: 'header', value: Buffer.from('text') }],
});

/** A broker with the topic `t`, its subscription `s`, and one message of the group `g`. */
export class Scene {
  readonly broker: TestBroker;
  readonly clientOptions: ClusterOptions;
  readonly cluster: Cluster;
  readonly producer: OrderedProducer;
  /** The requests of {@link cluster} that are no sends and no streams. */
  readonly requests: { readonly name: string; readonly request: unknown }[] = [];
  readonly #consumers: Pick<Consumer, 'abort'>[] = [];

  private constructor(broker: TestBroker) {
    const connect = (address: string): BrokerConnection => {
      const connection = broker.clientOptions.transport?.connect(address) as BrokerConnection;
      const call = connection.call.bind(connection);
      connection.call = (name, request, ...rest) => {
        this.requests.push({ name, request });
        return call(name, request, ...rest);
      };
      return connection;
    };
    this.broker = broker;
    this.clientOptions = { ...broker.clientOptions, transport: { connect } };
    this.cluster = new Cluster(this.clientOptions);
    this.producer = new OrderedProducer({ cluster: this.cluster });
  }

  static async start(): Promise<Scene> {
    const scene = new Scene(await TestBroker.start({ handlerWait: 0 }));
    const { cluster, producer } = scene;
    await cluster.admin.topics.create({ name: 't', partitions: 1 });
    await cluster.admin.subscriptions.create({ topic: 't', name: 's' });
    await producer.send('t', { group: 'g', ...content() });
    return scene;
  }

  get typed() {
    return this.cluster.topic('t', { schema: SCHEMA });
  }

  consumer(subscription = 's'): Consumer {
    return this.own(this.cluster.consumer({ topic: 't', subscription }));
  }

  /** Keeps the consumer quiet, and ends it with the scene. */
  own<Kind extends Pick<Consumer, 'abort' | 'events'>>(consumer: Kind): Kind {
    for (const event of ['connected', 'failed', 'parked'] as const) consumer.events.on(event, () => {});
    this.#consumers.push(consumer);
    return consumer;
  }

  async message(): Promise<ConsumedMessage> {
    const consumer = this.consumer(await this.#newSubscription());
    return this.#delivered(
      consumer[Symbol.asyncIterator]()
        .next()
        .then(({ value }) => value),
    );
  }

  /** A message whose handler never ends. */
  async typedMessage(): Promise<object> {
    const consumer = this.own(this.typed.consumer({ subscription: await this.#newSubscription() }));
    return this.#delivered(
      new Promise<object>((resolve) => void consumer.run((message) => new Promise(() => resolve(message)))),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const consumer of this.#consumers) consumer.abort();
    this.cluster.close();
    await this.broker.close();
  }

  async #newSubscription(): Promise<string> {
    const name = `s${this.#consumers.length}`;
    await this.cluster.admin.subscriptions.create({ topic: 't', name });
    return name;
  }

  async #delivered<T>(coming: Promise<T | undefined>): Promise<T> {
    await this.broker.advance(500);
    return (await coming) as T;
  }
}
