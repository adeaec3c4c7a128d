import { NumberQueue } from './collections/queues.ts';

/**
 * Keys of groups, first in, first out, but urgent ones before the others. One that waits already is
 * not added again.
 */
export class KeyQueue {
  readonly #queue = new NumberQueue();
  readonly #urgent = new NumberQueue();
  readonly #keys = new Set<number>();

  get length(): number {
    return this.#keys.size;
  }

  get hasUrgent(): boolean {
    return this.#urgent.length > 0;
  }

  has(key: number): boolean {
    return this.#keys.has(key);
  }

  push(key: number, urgent = false): void {
    if (this.#keys.has(key)) return;
    this.#keys.add(key);
    (urgent ? this.#urgent : this.#queue).push(key);
  }

  /** -1: empty. */
  shift(): number {
    const key = (this.hasUrgent ? this.#urgent : this.#queue).shift();
    if (key >= 0) this.#keys.delete(key);
    return key;
  }
}
