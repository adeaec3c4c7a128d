import type { GroupNumber } from '../state/group-key.ts';
import { isFormer, type SleepCommand, type SleepRecord } from '../state/sleep-record.ts';
import { type IndexKey, nameBucket, nameHash, numberBucket } from './index-table.ts';

/** Fewer records of one command are copied, so that the command can be freed. */
const SHARING_RECORDS_MIN = 64;
const NO_RECORDS: readonly SleepRecord[] = [];

/**
 * Collects the newest record of some groups from the sleep commands that it is given. A name can
 * have former stays too, so a search by names keeps their records apart.
 */
export class RecordSearch {
  readonly keys: readonly IndexKey[];
  /** For each key, the newest record so far. */
  readonly #newest: (SleepRecord | undefined)[];
  /** For the positions of some names, the records of former stays so far. */
  readonly #former = new Map<number, SleepRecord[]>();
  /** Null: the keys are group numbers. */
  readonly #names: readonly Uint8Array[] | null;
  /** The positions of each key in {@link keys}. */
  readonly #positions = new Map<number, number[]>();

  private constructor(keys: readonly IndexKey[], names: readonly Uint8Array[] | null) {
    this.keys = keys;
    this.#newest = keys.map(() => undefined);
    this.#names = names;
    for (const [at, { key }] of keys.entries()) {
      const others = this.#positions.get(key);
      if (others === undefined) this.#positions.set(key, [at]);
      else others.push(at);
    }
  }

  static byNames(names: readonly Uint8Array[]): RecordSearch {
    return new RecordSearch(keysOf(names), names);
  }

  static byNumbers(groups: readonly GroupNumber[]): RecordSearch {
    return new RecordSearch(
      groups.map((key) => ({ bucket: numberBucket(key), key })),
      null,
    );
  }

  take({ data, index, records }: SleepCommand): void {
    const taken: number[] = [];
    for (const record of records) {
      const { group, nameStart, nameEnd } = record;
      const positions = this.#positions.get(
        this.#names === null ? group : nameHash(data, nameStart, nameEnd),
      );
      if (positions === undefined) continue;
      for (const at of positions) {
        const name = this.#names?.[at];
        const isSame = name === undefined || Buffer.compare(name, data.subarray(nameStart, nameEnd)) === 0;
        if (!isSame) continue;
        if (name !== undefined && isFormer(record)) this.#takeFormer(at, record);
        else if (index > (this.#newest[at]?.index ?? 0)) {
          this.#newest[at] = record;
          taken.push(at);
        }
      }
    }
    if (taken.length < SHARING_RECORDS_MIN)
      for (const at of taken) this.#newest[at] = detached(this.#newest[at] as SleepRecord);
  }

  /** Begins with an earlier result of {@link recordsAt} for this name. */
  know(at: number, records: readonly SleepRecord[]): void {
    this.#newest[at] = records.find((record) => !isFormer(record));
    for (const record of records.filter(isFormer)) this.#takeFormer(at, record);
  }

  /** The records that may be valid for a key: those of former stays, and then the newest one. */
  recordsAt(at: number): readonly SleepRecord[] {
    const newest = this.#newest[at];
    const former = this.#former.get(at) ?? NO_RECORDS;
    const hasLeft = former.some(({ group, index }) => group === newest?.group && index > newest.index);
    return newest === undefined || hasLeft ? former : [...former, newest];
  }

  #takeFormer(at: number, record: SleepRecord): void {
    const others = this.#former.get(at) ?? [];
    const isKnown = others.some(
      ({ index, position }) => index === record.index && position === record.position,
    );
    if (!isKnown) this.#former.set(at, [...others, detached(record)]);
  }

  /**
   * The commands to read next: for each key, its newest pointer that is not in `read`, unless a
   * newer record was found. For a name also each command that `hasFormer` stays. `pointers` has the
   * log indexes for each key.
   */
  missing(
    pointers: readonly (readonly number[])[],
    read: ReadonlySet<number>,
    hasFormer: (index: number) => boolean,
  ): number[] {
    const missing = new Set<number>();
    for (const [at, indexes] of pointers.entries()) {
      const newest = indexes.reduce(
        (highest, index) => (read.has(index) ? highest : Math.max(highest, index)),
        0,
      );
      if (newest > (this.#newest[at]?.index ?? 0)) missing.add(newest);
      if (this.#names === null) continue;
      for (const index of indexes) if (!read.has(index) && hasFormer(index)) missing.add(index);
    }
    return [...missing];
  }
}

/** All partitions of a topic are asked for the same list of names. */
const knownKeys = new WeakMap<readonly Uint8Array[], readonly IndexKey[]>();

/** The keys of a list of names, which must not change. */
export function keysOf(names: readonly Uint8Array[]): readonly IndexKey[] {
  const keys =
    knownKeys.get(names) ??
    names.map((name) => ({ bucket: nameBucket(name, 0, name.length), key: nameHash(name, 0, name.length) }));
  knownKeys.set(names, keys);
  return keys;
}

function detached(record: SleepRecord): SleepRecord {
  const { start, nameStart, nameEnd, lastingStart, end } = record;
  const data = Buffer.allocUnsafe(end - start);
  data.set(record.data.subarray(start, end));
  return {
    ...record,
    data,
    start: 0,
    nameStart: nameStart - start,
    nameEnd: nameEnd - start,
    lastingStart: lastingStart - start,
    end: end - start,
  };
}
