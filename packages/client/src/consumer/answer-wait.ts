import type { ClientClock } from '../contracts/ports.ts';

const FIRST_PAUSE_MILLISECONDS = 200;

/**
 * Brings a stream to a moment at which all its rows have their answers, so that another stream can
 * replace it. For that, the stream pauses: it sends nothing more.
 *
 * One partition can hold back the answers of all for a long time. The others must not stand still
 * meanwhile. So the first pause is short. The second one begins when answers come again, and lasts
 * until the stream is replaced.
 */
export class AnswerWait {
  /** When the wait began, in monotonic milliseconds. */
  readonly since: number;
  readonly #cancelTimer: () => void;
  #phase: 'first pause' | 'sending' | 'last pause' | 'cancelled' = 'first pause';

  /** Begins with a pause. `onPauseOver` is called when the stream may send again. */
  constructor(clock: ClientClock, onPauseOver: () => void) {
    this.since = clock.now();
    const over = (): void => {
      this.#phase = 'sending';
      onPauseOver();
    };
    this.#cancelTimer = clock.schedule(FIRST_PAUSE_MILLISECONDS, over, 'pause');
  }

  get isPaused(): boolean {
    return this.#phase === 'first pause' || this.#phase === 'last pause';
  }

  /** Call it when answers have come. */
  noteAnswers(): void {
    if (this.#phase === 'sending') this.#phase = 'last pause';
  }

  /** Ends the pauses without calling `onPauseOver`. */
  cancel(): void {
    this.#cancelTimer();
    this.#phase = 'cancelled';
  }
}
