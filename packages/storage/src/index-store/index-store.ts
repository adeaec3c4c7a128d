/** A key, and its value or null to delete it. */
export type IndexChange = readonly [key: string, value: Uint8Array | null];

/**
 * Holds values that can be built again from the log. It may lose or change them, so its users check
 * all that they read. Keys are ASCII. Changes take effect in the order of their calls. A call that
 * fails rejects with a StorageError.
 */
export interface IndexStore {
  /** Rises each time that all values are thrown away. */
  readonly generation: number;
  /** For each prefix, the values whose keys begin with it, joined in the order of the keys. */
  read(prefixes: readonly string[]): Promise<readonly Uint8Array[]>;
  write(changes: readonly IndexChange[]): Promise<void>;
  /** Deletes the keys that begin with `prefix`. */
  clear(prefix: string): Promise<void>;
  /** Throws all values away, because one of them was wrong. */
  discard(reason: string): void;
}

/** The store of a node without files. Each prefix that is read must end at a key's last `/`. */
export class MemoryIndexStore implements IndexStore {
  generation = 0;
  /** The values by prefix and key. */
  values: Map<string, Map<string, Uint8Array>> = new Map();

  async read(prefixes: readonly string[]): Promise<readonly Uint8Array[]> {
    return prefixes.map((prefix) => {
      const found = [...(this.values.get(prefix) ?? [])].sort(([a], [b]) => (a < b ? -1 : 1));
      return Buffer.concat(found.map(([, value]) => value));
    });
  }

  async write(changes: readonly IndexChange[]): Promise<void> {
    for (const [key, value] of changes) {
      const prefix = key.slice(0, key.lastIndexOf('/') + 1);
      if (value === null) this.values.get(prefix)?.delete(key);
      else this.values.set(prefix, (this.values.get(prefix) ?? new Map()).set(key, value));
    }
  }

  async clear(prefix: string): Promise<void> {
    for (const key of this.values.keys()) if (key.startsWith(prefix)) this.values.delete(key);
  }

  discard(): void {
    this.generation++;
    this.values.clear();
  }
}
