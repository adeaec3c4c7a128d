import { SeriatimError } from '../../contracts/error.ts';
import { contentOf, isSame, type JsonTree, placesBy } from './json-tree.ts';
import { align, type Places, uniqueValuesOf, valueKey } from './list-alignment.ts';
import type { Origins, Reading } from './origins.ts';

/** A part of the new state that is at the place of no read one. */
interface Arrival {
  readonly now: JsonTree;
  /** The read object in which it has a new key. */
  readonly newIn?: JsonTree | undefined;
}

/**
 * Finds the parts of a read state again in the new state. A record is recognised as the very same
 * object, by its `id`, by its place, or by its values. The constructor throws INVALID_MESSAGE if a
 * record hides a stored field, and it can't tell what has become of that record.
 */
export class Matches {
  readonly #origins: Origins;
  readonly #root: JsonTree;
  /** The read part for each new one. */
  readonly #matches = new Map<JsonTree, JsonTree>();
  /** The other way round. */
  readonly #successors = new Map<JsonTree, JsonTree>();
  readonly #opened = new Set<JsonTree>();
  readonly #bySource = new Map<object, JsonTree | undefined>();
  /** The handler's objects that are in the new state. */
  readonly #given = new Set<object | undefined>();
  readonly #arrivals: Arrival[] = [];
  /** New parts that matter only if a record has left its place. Null: nothing is put off. */
  #postponed: JsonTree[] | null = [];

  /** The last reading is the one that `now` follows. A handler can still use objects of the others. */
  constructor(origins: Origins, readings: readonly Reading[], now: JsonTree) {
    this.#origins = origins;
    this.#root = (readings.at(-1) as Reading).read;
    if (now.source !== undefined) this.#indexSources(readings, now);
    // A group has only one state, so another `id` does not make it a new record.
    const isWrapped = this.#given.has(this.#root.source);
    const read = this.#sameObject(now) ?? (isWrapped ? undefined : this.#root);
    if (read === undefined) this.#arrivals.push({ now });
    else this.#match(now, read);
    const hasLeft = origins.hiding().some((record) => !this.#isIntact(record));
    if (hasLeft || this.#postponed === null) this.#findMoved();
  }

  readOf(now: JsonTree): JsonTree | undefined {
    return this.#matches.get(now);
  }

  /** False if none of its parts has a match. */
  isOpened(now: JsonTree): boolean {
    return this.#opened.has(now);
  }

  #indexSources(readings: readonly Reading[], now: JsonTree): void {
    this.#postponed = null;
    for (const { source } of containersOf(now)) if (source !== undefined) this.#given.add(source);
    for (const { read } of readings) {
      const seen = new Set<object>();
      for (const part of containersOf(read)) {
        if (part.source === undefined) continue;
        // A schema can put one object, such as its fallback, in several places.
        this.#bySource.set(part.source, seen.has(part.source) ? undefined : part);
        seen.add(part.source);
      }
    }
  }

  #sameObject({ source }: JsonTree): JsonTree | undefined {
    return source && this.#bySource.get(source);
  }

