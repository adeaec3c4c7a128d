import type { EventEmitter } from 'node:events';
import type { Consumer } from '../consumer/consumer.ts';
import {
  type BatchOptions,
  type MessageOptions,
  RUN_OPTIONS,
  type RunOptions,
  type TaskOptions,
} from '../consumer/consumer-config.ts';
import type { ConsumerEvents } from '../consumer/consumer-events.ts';
import type { DeliveredMessage } from '../consumer/delivery.ts';
import { isPromise, type TaskHandler } from '../consumer/handler-pool.ts';
import { throwIfError } from '../consumer/returned-error.ts';
import type { ConsumerStatus } from '../consumer/status-watch.ts';
import type { OpenStep } from '../consumer/steps/open-step.ts';
import type { RunsSteps } from '../consumer/steps/step.ts';
import { callback } from '../contracts/arguments.ts';
import type { ConsumedMessage } from '../contracts/consumed-message.ts';
import type { Identified } from '../contracts/record.ts';
import { RejectMessage } from '../contracts/reject-message.ts';
import { describeIssues, readValue } from './json-value.ts';
import type { SchemaResult, StandardSchema } from './standard-schema.ts';
import { StepState } from './state/step-state.ts';
import { UnfitStates } from './state/unfit-states.ts';
import { JsonStep, type TypedStep } from './typed-step.ts';

/**
 * A consumed message whose value fits the schema of its topic.
 *
 * In a step, `{ ...message }` copies only the data, not `messageId`, `signal`, `token`, `settled`
 * or the methods.
 */
export interface TypedMessage<Value> extends Omit<ConsumedMessage, 'value'> {
  readonly value: Value;
}

type Result = SchemaResult<unknown>;
type TypedTask<Value> = [Identified<TypedMessage<Value>>, ...Identified<TypedMessage<Value>>[]];

/** A typed consumer with steps. It parks a group whose stored state does not fit. */
export type TypedStepConsumer<
  Input,
  Output = Input,
  StateInput = unknown,
  State = StateInput,
  Reply = unknown,
> = RunsSteps<Identified<TypedMessage<Output>>, TypedStep<Input, StateInput, State, Reply>> &
  TypedConsumer<Output>;

/**
 * A {@link Consumer} whose handler gets only values that fit a schema.
 *
 * It has no `for await`. For a loop, use an untyped consumer and {@link TypedTopic.parse}.
 */
export class TypedConsumer<Value> {
  /** Events of this consumer; see {@link ConsumerEvents}. */
  readonly events: EventEmitter<ConsumerEvents>;
  readonly #consumer: Consumer;
  readonly #schema: StandardSchema<unknown, Value>;
  readonly #stateSchema: StandardSchema;
  readonly #replySchema: StandardSchema;
  readonly #unfitStates = new UnfitStates();

  /** @hidden Use {@link TypedTopic.consumer} to create one. */
  constructor(
    consumer: Consumer,
    schema: StandardSchema<unknown, Value>,
    stateSchema: StandardSchema,
    replySchema: StandardSchema,
  ) {
    this.#replySchema = replySchema;
    this.#stateSchema = stateSchema;
    this.events = consumer.events;
    this.#consumer = consumer;
    this.#schema = schema;
  }

  /** See {@link Consumer.status}. */
  get status(): ConsumerStatus {
    return this.#consumer.status;
  }

