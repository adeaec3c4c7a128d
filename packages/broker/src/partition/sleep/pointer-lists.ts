/** A pointer has its key, and the end of the pointer before it. */
const STRIDE = 2;
const GROWTH = 1.25;

/** The pointers of a table that is in memory: a linked list for each bucket, in one typed array. */
export class PointerLists {
  /** Where each bucket's last pointer ends; 0: it has none. */
  readonly #ends: Int32Array;
  /** The log index of each command, and where its pointers begin. */
  readonly #indexes: number[] = [];
  readonly #starts: number[] = [];
  #pointers = new Int32Array(0);
  #end = 0;

  constructor(buckets: number) {
    this.#ends = new Int32Array(buckets);
  }

  /** The next `count` calls of {@link add} lead to this log index. */
  begin(index: number, count: number): void {
    this.#indexes.push(index);
    this.#starts.push(this.#end);
    const needed = this.#end + count * STRIDE;
    if (needed <= this.#pointers.length) return;
    const grown = new Int32Array(Math.ceil(GROWTH * needed));
    grown.set(this.#pointers);
    this.#pointers = grown;
  }

  add(bucket: number, key: number): void {
    this.#pointers[this.#end++] = key;
    this.#pointers[this.#end++] = this.#ends[bucket] as number;
    this.#ends[bucket] = this.#end;
  }

  each(bucket: number, take: (key: number, index: number) => void): void {
    const pointers = this.#pointers;
    let command = this.#starts.length - 1;
    for (let end = this.#ends[bucket] as number; end > 0; end = pointers[end - 1] as number) {
      while ((this.#starts[command] as number) >= end) command--;
      take(pointers[end - STRIDE] as number, this.#indexes[command] as number);
    }
  }
}
