import { writeValue } from '../typed/json-value.ts';
import type { StepState } from '../typed/state/step-state.ts';
import type { Eventually } from './eventually.ts';

/** A state that a handler can change in place. It is stored only if it was changed or assigned. */
export class MutableState {
  readonly #stored: StepState;
  #value: unknown;
  #use: 'none' | 'read' | 'assigned' = 'none';
  /** The value's JSON when it was first read; null if it has none. */
  #jsonBefore: string | null = null;

  /** `value` is the output that `stored` has, or else the schema's default. */
  constructor(stored: StepState, value: unknown) {
    this.#stored = stored;
    this.#value = value;
  }

  read(): unknown {
    if (this.#use === 'none') {
      this.#use = 'read';
      this.#stored.read();
      this.#jsonBefore = jsonOf(this.#value);
    }
    return this.#value;
  }

  assign(value: unknown): void {
    this.#use = 'assigned';
    this.#value = value;
    if (value === undefined) this.#stored.clear();
  }

  /** Throws or rejects if the state does not fit its schema, or is too large. */
  store(): Eventually<void> {
    if (this.#value === undefined) return;
    return this.#mayHaveChanged() ? this.#stored.set(this.#value) : this.#stored.end();
  }

  #mayHaveChanged(): boolean {
    if (this.#use !== 'read') return this.#use === 'assigned';
    // Equal JSON says nothing about values that JSON lacks, such as a Map or NaN.
    return jsonOf(this.#value) !== this.#jsonBefore || writeValue(this.#value).issues !== undefined;
  }
}

function jsonOf(value: unknown): string | null {
  try {
    return JSON.stringify(value) ?? null;
  } catch {
    return null;
  }
}
