/** With this many bits for each key, fewer than 1 of 1,000 absent keys pass. */
const KEY_BITS = 18;
const BITS_SET = 8;
/** All bits of a key are in one block of 512, so that a look-up reads one cache line. */
const BLOCK_WORDS = 16;
/** A new filter has room for this many times its keys. */
const GROWTH = 1.5;

/** A Bloom filter of 32-bit hashes. If it gets too many keys, more absent keys pass. */
export class KeyFilter {
  readonly #words: Int32Array;
  #keys = 0;

  /** A filter with these keys, and with space for more. */
  static of(keys: readonly number[]): KeyFilter {
    const filter = new KeyFilter(new Set(keys).size);
    for (const key of keys) filter.add(key);
    return filter;
  }

  constructor(keys: number) {
    const blocks = 1 + Math.floor((keys * GROWTH * KEY_BITS) / (32 * BLOCK_WORDS));
    this.#words = new Int32Array(blocks * BLOCK_WORDS);
  }

  get isFull(): boolean {
    return this.#keys * KEY_BITS > this.#words.length * 32;
  }

  /** A key counts once, however often its group has slept. */
  add(key: number): void {
    if (this.mayHave(key)) return;
    const block = this.#blockOf(key);
    for (let left = BITS_SET, bits = next(key); left > 0; left--, bits = next(bits)) {
      const word = block + (bits >>> 28);
      this.#words[word] = (this.#words[word] as number) | (1 << (bits >>> 23));
    }
    this.#keys++;
  }

  /** False only if the key was never added. */
  mayHave(key: number): boolean {
    const block = this.#blockOf(key);
    for (let left = BITS_SET, bits = next(key); left > 0; left--, bits = next(bits)) {
      if (((this.#words[block + (bits >>> 28)] as number) & (1 << (bits >>> 23))) === 0) return false;
    }
    return true;
  }

  #blockOf(key: number): number {
    return ((key >>> 1) % (this.#words.length / BLOCK_WORDS)) * BLOCK_WORDS;
  }
}

/** The 9 highest bits of each result choose a bit of the block. */
const next = (bits: number): number => Math.imul(bits, 0x9e3779b1);
