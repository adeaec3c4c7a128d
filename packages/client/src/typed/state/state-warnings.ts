import { isDate } from 'node:util/types';
import { emitWarning } from '../../contracts/standard-error.ts';
import { hasToJson, isInstance, lossOf } from '../json-value.ts';
import { DEPTH_MAX } from './snapshot.ts';

/** Kinds of problem that one consumer warns about. It ignores further ones silently. */
const WARNINGS_MAX = 32;

/** Warns of states that the next step will read differently: once for each kind of problem. */
export class StateWarnings {
  readonly #shown = new Set<string>();

  /** Looks for values in `state` that JSON changes. `output` is what the schema reads back. */
  check(state: unknown, output: unknown): void {
    this.#check(state, output, [], []);
  }

  /** Says that an untouched field could not be kept. */
  lost(name: string): void {
    const text = `a step has dropped the stored value of the field "${name}", which it did not touch`;
    this.#warn('SERIATIM_STATE_FIELD_LOST', '', `${text}: the state is too large to keep it`);
  }

  #check(value: unknown, output: unknown, path: (string | number)[], ancestors: object[]): void {
    if (typeof value === 'function' || typeof value === 'symbol')
      this.#changed(path, `a ${typeof value}`, 'JSON leaves it out');
    else if (value === undefined && typeof path.at(-1) === 'number')
      this.#changed(path, 'undefined in an array', 'JSON turns it into null');
    if (typeof value !== 'object' || value === null) return;
    if (hasToJson(value)) {
      // Another class with `toJSON` has chosen its form.
      if (isDate(value) && typeof output === 'string')
        this.#changed(path, 'a Date', 'the next step gets a string, unless the schema converts it');
      return;
    }
    if (isInstance(value)) {
      // `set` takes a Map and the like only if it is untouched, and then keeps the stored value.
      if (lossOf(value, value) !== null) return;
      const effect = 'JSON has only its public fields; give the class a toJSON(), or use a plain object';
      this.#changed(path, `an instance of ${value.constructor?.name || 'a class'}`, effect);
      return;
    }
    if (ancestors.length >= DEPTH_MAX || ancestors.includes(value)) return;
    ancestors.push(value);
    for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
      const part: unknown = Reflect.get(value, key);
      if (typeof part === 'string' || typeof part === 'number' || typeof part === 'boolean') continue;
      path.push(key);
      this.#check(part, Object.getOwnPropertyDescriptor(output ?? {}, key)?.value, path, ancestors);
      path.pop();
    }
    ancestors.pop();
  }

  #changed(path: readonly (string | number)[], what: string, effect: string): void {
    const place = path.length === 0 ? 'a state' : `the field "${path.join('.')}" of a state`;
    this.#warn('SERIATIM_STATE_CHANGED', what, `${place} is ${what}: ${effect}`);
  }

  #warn(code: string, kind: string, text: string): void {
    if (this.#shown.has(kind) || this.#shown.size >= WARNINGS_MAX) return;
    this.#shown.add(kind);
    emitWarning(text, { type: 'SeriatimWarning', code });
  }
}
