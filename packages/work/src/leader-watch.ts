import type { EventEmitter } from 'node:events';
import type { ConsumerEvents, SeriatimError } from '@seriatim/client';
import type { ClientClock } from '@seriatim/client/internal';
import { RefusalError } from '@seriatim/protocol';

/** An election ends sooner. After this time, another worker probably has the partition's groups. */
const UNREACHED_MILLISECONDS = 5_000;

/** Knows the partitions whose leaders have not served a worker's consumer for too long. */
export class LeaderWatch {
  readonly #clock: ClientClock;
  /** Since when each partition has no leader here, monotonic milliseconds; Infinity: it has one. */
  readonly #since = new Map<number, number>();
  #lastError: SeriatimError | null = null;

  constructor(clock: ClientClock, events: EventEmitter<ConsumerEvents>) {
    this.#clock = clock;
    events.on('attached', ({ partition }) => this.#since.set(partition, Number.POSITIVE_INFINITY));
    events.on('detached', ({ partition }) => this.#since.set(partition, clock.now()));
    events.on('streamError', ({ error }) => {
      this.#lastError = error;
    });
  }

  /**
   * Call this regularly, with the topic's number of partitions. It does not wait for an election in
   * a partition for which `isCutOffFrom` holds.
   */
  unreached(partitions: number, isCutOffFrom: (partition: number) => boolean): number[] {
    const now = this.#clock.now();
    for (let at = 0; at < partitions; at++) if (!this.#since.has(at)) this.#since.set(at, now);
    return [...this.#since.keys()].filter(
      (at) => isCutOffFrom(at) || now - (this.#since.get(at) ?? now) >= UNREACHED_MILLISECONDS,
    );
  }

  /** The partitions that have no leader here now, ascending. Call `unreached` first. */
  get missing(): number[] {
    const missing = [...this.#since].filter(([, since]) => Number.isFinite(since));
    return missing.map(([partition]) => partition).sort((one, other) => one - other);
  }

  /** Why the worker should try another node. */
  refusal(unreached: readonly number[]): RefusalError {
    const { code, message = 'no leader is known' } = this.#lastError ?? {};
    const text = `this node gets no messages of partition ${unreached[0]}; try another node: ${message}`;
    return new RefusalError(code === 'TOO_MANY_CONSUMERS' ? code : 'NOT_READY', text);
  }
}
