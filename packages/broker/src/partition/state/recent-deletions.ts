/** Beyond this many stays, a replica forgets the oldest deletion. */
export const RECENT_DELETIONS_MAX = 256;

/**
 * Tells readers of a deletion, also if retention has removed the messages. No image has it, so
 * replicas can differ, and no command may depend on it.
 */
export class RecentDeletions {
  /** Oldest first. */
  readonly #sequences = new Map<string, number>();

  /** The group's last sequence at the stay's newest deletion; 0: this replica knows of none. */
  sequenceOf(group: string, routeEpoch: number): number {
    return this.#sequences.size === 0 ? 0 : (this.#sequences.get(keyOf(group, routeEpoch)) ?? 0);
  }

  add(group: string, routeEpoch: number, sequence: number): void {
    const key = keyOf(group, routeEpoch);
    this.#sequences.delete(key);
    this.#sequences.set(key, sequence);
    const [oldest = key] = this.#sequences.keys();
    if (this.#sequences.size > RECENT_DELETIONS_MAX) this.#sequences.delete(oldest);
  }
}

const keyOf = (group: string, routeEpoch: number): string => `${routeEpoch} ${group}`;
