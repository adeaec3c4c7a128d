import { constants, PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';

/** Measures how much of the JavaScript heap is needed. V8 ends the process if the heap is full. */
export class HeapWatch {
  readonly #observer: PerformanceObserver;
  /** At any other moment, the used bytes include garbage. */
  #bytesAfterCollection = 0;

  /** Begins to watch. Call {@link stop} at the end. */
  constructor() {
    this.#observer = new PerformanceObserver((list) => {
      if (!list.getEntries().some(isFullCollection)) return;
      this.#bytesAfterCollection = getHeapStatistics().used_heap_size;
    });
    this.#observer.observe({ entryTypes: ['gc'] });
  }

  /** The part of the heap's limit that was in use after the last full collection, from 0 to 1. */
  get usedPart(): number {
    return this.#bytesAfterCollection / getHeapStatistics().heap_size_limit;
  }

  stop(): void {
    this.#observer.disconnect();
  }
}

function isFullCollection(entry: object): boolean {
  const { detail } = entry as { readonly detail?: { readonly kind?: number } };
  return detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR;
}
