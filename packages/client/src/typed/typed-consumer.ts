import type { EventEmitter } from 'node:events';
import type { Consumer } from '../consumer/consumer.ts';
import type { RunOptions } from '../consumer/consumer-config.ts';
import type { ConsumerEvents } from '../consumer/consumer-events.ts';
import { RejectMessage } from '../consumer/handler-pool.ts';
import { callback } from '../contracts/arguments.ts';
import type { ConsumedMessage } from '../contracts/consumed-message.ts';
import { describeIssues, readValue } from './json-value.ts';
import type { StandardSchema } from './standard-schema.ts';

/** A consumed message whose value fits the schema of its topic. */
export interface TypedMessage<Value> extends Omit<ConsumedMessage, 'value'> {
  readonly value: Value;
}

/** A {@link Consumer} whose handler gets only values that fit a schema. */
export class TypedConsumer<Value> {
  /** Events of this consumer; see {@link ConsumerEvents}. */
  readonly events: EventEmitter<ConsumerEvents>;
  readonly #consumer: Consumer;
  readonly #schema: StandardSchema<unknown, Value>;

  /** Use {@link TypedTopic.consumer} to create one. */
  constructor(consumer: Consumer, schema: StandardSchema<unknown, Value>) {
    this.events = consumer.events;
    this.#consumer = consumer;
    this.#schema = schema;
  }

  /**
   * Calls `handler` for each message, as {@link Consumer.run} does. A message that does not fit the
   * schema never reaches the handler. It is rejected, and the schema's issues are the reason. If
   * the schema throws, the message fails and comes again.
   */
  async run(handler: (message: TypedMessage<Value>) => unknown, options?: RunOptions): Promise<void> {
    callback()(handler, 'handler');
    return this.#consumer.run(async (message) => {
      const result = await readValue(this.#schema, message.value);
      if (result.issues !== undefined) throw new RejectMessage(describeIssues(result.issues));
      // The lease may have ended while an asynchronous schema was at work.
      if (!message.settled) await handler(withValue(message, result.value));
    }, options);
  }

  /** See {@link Consumer.close}. */
  close(options?: Parameters<Consumer['close']>[0]): Promise<void> {
    return this.#consumer.close(options);
  }

  /** See {@link Consumer.abort}. */
  abort(): void {
    this.#consumer.abort();
  }

  /** `await using`: as {@link close}. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function withValue<Value>(message: ConsumedMessage, value: Value): TypedMessage<Value> {
  const { topic, partition, offset, group, sequence, routeEpoch, attempt } = message;
  const { timestamp, key, producerTimestamp, headers } = message;
  return {
    ...{ topic, partition, offset, group, sequence, routeEpoch, life: routeEpoch, attempt },
    ...{ timestamp, key, value, producerTimestamp, headers },
    get token() {
      return message.token;
    },
    get signal() {
      return message.signal;
    },
    get settled() {
      return message.settled;
    },
    ack: () => message.ack(),
    ackAndWait: () => message.ackAndWait(),
    nack: (options) => message.nack(options),
    reject: (reason) => message.reject(reason),
    extend: (duration) => message.extend(duration),
  };
}
