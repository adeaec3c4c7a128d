import type { GroupNumber } from '../group-key.ts';

/** The table is resized to the middle value when its load leaves the two others. */
const LOAD_MIN = 0.55;
const LOAD_NEW = 0.66;
const LOAD_MAX = 0.8;

/**
 * A count for each group that has one, by group number. A group takes 10 to 15 bytes, and the table
 * shrinks when groups leave. A column by number would take memory for each sleeping group.
 */
export class GroupCounts {
  /** Pairs of group and count, with linear probing. A free slot has the count 0. */
  #pairs: Int32Array;
  #slots: number;
  #size = 0;
  readonly #slotsMin: number;

  constructor(slotsMin: number) {
    this.#slotsMin = slotsMin;
    this.#slots = slotsMin;
    this.#pairs = new Int32Array(2 * slotsMin);
  }

  get memoryBytes(): number {
    return this.#pairs.byteLength;
  }

  of(group: GroupNumber): number {
    return this.#size === 0 ? 0 : (this.#pairs[2 * this.#find(group) + 1] as number);
  }

  /** The groups with more than `count`. It reads the whole table. */
  above(count: number): GroupNumber[] {
    const pairs = this.#pairs;
    const groups: GroupNumber[] = [];
    for (let at = 0; at < pairs.length; at += 2)
      if ((pairs[at + 1] as number) > count) groups.push(pairs[at] as GroupNumber);
    return groups;
  }

  raise(group: GroupNumber): void {
    const at = 2 * this.#find(group);
    const count = this.#pairs[at + 1] as number;
    this.#pairs[at] = group;
    this.#pairs[at + 1] = count + 1;
    if (count === 0 && ++this.#size > LOAD_MAX * this.#slots) this.#resize();
  }

  /** The group must have a count. */
  lower(group: GroupNumber): void {
    const slot = this.#find(group);
    const count = (this.#pairs[2 * slot + 1] as number) - 1;
    this.#pairs[2 * slot + 1] = count;
    if (count > 0) return;
    this.#closeGap(slot);
    if (--this.#size < LOAD_MIN * this.#slots && this.#slots > this.#slotsMin) this.#resize();
  }

  /** The group's slot, or the free one that it would get. */
  #find(group: number): number {
    const pairs = this.#pairs;
    let slot = this.#home(group);
    while (pairs[2 * slot + 1] !== 0 && pairs[2 * slot] !== group) slot = this.#after(slot);
    return slot;
  }

  #home(group: number): number {
    return Math.floor(((Math.imul(group, 0x9e3779b1) >>> 0) / 2 ** 32) * this.#slots);
  }

  #after(slot: number): number {
    return slot + 1 === this.#slots ? 0 : slot + 1;
  }

  /** Moves later pairs into a slot that has become free, so that a search still reaches them. */
  #closeGap(freed: number): void {
    const pairs = this.#pairs;
    let gap = freed;
    for (let slot = this.#after(gap); pairs[2 * slot + 1] !== 0; slot = this.#after(slot)) {
      const home = this.#home(pairs[2 * slot] as number);
      const isReachable = gap < slot ? gap < home && home <= slot : gap < home || home <= slot;
      if (isReachable) continue;
      pairs[2 * gap] = pairs[2 * slot] as number;
      pairs[2 * gap + 1] = pairs[2 * slot + 1] as number;
      pairs[2 * slot + 1] = 0;
      gap = slot;
    }
  }

  #resize(): void {
    const old = this.#pairs;
    this.#slots = Math.max(this.#slotsMin, Math.ceil(this.#size / LOAD_NEW));
    this.#pairs = new Int32Array(2 * this.#slots);
    for (let from = 0; from < old.length; from += 2) {
      if (old[from + 1] === 0) continue;
      const at = 2 * this.#find(old[from] as number);
      this.#pairs[at] = old[from] as number;
      this.#pairs[at + 1] = old[from + 1] as number;
    }
  }
}
