import type { Match, Matcher } from './matcher.ts';
import { isRoundedNumber, type Origin, unknownFieldsOf } from './origins.ts';
import type { Snapshot } from './snapshot.ts';
import type { StoredJson } from './stored-json.ts';

/** A piece of the stored state that the step has not touched, and that the new state can keep. */
export interface Piece {
  /**
   * - `unknown`: a field that the schema's output lacks.
   * - `value`: a value that the schema has changed, or a number that JavaScript writes differently.
   * - `order`: the elements of an array that the schema has sorted or filtered.
   */
  readonly type: 'unknown' | 'value' | 'order';
  /** The name of the field that it is, or lies in. */
  readonly name: string;
  readonly stored: StoredJson;
}

/** A value of the new state, with the pieces that can replace it or go into it. */
export interface Place {
  readonly given: Snapshot;
  readonly origin: Origin | undefined;
  /** True if it equals the value that the step has read. */
  readonly isUntouched: boolean;
  /** True if it is, or lies in, an element that was matched only by its value. */
  readonly isByValue: boolean;
  readonly parts: ReadonlyMap<string, Place>;
  /** The stored value of an untouched place, unless its text is the same. */
  readonly replacement: Piece | undefined;
  readonly order: Piece | undefined;
  readonly unknown: readonly Piece[];
}

const NO_PARTS: ReadonlyMap<string, Place> = new Map();
/** A schema does not tell which field names the kind of a union. These are the usual ones. */
const KIND_FIELDS = ['type', 'kind'];

/** The value that a handler has passed to `set`, compared with the state that the step has read. */
export class Draft {
  readonly root: Place;
  /** What to keep. An object or array is not replaced as a whole, which would lose its defaults. */
  readonly pieces: Piece[] = [];
  /** The pieces whose output has another type, and so is hardly valid input. */
  readonly retyped: Piece[] = [];
  /** The names of fields that the schema hides, and that have no certain place in the new state. */
  readonly lost: Set<string> = new Set();
  /** The unknown fields inside objects that have changed their kind. */
  readonly inherited: Set<Piece> = new Set();
  /** The untouched instances of classes, with the pieces that replace them. */
  readonly instances: Map<Piece, unknown> = new Map();
  readonly #matcher: Matcher;
  readonly #wasRead: boolean;
  readonly #removed: Set<StoredJson>;

  /**
   * A handler that has not read the state means each value that it gives. `removed` has the fields
   * that earlier calls of `set` have removed, and gets those of this call.
   */
  constructor(given: Snapshot, matcher: Matcher, wasRead: boolean, removed: Set<StoredJson>) {
    this.#matcher = matcher;
    this.#wasRead = wasRead;
    this.#removed = removed;
    this.root = this.#placeOf(given, matcher.matchRoot(given), '', false);
    for (const name of matcher.lostFields()) this.lost.add(name);
  }

  /** The JSON of the new state with these pieces. Undefined: JSON can't represent the rest. */
  write(kept: ReadonlySet<Piece>): string | undefined {
    return write(this.root, kept);
  }

  /** The places along `path`, from the root, as far as they exist. */
  placesOn(path: readonly string[]): Place[] {
    const places = [this.root];
    for (const key of path) {
      const part = places.at(-1)?.parts.get(key);
      if (part === undefined) break;
      places.push(part);
    }
    return places;
  }

  #placeOf(given: Snapshot, match: Match | undefined, name: string, liesInByValue: boolean): Place {
    const origin = match?.origin;
    const isByValue = liesInByValue || match?.isByValue === true;
    const removes = origin !== undefined && this.#noteRemovals(given, origin);
    const firstPiece = this.pieces.length;
    const parts = this.#partsOf(given, origin, name, isByValue);
    const stored = origin?.stored;
    const isRemoved = removes || (stored !== undefined && this.#removed.has(stored));
    const isUntouched = this.#wasRead && !isRemoved && isAsRead(given, parts, origin);
    const unknown = this.#unknownIn(given, origin);
    if (this.pieces.length > firstPiece && changesKind(parts)) {
      for (const piece of this.pieces.slice(firstPiece))
        if (piece.type === 'unknown') this.inherited.add(piece);
    }
    let replacement: Piece | undefined;
    let order: Piece | undefined;
    if (isUntouched && stored !== undefined && (stored.json !== given.text || !given.isWritable)) {
      replacement = { type: 'value', name, stored };
      if (isRetyped(given, stored)) this.retyped.push(replacement);
      if (isRetyped(given, stored) || given.shape === 'leaf') this.pieces.push(replacement);
      else if (given.shape === 'array' && isRearranged(origin as Origin)) {
        order = { type: 'order', name, stored };
        this.pieces.push(order);
      }
      if (given.isInstance && given.isWritable) this.instances.set(replacement, given.source);
    }
    if (!isUntouched && given.shape === 'array' && (hidesElements(origin) || losesDigits(parts, origin)))
      this.lost.add(name);
    return { given, origin, isUntouched, isByValue, parts, replacement, order, unknown };
  }

