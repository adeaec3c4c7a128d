import { idWindowOf } from '@seriatim/protocol';
import { Round } from '../../../runtime/tasks/round.ts';
import { withSteps } from '../../state/ids/held-ids.ts';
import { encodeCheckIds, encodeExpireIds } from '../../state/ids/id-commands.ts';
import { type CheckTimes, isDue, isHalfOver, type ReviewTimes } from '../../state/ids/id-table.ts';
import { ANSWER_MILLISECONDS } from '../moves/ask-partitions.ts';
import { succeeds } from '../term/refusals.ts';
import { checkTimes, type ReviewOptions, reviewTimes } from './review-times.ts';

/** The pause after a round that could not commit what is due. */
const RETRY_MILLISECONDS = 1_000;
/** Longest time until a shorter window takes effect, or a stamp from the future is noticed. */
const LOOK_MILLISECONDS_MAX = 10_000;

/**
 * Proposes a checkIds command in the middle of an id's window, and an expireIds command at its end.
 * Under load, each comes about once a second. A partition without ids has no timer.
 */
export class IdExpiry {
  readonly #options: ReviewOptions;
  readonly #watch: Round;

  constructor(options: ReviewOptions) {
    this.#options = options;
    this.#watch = new Round(options.term, () => this.#expireAll());
  }

  /** Call it when the term is confirmed. */
  start(): void {
    this.#options.term.listen({ idsAdded: () => this.#watch.request() });
    this.#watch.request();
  }

  async #expireAll(): Promise<void> {
    const { state, term } = this.#options;
    await term.afterEntry();
    while (state.ids.firstStamps().length > 0) {
      if (this.#halfTimes() === null && this.#dueTimes() === null) await term.pause(this.#idleTime());
      else if (!(await this.#commitDue())) await term.pause(RETRY_MILLISECONDS);
    }
  }

  /** Commits what is due now, without waiting for the next look. */
  async review(): Promise<void> {
    while (await this.#commitDue());
  }

  /** The wall time of the next check or end. Infinity: there is no id. */
  get nextTime(): number {
    const { settings, state } = this.#options;
    const window = idWindowOf(settings());
    const end = Math.min(...state.ids.firstStamps()) * 1_000 + window;
    const half =
      checkTimes(this.#options) === null ? end : state.ids.firstUncheckedStamp() * 1_000 + window / 2;
    return Math.min(end, half);
  }

  /** Milliseconds until the next look, given that nothing is due. */
  #idleTime(): number {
    const { clock, settings } = this.#options;
    const window = idWindowOf(settings());
    const left = this.nextTime - clock.wallTime();
    // An id that arrives meanwhile needs its check after half a window.
    return Math.min(left > 0 ? left : RETRY_MILLISECONDS, window / 2, LOOK_MILLISECONDS_MAX);
  }

  /** Returns false if it has committed no command. */
  async #commitDue(): Promise<boolean> {
    const hasChecked = await this.#checkHalfOver();
    return (await this.#expireDue()) || hasChecked;
  }

  /**
   * Proposes all needed commands together, so that after an outage no step comes between them.
   * Returns false if it has committed no command.
   */
  async #checkHalfOver(): Promise<boolean> {
    const { state, term } = this.#options;
    const times = this.#halfTimes();
    if (times === null) return false;
    const subscriptions = withSteps(this.#options).map(({ id }) => id);
    const commits = Array.from({ length: state.ids.checksNeeded(times) }, () =>
      succeeds(term.commit(encodeCheckIds({ ...times, subscriptions }))),
    );
    return (await Promise.all(commits)).includes(true);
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

  #halfTimes(): CheckTimes | null {
    const times = checkTimes(this.#options);
    const stamp = this.#options.state.ids.firstUncheckedStamp();
    return times !== null && Number.isFinite(stamp) && isHalfOver(stamp, times) ? times : null;
  }

  #dueTimes(): ReviewTimes | null {
    const times = reviewTimes(this.#options);
    const stamps = this.#options.state.ids.firstStamps();
    return times !== null && stamps.some((stamp) => isDue(stamp, times)) ? times : null;
  }
}
