import type { GroupKey } from '../../../state/group-key.ts';
import { KeyQueue } from './queues.ts';

/**
 * Groups whose head is a suspect and that have no holder, in the order of their arrival. A suspect
 * that is tried alone steps aside into the *line* if its turn comes at a consumer that takes no
 * more of them. So it does not hold up the others.
 */
export class SuspectQueue {
  readonly #isTriedAlone: (key: GroupKey) => boolean;
  readonly #arrived = new KeyQueue();
  readonly #line = new KeyQueue();

  constructor(isTriedAlone: (key: GroupKey) => boolean) {
    this.#isTriedAlone = isTriedAlone;
  }

  /** How many suspects wait outside the line. */
  get length(): number {
    return this.#arrived.length;
  }

  get hasLine(): boolean {
    return this.#line.length > 0;
  }

  /** False for a group whose failures an operator has cleared since it joined the line. */
  isInLine(key: GroupKey): boolean {
    return this.#line.has(key) && this.#isTriedAlone(key);
  }

  /** A key that waits already keeps its place. */
  push(key: GroupKey): void {
    if (!this.isInLine(key)) this.#arrived.push(key);
  }

  /** The next suspect that the consumer takes, or null. */
  shift(takesAlone: boolean): GroupKey | null {
    if (takesAlone && this.hasLine) return this.#line.shift();
    while (this.#arrived.length > 0) {
      const key = this.#arrived.shift();
      if (takesAlone || !this.#isTriedAlone(key)) return key;
      this.#line.push(key);
    }
    return null;
  }
}
