/**
 * Chooses the JSON of a new state. The schema reads these texts, until one is good:
 *
 * 1. The handler's value. All others must read like it, apart from untouched values.
 * 2. That value with all untouched pieces. This nearly always ends the merge.
 * 3. That value without the unknown fields, to tell their effect from that of the other pieces.
 * 4. That value with the pieces that lie at no conflict.
 */
import { Buffer } from 'node:buffer';
import { STATE_BYTES_MAX } from '@seriatim/protocol';
import { fitting } from '../json-value.ts';
import type { SchemaResult } from '../standard-schema.ts';
import { type Conflict, conflictsOf, conflictsOfIssues, fieldsToDrop, valuesToDrop } from './conflicts.ts';
import type { Draft, Piece } from './draft.ts';
import { isSameOutput } from './shows.ts';
import { snapshotOf } from './snapshot.ts';

/** A new state that fits the schema. */
export interface Merged {
  readonly json: string;
  readonly output: unknown;
  readonly kept: ReadonlySet<Piece>;
  /** The pieces that it lacks only because of the size limit. */
  readonly tooLarge?: ReadonlySet<Piece>;
  /** The handler's value, if there were further pieces to keep. */
  readonly meant?: Merged;
}

/** Yields each text that the schema must read, and gets the result or the schema's exception. */
export type Merge<Result = Merged> = Generator<string, Result, SchemaResult<unknown>>;

/** A text that the schema has read. Without a result, the schema has thrown. */
interface Attempt {
  readonly json: string;
  readonly kept: ReadonlySet<Piece>;
  readonly result: SchemaResult<unknown> | undefined;
}

/**
 * `plain` is the JSON of the handler's value alone. `draft` is null if there is nothing to keep.
 * It yields at least one text, or throws INVALID_MESSAGE because the value does not fit.
 */
export function* merge(plain: SchemaResult<string>, draft: Draft | null): Merge {
  const meant = yield* handlersValue(plain, draft);
  if (draft === null || Buffer.byteLength(meant.json) > STATE_BYTES_MAX) return meant;
  const optional = draft.pieces.filter((one) => !meant.kept.has(one));
  if (optional.length === 0) return meant;
  const tooLarge = beyondLimit(draft, meant, optional);
  const pieces = optional.filter((one) => !tooLarge.has(one));
  return { ...(pieces.length === 0 ? meant : yield* withPieces(draft, meant, pieces)), tooLarge, meant };
}

/**
 * The handler's value. If that does not fit, stored values replace the untouched output that is no
 * valid input. A misfit in a part that the handler has changed is never forgiven.
 */
function* handlersValue(plain: SchemaResult<string>, draft: Draft | null): Merge {
  const kept = new Set<Piece>(plain.issues === undefined ? [] : draft?.retyped);
  let json = (kept.size > 0 ? draft?.write(kept) : undefined) ?? fitting(plain, 'the state');
  let result = yield json;
  if (result.issues !== undefined && draft !== null) {
    const sizeBefore = kept.size;
    for (const piece of draft.retyped) kept.add(piece);
    for (const { path } of conflictsOfIssues(result.issues)) {
      const piece = draft.placesOn(path).findLast((place) => place.replacement)?.replacement;
      if (piece !== undefined) kept.add(piece);
    }
    if (kept.size > sizeBefore) {
      json = draft.write(kept) ?? json;
      result = yield json;
    }
  }
  return { json, output: fitting(result, 'the state'), kept };
}

/** The largest pieces, as many as must go. */
function beyondLimit(draft: Draft, meant: Merged, pieces: readonly Piece[]): Set<Piece> {
  const excessWithout = (dropped: ReadonlySet<Piece>): number => {
    const kept = new Set([...meant.kept, ...pieces.filter((one) => !dropped.has(one))]);
    return Buffer.byteLength(draft.write(kept) ?? '') - STATE_BYTES_MAX;
  };
  const dropped = new Set<Piece>();
  const bytesOf = ({ name, stored }: Piece): number =>
    Buffer.byteLength(JSON.stringify(name)) + Buffer.byteLength(stored.json) + ':,'.length;
  const bytesMax = pieces.reduce((sum, one) => sum + bytesOf(one), Buffer.byteLength(meant.json));
  if (bytesMax <= STATE_BYTES_MAX) return dropped;
  let excess = excessWithout(dropped);
  if (excess <= 0) return dropped;
  const bySize = pieces.map((piece) => ({ piece, bytes: bytesOf(piece) })).sort((a, b) => b.bytes - a.bytes);
  for (const { piece, bytes } of bySize) {
    if (excess <= 0) break;
    dropped.add(piece);
    // The handler's value takes the place of any other piece, so that one might save nothing.
    excess = piece.type === 'unknown' || bytes < excess ? excess - bytes : excessWithout(dropped);
  }
  return excessWithout(dropped) <= 0 ? dropped : new Set(pieces);
}

function* withPieces(draft: Draft, meant: Merged, pieces: readonly Piece[]): Merge {
  const all = yield* attempt(draft, meant, pieces);
  const whole = mergedOf(all);
  if (whole !== undefined && isSameOutput(whole.output, meant.output)) return whole;

  const fields = new Set(pieces.filter(({ type }) => type === 'unknown'));
  const values = new Set(pieces.filter(({ type }) => type !== 'unknown'));
  // Without values, this repeats the first text, and so shows where the schema is random.
  const known = fields.size === 0 && whole ? all : yield* attempt(draft, meant, [...values]);
  const knownState = mergedOf(known);
  const outputs = { meant: snapshotOf(meant.output), known: snapshotOf((knownState ?? meant).output) };
  const conflictsIn = ({ result }: Attempt, ignoresKnown = false): Conflict[] => {
    if (result === undefined) return [];
    if (result.issues !== undefined) return conflictsOfIssues(result.issues);
    return conflictsOf(draft, { ...outputs, found: snapshotOf(result.value) }, ignoresKnown);
  };
  if (whole !== undefined && conflictsIn(all).length === 0) return whole;

  const badValues = known.result === undefined ? values : valuesToDrop(draft, conflictsIn(known), values);
  const badFields = fieldsToDrop(draft, knownState === undefined ? [] : conflictsIn(all, true), fields);
  const rest = pieces.filter((one) => !badValues.has(one) && !badFields.has(one));
  if (rest.length === 0 && all.result !== undefined) return meant;
  const last = yield* attempt(draft, meant, rest);
  const reduced = mergedOf(last);
  if (reduced !== undefined && conflictsIn(last).length === 0) return reduced;
  // The outage of something that the schema asks must fail the step, and not remove fields.
  if (last.result === undefined) yield meant.json;
  return badValues.size === 0 ? (knownState ?? meant) : meant;
}

function* attempt(draft: Draft, meant: Merged, pieces: readonly Piece[]): Merge<Attempt> {
  const kept = new Set([...meant.kept, ...pieces]);
  const json = draft.write(kept);
  if (json === undefined || Buffer.byteLength(json) > STATE_BYTES_MAX)
    return { json: '', kept, result: { issues: [{ message: "it can't be stored" }] } };
  try {
    return { json, kept, result: yield json };
  } catch {
    return { json, kept, result: undefined };
  }
}

function mergedOf({ json, kept, result }: Attempt): Merged | undefined {
  return result === undefined || result.issues !== undefined
    ? undefined
    : { json, kept, output: result.value };
}
