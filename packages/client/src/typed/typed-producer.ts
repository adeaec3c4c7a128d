import type { EventEmitter } from 'node:events';
import type { AwaitedReceipt } from '../calls/call-error.ts';
import { SeriatimError } from '../contracts/error.ts';
import type { OrderedMessage, Receipt, TimerReceipt } from '../contracts/message.ts';
import type { MessageInput } from '../contracts/message-input.ts';
import { reasonOf } from '../contracts/reason.ts';
import type { ScheduledMessage, TimerKey, WithTimers } from '../contracts/timer.ts';
import type { GroupPosition } from '../producer/lane-opener.ts';
import {
  type ProducerCloseOptions,
  type ProducerCore,
  receiptOf,
  receiptsOf,
  type TimeLimit,
} from '../producer/producer-core.ts';
import type { ProducerEvents } from '../producer/producer-events.ts';
import {
  type GroupSendOptions,
  type Objection,
  type SendArguments,
  type SendOptions,
  ValidatorError,
} from '../producer/send-intake.ts';
import { isChange } from './exact-reading.ts';
import { describeIssues, fitting, readValue, writeValue } from './json-value.ts';
import type { SchemaIssue, SchemaResult, StandardSchema } from './standard-schema.ts';
import { replyReader, type TypedCallOptions, type TypedReplyOptions } from './typed-reply.ts';

const JSON_HINT =
  ' (values travel as JSON, so the schema must accept a Date as a string, and a bigint as a number)';

/** A value and its JSON, its message's index, and the text that names its timer in an error. */
type Part = Pick<MessageInput, 'value' | 'original'> & { readonly index: number; readonly place: string };

/** A message to send to a typed topic. */
export interface TypedOrderedMessage<Value> extends Omit<OrderedMessage, 'value'> {
  readonly value: Value;
}

/** What the methods of a typed producer take as a message. @inline */
export type Sent<Value> = TypedOrderedMessage<Value> | (TypedOrderedMessage<Value> & WithTimers<Value>);

/** An {@link OrderedProducer} for one topic that sends only values that fit a schema. */
export class TypedProducer<Value> {
  /** Events of this producer; see {@link ProducerEvents}. */
  readonly events: EventEmitter<ProducerEvents>;
  readonly #core: ProducerCore;
  readonly #topic: string;
  readonly #schema: StandardSchema<Value, unknown>;

  /** @hidden Use {@link TypedTopic.producer} to create one. */
  constructor(core: ProducerCore, topic: string, schema: StandardSchema<Value, unknown>) {
    this.#core = core;
    this.events = this.#core.events;
    this.#topic = topic;
    this.#schema = schema;
  }

  /**
   * Sends one message or an array, as {@link OrderedProducer.send} does. If a value does not fit
   * the schema, the call sends nothing and throws INVALID_MESSAGE. The error's `details` then have
   * the `index` of the message and the schema's `issues`. If the schema throws, the call throws
   * that error. The timeout includes the validation. Calls of the same groups that were made before
   * the error arrives fail with EARLIER_FAILED, unless one of the two is `independent`.
   *
   * It writes a bigint as a JSON number, and keeps fields that the schema does not know. It refuses
   * a value that JSON would change, and names the field:
   *
   * - bytes, typed arrays, `Map`, `Set`, symbols, `NaN`, `Infinity` and an invalid `Date`
   * - `undefined` or a function in an array
   * - without `toJSON`: a built-in object, or an instance with getters or private fields
   * - a `number` from 2^53 to 2^64 with more than 15 significant digits, which may be a rounded id
   */
  send(messages: readonly Sent<Value>[], options?: SendOptions): Promise<readonly Receipt[]>;
  send(message: Sent<Value>, options?: GroupSendOptions): Promise<Receipt>;
  send(
    given: TypedOrderedMessage<Value> | readonly TypedOrderedMessage<Value>[],
    options?: GroupSendOptions,
  ): Promise<Receipt | readonly Receipt[]> {
    const isList = Array.isArray(given);
    const call = this.#arguments(isList ? given : [given], options, !isList);
    return this.#core.send<Receipt | readonly Receipt[]>(call, isList ? receiptsOf : receiptOf);
  }

  /**
   * As {@link OrderedProducer.call}. It checks the value as {@link send} does. If the reply is not
   * JSON, or does not fit the option `schema`, it throws a CallError with INVALID_MESSAGE.
   */
  call<Reply = unknown>(
    subscription: string,
    message: Sent<Value>,
    options?: TypedCallOptions<Reply>,
  ): Promise<Reply> {
    return this.#core.call(this.#arguments([message], options), subscription, (schema) =>
      replyReader<Reply>(schema),
    );
  }

  /** As {@link OrderedProducer.reply}. It reads the reply as {@link call} does. */
  reply<Reply = unknown>(
    subscription: string,
    receipt: AwaitedReceipt,
    options?: TypedReplyOptions<Reply>,
  ): Promise<Reply> {
    return this.#core.reply(
      {
        topic: this.#topic,
        subscription,
        options,
        readerFor: (schema) => replyReader<Reply>(schema),
      },
      receipt,
    );
  }

  /** See {@link OrderedProducer.schedule}. It checks the value as {@link send} does. */
  schedule(timer: ScheduledMessage<Value>, options?: GroupSendOptions): Promise<TimerReceipt> {
    return this.#core.changeTimer({ ...this.#arguments([timer], options), timerMethod: 'schedule' });
  }

  /** See {@link OrderedProducer.cancelTimer}. */
  cancelTimer(timer: TimerKey, options?: GroupSendOptions): Promise<TimerReceipt> {
    return this.#core.changeTimer({ ...this.#arguments([timer], options), timerMethod: 'cancelTimer' });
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
  close(options?: ProducerCloseOptions): Promise<void> {
    return this.#core.close(options);
  }

  /** `await using`: as {@link close}. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #arguments(messages: unknown, options: unknown, gathers = false): SendArguments {
    const convert = (value: unknown): string => fitting(writeValue(value), 'the value');
    const validate: SendArguments['validate'] = (read) => this.#validate(read);
    return { topic: this.#topic, messages, options, gathers, convert, validate };
  }

  /**
   * Validates what consumers will see: the values as they are read back from JSON. For example, a
   * Date arrives as a string. The result is a promise only if the schema is asynchronous.
   */
  #validate(messages: readonly MessageInput[]): Objection | Promise<Objection> {
    const parts: Part[] = [];
    messages.forEach(({ value, original, timers = [], timersOnly }, index) => {
      if (!timersOnly) parts.push({ value, original, index, place: '' });
      for (const { name, content } of timers)
        if (content) parts.push({ ...content, index, place: timersOnly ? '' : `timers.${name}: ` });
    });
    const objections = parts.map((part) =>
      withResult(
        () => readValue(this.#schema, part.value),
        ({ issues }) => (issues === undefined ? null : this.#misfit(part, issues)),
        (cause) => {
          const { index, place } = part;
          const message = `message ${index}: ${place}the schema threw: ${reasonOf(cause)}; nothing was sent`;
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
  #misfit(part: Part, issues: readonly SchemaIssue[]): Objection | Promise<Objection> {
    const { original, index, place } = part;
    const refusal = (hint: string): SeriatimError => {
      const message = `message ${index}: ${place}${describeIssues(issues)}${hint}; nothing was sent`;
      return new SeriatimError('INVALID_MESSAGE', message, { details: { index, issues } });
    };
    return withResult(
      () => this.#schema['~standard'].validate(original),
      (result) => refusal(result.issues === undefined && !issues.some(isChange) ? JSON_HINT : ''),
      () => refusal(''),
    );
  }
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
