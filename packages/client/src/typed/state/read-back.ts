import { fitting } from '../json-value.ts';
import type { SchemaResult } from '../standard-schema.ts';
import { isSame, type JsonTree } from './json-tree.ts';
import { mergeState } from './merge.ts';
import type { Reading } from './origins.ts';
import { snapshotOf } from './snapshot.ts';

/** A new state that fits the schema. */
export interface Checked {
  readonly json: string;
  readonly output: unknown;
}

/** Yields each text that the schema must read, and gets the result. */
export type ReadBack = Generator<string, Checked, SchemaResult<unknown>>;

/** For a state that has nothing to keep. Throws INVALID_MESSAGE if it does not fit. */
export function* checkedAlone(plain: SchemaResult<string>): ReadBack {
  const json = fitting(plain, 'the state');
  return { json, output: fitting(yield json, 'the state') };
}

/** Runs the merge against a schema. `plain` is the JSON of the handler's value, and `now` its tree. */
export function* checkedMerge(
  plain: SchemaResult<string>,
  readings: readonly Reading[],
  now: JsonTree,
  keepsValues: boolean,
): ReadBack {
  // Only a Map or a Set can be excused, because the stored value might take its place.
  if (now.json !== undefined) fitting(plain, 'the state');
  const merge = mergeState(readings, now, keepsValues);
  const outputs = new Map<string, unknown>();
  const read = readings.at(-1)?.read;
  let bare: JsonTree | undefined;
  /** What is wrong with the handler's own value is a better reason than a failed merge. */
  let misfit: SchemaResult<unknown> = plain;
  let next = merge.next();
  while (next.done !== true) {
    const { isBare } = next.value;
    const json = next.value.json();
    const result = yield json;
    if (isBare && (misfit.issues === undefined || result.issues === undefined)) misfit = result;
    let count = Infinity;
    if (result.issues === undefined) {
      outputs.set(json, result.value);
      const found = snapshotOf(result.value);
      if (isBare) bare = found;
      count = differences({ found, now, bare: bare ?? found, read });
    }
    try {
      next = merge.next(count);
    } catch (error) {
      fitting(misfit, 'the state');
      throw error;
    }
  }
  const json = next.value;
  if (json === undefined)
    return fitting({ issues: plain.issues ?? [{ message: 'it has too many parts' }] }, 'the state');
  return outputs.has(json) ? { json, output: outputs.get(json) } : yield* checkedAlone({ value: json });
}

/** One place in the schema's outputs for a candidate, the bare value and the stored state. */
type Place = Readonly<Record<'found' | 'now' | 'bare' | 'read', JsonTree | undefined>>;

/**
 * Counts the values that differ from the handler's. Infinity: a stored piece is the cause, because
 * the bare value reads as it is given there, or because the piece brings the old value back.
 */
function differences({ found, now, bare, read }: Place): number {
  if (isEqual(found, now)) return 0;
  if (found === undefined || now === undefined || found.shape !== now.shape || now.shape === 'leaf') {
    const bringsBack = isEqual(found, read) && !isEqual(found, bare);
    return bringsBack || isEqual(bare, now) ? Infinity : 1;
  }
  let count = 0;
  for (const key of new Set([...found.parts.keys(), ...now.parts.keys()])) {
    const [inFound, inNow, inBare, inRead] = [found, now, bare, read].map((tree) => tree?.parts.get(key));
    count += differences({ found: inFound, now: inNow, bare: inBare, read: inRead });
  }
  return count;
}

const isEqual = (a: JsonTree | undefined, b: JsonTree | undefined): boolean =>
  a === undefined || b === undefined ? a === b : isSame(a, b);
