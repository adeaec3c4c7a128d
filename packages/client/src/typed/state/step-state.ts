import type { OpenStep } from '../../consumer/steps/open-step.ts';
import { invalidArgument } from '../../contracts/arguments.ts';
import { jsonText, readValue, writeValue } from '../json-value.ts';
import type { SchemaResult, StandardSchema } from '../standard-schema.ts';
import type { Draft } from './draft.ts';
import { type Merge, type Merged, merge } from './merge.ts';
import { StateReadings } from './state-readings.ts';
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
  #readings = new StateReadings();
  /** The last state in `#readings`. It gets there on first use, which many steps never make. */
  #noted: Current = NONE;
  #wasRead = false;
  /** Of the state that the step will store. */
  #lastMerge: { readonly draft: Draft; readonly merged: Merged } | null = null;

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
    this.#base = current;
    this.#noteBase();
    this.#wasRead = true;
    return current.output;
  }

  /** Gives a promise if the schema is asynchronous. The step must not finish before it resolves. */
  set(state: unknown): Promise<void> | undefined {
    this.#noteBase();
    return this.#store(state, this.#readings.draftOf(state, this.#wasRead));
  }

  /** Like {@link set}, but neither this call nor a later one keeps anything of earlier states. */
  replace(state: unknown): Promise<void> | undefined {
    const check = this.#store(state, null);
    this.#forget();
    return check;
  }

  clear(): void {
    this.#step.clear();
    this.#current = NONE;
    this.#forget();
  }

  /** Call it when the state is final. */
  end(): void {
    const last = this.#lastMerge;
    if (last !== null) this.#warnings.checkShape(this.#schema, last.draft, last.merged, this.#step.group);
  }

  #store(state: unknown, draft: Draft | null): Promise<void> | undefined {
    const texts = merge(writeValue(state), draft);
    const first = texts.next();
    const merged = this.#follow(texts, first);
    if (!(merged instanceof Promise)) {
      this.#step.set(merged.json);
      this.#current = { type: 'known', json: merged.json, output: merged.output };
      this.#review(state, draft, merged);
      return undefined;
    }
    this.#warnings.noteAsynchronousSchema();
    const pending: Current = { type: 'pending' };
    const done = merged.then((late) => {
      // A later `set`, `replace` or `clear` counts instead.
      if (this.#current !== pending) return;
      this.#step.amend(late.json);
      this.#review(state, draft, late);
    });
    // If the handler throws, nobody waits for it.
    done.catch(() => {});
    // So a state that is too large, or has no group, fails at the call. A merge that has become
    // a promise has yielded its first text.
    this.#step.set(first.value as string);
    this.#current = pending;
    return done;
  }

  #forget(): void {
    this.#lastMerge = null;
    this.#base = NONE;
    this.#readings = new StateReadings();
  }

  #noteBase(): void {
    const base = this.#base;
    if (base === this.#noted || base.type !== 'known') return;
    this.#readings.add(jsonText(base.json), base.output);
    this.#noted = base;
  }

  #review(state: unknown, draft: Draft | null, merged: Merged): void {
    this.#lastMerge = draft && { draft, merged };
    if (draft !== null) this.#warnings.checkMerge(draft, merged, this.#step.group);
    this.#warnings.check(state, merged.output);
  }

  /** Lets the schema read each text of the merge. A synchronous schema costs no promise. */
  #follow(texts: Merge, first: IteratorResult<string, Merged>): Merged | Promise<Merged> {
    let next = first;
    while (next.done !== true) {
      let result: SchemaResult<unknown> | Promise<SchemaResult<unknown>>;
      try {
        result = readValue(this.#schema, next.value);
      } catch (error) {
        next = texts.throw(error);
        continue;
      }
      if ('then' in result) {
        return Promise.resolve(result).then(
          (late) => this.#follow(texts, texts.next(late)),
          (error) => this.#follow(texts, texts.throw(error)),
        );
      }
      next = texts.next(result);
    }
    return next.value;
  }
}
