/**
 * The one merge of states, for all clients: the new state keeps each stored piece that does not
 * change how the type reads it.
 *
 * 1. `origins.ts` links the state as the type has read it to the stored JSON.
 * 2. `matches.ts` finds its records again in the new state.
 * 3. `draft.ts` writes the new state with a choice of stored pieces.
 * 4. This file makes that choice. Only the type knows whether it reads a field that it does not
 *    write, such as an old name. So the type reads each candidate. Mostly the first one is good.
 */
import { SeriatimError } from '../../contracts/error.ts';
import { Draft, type Piece } from './draft.ts';
import type { JsonTree } from './json-tree.ts';
import type { Reading } from './origins.ts';

/** A merge that would need more fails. */
export const TRIALS_MAX = 128;
/** More converted values than these, as in a large map, are tried together. */
const SINGLE_VALUES_MAX = 32;

/** A text that the type must read. */
export interface Trial {
  readonly json: string;
  /** It is the result, if the type reads it without a difference. */
  readonly isLast: boolean;
  /** It is the step's own value, without any piece. */
  readonly isBare?: boolean;
}

/**
 * Each trial gets the number of values that the type reads differently than the step gave them, or
 * infinity if the text is no good. Only a schema whose output is not its input has other counts
 * than 0 and infinity.
 */
export type Merge<Result = string> = Generator<Trial, Result, number>;

/**
 * Gives the JSON to store. `now` follows the last of the `readings`. Without `keepsValues`, only
 * unknown fields stay. Throws INVALID_MESSAGE, with a path, if a stored field would be lost.
 */
export function* mergeState(readings: readonly Reading[], now: JsonTree, keepsValues = true): Merge {
  const draft = new Draft(readings, now, keepsValues);
  const whole = draft.write(() => true);
  const { pieces } = draft;
  if (pieces.length === 0 && now.json !== undefined) return now.json;

  // The stored version 1 and the stored amount in euros read well together, but the step has given
  // version 2. So each converted value is tried without the others.
  const values = pieces.filter(({ type }) => type === 'value' || type === 'number');
  if (values.length === 0 && whole !== undefined && (yield { json: whole, isLast: true }) === 0) return whole;

  const differences =
    now.json === undefined ? Infinity : yield { json: now.json, isLast: false, isBare: true };
  if (differences === Infinity) {
    // The schema does not accept its own output, so the step can only pass that back unchanged.
    for (const json of new Set([whole, draft.write(() => true, true)]))
      if (json !== undefined && (yield { json, isLast: true }) === 0) return json;
    throw refusal(draft, 'it does not read the new state as the step gave it');
  }

  const choice = new Choice(draft, now.json as string, differences);
  for (const group of values.length > SINGLE_VALUES_MAX ? [values] : values.map((value) => [value]))
    yield* choice.tryAdding(group, false);
  yield* choice.addHarmless(
    pieces.filter(({ type }) => type === 'field' || type === 'spelling'),
    true,
  );
  return choice.json;
}

/** The pieces that have proved harmless. */
class Choice {
  json: string;
  readonly #draft: Draft;
  #kept: ReadonlySet<Piece> = new Set();
  #differences: number;
  /** The merge needs three trials besides these. */
  #trials = 3;

  constructor(draft: Draft, bare: string, differences: number) {
    this.#draft = draft;
    this.json = bare;
    this.#differences = differences;
  }

  /** Halves the pieces until it has found each one that the type reads. */
  *addHarmless(pieces: readonly Piece[], areLast: boolean): Merge<void> {
    if (pieces.length === 0 || (yield* this.tryAdding(pieces, areLast)) || pieces.length === 1) return;
    const half = pieces.length >> 1;
    yield* this.addHarmless(pieces.slice(0, half), false);
    yield* this.addHarmless(pieces.slice(half), areLast);
  }

  *tryAdding(pieces: readonly Piece[], isLast: boolean): Merge<boolean> {
    if (++this.#trials > TRIALS_MAX) throw refusal(this.#draft, 'it converts too many fields');
    const kept = new Set([...this.#kept, ...pieces]);
    const json = this.#draft.write((piece) => kept.has(piece)) as string;
    const differences = yield { json, isLast };
    // A computed number is stored as it is given, unless the type would compute it once more.
    const mustHelp = pieces.every(({ type }) => type === 'number');
    if (differences > this.#differences - (mustHelp ? 1 : 0)) return false;
    [this.json, this.#kept, this.#differences] = [json, kept, differences];
    return true;
  }
}

function refusal({ hiddenPath }: Draft, cause: string): SeriatimError {
  const field = hiddenPath === '' ? 'value' : `field ${hiddenPath}`;
  const problem = `the stored ${field} would be lost: the state's type does not keep it, and ${cause}`;
  return new SeriatimError('INVALID_MESSAGE', `${problem}; replace the state to store exactly the new one`);
}
