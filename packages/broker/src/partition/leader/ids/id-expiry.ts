import { idWindowOf } from '@seriatim/protocol';
import { encodeExpireIds } from '../../state/ids/id-commands.ts';
import { isDue, type ReviewTimes } from '../../state/ids/id-table.ts';
import { ANSWER_MILLISECONDS } from '../moves/ask-remainders.ts';
import { succeeds } from '../term/refusals.ts';
import { type ReviewOptions, reviewTimes, withSteps } from './review-times.ts';

/** The pause after a round that could not remove what is due. */
const RETRY_MILLISECONDS = 1_000;
/** Longest time until a shorter window takes effect, or a stamp from the future is noticed. */
const LOOK_MILLISECONDS_MAX = 10_000;

/**
 * Proposes an expireIds command when the window of the oldest id ends, so about once a second under
 * load. A partition without ids has no timer.
 */
export class IdExpiry {
  readonly #options: ReviewOptions;
  #isWatching = false;

  constructor(options: ReviewOptions) {
    this.#options = options;
  }

  /** Call it when the term is confirmed. */
  start(): void {
    this.#options.term.listen({ idsAdded: () => this.#watch() });
    this.#watch();
  }

  #watch(): void {
    if (this.#isWatching) return;
    this.#isWatching = true;
    void this.#expireAll();
  }

  async #expireAll(): Promise<void> {
    const { clock, settings, state, term } = this.#options;
    for (let stamps = state.ids.firstStamps(); stamps.length > 0; stamps = state.ids.firstStamps()) {
      const left = Math.min(...stamps) * 1_000 + idWindowOf(settings()) - clock.wallTime();
      if (left > 0) await term.pause(Math.min(left, LOOK_MILLISECONDS_MAX));
      const hasExpired = await this.#expireDue();
      if (!hasExpired && left <= 0) await term.pause(RETRY_MILLISECONDS);
    }
    this.#isWatching = false;
  }

  /** Returns false if it has committed no command. */
  async #expireDue(): Promise<boolean> {
    const { catchUp, clock, term } = this.#options;
    // A node that is behind may have missed a longer window.
    if (this.#dueTimes() === null || !(await succeeds(catchUp(clock.now() + ANSWER_MILLISECONDS))))
      return false;
    const times = this.#dueTimes();
    if (times === null) return false;
    const subscriptions = withSteps(this.#options).map(({ id }) => id);
    return succeeds(term.commit(encodeExpireIds({ ...times, subscriptions })));
  }

  #dueTimes(): ReviewTimes | null {
    const times = reviewTimes(this.#options);
    const stamps = this.#options.state.ids.firstStamps();
    return times !== null && stamps.some((stamp) => isDue(stamp, times)) ? times : null;
  }
}
