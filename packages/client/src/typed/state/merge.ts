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
const TRIALS_MAX = 128;
/** More converted values than these, as in a large map, are tried together. */
const SINGLE_VALUES_MAX = 32;

/** A text that the type must read. */
export interface Trial {
  /** A node skips the trials of earlier calls, and never writes their texts. */
  json(): string;
  /** It is the result, if the type reads it without a difference. */
  readonly isLast: boolean;
  /** It is the step's own value, with no more pieces than the type needs to read it. */
  readonly isBare?: boolean;
}

/**
 * Each trial gets the number of values that the type reads differently than the step gave them, or
 * infinity if the text is no good. Only a schema whose output is not its input has other counts
 * than 0 and infinity.
 */
export type Merge<Result> = Generator<Trial, Result, number>;

/**
 * Gives the JSON to store; undefined: JSON can't represent the state.
 * `now` follows the last of the `readings`. Without `keepsValues`, only unknown fields stay.
 * Throws INVALID_MESSAGE, with a path, if a stored field would be lost.
 */
export function* mergeState(
  readings: readonly Reading[],
  now: JsonTree,
  keepsValues = true,
): Merge<string | undefined> {
  const quick = new Draft(readings, now, keepsValues, true);
  const whole = quick.write(() => true);
  if (quick.pieces.length === 0) return now.json ?? whole;
  if (whole === undefined) return undefined;
  // The stored version 1 and the stored amount in euros read well together, but the step has given
  // version 2. So each converted value is tried without the others.
  if (!quick.pieces.some(isValue) && (yield { json: () => whole, isLast: true }) === 0) return whole;

  const draft = new Draft(readings, now, keepsValues, false);
  draft.write(() => true);
  const { pieces } = draft;
  const choice = new Choice(draft);
  // If the schema does not accept its own output, the step can only pass that back unchanged.
  const retyped = pieces.filter(({ isRetyped }) => isRetyped);
  if (!(yield* choice.tryBeginning([])) && (retyped.length === 0 || !(yield* choice.tryBeginning(retyped)))) {
    for (const json of new Set([whole, draft.write(() => true, true)]))
      if (json !== undefined && (yield { json: () => json, isLast: true }) === 0) return json;
    throw refusal(draft, 'it does not read the new state as the step gave it');
  }
  const open = pieces.filter((piece) => isValue(piece) && !choice.has(piece));
  for (const group of open.length > SINGLE_VALUES_MAX ? [open] : open.map((value) => [value]))
    yield* choice.tryAdding(group, false);
  yield* choice.addHarmless(
    pieces.filter((piece) => !isValue(piece)),
    true,
  );
  return choice.write();
}

const isValue = ({ type }: Piece): boolean => type === 'value' || type === 'number';

/** The pieces that have proved harmless. */
class Choice {
  readonly #draft: Draft;
  #kept: ReadonlySet<Piece> = new Set();
  #differences = Infinity;
  #trials = 0;

  constructor(draft: Draft) {
    this.#draft = draft;
  }

  write(kept: ReadonlySet<Piece> = this.#kept): string | undefined {
    return this.#draft.write((piece) => kept.has(piece));
  }

  has(piece: Piece): boolean {
    return this.#kept.has(piece);
  }

  /** Later trials are compared with this one. */
  *tryBeginning(pieces: readonly Piece[]): Merge<boolean> {
    const kept = new Set(pieces);
    const json = this.write(kept);
    if (json === undefined) return false;
    this.#kept = kept;
    this.#differences = yield { json: () => json, isLast: false, isBare: true };
    return this.#differences < Infinity;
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
    const differences = yield { json: () => this.write(kept) as string, isLast };
    // A computed number is stored as it is given, unless the type would compute it once more.
    const mustHelp = pieces.every(({ type }) => type === 'number');
    if (differences > this.#differences - (mustHelp ? 1 : 0)) return false;
    this.#kept = kept;
    this.#differences = differences;
    return true;
  }
}

function refusal({ hiddenPath }: Draft, cause: string): SeriatimError {
  const field = hiddenPath === '' ? 'value' : `field ${hiddenPath}`;
  const problem = `the stored ${field} would be lost: the state's type does not keep it, and ${cause}`;
  return new SeriatimError('INVALID_MESSAGE', `${problem}; replace the state to store exactly the new one`);
}
