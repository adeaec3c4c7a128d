/** Options of an {@link IdleWatch}. Times are in milliseconds. */
export interface IdleWatchOptions {
  readonly idleMilliseconds: number;
  /**
   * The watch fails if no message comes and, for this long, a partition is not served or the
   * cluster does not answer.
   */
  readonly patienceMilliseconds: number;
  /** Number of known partitions; 0: not known yet. */
  readonly partitions: () => number;
  /** Asks the cluster whether every partition answers. Resolves with the problem, or null. */
  readonly confirm: () => Promise<string | null>;
  /**
   * Called once: with null if the subscription is idle, or with the error that prevents an answer.
   */
  readonly over: (failure: Error | null) => void;
}

/**
 * Detects when a subscription has no more messages, and does not confuse that with a cluster that
 * is unreachable.
 *
 * - Idle time counts only while every partition's leader serves the consumer, and the consumer
 *   waits for a message.
 * - Each message and each change of leader starts it again.
 * - At its end, the cluster must confirm that every partition answers.
 *
 * The watch starts with the first attached partition. Before that, the consumer itself fails if it
 * gets no stream.
 */
export class IdleWatch {
  readonly #options: IdleWatchOptions;
  /**
   * Addresses that serve each partition. For a moment, both the old and the new leader may serve
   * it, and both may advertise the same address.
   */
  readonly #attached = new Map<number, string[]>();
  #timer: NodeJS.Timeout | undefined;
  #busy = false;
  #over = false;
  /** Rises with each event, so that an answer from before the event is ignored. */
  #turn = 0;
  /** Since when a partition is not served or the cluster does not answer; null: all is well. */
  #lackingSince: number | null = null;

  constructor(options: IdleWatchOptions) {
    this.#options = options;
  }

  attached(partition: number, address: string): void {
    this.#attached.set(partition, [...(this.#attached.get(partition) ?? []), address]);
    this.#arm();
  }

  detached(partition: number, address: string): void {
    const addresses = this.#attached.get(partition);
    if (addresses?.includes(address)) addresses.splice(addresses.indexOf(address), 1);
    this.#arm();
  }

  /** The consumer handles a message. No time counts until {@link waiting}. */
  busy(): void {
    this.#busy = true;
    this.#lackingSince = null;
    this.#arm();
  }

  /** The consumer waits for the next message. */
  waiting(): void {
    this.#busy = false;
    this.#arm();
  }

  stop(): void {
    this.#over = true;
    this.#arm();
  }

  #arm(): void {
    this.#turn++;
    clearTimeout(this.#timer);
    if (this.#over || this.#busy || this.#attached.size === 0) return;
    const { idleMilliseconds, patienceMilliseconds } = this.#options;
    if (this.#lacking().length === 0) {
      this.#lackingSince = null;
      this.#timer = setTimeout(() => void this.#quiet(), idleMilliseconds);
      return;
    }
    this.#lackingSince ??= performance.now();
    const left = patienceMilliseconds - (performance.now() - this.#lackingSince);
    this.#timer = setTimeout(() => this.#late(), Math.max(0, left));
  }

  #lacking(): readonly number[] {
    const all = Array.from({ length: Math.max(1, this.#options.partitions()) }, (_, partition) => partition);
    return all.filter((partition) => (this.#attached.get(partition)?.length ?? 0) === 0);
  }

  async #quiet(): Promise<void> {
    // The topic may have more partitions now than when the idle time began.
    if (this.#lacking().length > 0) {
      this.#arm();
      return;
    }
    const turn = this.#turn;
    const asked = performance.now();
    const doubt = await this.#options.confirm();
    if (turn !== this.#turn) return;
    if (doubt === null) {
      this.stop();
      this.#options.over(null);
      return;
    }
    const since = this.#lackingSince ?? asked;
    if (performance.now() - since >= this.#options.patienceMilliseconds) {
      this.#fail(doubt);
      return;
    }
    this.#arm();
    this.#lackingSince = since;
  }

  #late(): void {
    const lacking = this.#lacking();
    if (lacking.length === 0) this.#arm();
    else this.#fail(`no node serves partition ${lacking.join(', ')}`);
  }

  #fail(what: string): void {
    this.stop();
    const { patienceMilliseconds } = this.#options;
    this.#options.over(
      new Error(`cannot tell whether messages are left, after ${patienceMilliseconds} ms: ${what}`),
    );
  }
}
