import type { Clock } from '@seriatim/multiraft';

/** With the default election timeout, a tick takes 200 ms. Times in comments assume that. */
const TICKS_PER_ELECTION_TIMEOUT = 5;
/** A longer gap between two ticks is a pause. Peers need a gap of three to find a link silent. */
const PAUSE_TICKS = 2;

/** The ticks in which a node sends its beacons and judges its links. It also notices pauses. */
export class PathTimer {
  readonly #clock: Clock;
  readonly #tickMilliseconds: number;
  readonly #onTick: () => void;
  #phase: 'waiting' | 'ticking' | 'stopped' = 'waiting';
  #cancel: () => void = () => {};
  #plannedAt = 0;
  #wasLastTickLate = false;

  constructor(clock: Clock, electionTimeoutMilliseconds: number, onTick: () => void) {
    this.#clock = clock;
    this.#tickMilliseconds = Math.ceil(electionTimeoutMilliseconds / TICKS_PER_ELECTION_TIMEOUT);
    this.#onTick = onTick;
  }

  get isStopped(): boolean {
    return this.#phase === 'stopped';
  }

  /**
   * True from the end of a pause of this process until the next punctual tick. The frames that
   * waited during the pause can come before or after the late tick.
   */
  get wasPaused(): boolean {
    return this.#wasLastTickLate || this.#isLate();
  }

  /** Only the first call has an effect. */
  start(): void {
    if (this.#phase !== 'waiting') return;
    this.#phase = 'ticking';
    this.#plan();
  }

  stop(): void {
    this.#phase = 'stopped';
    this.#cancel();
  }

  #isLate(): boolean {
    return this.#clock.now() - this.#plannedAt > PAUSE_TICKS * this.#tickMilliseconds;
  }

  #plan(): void {
    this.#plannedAt = this.#clock.now();
    this.#cancel = this.#clock.after(this.#tickMilliseconds, () => {
      this.#wasLastTickLate = this.#isLate();
      this.#plan();
      this.#onTick();
    });
  }
}
