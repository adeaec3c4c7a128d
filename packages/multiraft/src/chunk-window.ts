/** Reads chunks ahead, for a reader that can't wait for them. */
export class ChunkWindow implements Iterable<Uint8Array> {
  readonly #source: AsyncIterator<Uint8Array>;
  readonly #bytesMin: number;
  readonly #chunks: Uint8Array[] = [];
  #bytes = 0;
  #state: 'reading' | 'ended' | 'overrun' = 'reading';

  constructor(source: AsyncIterable<Uint8Array>, bytesMin: number) {
    this.#source = source[Symbol.asyncIterator]();
    this.#bytesMin = bytesMin;
  }

  /** True if {@link fill} has something to do. */
  get isLow(): boolean {
    return this.#state === 'reading' && this.#bytes < this.#bytesMin;
  }

  /** True if the reader got an error, because it wanted more than was read ahead. */
  get isOverrun(): boolean {
    return this.#state === 'overrun';
  }

  async fill(): Promise<void> {
    while (this.isLow) {
      const next = await this.#source.next();
      if (next.done === true) {
        this.#state = 'ended';
        return;
      }
      this.#chunks.push(next.value);
      this.#bytes += next.value.length;
    }
  }

  async close(): Promise<void> {
    await this.#source.return?.();
  }

  *[Symbol.iterator](): Generator<Uint8Array> {
    for (let chunk = this.#chunks.shift(); chunk !== undefined; chunk = this.#chunks.shift()) {
      this.#bytes -= chunk.length;
      yield chunk;
    }
    if (this.#state === 'ended') return;
    this.#state = 'overrun';
    throw new Error(`one step has taken more than ${this.#bytesMin} bytes of an image`);
  }
}
