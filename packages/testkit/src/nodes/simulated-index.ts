import { type IndexStore, MemoryIndexStore } from '@seriatim/storage';
import type { Random } from '../simulation/random.ts';
import type { SimulatedProcess } from '../simulation/simulated-process.ts';

/** One of this many calls takes long enough for a group to wake and to sleep again. */
const SLOW_CALLS = 20;

/** A node's index of sleeping groups. It outlives the node's processes, and can be damaged. */
export class SimulatedIndex {
  readonly #store = new MemoryIndexStore();
  readonly #random: Random;
  #older = this.#copy();

  constructor(random: Random) {
    this.#random = random;
  }

  /** The store as one process sees it. Its answers take time. */
  open({ clock }: SimulatedProcess): IndexStore {
    const store = this.#store;
    const later = <T>(answer: Promise<T>): Promise<T> => {
      const milliseconds = this.#random.exponential(this.#random.below(SLOW_CALLS) === 0 ? 700 : 2);
      return new Promise((resolve) => clock.after(milliseconds, () => resolve(answer)));
    };
    return {
      get generation() {
        return store.generation;
      },
      read: (prefixes) => later(store.read(prefixes)),
      write: (changes) => later(store.write(changes)),
      clear: (prefix) => later(store.clear(prefix)),
      discard: () => store.discard(),
    };
  }

  /** Changes about half of the values, or puts back all values from before the last damage. */
  damage(kind: 'bits' | 'zeros' | 'deletion' | 'older copy'): void {
    const older = this.#older;
    this.#older = this.#copy();
    if (kind === 'older copy') this.#store.values = older;
    for (const values of this.#store.values.values()) {
      for (const [key, value] of values) {
        if (this.#random.chance(0.5)) continue;
        const flipped = this.#random.below(value.length);
        if (kind === 'deletion') values.delete(key);
        else if (kind === 'zeros') values.set(key, new Uint8Array(value.length));
        else if (kind === 'bits')
          values.set(
            key,
            value.map((byte, at) => (at === flipped ? byte ^ 1 : byte)),
          );
      }
    }
  }

  /** Call it while the node is down. */
  erase(): void {
    this.#store.values = new Map();
  }

  #copy(): MemoryIndexStore['values'] {
    return new Map([...this.#store.values].map(([prefix, values]) => [prefix, new Map(values)]));
  }
}
