import type { EventEmitter } from 'node:events';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import { SeriatimError } from '../contracts/error.ts';
import type { OrderedMessage, Receipt } from '../contracts/message.ts';
import type { MessageInput } from '../contracts/message-input.ts';
import { reasonOf } from '../contracts/reason.ts';
import type { GroupPosition } from '../producer/lane-opener.ts';
import { type ProducerSettings, producerConfigOf } from '../producer/producer-config.ts';
import { ProducerCore, receiptOf, receiptsOf, type TimeLimit } from '../producer/producer-core.ts';
import type { ProducerEvents } from '../producer/producer-events.ts';
import {
  type GroupSendOptions,
  type Objection,
  type SendOptions,
  ValidatorError,
} from '../producer/send-intake.ts';
import { describeIssues, readValue, writeValue } from './json-value.ts';
import type { SchemaIssue, SchemaResult, StandardSchema } from './standard-schema.ts';

const JSON_HINT = ' (values travel as JSON, so the schema must accept a Date as a string, for example)';

/** A message to send to a typed topic. */
export interface TypedOrderedMessage<Value> extends Omit<OrderedMessage, 'value'> {
  readonly value: Value;
}

/** An {@link OrderedProducer} for one topic that sends only values that fit a schema. */
export class TypedProducer<Value> {
  /** Events of this producer; see {@link ProducerEvents}. */
  readonly events: EventEmitter<ProducerEvents>;
  readonly #core: ProducerCore;
  readonly #topic: string;
  readonly #schema: StandardSchema<Value, unknown>;

  /** Use {@link TypedTopic.producer} to create one. */
  constructor(
    cluster: ClusterConnection,
    config: ProducerSettings,
    topic: string,
    schema: StandardSchema<Value, unknown>,
  ) {
    this.#core = new ProducerCore(cluster, producerConfigOf(config), false);
    this.events = this.#core.events;
    this.#topic = topic;
    this.#schema = schema;
  }

  /**
   * Sends one message or an array, as {@link OrderedProducer.send} does. If a value does not fit
   * the schema, the call sends nothing and throws INVALID_MESSAGE. The error's `details` then have
   * the `index` of the message and the schema's `issues`. If the schema throws, the call throws
   * that error. The timeout includes the validation. Calls of the same groups that were made before
   * the error arrives fail with EARLIER_FAILED.
   */
  send(messages: readonly TypedOrderedMessage<Value>[], options?: SendOptions): Promise<readonly Receipt[]>;
  send(message: TypedOrderedMessage<Value>, options?: GroupSendOptions): Promise<Receipt>;
  send(
    given: TypedOrderedMessage<Value> | readonly TypedOrderedMessage<Value>[],
    options?: GroupSendOptions,
  ): Promise<Receipt | readonly Receipt[]> {
    const isList = Array.isArray(given);
    const values: unknown[] = [];
    return this.#core.send<Receipt | readonly Receipt[]>(
      {
        topic: this.#topic,
        messages: isList ? given : [given],
        options,
        gathers: !isList && options === undefined,
        convert: (value) => {
          values.push(value);
          return jsonOf(value);
        },
        validate: (messages) => this.#validate(messages, values),
      },
      isList ? receiptsOf : receiptOf,
    );
  }

  /** See {@link OrderedProducer.positions}. */
  positions(groups: readonly string[], options?: TimeLimit): Promise<readonly GroupPosition[]> {
    return this.#core.positions(this.#topic, groups, options);
  }

  /** See {@link OrderedProducer.resumeGroup}. */
  resumeGroup(group: string): boolean {
    return this.#core.resumeGroup(this.#topic, group);
  }

  /** Resolves when each message of earlier calls is stored or has failed. */
  flush(): Promise<void> {
    return this.#core.flush();
  }

  /** See {@link OrderedProducer.close}. It also waits for calls that are not validated yet. */
  close(options?: TimeLimit): Promise<void> {
    return this.#core.close(options);
  }

  /** `await using`: as {@link close}. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * Validates what consumers will see: the values as they are read back from JSON. For example, a
   * Date arrives as a string. The result is a promise only if the schema is asynchronous.
   */
  #validate(messages: readonly MessageInput[], values: readonly unknown[]): Objection | Promise<Objection> {
    const objections = messages.map(({ value }, index) =>
      withResult(
        () => readValue(this.#schema, value),
        ({ issues }) => (issues === undefined ? null : this.#misfit(values[index], index, issues)),
        (cause) => {
          const message = `message ${index}: the schema threw: ${reasonOf(cause)}; nothing was sent`;
          return new ValidatorError('INVALID_MESSAGE', message, { details: { index }, cause });
        },
      ),
    );
    const first = (all: readonly Objection[]): Objection => all.find((one) => one !== null) ?? null;
    return objections.some((one) => one instanceof Promise)
      ? Promise.all(objections).then(first)
      : first(objections as Objection[]);
  }

  /** Makes the error for a value whose JSON does not fit. It says so if the value itself fits. */
  #misfit(value: unknown, index: number, issues: readonly SchemaIssue[]): Objection | Promise<Objection> {
    const refusal = (hint: string): SeriatimError => {
      const message = `message ${index}: ${describeIssues(issues)}${hint}; nothing was sent`;
      return new SeriatimError('INVALID_MESSAGE', message, { details: { index, issues } });
    };
    return withResult(
      () => this.#schema['~standard'].validate(value),
      (result) => refusal(result.issues === undefined ? JSON_HINT : ''),
      () => refusal(''),
    );
  }
}

function jsonOf(value: unknown): string {
  const json = writeValue(value);
  if (json.issues === undefined) return json.value;
  throw new SeriatimError('INVALID_MESSAGE', describeIssues(json.issues), {
    details: { issues: json.issues },
  });
}

/** Runs a schema and passes its result on, at once unless the schema is asynchronous. */
function withResult(
  validate: () => SchemaResult<unknown> | Promise<SchemaResult<unknown>>,
  onResult: (result: SchemaResult<unknown>) => Objection | Promise<Objection>,
  onError: (error: unknown) => Objection,
): Objection | Promise<Objection> {
  try {
    const result = validate();
    // A promise from another realm is no instance of Promise.
    return 'then' in result ? Promise.resolve(result).then(onResult).catch(onError) : onResult(result);
  } catch (error) {
    return onError(error);
  }
}
