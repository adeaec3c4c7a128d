import { containersOf, contentOf, hasOtherId, idOf, isSame, type JsonTree, placesBy } from './json-tree.ts';
import { hasSameTexts, sharedValues, uniqueValuesOf, valueKey } from './list-alignment.ts';
import type { Origins } from './origins.ts';
import type { SameObjects } from './same-objects.ts';

/** A part of the new state that is at the place of no read one. */
export interface Arrival {
  readonly now: JsonTree;
  /** The read object in which it has a new key, or the read list in which it is a new element. */
  readonly newIn?: JsonTree | undefined;
  /** It lies in a new record of a stored one's kind, so equal values are no sign of a move. */
  readonly isInNewRecord?: boolean;
}

interface Place {
  readonly parent: JsonTree;
  readonly key: string;
}

/** So many records, or kinds of them, are compared with each arrival. */
const COMPARED_MAX = 32;

/**
 * The records that hide a stored field, and have left their places. Such a record has moved if an
 * arrival has its id or all its values, and is removed if no arrival resembles it. In between, the
 * methods throw INVALID_MESSAGE.
 */
export class Departures {
  readonly #origins: Origins;
  readonly #successors: ReadonlyMap<JsonTree, JsonTree>;
  readonly #root: JsonTree;
  #records: JsonTree[] | undefined;
  readonly #departed: JsonTree[];
  readonly #byId: Map<string, number[]>;
  readonly #byContent: Map<string, number[]>;
  readonly #kinds: JsonTree[];
  /** Records without an id that count as changed, but might have been replaced. */
  readonly #replaceable: JsonTree[];
  /** Those of them that hide something, by their content. */
  readonly #changed = new Map<string, JsonTree>();
  #places: Map<JsonTree, Place> | undefined;
  #values: ReturnType<typeof uniqueValuesOf> | undefined;

