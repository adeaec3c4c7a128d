import type { StoredMessage } from '@seriatim/client';
import { SqsError } from './sqs-error.ts';

/** How long SQS remembers a deduplication id. */
export const WINDOW_MILLISECONDS = 300_000;

/** Where a message is stored. */
export type Place = Pick<StoredMessage, 'partition' | 'offset' | 'routeEpoch'>;

interface Entry {
  readonly place: Place | Promise<Place>;
  /** Infinity while the message is being stored. */
  expiresAt: number;
}

/** The deduplication ids of one queue in the last five minutes. */
export class DeduplicationWindow {
  /** By partition: the offset up to which the window was restored. */
  readonly restoredTo: number[] = [];
  /** Oldest first. */
  readonly #entries = new Map<string, Entry>();
  readonly #now: () => number;
  readonly #idsMax: number;
  #evictAt = 0;

  /** `now` gives monotonic milliseconds. */
  constructor(now: () => number, idsMax: number) {
    this.#now = now;
    this.#idsMax = idsMax;
  }

  /** Adds a message that was stored earlier. It ignores the limit, so that no id is lost. */
  restore(key: string, place: Place, ageMilliseconds: number): void {
    const expiresAt = this.#now() + WINDOW_MILLISECONDS - ageMilliseconds;
    const known = this.#entries.get(key)?.expiresAt ?? 0;
    // It replaces a send of an earlier sender, which can fail although its message is stored.
    if (known >= expiresAt && known !== Number.POSITIVE_INFINITY) return;
    this.#entries.delete(key);
    this.#entries.set(key, { place, expiresAt });
  }

  has(key: string): boolean {
    return (this.#entries.get(key)?.expiresAt ?? 0) > this.#now();
  }

  /** Throws `RequestThrottled` unless there is space for all of these keys. */
  requireRoom(keys: readonly string[]): void {
    const now = this.#now();
    if (now >= this.#evictAt) this.#evict(now);
    const added = keys.filter((key) => !this.#entries.has(key)).length;
    if (added === 0 || this.#entries.size + added <= this.#idsMax) return;
    const message = `the queue got ${this.#idsMax} messages in five minutes (limit deduplicationIdsMax)`;
    throw new SqsError('RequestThrottled', message);
  }

  /**
   * Calls `store` at once, unless a message with this key is stored or on its way. A repeat gets
   * the result of the first call. If `store` fails, the window forgets the key.
   */
  async once(key: string, store: () => Promise<Place>): Promise<Place> {
    const known = this.#entries.get(key);
    if (known !== undefined && this.has(key)) return known.place;
    this.#entries.delete(key);
    const entry = { place: store(), expiresAt: Number.POSITIVE_INFINITY };
    this.#entries.set(key, entry);
    try {
      const place = await entry.place;
      entry.expiresAt = this.#now() + WINDOW_MILLISECONDS;
      return place;
    } catch (error) {
      if (this.#entries.get(key) === entry) this.#entries.delete(key);
      throw error;
    }
  }

  /** Runs once a second at most, because a Map is slow to pass over many deleted entries. */
  #evict(now: number): void {
    this.#evictAt = now + 1_000;
    for (const [key, { expiresAt }] of this.#entries) {
      if (expiresAt === Number.POSITIVE_INFINITY) continue;
      if (expiresAt > now) return;
      this.#entries.delete(key);
    }
  }
}
