import type { SchemaIssue } from '../standard-schema.ts';
import { shapeOf } from './json-text.ts';
import type { Origin, Origins } from './origins.ts';
import { isUnchanged, type Snapshot } from './snapshot.ts';

/** A piece of the stored state that the step has not touched, and that the new state can keep. */
export interface Remnant {
  /**
   * - `unknown`: a field that the schema's output lacks.
   * - `value`: a value that the schema has changed, or a number that JavaScript writes differently.
   * - `converted`: a value to which the schema has given another type.
   * - `order`: the elements of an array that the schema has sorted or filtered.
   * - `whole`: an object or array. It is the last resort, because it leaves out the defaults.
   */
  readonly type: 'unknown' | 'value' | 'converted' | 'order' | 'whole';
  /** The name of the field that it is, or lies in. */
  readonly name: string;
  readonly json: string;
}

/** A value of the new state, with the remnants that can replace it or go into it. */
interface Place {
  readonly given: Snapshot;
  readonly origin: Origin | undefined;
  readonly isUntouched: boolean;
  readonly parts: ReadonlyMap<string, Place>;
  readonly replacement: Remnant | undefined;
  readonly order: Remnant | undefined;
  readonly unknown: readonly Remnant[];
}

/** What a schema makes of three texts. See {@link Draft.readsAsMeant}. */
interface Outputs {
  /** Of the text with the remnants. */
  readonly merged: Snapshot | undefined;
  /** Of the text without them, before and after that. They differ where the schema is random. */
  readonly meant: Snapshot | undefined;
  readonly meantAgain: Snapshot | undefined;
}

/** The value that a handler has passed to `set`, compared with the state that the step has read. */
export class Draft {
  readonly remnants: Remnant[] = [];
  readonly #origins: Origins;
  readonly #wasRead: boolean;
  readonly #root: Place;

  /** A handler that has not read the state means each value that it gives. */
  constructor(given: Snapshot, origins: Origins, wasRead: boolean) {
    this.#origins = origins;
    this.#wasRead = wasRead;
    this.#root = this.#placeOf(given, origins.inPlaceOf(origins.root, given), '');
  }