  /** `successors` has the new part for each read one, and grows. */
  constructor(
    root: JsonTree,
    intact: ReadonlySet<JsonTree | undefined>,
    origins: Origins,
    objects: SameObjects,
    successors: ReadonlyMap<JsonTree, JsonTree>,
  ) {
    this.#origins = origins;
    this.#successors = successors;
    this.#root = root;
    const open = (read: JsonTree): JsonTree[] =>
      read.shape === 'leaf' || intact.has(read) || !origins.differs(read)
        ? []
        : [read, ...[...origins.open(read).values()].flatMap(open)];
    const hiding = open(root).filter((read) => read !== root && !objects.isGiven(read));
    this.#departed = hiding.filter((read) => !successors.has(read) && origins.hiddenIn(read));
    this.#byId = placesBy(this.#departed, idOf);
    this.#byContent = placesBy(this.#departed, contentOf);
    const inner = hiding.filter(({ shape }) => shape === 'object');
    const kinds = new Map(inner.map((read) => [`${[...read.parts.keys()]}`, read]));
    this.#kinds = [...kinds.values()].slice(0, COMPARED_MAX);
    this.#replaceable = [...successors]
      .filter(
        ([read, now]) =>
          read.shape === 'object' && read !== root && !objects.isGiven(read) && !isSame(read, now),
      )
      .flatMap(([read]) => (idOf(read) === undefined ? read : []));
    for (const read of this.#replaceable)
      if (origins.hiddenIn(read)) this.#changed.set(contentOf(read), read);
  }

  /** The record that has moved there. */
  find({ now, newIn, isInNewRecord }: Arrival): JsonTree | undefined {
    const [withId, ...others] = this.#byId.get(idOf(now) ?? '')?.slice(0, 2) ?? [];
    const identified = others.length === 0 ? this.#departed[withId ?? -1] : undefined;
    if (identified !== undefined && isSameKind(identified, now)) return identified;
    if (isInNewRecord) return undefined;

    const changed = this.#changed.get(contentOf(now));
    if (changed && !this.#isInListWith(changed, newIn)) this.#origins.refuseLoss(changed);
    const places = this.#byContent.get(contentOf(now)) ?? [];
    const read = this.#departed[places[0] ?? -1];
    if (read === undefined) return undefined;
    // The other candidates count only once, which keeps the work linear.
    this.#origins.checkInterchangeable([
      read,
      ...places.splice(1).map((at) => this.#departed[at] as JsonTree),
    ]);
    // An equal entry under a new key of a map is a renamed entry, or a stranger.
    const { parent, key } = this.#placeOf(read);
    if (newIn?.shape === 'object' && newIn === parent && !this.#successors.get(newIn)?.parts.has(key))
      this.#origins.refuseLoss(read);
    return read;
  }

  hasKindOf(now: JsonTree): boolean {
    return now.shape === 'object' && this.#kinds.some((read) => isSameKind(read, now));
  }

  /** After all matches. A stranger that resembles a lost record might be a changed copy of it. */
  checkStranger({ now, newIn, isInNewRecord }: Arrival): void {
    if (isInNewRecord || now.shape !== 'object' || this.#departed.length === 0) return;
    this.#records ??= containersOf(this.#root);
    this.#values ??= uniqueValuesOf(this.#records);
    const [records, values] = [this.#records, this.#values];
    const namesakes = Array.from(
      now.parts,
      ([name, { text }]) => records[values.get(valueKey(name, text))?.at ?? -1],
    );
    for (const read of [...namesakes, ...this.#departed.slice(0, COMPARED_MAX)]) {
      if (read === undefined || read === this.#root || this.#successors.has(read) || hasOtherId(read, now))
        continue;
      if (!isSameKind(read, now)) continue;
      // Removing and adding is ordinary within one list or map. Between two, it is mostly a move.
      const isBeside = this.#placeOf(read).parent === newIn;
      if (isBeside ? resembles(read, now, values) : sharedValues(read, now) > 0)
        this.#origins.refuseLoss(read);
    }
  }

  /** After all matches. A record that has become equal to another one might be that one. */
  checkChanged(): void {
    for (const read of this.#replaceable) {
      const now = this.#successors.get(read) as JsonTree;
      const departed = this.#departed[this.#byContent.get(contentOf(now))?.[0] ?? -1];
      // Two counters can easily take each other's numbers.
      const other = departed ?? (hasSameTexts(read, now) ? undefined : this.#changed.get(contentOf(now)));
      if (other === undefined || this.#isInListWith(read, this.#placeOf(other).parent)) continue;
      this.#origins.refuseLoss(other);
    }
  }

  /** Within one list, the alignment has decided. */
  #isInListWith(read: JsonTree, parent: JsonTree | undefined): boolean {
    return parent?.shape === 'array' && this.#placeOf(read).parent === parent;
  }

  #placeOf(read: JsonTree): Place {
    this.#places ??= new Map(
      containersOf(this.#root).flatMap((parent) =>
        Array.from(parent.parts, ([key, part]) => [part, { parent, key }]),
      ),
    );
    return this.#places.get(read) ?? { parent: this.#root, key: '' };
  }
}

/** Texts that only `read` had decide. Without any, a number that only it had, or most of its values. */
function resembles(read: JsonTree, now: JsonTree, unique: ReturnType<typeof uniqueValuesOf>): boolean {
  const fields = Array.from(read.parts, ([name, part]) => ({
    isShared: isSame(part, now.parts.get(name) ?? now),
    value: unique.get(valueKey(name, part.text)),
  }));
  const names = fields.filter(({ value }) => value?.isText);
  if (names.length > 0) return names.some(({ isShared }) => isShared);
  const shared = fields.filter(({ isShared }) => isShared);
  return 2 * shared.length > fields.length || shared.some(({ value }) => value !== undefined);
}

/** Records of different kinds can share an id or a value, but hardly most of their fields. */
const isSameKind = (read: JsonTree, now: JsonTree): boolean =>
  2 * [...now.parts.keys()].filter((key) => read.parts.has(key)).length > read.parts.size;
