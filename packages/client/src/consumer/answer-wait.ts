import type { ClientClock } from '../contracts/ports.ts';

/** How long the first pause lasts at most. Each further one may last twice as long. */
const FIRST_PAUSE_MILLISECONDS = 200;

/**
 * Brings a stream to a moment at which all its rows have their answers, so that another stream can
 * replace it. For that, the stream pauses: it sends nothing more.
 *
 * One partition can hold back the answers of all for a long time. The others must not stand still
 * meanwhile. So a pause is short, and the next one begins only when answers come again. Pauses
 * grow, so that one of them outlasts a slow round trip.
 */
export class AnswerWait {
  /** When the wait began, in monotonic milliseconds. */
  readonly since: number;
  readonly #clock: ClientClock;
  readonly #onPauseOver: () => void;
  #pauseMilliseconds = FIRST_PAUSE_MILLISECONDS;
  #cancelPause: (() => void) | null = null;

  /** Begins with a pause. `onPauseOver` is called each time that the stream may send again. */
  constructor(clock: ClientClock, onPauseOver: () => void) {
    this.since = clock.now();
    this.#clock = clock;
    this.#onPauseOver = onPauseOver;
    this.pause();
  }

  get isPaused(): boolean {
    return this.#cancelPause !== null;
  }

  /** Begins the next pause, unless one is under way. Call it when answers have come. */
  pause(): void {
    const over = (): void => {
      this.#cancelPause = null;
      this.#pauseMilliseconds *= 2;
      this.#onPauseOver();
    };
    this.#cancelPause ??= this.#clock.schedule(this.#pauseMilliseconds, over, 'pause');
  }

  /** Ends the pause without calling `onPauseOver`. */
  cancel(): void {
    this.#cancelPause?.();
    this.#cancelPause = null;
  }
}
