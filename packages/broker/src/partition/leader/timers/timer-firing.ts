import { RefusalError } from '@seriatim/protocol';
import { agreedTime } from '../../../contracts/node-time.ts';
import type { TimerFigures } from '../../../contracts/timers.ts';
import { Waiters } from '../../../runtime/deadline.ts';
import type { PartitionContext } from '../../state/partition-context.ts';
import type { Timer } from '../../state/timers/timer-list.ts';
import { PHASE_ARRIVED } from '../../state/timers/timer-table.ts';
import type { PartitionLeader } from '../append/partition-leader.ts';
import { timerBatch } from './timer-batch.ts';

/** An entry takes no further group when it has this many timers, or lists of this weight. */
const SLICE_TIMERS = 128;
const SLICE_WEIGHT = 256;
/** The pause after an entry that was not full. Timers that become due meanwhile share one entry. */
const GATHER_MILLISECONDS = 10;
const RETRY_MILLISECONDS = 100;
/** The longest time until a change of the clock or of `holdTimers` takes effect. */
const LOOK_MILLISECONDS = 1_000;
const ANSWER_MILLISECONDS = 5_000;

export interface TimerFiringOptions
  extends Pick<
    PartitionContext,
    'catchUp' | 'clock' | 'holdsTimers' | 'paceTimers' | 'routeEpochOf' | 'state'
  > {
  readonly leader: Pick<PartitionLeader, 'appendNow' | 'isClosing' | 'leads' | 'timers'>;
}

/**
 * Fires due timers at the partition's leader, one entry at a time. The entry appends the messages
 * and removes the timers, so a timer fires once whatever happens to the leader.
 */
export class TimerFiring {
  readonly #options: TimerFiringOptions;
  readonly #waiters = new Waiters();
  #phase: 'idle' | 'running' | 'stopped' = 'idle';
  /** The due time that the loop waits for; 0: it waits for something else. */
  #awaited = 0;
  #knowsSettings = false;
  #fired = 0;

  constructor(options: TimerFiringOptions) {
    this.#options = options;
  }

  /** Call it when timers or the leadership have changed. */
  check(): void {
    if (!this.#options.leader.leads) this.#knowsSettings = false;
    if (this.#phase === 'idle' && this.#hasWork) void this.#run();
    else if (this.#options.state.timers.firstDue < this.#awaited) this.#waiters.wake();
  }

  stop(): void {
    this.#phase = 'stopped';
    this.#waiters.wake();
  }

  figures(): TimerFigures {
    const { count: pending, bytes, firstDue } = this.#options.state.timers;
    const overdueMilliseconds = Math.max(0, this.#options.clock.wallTime() - firstDue);
    return { pending, bytes, fired: this.#fired, overdueMilliseconds };
  }

  get #hasWork(): boolean {
    return this.#phase !== 'stopped' && this.#options.leader.leads && this.#options.state.timers.count > 0;
  }

  async #run(): Promise<void> {
    const { clock, holdsTimers, state } = this.#options;
    this.#phase = 'running';
    // The caller may be applying an entry, and nothing must be proposed in the middle of that.
    await Promise.resolve();
    while (this.#hasWork) {
      const time = holdsTimers() ? null : agreedTime(clock);
      const { firstDue } = state.timers;
      let wait = LOOK_MILLISECONDS;
      if (time !== null && firstDue <= time)
        wait = await (this.#knowsSettings ? this.#fire(time) : this.#catchUp());
      else if (time !== null) {
        wait = Math.min(wait, firstDue - time);
        this.#awaited = firstDue;
      }
      if (wait > 0 && this.#phase === 'running') await this.#waiters.wait(clock, wait);
      this.#awaited = 0;
    }
    if (this.#phase === 'running') this.#phase = 'idle';
  }

  /** A new leader may not know yet that an operator holds the timers. */
  async #catchUp(): Promise<number> {
    try {
      await this.#options.catchUp(this.#options.clock.now() + ANSWER_MILLISECONDS);
      this.#knowsSettings = true;
      return 0;
    } catch (error) {
      if (error instanceof RefusalError) return RETRY_MILLISECONDS;
      throw error;
    }
  }

  /** Fires one slice of the timers that are due at `time`. Returns the pause until the next one. */
  async #fire(time: number): Promise<number> {
    const { clock, leader, paceTimers, state } = this.#options;
    const slice = new Map<number, readonly Timer[]>();
    let [count, weight, isFull] = [0, 0, false];
    for (const group of state.timers.dueGroups(time)) {
      const due = this.#mayFire(group) ? leader.timers.of(group).filter((timer) => timer.due <= time) : [];
      if (due.length === 0) continue;
      slice.set(group, due);
      count += due.length;
      weight += state.timers.weightOf(group);
      isFull = count >= SLICE_TIMERS || weight >= SLICE_WEIGHT;
      if (isFull) break;
    }
    if (count === 0) return GATHER_MILLISECONDS;
    const next = Math.max(paceTimers(count), clock.now() + (isFull ? 0 : GATHER_MILLISECONDS));
    const answer = await leader.appendNow(
      timerBatch(state, slice, 'fire'),
      clock.now() + ANSWER_MILLISECONDS,
    );
    const isStored = answer.type === 'receipt' && answer.errors.length === 0;
    if (isStored) this.#fired += count;
    return Math.max(next - clock.now(), isStored ? 0 : RETRY_MILLISECONDS);
  }

  /** An unfinished move may install the group again, which it can't do after a message. */
  #mayFire(group: number): boolean {
    const { leader, routeEpochOf, state } = this.#options;
    if (leader.isClosing(group)) return false;
    if (state.timers.phaseOf(group) !== PHASE_ARRIVED || state.records.lastOffset(group) >= 0) return true;
    return routeEpochOf(state.names.view(group)) === state.records.routeEpoch(group);
  }
}