  #partsOf(
    given: Snapshot,
    origin: Origin | undefined,
    name: string,
    isByValue: boolean,
  ): ReadonlyMap<string, Place> {
    if (given.parts.size === 0) return NO_PARTS;
    const matches = this.#matcher.matchParts(given, origin);
    const parts = new Map<string, Place>();
    for (const [key, part] of given.parts)
      parts.set(
        key,
        this.#placeOf(part, matches[parts.size], given.shape === 'array' ? name : key, isByValue),
      );
    return parts;
  }

  /** A handler removes a stored field by giving it as `undefined`, or overwrites an unknown one. */
  #noteRemovals(given: Snapshot, { read, stored }: Origin): boolean {
    if (given.shape !== 'object' || stored?.shape !== 'object') return false;
    let removes = false;
    for (const [key, field] of stored.parts) {
      const isOmitted = given.omitted.has(key) && !read.omitted.has(key);
      if (isOmitted || (given.parts.has(key) && !read.parts.has(key))) this.#removed.add(field);
      removes ||= this.#removed.has(field);
    }
    return removes;
  }

  #unknownIn(given: Snapshot, origin: Origin | undefined): Piece[] {
    if (given.shape !== 'object' || origin === undefined) return [];
    const fields = unknownFieldsOf(origin).filter(([, stored]) => !this.#removed.has(stored));
    const pieces = fields.map(([name, stored]): Piece => ({ type: 'unknown', name, stored }));
    for (const piece of pieces) this.pieces.push(piece);
    return pieces;
  }
}

function isAsRead(given: Snapshot, parts: ReadonlyMap<string, Place>, origin: Origin | undefined): boolean {
  if (origin === undefined) return false;
  const { read } = origin;
  if (read.shape !== given.shape || read.text !== given.text || read.parts.size !== parts.size) return false;
  // Another instance can differ in what a snapshot does not see.
  if (given.isInstance && given.source !== read.source) return false;
  for (const [key, part] of parts)
    if (!part.isUntouched || part.origin !== origin.parts.get(key)) return false;
  return true;
}

function isRetyped(given: Snapshot, stored: StoredJson): boolean {
  if (!given.isWritable || given.shape !== stored.shape) return true;
  return given.shape === 'leaf' && typeof JSON.parse(given.text) !== typeof JSON.parse(stored.json);
}

function isRearranged({ parts, stored }: Origin): boolean {
  if (parts.size !== stored?.parts.size) return true;
  return [...parts].some(([key, part]) => part.stored !== stored.parts.get(key));
}

/** True if a stored element has no known counterpart in the output: the schema filters, say. */
function hidesElements(origin: Origin | undefined): boolean {
  if (origin?.stored?.shape !== 'array') return false;
  const linked = [...origin.parts.values()].filter(({ stored }) => stored !== undefined);
  return linked.length < origin.stored.parts.size;
}

/** True if an element without a match reads like a stored number that is rounded, and has none. */
function losesDigits(parts: ReadonlyMap<string, Place>, origin: Origin | undefined): boolean {
  const rounded = [...(origin?.parts.values() ?? [])].filter(isRoundedNumber);
  if (rounded.length === 0) return false;
  const matched = new Set(Array.from(parts.values(), (part) => part.origin));
  const texts = new Set(rounded.filter((one) => !matched.has(one)).map(({ read }) => read.text));
  return [...parts.values()].some((part) => part.origin === undefined && texts.has(part.given.text));
}

function changesKind(parts: ReadonlyMap<string, Place>): boolean {
  return KIND_FIELDS.some((key) => {
    const part = parts.get(key);
    return part?.origin !== undefined && part.given.text !== part.origin.read.text;
  });
}

function write(place: Place, kept: ReadonlySet<Piece>): string | undefined {
  const { given, parts, replacement, order, unknown } = place;
  if (replacement !== undefined && kept.has(replacement)) return replacement.stored.json;
  if (!given.isWritable) return undefined;
  if (given.shape === 'leaf') return given.text;
  if (order !== undefined && kept.has(order)) {
    const places = new Map(Array.from(parts.values(), (part) => [part.origin?.stored, part]));
    const texts = Array.from(order.stored.parts.values(), (stored) => {
      const part = places.get(stored);
      return (part && write(part, kept)) ?? stored.json;
    });
    return `[${texts}]`;
  }
  const texts: string[] = [];
  for (const [key, part] of parts) {
    const json = write(part, kept);
    if (json === undefined) return undefined;
    texts.push(given.shape === 'array' ? json : `${JSON.stringify(key)}:${json}`);
  }
  for (const one of unknown) if (kept.has(one)) texts.push(`${JSON.stringify(one.name)}:${one.stored.json}`);
  return given.shape === 'array' ? `[${texts}]` : `{${texts}}`;
}
