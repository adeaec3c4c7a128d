/** What the objects around a value's bytes take, roughly. */
const ENTRY_BYTES = 512;

/** Keeps the most recently used values up to a number of bytes, and loads the others on demand. */
export class LoadingCache<Key, Value extends { readonly byteLength: number }> {
  readonly #bytesMax: number;
  /** The least recently used comes first. */
  readonly #values = new Map<Key, Value>();
  readonly #loading = new Map<Key, Promise<Value | null>>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The value, if it is in memory. This counts as a use. */
  cached(key: Key): Value | undefined {
    const value = this.#values.get(key);
    if (value === undefined) return undefined;
    this.#values.delete(key);
    this.#values.set(key, value);
    return value;
  }

  /** Concurrent calls share one `load`. After null or a rejection, the next call loads again. */
  async get(key: Key, load: () => Promise<Value | null>): Promise<Value | null> {
    const known = this.cached(key) ?? this.#loading.get(key);
    if (known !== undefined) return known;
    const loading = load();
    this.#loading.set(key, loading);
    try {
      const value = await loading;
      if (value !== null) this.set(key, value);
      return value;
    } finally {
      this.#loading.delete(key);
    }
  }

  set(key: Key, value: Value): void {
    this.delete(key);
    this.#values.set(key, value);
    this.#bytes += value.byteLength + ENTRY_BYTES;
    for (const oldest of this.#values.keys()) {
      if (this.#bytes <= this.#bytesMax) break;
      this.delete(oldest);
    }
  }

  delete(key: Key): void {
    const value = this.#values.get(key);
    if (value === undefined) return;
    this.#values.delete(key);
    this.#bytes -= value.byteLength + ENTRY_BYTES;
  }
}
