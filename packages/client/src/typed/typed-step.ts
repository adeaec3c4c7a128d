import type { OpenStep } from '../consumer/steps/open-step.ts';
import type { Step } from '../consumer/steps/step.ts';
import { invalidArgument } from '../contracts/arguments.ts';
import type { OrderedMessage } from '../contracts/message.ts';
import type { MessageOverrides } from '../contracts/message-input.ts';
import type { Timer } from '../contracts/timer.ts';
import { fitting, readValue, writeValue } from './json-value.ts';
import type { StandardSchema } from './standard-schema.ts';
import type { TypedOrderedMessage } from './typed-producer.ts';
import type { TypedTopic } from './typed-topic.ts';

/**
 * A {@link Step} whose values are JSON. A method throws INVALID_MESSAGE if its value does not fit
 * the schema. With an asynchronous schema, the message fails after the handler has returned.
 */
export interface TypedStep<Value, StateInput = unknown, State = StateInput>
  extends Pick<Step, 'clear' | 'cancelTimer'> {
  /**
   * The schema's output for the group's state; undefined: none. Only {@link set} stores a change.
   * After `set`, reading it throws if the schema is asynchronous.
   */
  readonly state: State | undefined;
  /** Replaces the group's state. The broker stores the schema's input, up to 64 KiB of JSON. */
  set(state: StateInput): void;
  /** See {@link Step.emit}. With a topic's name, the value is text or bytes. */
  emit(topic: string, message: OrderedMessage): void;
  emit<Input, Output>(topic: TypedTopic<Input, Output>, message: TypedOrderedMessage<NoInfer<Input>>): void;
  /** See {@link Step.setTimer}. */
  setTimer(name: string, timer: Timer<Value>): void;
}

/** The schema of each {@link TypedTopic}. */
export const topicSchemas: WeakMap<object, StandardSchema> = new WeakMap();

/** Stands for the output of an asynchronous schema. */
const PENDING = Symbol('pending');

/** Checks values as their readers will see them, and passes their JSON to a step. */
export class JsonStep implements TypedStep<unknown> {
  readonly #step: OpenStep;
  readonly #valueSchema: StandardSchema;
  readonly #stateSchema: StandardSchema;
  #state: unknown;
  readonly #checks: Promise<unknown>[] = [];

  constructor(step: OpenStep, valueSchema: StandardSchema, stateSchema: StandardSchema, state: unknown) {
    this.#step = step;
    this.#valueSchema = valueSchema;
    this.#stateSchema = stateSchema;
    this.#state = state;
  }

  get state(): unknown {
    this.#step.checkOpen();
    if (this.#state !== PENDING) return this.#state;
    throw invalidArgument('state', "its schema is asynchronous, so a step can't read it after set()");
  }

  set(state: unknown): void {
    const json = fitting(writeValue(state), 'the state');
    const output = this.#check(this.#stateSchema, json, 'the state');
    this.#step.set(json);
    this.#state = output;
  }

  clear(): void {
    this.#step.clear();
    this.#state = undefined;
  }

  emit(topic: string | { readonly name: string }, message: unknown): void {
    const schema = topicSchemas.get(topic as object);
    if (typeof topic === 'string') this.#step.emit(topic, message);
    else if (schema === undefined) throw invalidArgument('topic', 'give a typed topic, or a name');
    else this.#step.emit(topic.name, message, this.#asJson(schema, 'the emitted value'));
  }

  setTimer(name: string, timer: unknown): void {
    const convert = (value: unknown): string => {
      const json = fitting(writeValue(value), "the timer's value");
      this.#check(this.#valueSchema, json, "the timer's value");
      return json;
    };
    this.#step.setTimer(name, timer, { convert });
  }

  cancelTimer(name: string): void {
    this.#step.cancelTimer(name);
  }

  /** Ends the step. The result is a promise if asynchronous schemas still have to agree. */
  end(): Promise<unknown> | undefined {
    this.#step.end();
    return this.#checks.length === 0 ? undefined : Promise.all(this.#checks);
  }

  /** The schema sees no entry of the message's field `timers`, which might be the program's own. */
  #asJson(schema: StandardSchema, subject: string): MessageOverrides {
    return {
      convert: (value) => fitting(writeValue(value), subject),
      check: (json) => void this.#check(schema, json, subject),
    };
  }

  #check(schema: StandardSchema, json: string, subject: string): unknown {
    const result = readValue(schema, json);
    if (!('then' in result)) return fitting(result, subject);
    const check = Promise.resolve(result).then((late) => fitting(late, subject));
    // If the handler throws, nobody waits for the check.
    check.catch(() => {});
    this.#checks.push(check);
    return PENDING;
  }
}
