import { Permits } from '../runtime/permits.ts';

/**
 * Files that are evicted at the same time. Each may need a sync, which takes one of the threads
 * that the journal's writes need too.
 */
const EVICTIONS_MAX = 3;

/** A file that can give its descriptor back. */
export interface Evictable {
  /** Resolves when the descriptor is closed. Never rejects. */
  evict(): Promise<void>;
}

/** Counts descriptors. If none is free, it evicts the file that has been idle longest. */
export class DescriptorPool {
  readonly #permits: Permits;
  /** Files that have a descriptor and no call under way, the longest idle first. */
  readonly #idle = new Set<Evictable>();
  #evictions = 0;

  constructor(descriptorsMax: number) {
    this.#permits = new Permits(descriptorsMax);
  }

  /** Resolves when the caller may open a descriptor. {@link release} or an eviction ends that. */
  acquire(): Promise<void> {
    const acquired = this.#permits.acquire();
    this.#evictForWaiting();
    return acquired;
  }

  release(): void {
    this.#permits.release();
  }

  /** The file may be evicted from now on. */
  idle(file: Evictable): void {
    this.#idle.add(file);
    this.#evictForWaiting();
  }

  /** The file must not be evicted from now on. */
  busy(file: Evictable): void {
    this.#idle.delete(file);
  }

  #evictForWaiting(): void {
    for (const file of this.#idle) {
      if (this.#evictions >= Math.min(this.#permits.waiting, EVICTIONS_MAX)) return;
      this.#idle.delete(file);
      this.#evictions++;
      void file.evict().then(() => {
        this.#evictions--;
        this.release();
        this.#evictForWaiting();
      });
    }
  }
}
