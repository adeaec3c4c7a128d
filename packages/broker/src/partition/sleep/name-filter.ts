/**
 * A node's replicas of a topic share a filter of names. So one look-up says which of them may have
 * a group, however many partitions the topic has.
 */
import type { TopicId } from '../../contracts/cluster.ts';
import { type IndexKey, NAME_BUCKETS } from './index-table.ts';

/** The replicas that can share one filter. */
const PLACES = 128;
/** An entry has 24 bits of a name's hash, then this bit, then the place of a replica. */
const COLOUR = PLACES;
const HASH_SHIFT = 8;
const HASHES = 2 ** (32 - HASH_SHIFT);
/**
 * The part of a bucket's slots that entries take: at most, and after it has grown. Sleeping groups
 * are many, so their filter is dense. Each new group goes into the other one, so that one is quick.
 */
const LOADS = { asleep: { max: 0.9, min: 0.78 }, awake: { max: 0.7, min: 0.3 } } as const;
/**
 * Dropped entries count again when their colour returns, so a rebuild removes only about half of
 * them. A bucket with more than twice its share of the names, and this many more, has mostly such
 * entries. It gets only a little free space: with more, it would grow for ever.
 */
const STALE = { entriesMin: 8, growth: 1.15 } as const;
const FREE = 0;
const NO_ENTRIES = new Int32Array(1);
const NO_POSITIONS: readonly number[] = [];

type Kind = keyof typeof LOADS;

/** The filters of a node. */
export class NameFilters {
  readonly #filters = new Map<string, readonly SharedFilter[]>();

  /** An empty filter for a replica's names of one kind. Close it when it is not needed any more. */
  open(topic: TopicId, kind: Kind): NameFilter {
    const key = `${topic}/${kind}`;
    const filters = this.#filters.get(key) ?? [];
    const shared = filters.find(({ users }) => users < PLACES) ?? new SharedFilter(kind);
    if (!filters.includes(shared)) this.#filters.set(key, [...filters, shared]);
    return new NameFilter(shared, () => {
      const used = this.#filters.get(key)?.filter(({ users }) => users > 0) ?? [];
      if (used.length > 0) this.#filters.set(key, used);
      else this.#filters.delete(key);
    });
  }
}

/**
 * The names of one replica. A name that was added always passes. Of the other names, about 6 in
 * 10,000 pass for any replica when the topic has 10,000,000 names.
 */
export class NameFilter {
  /** The names that were added since the last renewal began. Each counts once. */
  size = 0;
  readonly #onClose: () => void;
  readonly #place: number;
  /** Null: it is closed, and all names pass. */
  #shared: SharedFilter | null;
  /** This replica's part of {@link SharedFilter.coming}. */
  #coming = 0;

  constructor(shared: SharedFilter, onClose: () => void) {
    this.#shared = shared;
    this.#place = shared.takePlace();
    this.#onClose = onClose;
  }

