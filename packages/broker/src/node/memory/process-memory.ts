import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { loadMallocTrim } from './malloc-trim.ts';
import { ResidentMemory } from './resident-memory.ts';

/** Measures and reduces the memory of this process. No method throws. */
export interface ProcessMemory {
  /** What a container's limit can't reclaim: see {@link ResidentMemory}. Takes microseconds. */
  residentBytes(): number;
  /** The objects in the JavaScript heap, live or not. */
  heapBytes(): number;
  /** Frees all garbage and dead buffers. It blocks for 2 to 5 ms for each MiB of live objects. */
  collect(): void;
  /** Gives the free memory of glibc's allocator back to the system. Call it after `collect`. */
  release(): void;
}

/**
 * From Node 22 on, a last-resort collection also shrinks the heap. After a plain one, Node 24
 * keeps all empty pages. Node 20 frees them, and takes any option to mean a young collection.
 */
const HAS_LAST_RESORT = Number.parseInt(process.versions.node, 10) >= 22;

/** It keeps a descriptor open, so all nodes of a process share it. */
let shared: ResidentMemory | undefined;

/** The memory of this process. Call it at the start, while descriptors are available. */
export function processMemory(): ProcessMemory {
  shared ??= new ResidentMemory();
  const resident = shared;
  let gc: Collector | undefined;
  let trim: (() => void) | undefined;
  return {
    residentBytes: () => resident.bytes(performance.now()),
    heapBytes: () => getHeapStatistics().used_heap_size,
    collect: () => {
      gc ??= exposeCollector();
      if (HAS_LAST_RESORT) gc({ type: 'major', flavor: 'last-resort' });
      else gc();
      // A thread may still be freeing the dead buffers. The next collection waits for it.
      gc({ type: 'minor' });
    },
    release: () => {
      trim ??= loadMallocTrim();
      trim?.();
    },
  };
}

type Collector = (options?: { readonly type: string; readonly flavor?: string }) => void;

/** V8 gives its function `gc` to each context that is made while the flag is set. */
function exposeCollector(): Collector {
  if (globalThis.gc !== undefined) return globalThis.gc as Collector;
  setFlagsFromString('--expose-gc');
  const gc: Collector = runInNewContext('gc');
  setFlagsFromString('--no-expose-gc');
  return gc;
}