  /** The JSON of the new state with these remnants. Undefined: JSON can't represent the rest. */
  write(kept: ReadonlySet<Remnant>): string | undefined {
    return write(this.#root, kept);
  }

  /** For each issue, the smallest untouched value around it that is not kept yet. */
  replacementsFor(issues: readonly SchemaIssue[], kept: ReadonlySet<Remnant>): Remnant[] {
    return issues.flatMap(({ path = [] }) => {
      const places: (Place | undefined)[] = [this.#root];
      for (const step of path)
        places.push(places.at(-1)?.parts.get(String(typeof step === 'object' ? step.key : step)));
      return places.map((place) => place?.replacement).findLast((one) => one && !kept.has(one)) ?? [];
    });
  }

  /**
   * True if the remnants change nothing that the handler has said. They can: an old field might
   * select another variant of a union, or make the schema convert an amount a second time.
   */
  readsAsMeant(kept: ReadonlySet<Remnant>, outputs: Outputs): boolean {
    return readsAsMeant(this.#root, kept, outputs);
  }

  #placeOf(given: Snapshot, origin: Origin | undefined, name: string): Place {
    const parts = new Map<string, Place>();
    if (given.parts.size > 0) {
      const origins = this.#origins.ofParts(given, origin);
      for (const [key, part] of given.parts)
        parts.set(key, this.#placeOf(part, origins.get(key), given.shape === 'array' ? name : key));
    }
    const isUntouched = this.#wasRead && origin !== undefined && isUnchanged(origin.read, given);
    const json = isUntouched ? origin.stored : undefined;
    let replacement: Remnant | undefined;
    let order: Remnant | undefined;
    if (json !== undefined && (json !== given.content || !given.isWritable)) {
      replacement = this.#remnant(replacementType(given, json), name, json);
      if (replacement.type === 'whole' && given.shape === 'array' && isRearranged(origin as Origin))
        order = this.#remnant('order', name, json);
    }
    const unknown = unknownFields(given, origin).map(([key, part]) => this.#remnant('unknown', key, part));
    return { given, origin, isUntouched, parts, replacement, order, unknown };
  }

  #remnant(type: Remnant['type'], name: string, json: string): Remnant {
    const remnant = { type, name, json };
    this.remnants.push(remnant);
    return remnant;
  }
}

function replacementType(given: Snapshot, stored: string): Remnant['type'] {
  if (!given.isWritable || given.shape !== shapeOf(stored)) return 'converted';
  if (given.shape !== 'leaf') return 'whole';
  return typeof JSON.parse(given.content) === typeof JSON.parse(stored) ? 'value' : 'converted';
}

function isRearranged({ parts, storedParts, storedKeys }: Origin): boolean {
  return parts.size !== storedParts.size || [...parts.keys()].some((key) => storedKeys.get(key) !== key);
}

/** A handler removes an unknown field by giving it as `undefined`. */
function unknownFields(given: Snapshot, origin: Origin | undefined): [string, string][] {
  if (given.shape !== 'object' || origin?.read.shape !== 'object') return [];
  const { read, stored = '', storedParts } = origin;
  if (shapeOf(stored) !== 'object') return [];
  return [...storedParts].filter(([key]) => {
    if (read.parts.has(key) || given.parts.has(key)) return false;
    return !given.omitted.includes(key) || read.omitted.includes(key);
  });
}

function write(place: Place, kept: ReadonlySet<Remnant>): string | undefined {
  const { given, parts, replacement, order, unknown } = place;
  if (replacement !== undefined && kept.has(replacement)) return replacement.json;
  if (!given.isWritable) return undefined;
  if (given.shape === 'leaf') return given.content;
  const texts = new Map<string, string>();
  for (const [key, part] of parts) {
    const json = write(part, kept);
    if (json === undefined) return undefined;
    texts.set(key, json);
  }
  if (order !== undefined && kept.has(order)) return `[${inStoredOrder(texts, place.origin as Origin)}]`;
  if (given.shape === 'array') return `[${[...texts.values()]}]`;
  for (const one of unknown) if (kept.has(one)) texts.set(one.name, one.json);
  return `{${Array.from(texts, ([key, json]) => `${JSON.stringify(key)}:${json}`)}}`;
}

function inStoredOrder(texts: ReadonlyMap<string, string>, { storedParts, storedKeys }: Origin): string[] {
  const elements = new Map(storedParts);
  for (const [key, storedKey] of storedKeys) elements.set(storedKey, texts.get(key) as string);
  return [...elements.values()];
}

function readsAsMeant(place: Place | undefined, kept: ReadonlySet<Remnant>, outputs: Outputs): boolean {
  const { merged, meant, meantAgain } = outputs;
  if (merged?.content === meant?.content) return true;
  if (place?.isUntouched && merged?.content === place.given.content) return true;
  const isReplaced = [place?.replacement, place?.order].some((one) => one !== undefined && kept.has(one));
  if (!isReplaced && merged !== undefined && meant !== undefined && differsOnlyInParts(merged, meant)) {
    return [...new Set([...merged.parts.keys(), ...meant.parts.keys()])].every((key) =>
      readsAsMeant(place?.parts.get(key), kept, {
        merged: merged.parts.get(key),
        meant: meant.parts.get(key),
        meantAgain: meantAgain?.parts.get(key),
      }),
    );
  }
  if (meant?.content !== meantAgain?.content) return true;
  // The schema ignores the given value, and computes its own from other fields.
  return place?.isUntouched === true && !isReplaced && meant?.content !== place.given.content;
}

const differsOnlyInParts = (a: Snapshot, b: Snapshot): boolean =>
  a.shape !== 'leaf' && a.shape === b.shape && a.getters === b.getters;
