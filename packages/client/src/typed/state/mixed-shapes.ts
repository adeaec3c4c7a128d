import { readValue } from '../json-value.ts';
import type { SchemaResult, StandardSchema } from '../standard-schema.ts';
import type { Draft, Piece, Place } from './draft.ts';
import type { Merged } from './merge.ts';
import { isSameOutput } from './shows.ts';
import { DEPTH_MAX } from './snapshot.ts';
import type { StoredJson } from './stored-json.ts';

/** One state can hide a conversion, for example if its old field is 0. */
const TRIALS_PER_FIELD_MAX = 4;
const TRIALS_PER_STEP_MAX = 8;
const FIELDS_MAX = 256;

/** A kept piece, and the handler's JSON in its place. Undefined: the handler gave no such field. */
interface Suspect {
  readonly piece: Piece;
  readonly given: string | undefined;
}

/**
 * Finds the first state of a consumer in which `set` has kept a piece of an old shape.
 *
 * A converted field looks like an unknown field beside a default, and a converted version looks
 * like a trimmed text. Only a trial tells them apart: without a piece of an old shape, the schema
 * reads the stored state differently.
 */
export class MixedShapes {
  readonly #trials = new Map<string, number>();
  #hasFound = false;
  #isAsynchronous = false;

  /**
   * Ends the trials. Such a schema may ask other systems, and if it throws for a made-up state,
   * Zod leaves a rejection unhandled, which ends the process.
   */
  noteAsynchronousSchema(): void {
    this.#isAsynchronous = true;
  }

  /** Gives the name of such a piece, at most once. */
  find(schema: StandardSchema, draft: Draft, merged: Merged): string | undefined {
    const stored = draft.root.origin?.stored;
    if (this.#hasFound || stored === undefined || merged.meant === undefined) return undefined;
    const suspects = suspectsOf(draft, merged, merged.meant);
    const found = this.#isAsynchronous ? suspects.find(isVersion) : this.#byTrial(schema, stored, suspects);
    this.#hasFound = found !== undefined;
    return found?.piece.name;
  }

  #byTrial(schema: StandardSchema, stored: StoredJson, suspects: readonly Suspect[]): Suspect | undefined {
    let trialsLeft = TRIALS_PER_STEP_MAX;
    for (const suspect of suspects) {
      if (trialsLeft === 0 || this.#trials.size >= FIELDS_MAX) break;
      const { name } = suspect.piece;
      const trials = this.#trials.get(name) ?? 0;
      if (trials >= TRIALS_PER_FIELD_MAX) continue;
      this.#trials.set(name, trials + 1);
      trialsLeft--;
      if (readsDifferently(schema, stored.json, without(suspect, stored))) return suspect;
    }
    return undefined;
  }
}

const isVersion = ({ piece, given }: Suspect): boolean => given !== undefined && /version$/i.test(piece.name);

function suspectsOf(draft: Draft, { kept }: Merged, meant: Merged): Suspect[] {
  const suspects: Suspect[] = [];
  const visit = ({ given, origin, parts, replacement, unknown }: Place, output: unknown): void => {
    if (replacement !== undefined && kept.has(replacement)) {
      // A value that the schema would convert a second time is no new shape.
      const isFinal = !meant.kept.has(replacement) && output === given.source;
      if (isFinal && given.text !== replacement.stored.text)
        suspects.push({ piece: replacement, given: given.text });
      return;
    }
    let hasAddedField = false;
    for (const [key, part] of parts) {
      hasAddedField ||= origin?.stored?.parts.has(key) === false && origin.parts.has(key);
      if (part.replacement !== undefined || part.parts.size > 0)
        visit(part, Object.getOwnPropertyDescriptor(output ?? {}, key)?.value);
    }
    if (hasAddedField)
      for (const piece of unknown) if (kept.has(piece)) suspects.push({ piece, given: undefined });
  };
  visit(draft.root, meant.output);
  return suspects;
}

function without(suspect: Suspect, { json, shape, parts }: StoredJson, depthLeft = DEPTH_MAX): string {
  if (shape === 'leaf' || depthLeft === 0) return json;
  const texts = [...parts].flatMap(([key, part]) => {
    const text = part === suspect.piece.stored ? suspect.given : without(suspect, part, depthLeft - 1);
    if (text === undefined) return [];
    return shape === 'array' ? text : `${JSON.stringify(key)}:${text}`;
  });
  return shape === 'array' ? `[${texts}]` : `{${texts}}`;
}

/** It reads `stored` twice, because a schema's output can depend on the time or on chance. */
function readsDifferently(schema: StandardSchema, stored: string, changed: string): boolean {
  const before = readAtOnce(schema, stored);
  const trial = readAtOnce(schema, changed);
  const after = readAtOnce(schema, stored);
  if (before.issues !== undefined || after.issues !== undefined) return false;
  if (trial.issues !== undefined) return true;
  try {
    return isSameOutput(before.value, after.value) && !isSameOutput(before.value, trial.value);
  } catch {
    return false;
  }
}

/** An exception or a promise counts as a misfit. */
function readAtOnce(schema: StandardSchema, json: string): SchemaResult<unknown> {
  try {
    const result = readValue(schema, json);
    if (!('then' in result)) return result;
    Promise.resolve(result).catch(() => {});
    return { issues: [] };
  } catch {
    return { issues: [] };
  }
}