  /**
   * Says about how many names the filter will have, so that it need not grow in many small steps.
   * Call it with 0 when they are added.
   */
  expect(size: number): void {
    const coming = Math.max(0, size - this.size);
    if (this.#shared !== null) this.#shared.coming += coming - this.#coming;
    this.#coming = coming;
  }

  add(bucket: number, key: number): void {
    if (!this.#shared?.add(this.#place, bucket, key)) return;
    this.size++;
    if (this.#coming === 0) return;
    this.#coming--;
    this.#shared.coming--;
  }

  /** Like {@link add} for each key, but much faster in a filter that exceeds the CPU's caches. */
  addAll(bucket: number, keys: readonly number[]): void {
    this.#shared?.prefetch(bucket, keys);
    for (const key of keys) this.add(bucket, key);
  }

  mayHave(bucket: number, key: number): boolean {
    return this.#shared?.placesOf(bucket, key).includes(this.#place) ?? true;
  }

  /** The positions of the keys that pass. Replicas share the work for the same list. */
  candidates(keys: readonly IndexKey[]): readonly number[] {
    if (this.#shared === null) return [...keys.keys()];
    return this.#shared.matches(keys).get(this.#place) ?? NO_POSITIONS;
  }

  /**
   * Drops the names that are not added again while `addAll` runs. If that gives false, all names
   * stay. Only one renewal may run at a time.
   */
  async renew(addAll: () => Promise<boolean>): Promise<void> {
    this.size = 0;
    this.#shared?.changeColour(this.#place);
    if (await addAll()) this.#shared?.dropOtherColour(this.#place);
  }

  close(): void {
    if (this.#shared === null) return;
    this.expect(0);
    this.#shared.freePlace(this.#place);
    this.#shared = null;
    this.#onClose();
  }
}

/**
 * A hash table with linear probing for each bucket of names. Each replica has a *place*, and gives
 * its entries its present *colour*. Entries of a dropped colour leave when their bucket is full.
 */
class SharedFilter {
  /** The entries that replicas have announced, and have not added yet. */
  coming = 0;
  /** Keeps the compiler from leaving out the reads of {@link prefetch}. */
  prefetched = 0;
  readonly #load: (typeof LOADS)[Kind];
  readonly #buckets = new Array<Int32Array>(NAME_BUCKETS).fill(NO_ENTRIES);
  readonly #counts = new Int32Array(NAME_BUCKETS);
  readonly #freePlaces = Array.from({ length: PLACES }, (_, place) => place);
  /** For each place, the low bits of its new entries: the colour and the place. */
  readonly #tags = Uint8Array.from(this.#freePlaces);
  /** For each tag, 1 if its entries may leave. */
  readonly #dropped = new Uint8Array(2 * PLACES);
  /** Counts the entries that were ever added. A result in `#matches` holds until the next one. */
  #added = 0;
  /** For each place, the names that it has added in its present colour, and their sum. */
  readonly #names = new Int32Array(PLACES);
  #allNames = 0;
  readonly #matches = new WeakMap<
    readonly IndexKey[],
    { readonly added: number; readonly positions: ReadonlyMap<number, readonly number[]> }
  >();

  constructor(kind: Kind) {
    this.#load = LOADS[kind];
  }

  get users(): number {
    return PLACES - this.#freePlaces.length;
  }

  takePlace(): number {
    return this.#freePlaces.pop() as number;
  }

  freePlace(place: number): void {
    this.changeColour(place);
    this.dropOtherColour(place);
    this.#freePlaces.push(place);
  }

  changeColour(place: number): void {
    const tag = (this.#tags[place] as number) ^ COLOUR;
    this.#tags[place] = tag;
    this.#dropped[tag] = 0;
    this.#allNames -= this.#names[place] as number;
    this.#names[place] = 0;
  }

  dropOtherColour(place: number): void {
    this.#dropped[(this.#tags[place] as number) ^ COLOUR] = 1;
  }

  /** False if the place has the key already, in its present colour. */
  add(place: number, bucket: number, key: number): boolean {
    const count = this.#counts[bucket] as number;
    if (count + 1 > this.#load.max * (this.#buckets[bucket] as Int32Array).length) this.#rebuild(bucket);
    const entries = this.#buckets[bucket] as Int32Array;
    const entry = (hashOf(key) << HASH_SHIFT) | (this.#tags[place] as number);
    const slot = slotFor(entries, entry);
    const before = entries[slot];
    entries[slot] = entry;
    if (before === FREE) {
      this.#counts[bucket] = (this.#counts[bucket] as number) + 1;
      this.#added++;
    }
    if (before === entry) return false;
    this.#names[place] = (this.#names[place] as number) + 1;
    this.#allNames++;
    return true;
  }

  /**
   * Reads the first slot of each key. No branch depends on these reads, so the CPU waits for the
   * memory once for many of them.
   */
  prefetch(bucket: number, keys: readonly number[]): void {
    const entries = this.#buckets[bucket] as Int32Array;
    let bits = 0;
    for (const key of keys) bits |= entries[firstSlot(entries, hashOf(key))] as number;
    this.prefetched = bits;
  }

  /** The places that may have a key. */
  placesOf(bucket: number, key: number): readonly number[] {
    const entries = this.#buckets[bucket] as Int32Array;
    const hash = hashOf(key);
    let places = NO_POSITIONS;
    for (let slot = firstSlot(entries, hash); entries[slot] !== FREE; slot = nextSlot(entries, slot)) {
      const entry = entries[slot] as number;
      if (entry >>> HASH_SHIFT === hash) places = [...places, entry & (PLACES - 1)];
    }
    return places;
  }

  /** For each place that may have some of the keys, their positions. */
  matches(keys: readonly IndexKey[]): ReadonlyMap<number, readonly number[]> {
    const known = this.#matches.get(keys);
    if (known?.added === this.#added) return known.positions;
    const positions = new Map<number, number[]>();
    keys.forEach(({ bucket, key }, at) => {
      for (const place of this.placesOf(bucket, key)) {
        const others = positions.get(place);
        if (others === undefined) positions.set(place, [at]);
        else others.push(at);
      }
    });
    this.#matches.set(keys, { added: this.#added, positions });
    return positions;
  }

  /** Makes room for at least one more entry, and for its share of those that are coming. */
  #rebuild(bucket: number): void {
    const old = this.#buckets[bucket] as Int32Array;
    let count = 0;
    for (const entry of old) {
      if (entry !== FREE && this.#dropped[entry & (2 * PLACES - 1)] === 0) old[count++] = entry;
    }
    const isStale = count > (2 * this.#allNames) / NAME_BUCKETS + STALE.entriesMin;
    const load = isStale ? this.#load.max / STALE.growth : this.#load.min;
    const entries = new Int32Array(Math.ceil((count + 4 + this.coming / NAME_BUCKETS) / load));
    for (const entry of old.subarray(0, count)) entries[slotFor(entries, entry)] = entry;
    this.#buckets[bucket] = entries;
    this.#counts[bucket] = count;
  }
}

/** Never 0, so that no entry is {@link FREE}. */
const hashOf = (key: number): number => key >>> HASH_SHIFT || 1;
const firstSlot = ({ length }: Int32Array, hash: number): number => Math.floor((hash * length) / HASHES);
const nextSlot = ({ length }: Int32Array, slot: number): number => (slot + 1 === length ? 0 : slot + 1);

/** The slot that has the entry in any colour, or else the free slot where it belongs. */
function slotFor(entries: Int32Array, entry: number): number {
  let slot = firstSlot(entries, entry >>> HASH_SHIFT);
  while (entries[slot] !== FREE && (((entries[slot] as number) ^ entry) & ~COLOUR) !== 0)
    slot = nextSlot(entries, slot);
  return slot;
}
