import { Buffer } from 'node:buffer';
import { DEFAULT_LIMITS, type MessageContent } from '@seriatim/protocol';
import { isPromise } from '../consumer/handler-pool.ts';
import type { OpenStep } from '../consumer/steps/open-step.ts';
import { invalidArgument, object } from '../contracts/arguments.ts';
import { SeriatimError } from '../contracts/error.ts';
import { reasonOf } from '../contracts/reason.ts';
import { checkLimit } from '../contracts/timer-input.ts';
import { droppedFields } from '../typed/dropped-fields.ts';
import { andThen, type Eventually, orElse } from '../typed/eventually.ts';
import { fitting, readValue, validateValue, writeValue } from '../typed/json-value.ts';
import { emitTargets } from '../typed/typed-step.ts';
import type { CheckedMethod } from './definition.ts';
import type { Target } from './entity-setup.ts';
import { inputIn } from './envelope.ts';
import { firstOutside, headersFor } from './ignored-fields.ts';
import { replyJson } from './method-output.ts';
import type { MutableState } from './mutable-state.ts';
import { plainCopy } from './plain-copy.ts';
import { Refusal } from './refusal.ts';

/** Checks the effects of one run of a handler, and passes them to its step. */
export class MethodEffects {
  readonly targets: Target[] = [];
  readonly #step: OpenStep;
  readonly #state: MutableState;
  /** The checks of asynchronous schemas. They never reject. */
  readonly #checks: Promise<unknown>[] = [];
  /** The first invalid effect. Without it, the others must not be committed. */
  #refusal: Refusal | null = null;
  /** Timers whose method the handler has not named yet. */
  #unsetTimers: readonly string[] = [];
  #hasEnded = false;

  constructor(step: OpenStep, state: MutableState) {
    this.#step = step;
    this.#state = state;
  }

  get state(): MutableState {
    this.#checkOpen();
    return this.#state;
  }

  send(entity: string, key: unknown, method: CheckedMethod, input: unknown): void {
    this.#add(() =>
      this.#emit({ type: 'entity', name: entity }, { group: key, ...this.#sendContent(method, input) }),
    );
  }

  emit(topic: string | { readonly name: string }, message: { readonly value: unknown }): void {
    this.#add(() => {
      if (typeof topic === 'string') return this.#emit({ type: 'topic', name: topic }, message);
      const target = emitTargets.get(topic);
      if (target === undefined) throw invalidArgument('topic', 'give a typed topic, or a name');
      const value = fitting(writeValue(message.value), 'the emitted value');
      this.#watch(() =>
        andThen(readValue(target.schema, value), (read) => fitting(read, 'the emitted value')),
      );
      this.#emit({ type: 'topic', name: topic.name }, { ...message, value });
    });
  }

  expectTimer(name: string): void {
    this.#unsetTimers = [...this.#unsetTimers, name];
  }

  setTimer(name: string, time: unknown, method: CheckedMethod, input: unknown): void {
    this.#unsetTimers = this.#unsetTimers.filter((other) => other !== name);
    this.#add(() => {
      const { after, at } = object(time, 'time');
      this.#step.setTimer(name, { after, at, ...this.#sendContent(method, input) });
    });
  }

  cancelTimer(name: string): void {
    this.#add(() => this.#step.cancelTimer(name));
  }

  reply({ name, output: schema }: CheckedMethod, output: unknown): void {
    this.#add(() => {
      if (schema === undefined) return this.#step.reply('{}');
      return andThen(replyJson(schema, output, `the output of ${name}`), (json) => {
        if (this.#refusal === null) this.#step.reply(json);
      });
    });
  }

  /** Throws INVALID_RESULT. */
  refuse(problem: string): void {
    this.#add(() => {
      throw new Error(problem);
    });
  }

  /** Refuses all further use by the handler. */
  end(): void {
    this.#hasEnded = true;
  }

  /** Stores the state, and waits for all checks. Throws or rejects with INVALID_RESULT. */
  finish(): Eventually<void> {
    if (this.#unsetTimers.length > 0)
      this.refuse('a timer has no method; write self.timer(name, time).method(input)');
    this.end();
    this.#watch(() => this.#state.store());
    return andThen<unknown, void>(this.#checks.length > 0 && Promise.all(this.#checks), () => {
      if (this.#refusal !== null) throw this.#refusal;
    });
  }

  #emit(target: Target, message: { readonly group?: unknown; readonly value: unknown }): void {
    this.#step.emit(target.name, message);
    // The broker would refuse the step too, but as a failure that is tried again.
    const bytes = Buffer.byteLength(message.value as string | Uint8Array);
    checkLimit('MESSAGE_TOO_LARGE', bytes, 'bytes in a message', DEFAULT_LIMITS.messageBytesMax);
    this.targets.push(target);
  }

  #sendContent({ name, input: schema }: CheckedMethod, given: unknown): MessageContent {
    const subject = `the input of ${name}`;
    const value = fitting(writeValue({ send: name, input: plainCopy(given, 'as given') }), subject);
    const input = inputIn(value);
    const dropped = andThen(validateValue(schema, input), (read) =>
      droppedFields(schema, input, fitting(read, subject)),
    );
    if (!(dropped instanceof Promise)) return { value, headers: headersFor(dropped) };
    // The step takes the message now, so an asynchronous schema is too late for the header.
    this.#watch(async () => {
      const late = await dropped;
      if (late === undefined) return;
      throw new Error(
        `the schema lacks the field ${firstOutside(late)?.join('.')} in ${subject}; leave it out`,
      );
    });
    return { value };
  }

  #add(effect: () => Eventually<void>): void {
    this.#checkOpen();
    this.#watch(effect);
    if (this.#refusal !== null) throw this.#refusal;
  }

  #watch(work: () => unknown): void {
    const done = orElse(work, (cause) => {
      this.#refusal ??= new Refusal(reasonOf(cause), { code: 'INVALID_RESULT', cause });
    });
    if (isPromise(done)) this.#checks.push(done);
  }

  #checkOpen(): void {
    this.#step.checkOpen();
    if (this.#hasEnded)
      throw new SeriatimError('CLOSED', 'the handler has ended; await all work before it returns');
  }
}
