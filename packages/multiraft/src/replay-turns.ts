import type { Clock } from './ports.ts';

/** Bytes that one turn replays. With many small groups, that takes about 10 ms. */
const SLICE_BYTES_MAX = 128 * 1024;

/** A replica that applies entries from before the node's start. */
export interface Replaying {
  replay(bytesMax: number): void;
}

/**
 * Gives one replica in each turn of the event loop a slice of its replay. With a slice for each
 * replica, the turns would be too long for handshakes and elections. These would then begin only
 * after the last replay.
 */
export class ReplayTurns {
  readonly #clock: Pick<Clock, 'soon'>;
  /** A turn is planned while this is not empty. */
  readonly #waiting = new Set<Replaying>();

  constructor(clock: Pick<Clock, 'soon'>) {
    this.#clock = clock;
  }

  /** The replica gets one slice, after those that wait already. */
  add(replica: Replaying): void {
    if (this.#waiting.size === 0) this.#clock.soon(() => this.#turn());
    this.#waiting.add(replica);
  }

  #turn(): void {
    const [next] = this.#waiting;
    if (next === undefined) return;
    this.#waiting.delete(next);
    if (this.#waiting.size > 0) this.#clock.soon(() => this.#turn());
    next.replay(SLICE_BYTES_MAX);
  }
}
