import { type Arrival, Departures } from './departures.ts';
import { isStoredWithout } from './json-scan.ts';
import { hasOtherId, idOf, isSame, type JsonTree } from './json-tree.ts';
import { matchElements } from './list-matches.ts';
import type { Origins, Reading } from './origins.ts';
import { SameObjects } from './same-objects.ts';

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
  readonly #isQuick: boolean;
  /** Read parts that the step has not changed, and that lack only stored fields. */
  readonly #intact = new Set<JsonTree | undefined>();
  readonly #objects: SameObjects;
  readonly #arrivals: Arrival[] = [];
  /** False: only the root differs from what is stored, so no record needs to be followed. */
  readonly #followsRecords: boolean;

  /**
   * The last reading is the one that `now` follows. A handler can still use objects of the others.
   * With `isQuick`, it does not look into intact parts.
   */
  constructor(origins: Origins, readings: readonly Reading[], now: JsonTree, isQuick: boolean) {
    this.#origins = origins;
    this.#isQuick = isQuick;
    this.#root = (readings.at(-1) as Reading).read;
    this.#objects = new SameObjects(readings, now);
    const isWrapped = this.#objects.isGiven(this.#root) && now.source !== this.#root.source;
    const inner = [...origins.open(this.#root).values()].filter(({ shape }) => shape !== 'leaf');
    this.#followsRecords = isWrapped || readings.length > 1 || inner.some((read) => origins.differs(read));
    // A group has only one state, so another `id` does not make it a new record.
    this.#match(now, this.#objects.readOf(now) ?? this.#root);
    if (this.#followsRecords) this.#findMoved();
  }

  readOf(now: JsonTree): JsonTree | undefined {
    return this.#matches.get(now);
  }

  /** True if the stored part can take the place of this read one. */
  isIntact(read: JsonTree | undefined): boolean {
    return this.#intact.has(read);
  }

  /** False if none of its parts has a match. */
  isOpened(now: JsonTree): boolean {
    return this.#opened.has(now);
  }

  #match(now: JsonTree, read: JsonTree): void {
    this.#matches.set(now, read);
    this.#successors.set(read, now);
    if (now.shape === 'leaf') return;
    if (this.#isFolded(read) && lacksField(now, this.#origins.storedOf(read))) this.#origins.refuseLoss(read);
    const differs = this.#origins.differs(read);
    // An equal text can have other objects in it.
    const isUnchanged = now.json === read.json && now.source === undefined;
    if (
      differs &&
      isUnchanged &&
      this.#isQuick &&
      isStoredWithout(read.json, this.#origins.storedOf(read)?.json)
    )
      this.#intact.add(read);
    else if (differs || (this.#followsRecords && !isUnchanged)) this.#open(now, read);
  }

  /** The type has made one value of an object, so nothing shows which of its fields it knows. */
  #isFolded(read: JsonTree): boolean {
    return (
      read.shape === 'leaf' && read.text !== 'null' && (this.#origins.storedOf(read)?.parts.size ?? 0) > 0
    );
  }

  #open(now: JsonTree, read: JsonTree): void {
    this.#opened.add(now);
    this.#origins.open(read);
    if (now.shape === 'object' && read.shape === 'object') this.#matchFields(now, read);
    else if (now.shape === 'array' && read.shape === 'array') this.#matchElements(now, read);
    else for (const part of now.parts.values()) this.#arrive({ now: part });
  }

  #arrive(arrival: Arrival): void {
    const { now } = arrival;
    const read = this.#objects.readOf(now);
    if (read !== undefined) this.#match(now, read);
    else if (now.shape !== 'leaf') this.#arrivals.push(arrival);
  }

  #matchFields(nowObject: JsonTree, readObject: JsonTree): void {
    for (const [key, now] of nowObject.parts) {
      const read = readObject.parts.get(key);
      if (read === undefined || hasOtherId(read, now) || this.#objects.readOf(now)) {
        this.#arrive({ now, newIn: read === undefined ? readObject : undefined });
        continue;
      }
      if ((read.shape === 'leaf') !== (now.shape === 'leaf') && !this.#isFolded(read)) {
        this.#arrive({ now });
        continue;
      }
      // The old object is somewhere else now. This one is a changed copy of it, or a stranger.
      const isDisplaced = read.shape === 'object' && this.#objects.isGiven(read) && idOf(read) === undefined;
      if (isDisplaced && !isSame(read, now)) this.#origins.refuseLoss(read);
      this.#match(now, read);
    }
  }

  #matchElements(nowList: JsonTree, readList: JsonTree): void {
    const matches = matchElements(readList, nowList, this.#origins, this.#objects);
    for (const [at, now] of [...nowList.parts.values()].entries()) {
      const read = matches[at];
      if (read === undefined) this.#arrive({ now, newIn: readList });
      else this.#match(now, read);
    }
  }

  /** Looks for the records that have left their places among those that have arrived at new ones. */
  #findMoved(): void {
    const departures = new Departures(
      this.#root,
      this.#intact,
      this.#origins,
      this.#objects,
      this.#successors,
    );
    const strangers: Arrival[] = [];
    // A match can add further arrivals.
    for (const arrival of this.#arrivals) {
      const { now } = arrival;
      const read = departures.find(arrival);
      if (read !== undefined) {
        this.#match(now, read);
        continue;
      }
      strangers.push(arrival);
      this.#opened.add(now);
      const isInNewRecord = arrival.isInNewRecord || departures.hasKindOf(now);
      for (const part of now.parts.values()) this.#arrive({ now: part, isInNewRecord });
    }
    for (const stranger of strangers) departures.checkStranger(stranger);
    departures.checkChanged();
  }
}

const lacksField = (now: JsonTree | undefined, stored: JsonTree | undefined): boolean =>
  now === undefined || [...(stored?.parts ?? [])].some(([key, part]) => lacksField(now.parts.get(key), part));
