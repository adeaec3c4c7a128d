/**
 * Chooses the JSON of a new state: the handler's value, and as much of the untouched rest as the
 * schema allows. A schema can only be asked, so the choice is a search.
 */
import { Buffer } from 'node:buffer';
import { STATE_BYTES_MAX } from '@seriatim/protocol';
import { fitting } from '../json-value.ts';
import type { SchemaResult } from '../standard-schema.ts';
import type { Draft, Remnant } from './draft.ts';
import { shows } from './shows.ts';
import { snapshotOf } from './snapshot.ts';

/** The search ends after it has written this much JSON: 512 attempts for the largest state. */
const SEARCH_BYTES_MAX = 512 * STATE_BYTES_MAX;

/** A new state that fits the schema. */
export interface Merged {
  readonly json: string;
  readonly output: unknown;
  /** An untouched field that is lost, because the state would be too large or too hard to merge. */
  readonly lost?: string | undefined;
}

/** Yields each text that the schema must read, and gets the result or the schema's exception. */
export type Search<Result = Merged> = Generator<string, Result, SchemaResult<unknown>>;

/** A text that fits, with the remnants in it. */
interface Version extends Merged {
  readonly kept: ReadonlySet<Remnant>;
}

/**
 * `plain` is the JSON of the handler's value alone. `draft` is null if there is nothing to keep.
 * Throws INVALID_MESSAGE if the value does not fit.
 */
export function* merge(plain: SchemaResult<string>, draft: Draft | null): Search {
  if (draft === null) {
    const json = fitting(plain, 'the state');
    return { json, output: fitting(yield json, 'the state') };
  }
  const meant = yield* leastThatFits(plain, draft);
  const optional = draft.remnants.filter((one) => one.type !== 'whole' && !meant.kept.has(one));
  if (optional.length === 0) return meant;

  // Nearly always, the first attempt keeps everything. Otherwise the search halves each bad set.
  const queue = [optional];
  let best = meant;
  let lost: string | undefined;
  let bytesLeft = SEARCH_BYTES_MAX;
  for (const remnants of queue) {
    if (bytesLeft <= 0) return { ...best, lost: remnants[0]?.name };
    const kept = new Set([...best.kept, ...remnants]);
    const json = draft.write(kept);
    if (json === undefined) return best;
    const bytes = Buffer.byteLength(json);
    bytesLeft -= bytes;
    const version = bytes > STATE_BYTES_MAX ? null : yield* attempt(draft, meant, json, kept);
    if (version !== null) best = version;
    else if (remnants.length > 1) queue.push(...halves(remnants));
    else if (bytes > STATE_BYTES_MAX) lost = remnants[0]?.name;
  }
  return { ...best, lost };
}

/**
 * The handler's value with as few remnants as it needs: none, unless it has untouched output that
 * is no valid input. A misfit in a part that the handler has changed is never forgiven.
 */
function* leastThatFits(plain: SchemaResult<string>, draft: Draft): Search<Version> {
  const kept = new Set<Remnant>();
  const converted = draft.remnants.filter(({ type }) => type === 'converted');
  let written = plain;
  for (;;) {
    const result = written.issues === undefined ? yield written.value : written;
    const issues = [...(result.issues ?? [])];
    const blamed = kept.size < converted.length ? converted : draft.replacementsFor(issues, kept);
    if (result.issues === undefined || blamed.length === 0) {
      const output = fitting(result, 'the state');
      return { json: fitting(written, 'the state'), output, kept };
    }
    for (const remnant of blamed) kept.add(remnant);
    const json = draft.write(kept);
    written = json === undefined ? plain : { value: json };
  }
}

/** Gives null if the text does not fit, or does not say what the handler has `meant`. */
function* attempt(
  draft: Draft,
  meant: Version,
  json: string,
  kept: ReadonlySet<Remnant>,
): Search<Version | null> {
  const result = yield* readPatiently(json, meant.json);
  if (result.issues !== undefined) return null;
  const version = { json, output: result.value, kept };
  if (shows(result.value, meant.output) && shows(meant.output, result.value)) return version;
  const outputs = { merged: snapshotOf(result.value), meant: snapshotOf(meant.output) };
  if (draft.readsAsMeant(kept, { ...outputs, meantAgain: outputs.meant })) return version;
  const meantAgain = snapshotOf(fitting(yield meant.json, 'the state'));
  return draft.readsAsMeant(kept, { ...outputs, meantAgain }) ? version : null;
}

/**
 * An exception counts against the text only if it comes twice, while the schema can read `good`.
 * Otherwise the outage of something that the schema asks would remove fields.
 */
function* readPatiently(json: string, good: string): Search<SchemaResult<unknown>> {
  try {
    return yield json;
  } catch {
    yield good;
  }
  try {
    return yield json;
  } catch {
    yield good;
    return { issues: [] };
  }
}

/** Fields with the same name stay together for as long as possible: they often fail together. */
function halves(remnants: readonly Remnant[]): Remnant[][] {
  const names = [...new Set(remnants.map(({ name }) => name))];
  if (names.length === 1)
    return [remnants.slice(0, remnants.length >> 1), remnants.slice(remnants.length >> 1)];
  const first = new Set(names.slice(0, names.length >> 1));
  return [remnants.filter(({ name }) => first.has(name)), remnants.filter(({ name }) => !first.has(name))];
}
