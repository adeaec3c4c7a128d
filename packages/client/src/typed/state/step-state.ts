import type { OpenStep } from '../../consumer/steps/open-step.ts';
import { invalidArgument } from '../../contracts/arguments.ts';
import { SeriatimError } from '../../contracts/error.ts';
import { andThen, orElse } from '../eventually.ts';
import { jsonText, readValue, writeValue } from '../json-value.ts';
import type { SchemaResult, StandardSchema } from '../standard-schema.ts';
import { isSame, type JsonTree, parseTree } from './json-tree.ts';
import type { Reading } from './origins.ts';
import { type Checked, checkedAlone, checkedMerge, type ReadBack } from './read-back.ts';
import { checkReadable } from './readable-fields.ts';
import { showsStored } from './shows.ts';
import { snapshotOf } from './snapshot.ts';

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
  readonly #stored: Current;
  #current: Current;
  /** What `set` compares with: the state that the handler has read last, or else the stored one. */
  #base: Current;
  /** The states that the step has read, before the handler could change them. Empty: no merge. */
  #readings: Reading[] = [];
  /** The last state in `#readings`. It gets there on first use, which many steps never make. */
  #noted: Current = NONE;
  /** The schema's output for the stored state, if it differs from that. */
  #firstOutput: JsonTree | undefined;
  #wasRead = false;

  /** `output` is what the schema has made of the step's stored state. */
  constructor(step: OpenStep, schema: StandardSchema, output: unknown) {
    const json = step.sharedState;
    this.#step = step;
    this.#schema = schema;
    this.#stored = json.length === 0 ? NONE : { type: 'known', json, output };
    this.#current = this.#stored;
    this.#base = this.#stored;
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
    this.#step.checkOpen();
    this.#noteBase();
    const plain = writeValue(state);
    if (this.#readings.length === 0) return this.#store(state, checkedAlone(plain));
    // A handler that has not read the state means each value that it gives.
    return this.#store(state, checkedMerge(plain, [...this.#readings], snapshotOf(state), this.#wasRead));
  }

  /** Like {@link set}, but neither this call nor a later one keeps anything of earlier states. */
  replace(state: unknown): Promise<void> | undefined {
    const check = this.#store(state, checkedAlone(writeValue(state)));
    this.#forget();
    return check;
  }

  clear(): void {
    this.#step.clear();
    this.#current = NONE;
    this.#forget();
  }

  /**
   * Call it after the handler. If that has only read the state, and the schema has added a default,
   * the step stores the state as the handler saw it. The default might be another one next time.
   */
  end(): Promise<void> | undefined {
    const [stored, read] = [this.#stored, this.#firstOutput];
    if (!this.#wasRead || this.#current !== stored || stored.type !== 'known' || read === undefined) return;
    const reading = { stored: parseTree(jsonText(stored.json)), read };
    if (!addsField(reading)) return;
    const texts = checkedMerge({ value: read.json ?? '' }, [reading], read, true);
    const store = ({ json, output }: Checked): undefined => {
      if (isSame(snapshotOf(output), read) && !isSame(parseTree(json), reading.stored))
        this.#step.amend(json);
    };
    // What the schema does not read back as it is, is something that it computes, and no default.
    const skip = (error: unknown): undefined => {
      if (!(error instanceof SeriatimError)) throw error;
    };
    return orElse(() => andThen(this.#follow(texts, texts.next()), store), skip);
  }

  #store(state: unknown, texts: ReadBack): Promise<void> | undefined {
    const first = texts.next();
    const checked = andThen(this.#follow(texts, first), (one) => checkReadable(this.#schema, state, one));
    if (!(checked instanceof Promise)) {
      this.#step.set(checked.json);
      this.#current = { type: 'known', ...checked };
      return undefined;
    }
    const pending: Current = { type: 'pending' };
    const done = checked.then((late) => {
      // A later `set`, `replace` or `clear` counts instead.
      if (this.#current !== pending) return;
      this.#step.amend(late.json);
    });
    // If the handler throws, nobody waits for it.
    done.catch(() => {});
    // So a state that is too large, or has no group, fails at the call. A check that has become
    // a promise has yielded its first text.
    this.#step.set(first.value as string);
    this.#current = pending;
    return done;
  }

  #forget(): void {
    this.#base = NONE;
    this.#readings = [];
  }

  #noteBase(): void {
    const base = this.#base;
    if (base === this.#noted || base.type !== 'known') return;
    this.#noted = base;
    const json = jsonText(base.json);
    // The handler can still pass objects of an earlier state.
    const shown = this.#readings.length > 0 ? 'no' : showsStored(base.output, json);
    if (shown === 'exactly') return;
    const read = snapshotOf(base.output);
    if (base === this.#stored) this.#firstOutput = read;
    if (shown === 'no') this.#readings.push({ stored: parseTree(json), read });
  }

  /** Lets the schema read each text. A synchronous schema costs no promise. */
  #follow(texts: ReadBack, first: IteratorResult<string, Checked>): Checked | Promise<Checked> {
    let next = first;
    while (next.done !== true) {
      const result: SchemaResult<unknown> | Promise<SchemaResult<unknown>> = readValue(
        this.#schema,
        next.value,
      );
      if ('then' in result)
        return Promise.resolve(result).then((late) => this.#follow(texts, texts.next(late)));
      next = texts.next(result);
    }
    return next.value;
  }
}

function addsField({ stored, read }: Reading): boolean {
  if (read.json === stored.json || read.shape !== stored.shape) return false;
  return [...read.parts].some(([key, part]) => {
    const own = stored.parts.get(key);
    return own === undefined || addsField({ stored: own, read: part });
  });
}
