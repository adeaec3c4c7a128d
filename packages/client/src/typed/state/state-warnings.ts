import { isDate } from 'node:util/types';
import { emitWarning } from '../../contracts/standard-error.ts';
import { hasToJson, isInstance, lossOf } from '../json-value.ts';
import type { StandardSchema } from '../standard-schema.ts';
import { shownKey } from '../value-warnings.ts';
import type { Draft } from './draft.ts';
import type { Merged } from './merge.ts';
import { MixedShapes } from './mixed-shapes.ts';
import { DEPTH_MAX } from './snapshot.ts';

/** Warnings with one code that one consumer emits. It ignores further ones silently. */
const WARNINGS_MAX = 32;

const UNRECOGNISED =
  'its object or element is not recognisable in the new state; ignore this if the step has removed it';
const TOO_LARGE = 'the state would be too large';
const CONFLICT = 'the schema would refuse the new state, or read it differently';

const describe = (instance: object): string => `an instance of ${instance.constructor?.name || 'a class'}`;

/** Warns of states that the next step will read differently: once for each kind of problem. */
export class StateWarnings {
  readonly #shown = new Map<string, Set<string>>();
  readonly #mixedShapes = new MixedShapes();
  readonly #namesUnknownFields: boolean;

  /** `namesUnknownFields`: also warn if a handler sets a field that the schema's output lacks. */
  constructor({ namesUnknownFields = false }: { readonly namesUnknownFields?: boolean } = {}) {
    this.#namesUnknownFields = namesUnknownFields;
  }

  /** Looks for values in `state` that JSON changes. `output` is what the schema reads back. */
  check(state: unknown, output: unknown): void {
    this.#check(state, output, [], []);
  }

  /** Names the stored fields that the new state of `group` has not kept. */
  checkMerge(draft: Draft, { kept, tooLarge }: Merged, group: string): void {
    const lost = (name: string, cause: string): void => {
      const field = name === '' ? 'the state' : `the field "${name}"`;
      const text = `a step of group "${group}" has not kept what was stored in ${field}: ${cause}`;
      this.#warn('SERIATIM_STATE_FIELD_LOST', name, text);
    };
    for (const name of draft.lost) lost(name, UNRECOGNISED);
    for (const piece of draft.pieces)
      if (!kept.has(piece)) lost(piece.name, tooLarge?.has(piece) ? TOO_LARGE : CONFLICT);
    for (const [piece, instance] of draft.instances) {
      if (!kept.has(piece)) continue;
      const effect =
        'the stored value is kept, so changes to private fields are lost; give the class a toJSON()';
      this.#changed(piece.name === '' ? [] : [piece.name], describe(instance as object), effect);
    }
  }

  /** Warns if the new state of `group` keeps a field of another kind, or of a converted shape. */
  checkShape(schema: StandardSchema, draft: Draft, merged: Merged, group: string): void {
    for (const piece of draft.inherited) {
      if (!merged.kept.has(piece)) continue;
      const change = `a step of group ${JSON.stringify(group)} has changed the kind of an object, and set() has kept its unknown field "${shownKey(piece.name)}"`;
      this.#warn(
        'SERIATIM_STATE_MIXED',
        'kind',
        `${change}; use step.replace() if it belongs to the old kind`,
      );
    }
    const name = this.#mixedShapes.find(schema, draft, merged);
    if (name === undefined) return;
    const problem = `a step of group ${JSON.stringify(group)} stores a mix of two shapes: set() has kept the stored field "${shownKey(name)}", which the schema converts`;
    this.#warn('SERIATIM_STATE_MIXED', '', `${problem}; use step.replace() to store exactly the new value`);
  }

  /** From now on, {@link checkShape} does not run the schema. */
  noteAsynchronousSchema(): void {
    this.#mixedShapes.noteAsynchronousSchema();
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
      this.#changed(path, describe(value), effect);
      return;
    }
    if (ancestors.length >= DEPTH_MAX || ancestors.includes(value)) return;
    ancestors.push(value);
    for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
      const part: unknown = Reflect.get(value, key);
      if (this.#namesUnknownFields && part !== undefined) this.#checkField(key, output);
      if (typeof part === 'string' || typeof part === 'number' || typeof part === 'boolean') continue;
      path.push(key);
      this.#check(part, Object.getOwnPropertyDescriptor(output ?? {}, key)?.value, path, ancestors);
      path.pop();
    }
    ancestors.pop();
  }

  #checkField(key: string | number, output: unknown): void {
    if (typeof key !== 'string' || typeof output !== 'object' || output === null) return;
    if (key in output || isInstance(output)) return;
    const name = shownKey(key);
    const text = `a handler has set the field "${name}", which the state's schema lacks: it is stored, but nobody can read it until you add it to the schema`;
    this.#warn('SERIATIM_STATE_FIELD_UNKNOWN', name, text);
  }

  #changed(path: readonly (string | number)[], what: string, effect: string): void {
    const place = path.length === 0 ? 'a state' : `the field "${path.join('.')}" of a state`;
    this.#warn('SERIATIM_STATE_CHANGED', what, `${place} is ${what}: ${effect}`);
  }

  #warn(code: string, kind: string, text: string): void {
    const kinds = this.#shown.get(code) ?? new Set();
    if (kinds.has(kind) || kinds.size >= WARNINGS_MAX) return;
    this.#shown.set(code, kinds.add(kind));
    emitWarning(text, { type: 'SeriatimWarning', code });
  }
}
