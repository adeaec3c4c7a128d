/** An object of a store. */
export interface StoredObject {
  /** Without its folder. */
  readonly name: string;
  readonly bytes: number;
}

/**
 * Holds the objects of one location: a directory, or a prefix in a bucket. A key is `manifest`,
 * `shards/NAME` or `history/NAME`. A write is atomic: a reader gets the old content or the new one.
 */
export interface BackupStore {
  /** An absolute path or a URL, without a slash at its end. Messages show it. */
  readonly location: string;
  /** True if reads are expensive, and a run can lose its lock. */
  readonly isRemote: boolean;
  /** Null only if the object does not exist. Any other failure rejects. */
  get(key: string): Promise<Uint8Array | null>;
  put(key: string, bytes: Uint8Array): Promise<void>;
  /**
   * Writes an object only if its content is still `expected` (null: it does not exist), and returns
   * whether it did. With true, this write and all earlier ones are durable.
   */
  replace(key: string, bytes: Uint8Array, expected: Uint8Array | null): Promise<boolean>;
  /** Gives an object a second key, if it exists. Only for stores that can hold a single backup. */
  link?(key: string, newKey: string): Promise<void>;
  /** All objects directly in a folder such as `shards`, in any order. */
  list(folder: string): Promise<readonly StoredObject[]>;
  /** Ignores keys that do not exist. */
  delete(keys: readonly string[]): Promise<void>;
  /** Rejects while another run has the lock. The returned function unlocks. */
  lock(): Promise<() => Promise<void>>;
}
