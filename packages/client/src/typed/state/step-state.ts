import type { OpenStep } from '../../consumer/steps/open-step.ts';
import { invalidArgument } from '../../contracts/arguments.ts';
import { jsonText, readValue, writeValue } from '../json-value.ts';
import type { SchemaResult, StandardSchema } from '../standard-schema.ts';
import { type Merged, merge, type Search } from './merge.ts';
import { StateReading } from './state-reading.ts';
import type { StateWarnings } from './state-warnings.ts';

/** The state as the step has it now. */
type Current =
  | { readonly type: 'none' }
  /** The last `set` went to an asynchronous schema. */
  | { readonly type: 'pending' }
  | { readonly type: 'known'; readonly json: string | Uint8Array; readonly output: unknown };

const NONE: Current = { type: 'none' };

/** The state of one typed step. A new state keeps what the step has not touched. */
export class StepState {
  readonly #step: OpenStep;
  readonly #schema: StandardSchema;
  readonly #warnings: StateWarnings;
  #current: Current;
  /** What `set` compares with: the state that the handler has read last, or else the stored one. */
  #base: Current;
  /** Of `#base`. It is made on first use, because many steps don't use their state. */
  #reading: StateReading | undefined;
  #wasRead = false;

  /** `output` is what the schema has made of the step's stored state. */
  constructor(step: OpenStep, schema: StandardSchema, warnings: StateWarnings, output: unknown) {
    const json = step.sharedState;
    this.#step = step;
    this.#schema = schema;
    this.#warnings = warnings;
    this.#current = json.length === 0 ? NONE : { type: 'known', json, output };
    this.#base = this.#current;
  }

  read(): unknown {
    this.#step.checkOpen();
    const current = this.#current;
    if (current.type === 'none') return undefined;
    if (current.type === 'pending')
      throw invalidArgument('state', "its schema is asynchronous, so a step can't read it after set()");
    if (this.#base !== current) this.#rebase(current);
    this.#baseReading();
    this.#wasRead = true;
    return current.output;
  }

  /** Gives a promise if the schema is asynchronous. The step must not finish before it resolves. */
  set(state: unknown): Promise<void> | undefined {
    const search = merge(writeValue(state), this.#baseReading()?.draftOf(state, this.#wasRead) ?? null);
    const first = search.next();
    const merged = this.#follow(search, first);
    if (!(merged instanceof Promise)) {
      this.#step.set(merged.json);
      this.#current = { type: 'known', json: merged.json, output: merged.output };
      this.#warn(state, merged);
      return undefined;
    }
    const pending: Current = { type: 'pending' };
    const done = merged.then((late) => {
      // A later `set` or `clear` counts instead.
      if (this.#current !== pending) return;
      this.#step.amend(late.json);
      this.#warn(state, late);
    });
    // If the handler throws, nobody waits for it.
    done.catch(() => {});
    // So a state that is too large, or has no group, fails at the call.
    this.#step.set(first.value as string);
    this.#current = pending;
    return done;
  }

  clear(): void {
    this.#step.clear();
    this.#current = NONE;
    this.#rebase(NONE);
  }

  #rebase(base: Current): void {
    this.#base = base;
    this.#reading = undefined;
  }

  #baseReading(): StateReading | undefined {
    if (this.#base.type === 'known')
      this.#reading ??= new StateReading(jsonText(this.#base.json), this.#base.output);
    return this.#reading;
  }

  #warn(state: unknown, { output, lost }: Merged): void {
    this.#warnings.check(state, output);
    if (lost !== undefined) this.#warnings.lost(lost);
  }

  /** Lets the schema read each text of the search. A synchronous schema costs no promise. */
  #follow(search: Search, first: IteratorResult<string, Merged>): Merged | Promise<Merged> {
    let next = first;
    while (next.done !== true) {
      let result: SchemaResult<unknown> | Promise<SchemaResult<unknown>>;
      try {
        result = readValue(this.#schema, next.value);
      } catch (error) {
        next = search.throw(error);
        continue;
      }
      if ('then' in result) {
        return Promise.resolve(result).then(
          (late) => this.#follow(search, search.next(late)),
          (error) => this.#follow(search, search.throw(error)),
        );
      }
      next = search.next(result);
    }
    return next.value;
  }
}