  #isGiven(read: JsonTree): boolean {
    return this.#given.has(read.source) && this.#sameObject(read) === read;
  }

  #isIntact(read: JsonTree): boolean {
    const now = this.#successors.get(read);
    return (
      now !== undefined && (this.#arrivals.length + (this.#postponed?.length ?? 0) === 0 || isSame(read, now))
    );
  }

  #match(now: JsonTree, read: JsonTree): void {
    this.#matches.set(now, read);
    this.#successors.set(read, now);
    if (now.shape === 'leaf') return;
    const isAsStored = (this.#origins.storedOf(read) ?? read).json === read.json;
    if (!isAsStored || this.#postponed === null) this.#open(now, read);
    else if (now.json !== read.json) this.#postponed.push(now);
  }

  #open(now: JsonTree, read: JsonTree | undefined): void {
    this.#opened.add(now);
    if (now.shape === 'object' && read?.shape === 'object') this.#matchFields(now, read);
    else if (now.shape === 'array' && read?.shape === 'array') this.#matchElements(now, read);
    else for (const part of now.parts.values()) this.#arrive(part);
  }

  #arrive(now: JsonTree, newIn?: JsonTree): void {
    const read = this.#sameObject(now);
    if (read !== undefined) this.#match(now, read);
    else if (now.shape !== 'leaf') this.#arrivals.push({ now, newIn });
  }

  #matchFields(nowObject: JsonTree, readObject: JsonTree): void {
    for (const [key, now] of nowObject.parts) {
      const read = readObject.parts.get(key);
      const isOther =
        read !== undefined && (hasOtherId(read, now) || (read.shape === 'leaf') !== (now.shape === 'leaf'));
      if (read === undefined || isOther || this.#sameObject(now)) {
        this.#arrive(now, read === undefined ? readObject : undefined);
        continue;
      }
      // The old object is somewhere else now. This one is a changed copy of it, or a stranger.
      const isDisplaced = read.shape === 'object' && this.#isGiven(read) && idOf(read) === undefined;
      if (isDisplaced && !isSame(read, now)) this.#doubt(read);
      this.#match(now, read);
    }
  }

  #matchElements(nowList: JsonTree, readList: JsonTree): void {
    const [now, read] = [[...nowList.parts.values()], [...readList.parts.values()]];
    const readPlaces = new Map(read.map((part, at) => [part, at]));
    const [nowIds, readIds] = [placesBy(now, idOf), placesBy(read, idOf)];
    const placeOfId = (part: JsonTree, ids: typeof nowIds): number | undefined => {
      const places = ids.get(idOf(part) ?? '');
      return places?.length === 1 ? places[0] : undefined;
    };
    const hasId = (part: JsonTree): boolean =>
      idOf(part) !== undefined &&
      [nowIds, readIds].every((ids) => (ids.get(idOf(part) ?? '')?.length ?? 0) < 2);
    const known: Places = now.map((part) => {
      const own = this.#sameObject(part);
      if (own !== undefined) return readPlaces.get(own);
      return hasId(part) ? placeOfId(part, readIds) : undefined;
    });
    const lists = {
      read: read.map((part) => (this.#isGiven(part) || hasId(part) ? undefined : part)),
      now: now.map((part) => (this.#sameObject(part) || hasId(part) ? undefined : part)),
    };
    const { places, doubtful } = align(lists, known);
    for (const place of doubtful) this.#doubt(read[place] as JsonTree);
    for (const [at, part] of now.entries()) {
      const own = read[places[at] ?? -1];
      if (own === undefined || (known[at] === undefined && hasOtherId(own, part))) this.#arrive(part);
      else this.#match(part, own);
      // A number that the type has computed might be new input at another place.
      const hasShifted = own !== undefined && known[at] === undefined && places[at] !== at;
      if (hasShifted && this.#origins.hiddenIn(own)?.hasNumber) this.#doubt(own);
    }
    this.#checkRemovedTwins(lists.read, new Set(places));
  }

  /** If one of several equal elements is gone, nothing says which. */
  #checkRemovedTwins(read: readonly (JsonTree | undefined)[], kept: ReadonlySet<number | undefined>): void {
    if (read.every((part, at) => part === undefined || kept.has(at))) return;
    for (const places of placesBy(read, (part) => part && contentOf(part)).values()) {
      const isSplit = places.some((at) => kept.has(at)) && places.some((at) => !kept.has(at));
      if (isSplit) this.#checkInterchangeable(places.map((at) => read[at] as JsonTree));
    }
  }

  #checkInterchangeable(records: readonly JsonTree[]): void {
    const forms = new Set(records.map((read) => contentOf(this.#origins.storedOf(read) ?? read)));
    if (forms.size > 1) for (const read of records) this.#doubt(read);
  }

  /** Looks for the records that have left their places among those that have arrived at new ones. */
  #findMoved(): void {
    const postponed = this.#postponed ?? [];
    this.#postponed = null;
    for (const now of postponed) this.#open(now, this.#matches.get(now));
    if (this.#arrivals.length === 0) return;

    const records = containersOf(this.#root);
    const hiding = records.filter((read) => this.#origins.hiddenIn(read));
    const left = hiding.filter((read) => !this.#successors.has(read) && !this.#isGiven(read));
    const [byId, byContent] = [placesBy(left, idOf), placesBy(left, contentOf)];
    const replaced = new Map(
      hiding.flatMap((read) => (this.#mayBeReplaced(read) ? [[contentOf(read), read]] : [])),
    );
    const values = uniqueValuesOf(records);
    const parents = new Map(
      records.flatMap((parent) => Array.from(parent.parts, ([key, part]) => [part, { parent, key }])),
    );
    const strangers: Arrival[] = [];
    // A match can add further arrivals.
    for (const arrival of this.#arrivals) {
      const { now, newIn } = arrival;
      const sameId = byId.get(idOf(now) ?? '') ?? [];
      const places = sameId.length === 1 ? sameId : (byContent.get(contentOf(now)) ?? []);
      const read = left[places[0] ?? -1];
      if (read === undefined || !isSameKind(read, now)) {
        this.#doubt(replaced.get(contentOf(now)));
        strangers.push(arrival);
        this.#open(now, undefined);
        continue;
      }
      // The other candidates count only once, which keeps the work linear.
      this.#checkInterchangeable([read, ...places.splice(1).map((at) => left[at] as JsonTree)]);
      // An equal entry under a new key of a map is a renamed entry, or a stranger.
      const { parent, key = '' } = parents.get(read) ?? {};
      const isRenamed =
        newIn !== undefined && newIn === parent && !this.#successors.get(newIn)?.parts.has(key);
      if (isRenamed && idOf(read) === undefined) this.#doubt(read);
      this.#match(now, read);
    }
    // A stranger that has the name or number of a lost record might be a changed copy of it.
    for (const { now, newIn } of strangers) {
      for (const [name, { text }] of now.parts) {
        const read = records[values.get(valueKey(name, text))?.at ?? -1];
        if (read === undefined || this.#successors.has(read) || hasOtherId(read, now)) continue;
        if (isSameKind(read, now) && parents.get(read)?.parent !== newIn) this.#doubt(read);
      }
    }
  }

  /** True for a record that counts as changed only because another one is at its place. */
  #mayBeReplaced(read: JsonTree): boolean {
    const now = this.#successors.get(read);
    if (now === undefined || read.shape !== 'object' || idOf(read) !== undefined) return false;
    return !this.#isGiven(read) && !isSame(read, now);
  }

  #doubt(read: JsonTree | undefined): void {
    const hidden = read && this.#origins.hiddenIn(read);
    if (hidden === undefined) return;
    const problem = `the stored field ${hidden.path} would be lost: the state's type does not keep it, and it is unclear what has become of its record`;
    const remedy = 'give such records a field "id", run a worker that knows the field, or replace the state';
    throw new SeriatimError('INVALID_MESSAGE', `${problem}; ${remedy}`);
  }
}

function containersOf(tree: JsonTree, found: JsonTree[] = []): JsonTree[] {
  if (tree.shape !== 'leaf') found.push(tree);
  for (const part of tree.parts.values()) containersOf(part, found);
  return found;
}

function idOf({ shape, parts }: JsonTree): string | undefined {
  const text = shape === 'object' ? parts.get('id')?.text : undefined;
  return text === '' || text === 'null' || text === '""' ? undefined : text;
}

const hasOtherId = (read: JsonTree, now: JsonTree): boolean =>
  idOf(read) !== undefined && idOf(now) !== undefined && idOf(read) !== idOf(now);

/** Records of different kinds can share an id or a value, but hardly most of their fields. */
const isSameKind = (read: JsonTree, now: JsonTree): boolean =>
  read.parts.size === 0 ||
  2 * [...read.parts.keys()].filter((key) => now.parts.has(key)).length > read.parts.size;