  /**
   * Calls `handler` for each batch, as {@link Consumer.run} does. A message that does not fit the
   * schema never reaches the handler, and is rejected.
   */
  run<Result>(handler: (messages: TypedTask<Value>) => Result, options: BatchOptions): Promise<void>;
  /**
   * Calls `handler` for each task, as {@link Consumer.run} does. A task ends before a message that
   * does not fit the schema. That message is rejected after the handler has returned.
   */
  run<Result>(handler: (messages: TypedTask<Value>) => Result, options: TaskOptions): Promise<void>;
  /**
   * Calls `handler` for each message, as {@link Consumer.run} does. A message that does not fit the
   * schema never reaches the handler. It is rejected, and the schema's issues are the reason. If
   * the schema throws, the message fails and comes again.
   */
  run(
    handler: (message: Identified<TypedMessage<Value>>) => unknown,
    options?: MessageOptions,
  ): Promise<void>;
  async run(handler: (given: never) => unknown, options?: RunOptions): Promise<void> {
    const call = callback<(given: unknown, step?: JsonStep) => unknown>()(handler, 'handler');
    const { messagesPerTask, batch, ...others } = RUN_OPTIONS(options, 'options');
    if (batch !== undefined)
      return this.#consumer.run((messages) => this.#handleBatch(messages, call), { ...others, batch });
    const handle = messagesPerTask === undefined ? ([first]: TypedMessage<Value>[]) => call(first) : call;
    const taskOptions = { ...others, messagesPerTask: messagesPerTask ?? 1 };
    const handleStep = (task: unknown[], step: JsonStep): unknown =>
      call(messagesPerTask ? task : task[0], step);
    const either = (messages: ConsumedMessage[], step?: OpenStep): unknown =>
      step === undefined ? this.#handle(messages, handle) : this.#step(messages, step, handleStep);
    return this.#consumer.run(either as TaskHandler, taskOptions);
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

  /**
   * A step can't end early. So a value that does not fit fails the whole task, whose messages then
   * come one by one. Synchronous schemas and handlers cost no promise.
   */
  #step(
    messages: ConsumedMessage[],
    step: OpenStep,
    handler: (task: unknown[], step: JsonStep) => unknown,
  ): unknown {
    const first = messages[0] as DeliveredMessage;
    const run = (state: unknown, values: Result[]): unknown => {
      if (first.settled) return undefined;
      const task = messages.map((message, at) => stepMessage(message, accepted(values[at] as Result)));
      const stepState = new StepState(step, this.#stateSchema, state);
      const typed = new JsonStep(step, this.#schema, stepState, this.#replySchema);
      const result = handler(task, typed);
      return isPromise(result)
        ? Promise.resolve(result).then((value) => this.#endStep(typed, value))
        : this.#endStep(typed, result);
    };
    const withState = (result: Result): unknown => {
      if (first.settled) return undefined;
      if (result.issues !== undefined) return this.#unfitStates.hasIssues(first, result.issues);
      this.#unfitStates.fits(first);
      const values = messages.map(({ value }) => read(this.#schema, value));
      if (!values.some(isPromise)) return run(result.value, values as Result[]);
      return Promise.all(values).then((all) => run(result.value, all));
    };
    const stored = step.sharedState;
    const state = stored.length === 0 ? { value: undefined } : read(this.#stateSchema, stored);
    if (!('then' in state)) return withState(state);
    return Promise.resolve(state).then(withState, (error) => this.#unfitStates.threw(first, error));
  }

  #endStep(step: JsonStep, result: unknown): unknown {
    throwIfError(result);
    return step.end();
  }

  /** A value that does not fit fails the whole call, and the consumer's search finds it. */
  async #handleBatch(
    messages: readonly [ConsumedMessage, ...ConsumedMessage[]],
    handler: (batch: TypedMessage<Value>[]) => unknown,
  ): Promise<unknown> {
    const batch: TypedMessage<Value>[] = [];
    for (const message of messages) {
      const result = readValue(this.#schema, message.value);
      batch.push(withValue(message, accepted('then' in result ? await result : result)));
    }
    messages[0].signal.throwIfAborted();
    return handler(batch);
  }

  async #handle(
    messages: ConsumedMessage[],
    handler: (task: TypedMessage<Value>[]) => unknown,
  ): Promise<void> {
    const task: TypedMessage<Value>[] = [];
    let failure: { readonly error: unknown } | null = null;
    try {
      for (const message of messages) {
        task.push(withValue(message, accepted(await readValue(this.#schema, message.value))));
      }
    } catch (error) {
      failure = { error };
    }
    const last = task.at(-1);
    // The lease may have ended while an asynchronous schema was at work.
    if (last?.settled === false) throwIfError(await handler(task));
    // After the acknowledgement, the error hits the message that caused it.
    if (failure !== null && last?.ack() !== false) throw failure.error;
  }
}

/** Never throws, because nobody would then wait for the promises of other values. */
function read(schema: StandardSchema, json: Uint8Array): Result | Promise<Result> {
  try {
    return readValue(schema, json);
  } catch (error) {
    return Promise.reject(error);
  }
}

function accepted<Value>(result: SchemaResult<Value>): Value {
  if (result.issues !== undefined) throw new RejectMessage(describeIssues(result.issues));
  return result.value;
}

function withValue<Value>(message: ConsumedMessage, value: Value): TypedMessage<Value> {
  const { topic, partition, offset, group, sequence, routeEpoch, attempt } = message;
  const { timestamp, key, producerTimestamp, headers, timer } = message;
  const typed: TypedMessage<Value> = {
    ...{ topic, partition, offset, group, sequence, routeEpoch, attempt },
    ...{ timestamp, key, value, producerTimestamp, headers },
    ...(timer && { timer }),
    get messageId() {
      return message.messageId;
    },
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
    postpone: (delay, reason, options) => message.postpone(delay, reason, options),
    extend: (duration) => message.extend(duration),
  };
  return Object.defineProperty(typed, PLAIN, { value: message });
}

/** The key of the message behind a typed one. It is not enumerable, so a copy lacks it. */
const PLAIN = Symbol.for('seriatim.plain');

/** The subscription of a plain or typed message. A copy has none, whatever its fields are. */
export const subscriptionOf = (message: object): string | undefined =>
  Reflect.get(message, PLAIN)?.subscription ??
  (Object.hasOwn(message, 'subscription') ? undefined : Reflect.get(message, 'subscription'));

/** The delivered message behind a plain or typed one. A copy has none, nor has a reader's message. */
export const deliveredOf = (message: object): DeliveredMessage | undefined =>
  subscriptionOf(message) === undefined ? undefined : (Reflect.get(message, PLAIN) ?? message);

/** The bytes of a plain or typed message's value. A copy of a typed message has none. */
export function storedValueOf(message: object): Uint8Array | undefined {
  const value: unknown = (Reflect.get(message, PLAIN) ?? message).value;
  return value instanceof Uint8Array ? value : undefined;
}

const SOURCE = Symbol('source');
const DELEGATES = Object.defineProperty({}, PLAIN, {
  get(this: { readonly [SOURCE]: DeliveredMessage }): DeliveredMessage {
    return this[SOURCE];
  },
});
for (const name of [
  'messageId',
  'token',
  'signal',
  'settled',
  'ack',
  'ackAndWait',
  'nack',
  'reject',
  'postpone',
  'extend',
] as const) {
  Object.defineProperty(DELEGATES, name, {
    get(this: { readonly [SOURCE]: ConsumedMessage }): unknown {
      const member = this[SOURCE][name];
      return typeof member === 'function' ? member.bind(this[SOURCE]) : member;
    },
  });
}

/** As {@link withValue}, but it inherits getters and methods. Own ones cost more than a step. */
function stepMessage(message: ConsumedMessage, value: unknown): unknown {
  const { topic, partition, offset, group, sequence, routeEpoch, attempt } = message;
  const { timestamp, key, producerTimestamp, headers, timer } = message;
  const place = { topic, partition, offset, group, sequence, routeEpoch, attempt };
  const content = { timestamp, key, value, producerTimestamp, headers, [SOURCE]: message };
  return Object.assign(Object.create(DELEGATES), place, content, timer && { timer });
}
