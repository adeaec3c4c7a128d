import { type GroupNumber, NO_GROUP } from './group-key.ts';
import type { GroupNames } from './group-names.ts';
import type { GroupRecords } from './group-records.ts';

/**
 * Groups that have moved to another partition, while this one still keeps their records. If a group
 * comes back, it gets a new number. So each number stands for one stay.
 */
export class FormerGroups {
  readonly #names = new Map<GroupNumber, string>();
  readonly #numbers = new Map<string, readonly GroupNumber[]>();

  get size(): number {
    return this.#names.size;
  }

  has(group: GroupNumber): boolean {
    return this.#names.has(group);
  }

  /** Numbers of the group's earlier stays here, in no order. `name` is a {@link nameKey}. */
  of(name: string): readonly GroupNumber[] {
    return this.#numbers.get(name) ?? [];
  }

  /** The numbers in the order in which the groups left or woke. */
  numbers(): readonly GroupNumber[] {
    return [...this.#names.keys()];
  }

  add(group: GroupNumber, name: string): void {
    this.#names.set(group, name);
    this.#numbers.set(name, [...this.of(name), group]);
  }

  remove(group: GroupNumber): void {
    const name = this.#names.get(group);
    if (name === undefined) return;
    this.#names.delete(group);
    const others = this.of(name).filter((other) => other !== group);
    if (others.length === 0) this.#numbers.delete(name);
    else this.#numbers.set(name, others);
  }
}

/** The part of a partition's state that knows its groups. */
export interface GroupTables {
  readonly names: GroupNames;
  readonly records: GroupRecords;
  readonly former: FormerGroups;
}

/**
 * Number of a group in one epoch of its route, also if the group has moved away since. It is
 * NO_GROUP if the group has no record here.
 */
export function groupAt(
  { names, records, former }: GroupTables,
  name: Uint8Array,
  routeEpoch: number,
): GroupNumber {
  const isOfEpoch = (group: GroupNumber): boolean => records.routeEpoch(group) === routeEpoch;
  const known = names.find(name, 0, name.length);
  if (known >= 0 && isOfEpoch(known)) return known;
  return former.of(nameKey(name)).find(isOfEpoch) ?? NO_GROUP;
}

/** Numbers of a group's stays in this partition's memory, the oldest first. */
export function groupNumbers(tables: GroupTables, group: string): readonly GroupNumber[] {
  const { names, records, former } = tables;
  const name = Buffer.from(group, 'utf8');
  const left = former.of(nameKey(name)).toSorted((a, b) => records.routeEpoch(a) - records.routeEpoch(b));
  return [...left, names.find(name, 0, name.length)].filter((number) => number >= 0);
}

/** The highest route epoch among a group's former stays in memory; 0: there is none. */
export function lastFormerEpoch({ former, records }: GroupTables, name: string): number {
  return former.of(name).reduce((highest, stay) => Math.max(highest, records.routeEpoch(stay)), 0);
}

/** A group's name with one character per byte: different names give different keys. */
export function nameKey(bytes: Uint8Array, start = 0, end: number = bytes.length): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).toString('latin1');
}
