import type { GroupKey } from '../../../state/group-key.ts';
import { KeyQueue } from './queues.ts';

/**
 * Groups whose head is a suspect and that have no holder, in the order of their arrival. A long
 * line of suspects that are tried alone does not hold up the others.
 */
export class SuspectQueue {
  readonly #isTriedAlone: (key: GroupKey) => boolean;
  readonly #arrived = new KeyQueue();
  /** Suspects that are tried alone, and whose turn came at a consumer that took no more of them. */
  readonly #declined = new KeyQueue();

  constructor(isTriedAlone: (key: GroupKey) => boolean) {
    this.#isTriedAlone = isTriedAlone;
  }

  get length(): number {
    return this.#arrived.length + this.#declined.length;
  }

  isDeclined(key: GroupKey): boolean {
    return this.#declined.has(key);
  }

  /** A key that waits already keeps its place. */
  push(key: GroupKey): void {
    if (!this.#declined.has(key)) this.#arrived.push(key);
  }

  /** The next suspect that the consumer takes, or null. */
  shift(takesAlone: boolean): GroupKey | null {
    if (takesAlone && this.#declined.length > 0) return this.#declined.shift();
    while (this.#arrived.length > 0) {
      const key = this.#arrived.shift();
      if (takesAlone || !this.#isTriedAlone(key)) return key;
      this.#declined.push(key);
    }
    return null;
  }
}
