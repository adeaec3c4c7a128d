import type { Eventually } from '../typed/eventually.ts';
import { writeValue } from '../typed/json-value.ts';
import type { StepState } from '../typed/state/step-state.ts';

/** A state that a handler can change in place. The next method sees it as this one has left it. */
export class MutableState {
  readonly #stored: StepState;
  #value: unknown;
  #use: 'none' | 'read' | 'assigned' = 'none';
  /**
   * The JSON that the next method sees if this one stores nothing. Null: it is unknown. For a stored
   * state, it is undefined until the first read.
   */
  #jsonBefore: string | null | undefined;

  /** `value` is the output that `stored` has, or else the schema's default, which needs `jsonBefore`. */
  constructor(stored: StepState, value: unknown, jsonBefore?: string | null) {
    this.#stored = stored;
    this.#value = value;
    this.#jsonBefore = jsonBefore;
  }

  read(): unknown {
    if (this.#use === 'none') {
      this.#use = 'read';
      this.#stored.read();
      if (this.#jsonBefore === undefined) this.#jsonBefore = jsonOf(this.#value);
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
    // Only the slower function can write a bigint.
    const written = writeValue(value);
    return written.issues === undefined ? written.value : null;
  }
}
