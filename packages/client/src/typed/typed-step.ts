import type { OpenStep } from '../consumer/steps/open-step.ts';
import type { ReplyTarget, Step } from '../consumer/steps/step.ts';
import { invalidArgument } from '../contracts/arguments.ts';
import type { OrderedMessage } from '../contracts/message.ts';
import type { MessageOverrides } from '../contracts/message-input.ts';
import type { Timer, TimerSharing } from '../contracts/timer.ts';
import { fitting, readValue, writeValue } from './json-value.ts';
import type { StandardSchema } from './standard-schema.ts';
import type { StepState } from './state/step-state.ts';
import type { TypedOrderedMessage } from './typed-producer.ts';
import type { TypedTopic } from './typed-topic.ts';

/**
 * A {@link Step} whose values are JSON. A method throws INVALID_MESSAGE if its value does not fit
 * the schema. With an asynchronous schema, the message fails after the handler has returned.
 */
export interface TypedStep<Value, StateInput = unknown, State = StateInput, Reply = unknown>
  extends Pick<Step, 'clear' | 'cancelTimer'> {
  /**
   * The schema's output for the group's state; undefined: none. Only {@link set} and
   * {@link replace} store a change. If the step only reads the state, it stores the defaults that
   * the schema has added. After `set`, reading it throws if the schema is asynchronous.
   */
  readonly state: State | undefined;
  /**
   * Changes the group's state. The broker stores the schema's input, up to 64 KiB of JSON. Stored
   * fields that the schema does not know stay. To remove one, pass it as `undefined`, or use
   * {@link replace}. After `clear`, `set` keeps nothing.
   *
   * It throws INVALID_MESSAGE with the field's path if:
   *
   * - it can't tell where an unknown field belongs, as in a reordered and changed list without ids
   * - you pass a field that the schema lacks
   * - a typed `send` would refuse the value
   */
  set(state: StateInput): void;
  /** See {@link Step.emit}. With a topic's name, the value is text or bytes. */
  emit(topic: string, message: OrderedMessage): void;
  emit<Input, Output>(topic: TypedTopic<Input, Output>, message: TypedOrderedMessage<NoInfer<Input>>): void;
  /** See {@link Step.setTimer}. */
  setTimer(name: string, timer: Timer<Value> | (Timer<Value> & TimerSharing)): void;
  /** Like `reply` of an untyped step. The value is the input of the consumer's schema `reply`. */
  reply(value: Reply, options?: ReplyTarget): void;
  /**
   * Stores exactly this input of the schema as the group's state. Unlike {@link set}, it keeps
   * no unknown field. It throws INVALID_MESSAGE, and changes nothing, if you pass a field that the
   * schema lacks, or a value that a typed `send` would refuse.
   */
  replace(state: StateInput): void;
}

interface EmitTarget {
  readonly schema: StandardSchema;
}

/** What an emit needs of each {@link TypedTopic}. */
export const emitTargets: WeakMap<object, EmitTarget> = new WeakMap();

/** Checks values as their readers will see them, and passes their JSON to a step. */
export class JsonStep implements TypedStep<unknown> {
  readonly #step: OpenStep;
  readonly #valueSchema: StandardSchema;
  readonly #replySchema: StandardSchema;
  readonly #state: StepState;
  readonly #checks: Promise<unknown>[] = [];

  constructor(step: OpenStep, valueSchema: StandardSchema, state: StepState, replySchema: StandardSchema) {
    this.#replySchema = replySchema;
    this.#step = step;
    this.#valueSchema = valueSchema;
    this.#state = state;
  }

  get state(): unknown {
    return this.#state.read();
  }

  set(state: unknown): void {
    const check = this.#state.set(state);
    if (check !== undefined) this.#checks.push(check);
  }

  replace(state: unknown): void {
    const check = this.#state.replace(state);
    if (check !== undefined) this.#checks.push(check);
  }

  clear(): void {
    this.#state.clear();
  }

  emit(topic: string | { readonly name: string }, message: unknown): void {
    const target = emitTargets.get(topic as object);
    if (typeof topic === 'string') this.#step.emit(topic, message);
    else if (target === undefined) throw invalidArgument('topic', 'give a typed topic, or a name');
    else this.#step.emit(topic.name, message, this.#asJson(target, 'the emitted value'));
  }

  setTimer(name: string, timer: unknown): void {
    this.#step.setTimer(name, timer, this.#asCheckedJson(this.#valueSchema, "the timer's value"));
  }

  reply(value: unknown, options?: unknown): void {
    this.#step.reply(value, options, this.#asCheckedJson(this.#replySchema, 'the reply'));
  }

  cancelTimer(name: string): void {
    this.#step.cancelTimer(name);
  }

  /** Ends the step. The result is a promise if asynchronous schemas still have to agree. */
  end(): Promise<unknown> | undefined {
    this.#step.end();
    const defaults = this.#state.end();
    if (defaults !== undefined) this.#checks.push(defaults);
    return this.#checks.length > 0 ? Promise.all(this.#checks) : undefined;
  }

  /** The schema sees no entry of the message's field `timers`, which might be the program's own. */
  #asJson({ schema }: EmitTarget, subject: string): MessageOverrides {
    return {
      convert: (value) => fitting(writeValue(value), subject),
      check: (json) => this.#check(schema, json, subject),
    };
  }

  #asCheckedJson(schema: StandardSchema, subject: string): MessageOverrides {
    const convert = (value: unknown): string => {
      const json = fitting(writeValue(value), subject);
      this.#check(schema, json, subject);
      return json;
    };
    return { convert };
  }

  #check(schema: StandardSchema, json: string, subject: string): void {
    const result = readValue(schema, json);
    if (!('then' in result)) {
      fitting(result, subject);
      return;
    }
    const check = Promise.resolve(result).then((late) => fitting(late, subject));
    // If the handler throws, nobody waits for the check.
    check.catch(() => {});
    this.#checks.push(check);
  }
}
