import { Draft } from './draft.ts';
import { containersOf, Matcher } from './matcher.ts';
import { type Origin, originOf } from './origins.ts';
import { shows } from './shows.ts';
import { type Snapshot, snapshotOf } from './snapshot.ts';
import { hasRewrittenNumber, parseStored, type StoredJson } from './stored-json.ts';

/**
 * The states that one step has read, as they were before the handler could change them. From the
 * stored text to the new one, a state passes through these files:
 *
 * 1. `origins.ts` links the schema's output to the stored JSON.
 * 2. `matcher.ts` finds that output again in the value that the handler passes to `set`.
 * 3. `draft.ts` lists the stored pieces that the handler has not touched.
 * 4. `merge.ts` keeps those that don't change what the handler has said.
 */
export class StateReadings {
  /** Undefined in the common case: the output shows all that is stored, so `set` needs no merge. */
  #latest: { readonly json: string; readonly read: Snapshot; origin?: Origin } | undefined;
  readonly #byReference = new Map<unknown, Origin>();
  readonly #removed = new Set<StoredJson>();

  /** `output` is the schema's for `json`. From now on, {@link draftOf} compares with it. */
  add(json: string, output: unknown): void {
    // The handler can still pass objects of the earlier state.
    const hasEarlier = this.#origin() !== undefined;
    // It parses the text again, because a schema can change the value that it gets.
    if (hasEarlier || hasRewrittenNumber(json) || !shows(output, JSON.parse(json)))
      this.#latest = { json, read: snapshotOf(output) };
  }

  /** Null: `state` can be stored as it is. */
  draftOf(state: unknown, wasRead: boolean): Draft | null {
    const origin = this.#origin();
    if (origin === undefined) return null;
    const given = snapshotOf(state);
    return new Draft(given, new Matcher(origin, this.#byReference, given), wasRead, this.#removed);
  }

  #origin(): Origin | undefined {
    const latest = this.#latest;
    if (latest === undefined || latest.origin !== undefined) return latest?.origin;
    latest.origin = originOf(latest.read, parseStored(latest.json));
    const seen = new Set<unknown>();
    for (const origin of containersOf(latest.origin)) {
      const { source } = origin.read;
      // A schema can put one object, such as its fallback, in several places.
      if (seen.has(source)) this.#byReference.delete(source);
      else this.#byReference.set(source, origin);
      seen.add(source);
    }
    return latest.origin;
  }
}
