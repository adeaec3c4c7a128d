import { append, ElementPairs, equalFields, idOf, isAnother, sharedNames } from './element-pairs.ts';
import { partsOf, shapeOf } from './json-text.ts';
import { type Snapshot, snapshotOf } from './snapshot.ts';

/** A value of the schema's output, with the stored JSON that the schema made it from. */
export interface Origin {
  readonly read: Snapshot;
  /** Undefined: the schema has added the value, as it does with a default. */
  readonly stored: string | undefined;
  /** By the keys of `read.parts`. */
  readonly parts: ReadonlyMap<string, Origin>;
  readonly storedParts: ReadonlyMap<string, string>;
  /** The keys in `storedParts`, by the keys of `parts`. */
  readonly storedKeys: ReadonlyMap<string, string>;
}

const NONE: ReadonlyMap<string, never> = new Map<string, never>();

/** Says which stored value each part of a new state comes from. */
export class Origins {
  readonly root: Origin;
  readonly #byObject = new Map<unknown, Origin>();
  readonly #byId = new Map<string, Origin[]>();

  /** `read` is the schema's output for the JSON `stored`. */
  constructor(stored: string, read: Snapshot) {
    this.root = this.#link(read, stored.trim());
  }

  /** The origins of the parts of `given`, by their keys. `origin` is that of `given` itself. */
  ofParts(given: Snapshot, origin: Origin | undefined): Map<string, Origin | undefined> {
    const byKey = given.shape === 'object' && origin?.read.shape === 'object';
    const found = byKey ? this.#ofFields(given, origin) : this.#ofElements(given, origin);
    for (const [key, part] of given.parts) if (!found.get(key)) found.set(key, this.#ofMovedCopy(part));
    return found;
  }

  /** The origin of a value in the place of `former`. An object of the output keeps its own. */
  inPlaceOf(former: Origin | undefined, given: Snapshot): Origin | undefined {
    return former?.read.source === given.source ? former : (this.#byObject.get(given.source) ?? former);
  }

  #ofFields(given: Snapshot, origin: Origin): Map<string, Origin | undefined> {
    const found = new Map<string, Origin | undefined>();
    for (const [key, part] of given.parts) {
      const one = this.inPlaceOf(origin.parts.get(key), part);
      const isNew = one !== undefined && one.read.source !== part.source && isAnother(one.read, part);
      found.set(key, isNew ? undefined : one);
    }
    return found;
  }

  #ofElements(given: Snapshot, origin: Origin | undefined): Map<string, Origin | undefined> {
    const earlier = [...(origin?.parts.values() ?? [])];
    const later = [...given.parts.values()];
    const indexes = new Map(earlier.map((one, at) => [one, at]));
    const elements = new ElementPairs(
      earlier.map(({ read }) => read),
      later,
    );
    const same = later.map(({ source }) => this.#byObject.get(source));
    for (const [at, one] of same.entries()) if (one !== undefined) elements.pair(at, indexes.get(one));
    elements.pairByContent();
    if (given.shape === origin?.read.shape) elements.pairByPlace();
    return new Map(
      [...given.parts.keys()].map((key, at) => [key, same[at] ?? earlier[elements.pairs.get(at) ?? -1]]),
    );
  }

  /** Finds the original of a copy that went to another list. Two lists can use the same ids. */
  #ofMovedCopy(given: Snapshot): Origin | undefined {
    const originals = (this.#byId.get(idOf(given) ?? '') ?? []).filter(({ read }) => {
      if (![...read.parts.keys()].every((key) => given.parts.has(key))) return false;
      return equalFields(read, given).length >= Math.max(2, read.parts.size - 1);
    });
    return originals.length === 1 ? originals[0] : undefined;
  }

  #link(read: Snapshot, stored: string | undefined): Origin {
    if (read.shape === 'leaf') return { read, stored, parts: NONE, storedParts: NONE, storedKeys: NONE };
    const storedParts = stored === undefined ? NONE : partsOf(stored);
    const storedKeys = stored === undefined ? NONE : storedKeysOf(read, stored, storedParts);
    const parts = new Map<string, Origin>();
    for (const [key, part] of read.parts) {
      const storedKey = storedKeys.get(key);
      parts.set(key, this.#link(part, storedKey === undefined ? undefined : storedParts.get(storedKey)));
    }
    const origin = { read, stored, parts, storedParts, storedKeys };
    if (!this.#byObject.has(read.source)) this.#byObject.set(read.source, origin);
    const id = idOf(read);
    if (id !== undefined) append(this.#byId, id, origin);
    return origin;
  }
}

/** Most schemas leave each element in its place. Some sort or filter, or turn a list into a Map. */
function storedKeysOf(
  read: Snapshot,
  stored: string,
  storedParts: ReadonlyMap<string, string>,
): ReadonlyMap<string, string> {
  const [keys, storedKeys] = [[...read.parts.keys()], [...storedParts.keys()]];
  const inPlace = new Map(keys.map((key) => [key, key]));
  const hasSameShape = read.shape === shapeOf(stored);
  if (hasSameShape && read.shape === 'object') return inPlace;
  const canBeInPlace = hasSameShape && keys.length === storedKeys.length;
  if (canBeInPlace && keys.length <= 1) return inPlace;
  if (canBeInPlace && hasStoredValues(read, JSON.parse(stored))) return inPlace;

  const earlier = [...storedParts.values()].map((json) => snapshotOf(JSON.parse(json)));
  const later = [...read.parts.values()];
  const elements = new ElementPairs(earlier, later);
  elements.pairByContent();
  const pairs = [...elements.pairs];
  // With a transformation, some elements can equal their stored neighbours by chance.
  const hasMoved = ([to, from]: [number, number]): boolean => {
    if (from === to) return false;
    const namesWith = (at: number): number => sharedNames(earlier[at] as Snapshot, later[to] as Snapshot);
    return namesWith(from) > namesWith(to);
  };
  if (canBeInPlace && pairs.length < later.length && !pairs.some(hasMoved)) return inPlace;
  return new Map(pairs.map(([to, from]) => [keys[to] as string, storedKeys[from] as string]));
}

/** True if each leaf of `read` is stored in the same place. */
function hasStoredValues(read: Snapshot, stored: unknown): boolean {
  if (read.shape === 'leaf') return read.source === stored;
  if (typeof stored !== 'object' || stored === null) return false;
  for (const [key, part] of read.parts) if (!hasStoredValues(part, Reflect.get(stored, key))) return false;
  return true;
}
