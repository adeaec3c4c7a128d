import { randomInt } from 'node:crypto';
import { bug } from '../runtime/invariant.ts';
import { GroupSlots, hashBytes } from './group-slots.ts';
import { KeySlab, type KeySnapshot } from './key-slab.ts';

/** Clients can't know it, so they can't choose keys that collide and make each look-up slow. */
const PROCESS_SEED = randomInt(2 ** 32);

/**
 * Keys and numbers of message groups, each found by the other, in typed arrays. The caller chooses
 * the numbers. It should reuse free ones, because the highest number decides how much memory the
 * table takes.
 */
export class KeyTable {
  readonly #slab = new KeySlab();
  readonly #slots = new GroupSlots(this.#slab);
  readonly #seed: number;
  readonly #unlisted = new Set<number>();
  #size = 0;
  #end = 0;

  /** `seed` varies the hash. Tests give one; nothing that can be seen depends on it. */
  constructor(seed: number = PROCESS_SEED) {
    this.#seed = seed;
  }

  /** Keys in the table. */
  get size(): number {
    return this.#size;
  }
  /** One above the highest number that ever had a key. */
  get end(): number {
    return this.#end;
  }
  /** Bytes of all keys. */
  get keyBytes(): number {
    return this.#slab.keyBytes;
  }
  /** Memory held, in bytes. */
  get memoryBytes(): number {
    return this.#slab.memoryBytes + this.#slots.memoryBytes;
  }

  /** The number of the key `bytes[start, end)`, or -1. Does not allocate. */
  find(bytes: Uint8Array, start: number, end: number): number {
    return this.#slots.find(hashBytes(bytes, start, end, this.#seed), bytes, start, end);
  }

  /** Whether a number has a key. */
  has(number: number): boolean {
    return this.#slab.has(number);
  }

  /** The lowest number from `from` on that has no key. */
  firstFree(from: number): number {
    let number = from;
    while (this.#slab.has(number)) number++;
    return number;
  }

  /** Gives a key that is not in the table to a number without key. */
  add(number: number, bytes: Uint8Array, start: number, end: number): void {
    this.#slab.add(number, bytes, start, end);
    this.#slots.add(number, hashBytes(bytes, start, end, this.#seed));
    this.#size++;
    if (number >= this.#end) this.#end = number + 1;
  }

  /** Keeps a number's key, but `find` no longer finds it. Another number may get the same key. */
  unlist(number: number): void {
    if (!this.#slab.has(number)) bug(`number ${number} has no key`);
    this.#slots.remove(number);
    this.#unlisted.add(number);
  }

  remove(number: number): void {
    if (!this.#slab.has(number)) bug(`number ${number} has no key`);
    if (!this.#unlisted.delete(number)) this.#slots.remove(number);
    this.#slab.remove(number);
    this.#size--;
  }

  /** Allocates space for so many keys in an empty table: filling it takes no long steps then. */
  reserve(count: number): void {
    this.#slots.reserve(count);
  }

  /** A number's key, valid until the next change of the table. */
  view(number: number): Uint8Array {
    return this.#slab.view(number);
  }

  /** The keys by number as they are now, whatever changes later. */
  snapshot(): KeySnapshot {
    return this.#slab.snapshot();
  }
}
