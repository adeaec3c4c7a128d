import { invalidArgument } from '../contracts/arguments.ts';
import type { ConsumedMessage } from '../contracts/consumed-message.ts';
import { type CheckedDefinition, type CheckedMethod, definitions } from './definition.ts';
import type { MethodEffects } from './method-effects.ts';

type Sends = Record<string, (input?: unknown, options?: unknown) => void>;

const NO_OPTIONS = 'a send or a timer takes only its input; self.timer gives a delay';

/** See `EntitySelf`, which has the types. */
export class Self {
  readonly key: string;
  readonly sequence: number;
  readonly timestamp: number;
  readonly #definition: CheckedDefinition;
  readonly #message: ConsumedMessage;
  readonly #effects: MethodEffects;

  constructor(definition: CheckedDefinition, message: ConsumedMessage, effects: MethodEffects) {
    this.key = message.group;
    this.sequence = message.sequence;
    this.timestamp = message.timestamp;
    this.#definition = definition;
    this.#message = message;
    this.#effects = effects;
  }

  get messageId(): string | undefined {
    return this.#message.messageId;
  }

  get signal(): AbortSignal {
    return this.#message.signal;
  }

  get state(): unknown {
    return this.#effects.state.read();
  }

  set state(state: unknown) {
    this.#effects.state.assign(state);
  }

  to(...given: readonly unknown[]): Sends {
    const target = given.length < 2 ? this.#definition : definitions.get(given[0] as object);
    if (target === undefined) throw invalidArgument('entity', 'give the result of cluster.entity()');
    return this.#sends(target, (method, input) =>
      this.#effects.send(target.name, given.at(-1), method, input),
    );
  }

  emit(topic: string | { readonly name: string }, message: { readonly value: unknown }): void {
    this.#effects.emit(topic, message);
  }

  timer(name: string, time: unknown): Sends {
    this.#effects.expectTimer(name);
    return this.#sends(this.#definition, (method, input) =>
      this.#effects.setTimer(name, time, method, input),
    );
  }

  cancelTimer(name: string): void {
    this.#effects.cancelTimer(name);
  }

  #sends({ methods }: CheckedDefinition, send: (method: CheckedMethod, input: unknown) => void): Sends {
    const sends: Sends = {};
    for (const method of methods.values())
      sends[method.name] = (input, options) =>
        typeof options === 'object' ? this.#effects.refuse(NO_OPTIONS) : send(method, input);
    return sends;
  }
}
