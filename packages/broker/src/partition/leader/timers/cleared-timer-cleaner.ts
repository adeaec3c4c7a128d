import type { Timer } from '../../../contracts/timers.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { Round } from '../../../runtime/tasks/round.ts';
import type { GroupNumber } from '../../state/group-key.ts';
import type { Appender } from '../append/appender.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { succeeds } from '../term/refusals.ts';
import { Walk } from '../term/walk.ts';
import { mayChangeTimers, timerBatch } from './timer-batch.ts';
import type { TimerClearings } from './timer-clearings.ts';

const RETRY_MILLISECONDS = 1_000;
const ANSWER_MILLISECONDS = 5_000;

export interface ClearedTimerCleanerOptions
  extends Pick<LeaderContext, 'clock' | 'routeEpochOf' | 'state' | 'term'> {
  readonly appender: Pick<Appender, 'appendNow' | 'isClosing' | 'timers'>;
  readonly clearings: TimerClearings;
}

/**
 * Removes the pending timers that a reset has cleared. It searches the groups in memory after such
 * a reset. Later, a wake, a move or an outbox can bring more of these timers.
 */
export class ClearedTimerCleaner {
  readonly #options: ClearedTimerCleanerOptions;
  /** The groups that were found with a cleared timer. */
  readonly #groups = new Set<GroupNumber>();
  /** TimerClearings.count at the last search. */
  #searchedAt = 0;
  #mustLook = false;
  readonly #round: Round;

  constructor(options: ClearedTimerCleanerOptions) {
    this.#options = options;
    this.#round = new Round(options.term, () => this.#run());
  }

  /** True while groups in memory may have cleared timers. */
  get isRunning(): boolean {
    return this.#round.isRunning;
  }

  /** Call it when the term is confirmed. */
  start(): void {
    this.#options.term.listen({
      repositioned: () => this.#look(),
      timersChanged: (group) => this.#check(group),
    });
    this.#look();
  }

  #look(): void {
    const { clearings } = this.#options;
    if (clearings.learn() && clearings.count === this.#searchedAt) return;
    this.#mustLook = true;
    this.#round.request();
  }

  #check(group: GroupNumber): void {
    if (!this.#options.clearings.coversAnyOf(group)) return;
    this.#groups.add(group);
    this.#round.request();
  }

  async #run(): Promise<void> {
    const { term } = this.#options;
    await term.afterEntry();
    while (this.#mustLook || this.#groups.size > 0) {
      const hasWorked = await (this.#mustLook ? this.#search() : this.#removeSlice());
      if (!hasWorked) await term.pause(RETRY_MILLISECONDS);
    }
  }

  /** Resolves with false if the definitions are out of date. */
  async #search(): Promise<boolean> {
    const { clearings, clock, state } = this.#options;
    this.#mustLook = false;
    if (!(await succeeds(clearings.catchUp(clock.now() + ANSWER_MILLISECONDS)))) {
      this.#mustLook = true;
      return false;
    }
    if (clearings.count === this.#searchedAt) return true;
    this.#searchedAt = clearings.count;
    const slices = new Walk(this.#options, 'records');
    for (const group of state.timers.pendingGroups()) {
      if (slices.over) await slices.next();
      this.#check(group);
    }
    return true;
  }

  /** Resolves with false if the remaining groups can't be changed now. */
  async #removeSlice(): Promise<boolean> {
    const { appender, clearings, clock, state, term } = this.#options;
    const slice = new Map<GroupNumber, readonly Timer[]>();
    let weight = 0;
    for (const group of this.#groups) {
      if (!clearings.coversAnyOf(group)) this.#groups.delete(group);
      else if (mayChangeTimers(this.#options, group)) {
        // A replay may just be setting the timer again.
        const cleared = appender.timers.of(group).filter((timer) => clearings.covers(timer));
        if (cleared.length > 0) slice.set(group, cleared);
        weight += state.timers.weightOf(group);
        if (weight >= SIZES.timerEntryWeight) break;
      }
    }
    if (slice.size === 0) return this.#groups.size === 0;
    const batch = timerBatch(state, slice, 'cancel');
    const answer = await term.wait(appender.appendNow(batch, clock.now() + ANSWER_MILLISECONDS));
    return answer.type === 'receipt' && answer.errors.length === 0;
  }
}
