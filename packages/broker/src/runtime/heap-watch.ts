import { constants, PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';

const MIB = 1024 * 1024;
/** The young generation has this many times the size of a semi-space. */
const SEMI_SPACES = 3;
/** Unless an option says otherwise, V8 gives a semi-space at most about this part of the heap. */
const SEMI_SPACE_PART = 1 / 128;

/** Measures how much of the JavaScript heap is needed. V8 ends the process if the heap is full. */
export class HeapWatch {
  readonly #observer: PerformanceObserver;
  readonly bytesMax: number = oldGenerationBytesMax(getHeapStatistics().heap_size_limit, [
    process.env['NODE_OPTIONS'] ?? '',
    ...process.execArgv,
  ]);
  /** At any other moment, the used bytes include garbage. */
  #bytesAfterCollection = 0;

  /** Begins to watch. Call {@link stop} at the end. `start` is a time of `performance.now`. */
  constructor(onCollection?: (start: number, milliseconds: number) => void) {
    this.#observer = new PerformanceObserver((list) => {
      const entries = list.getEntries();
      for (const { startTime, duration } of entries) onCollection?.(startTime, duration);
      if (!entries.some(isFullCollection)) return;
      this.#bytesAfterCollection = getHeapStatistics().used_heap_size;
    });
    this.#observer.observe({ entryTypes: ['gc'] });
  }

  /** The part of the limit that was in use after the last full collection, or is now if less. */
  get usedPart(): number {
    return Math.min(this.#bytesAfterCollection, getHeapStatistics().used_heap_size) / this.bytesMax;
  }

  stop(): void {
    this.#observer.disconnect();
  }
}

/**
 * The size at which V8 ends the process. The limit that V8 reports also includes the young
 * generation, which keeps nothing for long. Of Node's `options`, the later one wins.
 */
export function oldGenerationBytesMax(heapBytesMax: number, options: readonly string[]): number {
  const text = options.join(' ').replaceAll('_', '-');
  const bytesOf = (option: RegExp): number => Number([...text.matchAll(option)].at(-1)?.[1] ?? 0) * MIB;
  const semiSpace = bytesOf(/--max-semi-space-size=(\d+)/g) || heapBytesMax * SEMI_SPACE_PART;
  return bytesOf(/--max-old-space-size=(\d+)/g) || heapBytesMax - SEMI_SPACES * semiSpace;
}

function isFullCollection(entry: object): boolean {
  const { detail } = entry as { readonly detail?: { readonly kind?: number } };
  return detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR;
}
