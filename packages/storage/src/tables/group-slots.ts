/**
 * The hash part of a {@link GroupTable}: open addressing with linear probing, 5 bytes a slot. It
 * grows and shrinks in small steps: each change moves a few numbers from the old slots to the new
 * ones. Until all are moved, a look-up searches both.
 */
import type { KeySlab } from './key-slab.ts';
import { Column } from './shared-pages.ts';

const SLOTS_MIN = 16;
/** More slots than this are halved when at most one in {@link SPARSE_SLOTS} is used. */
const SLOTS_KEPT = 4_096;
const SPARSE_SLOTS = 8;
/**
 * Slots moved per change while resizing. The old slots are all moved long before the new ones are
 * three quarters full.
 */
const SLOTS_MOVED = 32;
/**
 * A slot holds a number + 1, or 0 if it is empty. In the old slots, this marks a removed number.
 */
const REMOVED = -1;

/**
 * Computes a 32-bit hash of `bytes[start, end)`. The index of sleeping groups stores its values: if
 * they change, that index needs a new version.
 */
export function hashBytes(bytes: Uint8Array, start: number, end: number, seed: number): number {
  let hash = (seed ^ (end - start)) | 0;
  let i = start;
  for (const wordsEnd = end - 3; i < wordsEnd; i += 4) {
    const word =
      (bytes[i] as number) |
      ((bytes[i + 1] as number) << 8) |
      ((bytes[i + 2] as number) << 16) |
      ((bytes[i + 3] as number) << 24);
    hash = Math.imul(hash ^ Math.imul(word, 0x9e3779b1), 0x85ebca6b);
    hash = (hash << 13) | (hash >>> 19);
  }
  for (; i < end; i++) {
    hash = Math.imul(hash ^ (bytes[i] as number), 0x01000193);
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x7feb352d);
  hash = Math.imul(hash ^ (hash >>> 15), 0x846ca68b);
  return (hash ^ (hash >>> 16)) >>> 0;
}

/**
 * Finds a number by its key. Hashes are kept per number, so that growing does not read the keys.
 */
export class GroupSlots {
  readonly #slab: KeySlab;
  readonly #hashes = new Column('u32');
  #slots = new Int32Array(SLOTS_MIN);
  /** A byte of the hash for each slot; 0: it is empty. A search for a new key reads only these. */
  #tags = new Uint8Array(SLOTS_MIN);
  #old: Int32Array | null = null;
  #oldTags = this.#tags;
  #oldNext = 0;
  #size = 0;

  constructor(slab: KeySlab) {
    this.#slab = slab;
  }

  /** Memory held. */
  get memoryBytes(): number {
    return this.#hashes.memoryBytes + 5 * (this.#slots.length + (this.#old?.length ?? 0));
  }

  /** Sizes an empty table for `count` numbers, so that it need not grow step by step. */
  reserve(count: number): void {
    if (this.#size > 0) return;
    let slots = SLOTS_MIN;
    while (count * 4 > slots * 3) slots *= 2;
    this.#slots = new Int32Array(slots);
    this.#tags = new Uint8Array(slots);
  }

  /** The number whose key is `bytes[start, end)`, or -1. */
  find(hash: number, bytes: Uint8Array, start: number, end: number): number {
    const found = this.#probe(this.#slots, this.#tags, hash, bytes, start, end);
    if (found >= 0 || this.#old === null) return found;
    return this.#probe(this.#old, this.#oldTags, hash, bytes, start, end);
  }

  /** Adds a number whose key is not yet there. */
  add(number: number, hash: number): void {
    this.#hashes.reserve(number + 1);
    this.#hashes.set(number, hash);
    this.#size++;
    this.#moveSome();
    if (this.#size * 4 > this.#slots.length * 3) {
      this.#moveAll();
      this.#resize(this.#slots.length * 2);
    }
    this.#put(number);
  }

  /** Takes a number out. */
  remove(number: number): void {
    this.#size--;
    if (this.#old !== null) this.#removeOld(this.#old, number);
    this.#removeShifting(number);
    this.#moveSome();
    this.#hashes.set(number, 0);
    const { length } = this.#slots;
    if (this.#old === null && length > SLOTS_KEPT && this.#size * SPARSE_SLOTS <= length)
      this.#resize(length / 2);
  }

  #resize(slots: number): void {
    this.#old = this.#slots;
    this.#oldTags = this.#tags;
    this.#oldNext = 0;
    this.#slots = new Int32Array(slots);
    this.#tags = new Uint8Array(slots);
  }

  #probe(
    slots: Int32Array,
    tags: Uint8Array,
    hash: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): number {
    const mask = slots.length - 1;
    const tag = tagOf(hash);
    for (let slot = hash & mask; tags[slot] !== 0; slot = (slot + 1) & mask) {
      if (tags[slot] !== tag) continue;
      const held = slots[slot] as number;
      if (held !== REMOVED && this.#slab.equals(held - 1, bytes, start, end)) return held - 1;
    }
    return -1;
  }

  #put(number: number): void {
    const mask = this.#slots.length - 1;
    const hash = this.#hashes.get(number);
    let slot = hash & mask;
    while (this.#tags[slot] !== 0) slot = (slot + 1) & mask;
    this.#tags[slot] = tagOf(hash);
    this.#slots[slot] = number + 1;
  }

  /**
   * Removes a number from the old slots. They keep numbers that were already moved, so a number may
   * be in both the old and the new slots.
   */
  #removeOld(slots: Int32Array, number: number): void {
    const mask = slots.length - 1;
    for (let slot = this.#hashes.get(number) & mask; slots[slot] !== 0; slot = (slot + 1) & mask) {
      if (slots[slot] !== number + 1) continue;
      slots[slot] = REMOVED;
      return;
    }
  }

  /** Removes and closes the gap, so that no tombstones pile up. */
  #removeShifting(number: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let gap = this.#hashes.get(number) & mask;
    while (slots[gap] !== number + 1) {
      if (slots[gap] === 0) return; // not moved yet, and already removed from the old slots
      gap = (gap + 1) & mask;
    }
    for (let slot = (gap + 1) & mask; slots[slot] !== 0; slot = (slot + 1) & mask) {
      const home = this.#hashes.get((slots[slot] as number) - 1) & mask;
      // An entry may fill the gap only if the gap lies between its home and its current slot. The
      // slots form a ring.
      if (((slot - home) & mask) < ((slot - gap) & mask)) continue;
      slots[gap] = slots[slot] as number;
      this.#tags[gap] = this.#tags[slot] as number;
      gap = slot;
    }
    slots[gap] = 0;
    this.#tags[gap] = 0;
  }

  #moveAll(): void {
    while (this.#old !== null) this.#moveSome();
  }

  #moveSome(): void {
    const old = this.#old;
    if (old === null) return;
    const end = Math.min(this.#oldNext + SLOTS_MOVED, old.length);
    for (; this.#oldNext < end; this.#oldNext++) {
      const held = old[this.#oldNext] as number;
      if (held > 0) this.#put(held - 1);
    }
    if (end < old.length) return;
    this.#old = null;
    this.#oldTags = this.#tags;
  }
}

const tagOf = (hash: number): number => hash >>> 24 || 1;
