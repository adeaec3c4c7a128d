import { agreedTime } from '../../../contracts/node-time.ts';
import type { Timer } from '../../../contracts/timers.ts';
import { Waiters } from '../../../runtime/deadline.ts';
import { invariant } from '../../../runtime/invariant.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { Round } from '../../../runtime/tasks/round.ts';
import type { GroupNumber } from '../../state/group-key.ts';
import { isPending } from '../../state/timers/timer-list.ts';
import type { Appender } from '../append/appender.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { succeeds } from '../term/refusals.ts';
import { mayChangeTimers, timerBatch } from './timer-batch.ts';
import type { TimerClearings } from './timer-clearings.ts';

/** The pause after an entry that was not full. Timers that become due meanwhile share one entry. */
const GATHER_MILLISECONDS = 10;
const RETRY_MILLISECONDS = 100;
/** The longest time until a change of the clock or of `holdTimers` takes effect. */
const LOOK_MILLISECONDS = 1_000;
const ANSWER_MILLISECONDS = 5_000;

export interface TimerFiringOptions
  extends Pick<
    LeaderContext,
    'acrossTerms' | 'term' | 'catchUp' | 'clock' | 'holdsTimers' | 'routeEpochOf' | 'state' | 'timerPace'
  > {
  readonly appender: Pick<Appender, 'appendNow' | 'isClosing' | 'timers'>;
  readonly clearings: TimerClearings;
}

/**
 * Fires due timers at the partition's leader, one entry at a time. The entry appends the messages
 * and removes the timers or notes that they have fired, so a timer fires once whatever happens to
 * the leader.
 */
export class TimerFiring {
  readonly #options: TimerFiringOptions;
  readonly #waiters = new Waiters();
  readonly #round: Round;
  /** The due time that the loop waits for; 0: it waits for something else. */
  #awaited = 0;
  #knowsSettings = false;

  constructor(options: TimerFiringOptions) {
    this.#options = options;
    this.#round = new Round(options.term, () => this.#run());
  }

  /** Call it when the term is confirmed. */
  start(): void {
    this.#options.term.listen({ timersChanged: () => this.#check() });
    this.#check();
  }

  /** Looks for due timers now. */
  wake(): void {
    this.#waiters.wake();
  }

  #check(): void {
    if (this.#hasWork) this.#round.request();
    if (this.#options.state.timers.firstDue < this.#awaited) this.#waiters.wake();
  }

  get #hasWork(): boolean {
    return this.#options.state.timers.count > 0;
  }

  async #run(): Promise<void> {
    const { clock, holdsTimers, state, term } = this.#options;
    await term.afterEntry();
    while (this.#hasWork) {
      const time = holdsTimers() ? null : agreedTime(clock);
      const { firstDue } = state.timers;
      let wait = LOOK_MILLISECONDS;
      if (time !== null && firstDue <= time) {
        clock.work?.begin('timers');
        const firing = this.#knowsSettings ? this.#fire(time) : this.#catchUp();
        clock.work?.begin('other');
        wait = await term.wait(firing);
      } else if (time !== null) {
        wait = Math.min(wait, firstDue - time);
        this.#awaited = firstDue;
      }
      if (wait > 0) await term.wait(this.#waiters.wait(term, wait));
      this.#awaited = 0;
    }
  }

  /** A new leader may not know yet that an operator holds the timers. */
  async #catchUp(): Promise<number> {
    const { catchUp, clock } = this.#options;
    this.#knowsSettings = await succeeds(catchUp(clock.now() + ANSWER_MILLISECONDS));
    return this.#knowsSettings ? 0 : RETRY_MILLISECONDS;
  }

  /** Fires one slice of the timers that are due at `time`. Returns the pause until the next one. */
  async #fire(time: number): Promise<number> {
    const { clock, appender, clearings, state, timerPace } = this.#options;
    if (!(clearings.learn() || (await succeeds(clearings.catchUp(clock.now() + ANSWER_MILLISECONDS)))))
      return RETRY_MILLISECONDS;
    const begunAt = clock.now();
    const { sliceTimers } = timerPace;
    const cleared = new Map<GroupNumber, readonly Timer[]>();
    const slice = new Map<GroupNumber, readonly Timer[]>();
    let count = 0;
    let weight = 0;
    let isFull = false;
    // Only of the timers that fire: those of a group that moves can be late without a backlog.
    let late = 0;
    for (const group of state.timers.dueGroups(time)) {
      if (!mayChangeTimers(this.#options, group)) continue;
      const due = appender.timers.of(group).filter((timer) => isPending(timer) && timer.due <= time);
      if (due.length === 0) continue;
      invariant(!slice.has(group), 'a group fires once in an entry');
      slice.set(group, due);
      const ended = due.filter((timer) => clearings.covers(timer));
      if (ended.length > 0) cleared.set(group, ended);
      late = Math.max(late, time - (due[0]?.due ?? time));
      count += due.length;
      weight += state.timers.weightOf(group);
      isFull = count >= sliceTimers || weight >= SIZES.timerEntryWeight;
      if (isFull) break;
    }
    if (count === 0) return GATHER_MILLISECONDS;
    if (cleared.size > 0) return (await this.#append(cleared, 'cancel')) ? 0 : RETRY_MILLISECONDS;
    const stored = this.#append(slice, 'fire');
    const pacedUntil = timerPace.fired(count, begunAt, isFull ? late : 0);
    const next = Math.max(pacedUntil, begunAt + (isFull ? 0 : GATHER_MILLISECONDS));
    const isStored = await stored;
    if (isStored) this.#options.acrossTerms.timersFired += count;
    return Math.max(next - clock.now(), isStored ? 0 : RETRY_MILLISECONDS);
  }

  /** Resolves with true if the whole entry is stored. */
  async #append(
    slice: ReadonlyMap<GroupNumber, readonly Timer[]>,
    action: 'fire' | 'cancel',
  ): Promise<boolean> {
    const { appender, clock, state } = this.#options;
    const answer = await appender.appendNow(
      timerBatch(state, slice, action),
      clock.now() + ANSWER_MILLISECONDS,
    );
    return answer.type === 'receipt' && answer.errors.length === 0;
  }
}
