import type { ClientClock } from '../contracts/ports.ts';

const BEAT_MILLISECONDS = 100;
/**
 * A beat shows a stall if it is late by this part of a lease time, within these two limits. On
 * a busy machine most beats are a little late, and holding messages back would only add to that.
 */
const LATE_PART = 64;
const LATE_MILLISECONDS_MIN = 50;
const LATE_MILLISECONDS_MAX = 500;
/** Each of the two pauses after a stall takes this part of the stall, up to the limit. */
const PAUSE_PART = 100;
const PAUSE_MILLISECONDS_MAX = 50;

/** The periodic work of a consumer. Times are monotonic milliseconds. */
export interface PulseListener {
  beat(now: number): void;
  /**
   * The event loop was blocked for that long, and the consumer has read what arrived meanwhile.
   * The process then gets time to write what this call sends.
   */
  stalled(now: number, milliseconds: number): void;
  /** The application may take messages again. */
  recovered(now: number): void;
}

/**
 * The timer of a consumer. It also notices when the application blocks the event loop. The
 * application then gets no message until the consumer has read from its streams and written to
 * them. Otherwise handlers that compute would run back to back, and no acknowledgement would leave.
 */
export class Pulse {
  /** The subscription's lease time; 0: not known yet. */
  leaseMilliseconds = 0;
  readonly #clock: ClientClock;
  #listener: PulseListener | null = null;
  /** When the next beat is due. It stays in the past until the consumer has recovered. */
  #dueAt = Number.POSITIVE_INFINITY;
  #late = LATE_MILLISECONDS_MIN;
  #cancel: () => void = () => {};

  constructor(clock: ClientClock) {
    this.#clock = clock;
  }

  /** True while the application must not get a message. */
  get stalled(): boolean {
    return this.#clock.now() - this.#dueAt > this.#late && this.#clock.jumps !== true;
  }

  /** Does nothing if it has started. */
  start(listener: PulseListener): void {
    if (this.#listener !== null) return;
    this.#listener = listener;
    this.#next();
  }

  stop(): void {
    this.#cancel();
    this.#listener = null;
    this.#dueAt = Number.POSITIVE_INFINITY;
  }

  #next(): void {
    const late = Math.min(LATE_MILLISECONDS_MAX, this.leaseMilliseconds / LATE_PART);
    this.#late = Math.max(LATE_MILLISECONDS_MIN, late);
    this.#dueAt = this.#clock.now() + BEAT_MILLISECONDS;
    this.#cancel = this.#clock.schedule(BEAT_MILLISECONDS, () => {
      if (this.stalled) this.#recover();
      else this.#next();
      this.#listener?.beat(this.#clock.now());
    });
  }

  #recover(): void {
    const clock = this.#clock;
    const stall = clock.now() - this.#dueAt;
    const pause = Math.min(PAUSE_MILLISECONDS_MAX, Math.ceil(stall / PAUSE_PART));
    const goOn = (): void => {
      this.#next();
      this.#listener?.recovered(clock.now());
    };
    const catchUp = (): void => {
      this.#cancel = clock.schedule(pause, goOn, 'pause');
      this.#listener?.stalled(clock.now(), stall);
    };
    this.#cancel = clock.schedule(pause, catchUp, 'pause');
  }
}
