import { containersOf, type JsonTree } from './json-tree.ts';
import type { Reading } from './origins.ts';

/** What a handler in this process shows by passing on the very objects that it has read. */
export class SameObjects {
  readonly #read = new Map<object | undefined, JsonTree | undefined>();
  readonly #given = new Set<object | undefined>();

  constructor(readings: readonly Reading[], now: JsonTree) {
    if (now.source === undefined) return;
    for (const { source } of containersOf(now)) this.#given.add(source);
    for (const { read } of readings) {
      const seen = new Set<object | undefined>([undefined]);
      for (const part of containersOf(read)) {
        // A schema can put one object, such as its fallback, in several places.
        this.#read.set(part.source, seen.has(part.source) ? undefined : part);
        seen.add(part.source);
      }
    }
  }

  /** The read part that is the same object as this new one. */
  readOf(now: JsonTree): JsonTree | undefined {
    return this.#read.get(now.source);
  }

  /** True if this very object is somewhere in the new state. */
  isGiven(read: JsonTree): boolean {
    return this.#given.has(read.source) && this.#read.get(read.source) === read;
  }
}
