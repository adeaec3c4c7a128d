import { agreedTime, isFuture } from '../../../contracts/node-time.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { Round } from '../../../runtime/tasks/round.ts';
import type { GroupNumber } from '../../state/group-key.ts';
import { REVIEW_PAUSE_MILLISECONDS, type RecordBounds } from '../../state/record-bounds.ts';
import { NEVER } from '../../state/timers/due-tree.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { succeeds } from '../term/refusals.ts';
import type { GroupSleep } from './group-sleep.ts';
import type { IdleGroups } from './idle-groups.ts';
import { reviewAge } from './sleep-reasons.ts';

/** How often the leader looks for sleeping timers. */
const LOOK_MILLISECONDS = 1_000;
/** A group wakes when its timer is this near. */
const LEAD_MILLISECONDS = 5_000;
/** The same wake takes the other groups of that sleep command whose timers are this near. */
const SHARED_LEAD_MILLISECONDS = 30_000;
/** While this many groups that woke for a timer wait for it to fire, no further ones wake early. */
const EARLY_GROUPS_MAX = 65_536;
/** Wakes for timers wait while this many groups in memory have a timer that is this late. */
const BACKLOG_GROUPS = 2_048;
const BACKLOG_MILLISECONDS = 1_000;
const BACKLOG_PAUSE_MILLISECONDS = 50;
/** A command takes about 300 bytes of memory. With fewer records on average, small ones merge. */
const COMMAND_RECORDS_MIN = 64;
/** A command with this many bytes to copy is not small. Merging full commands would never end. */
const SMALL_COMMAND_BYTES = 32 * 1024;
/** A merge begins no review after this time. Each can wait for a partition that does not answer. */
const MERGE_REVIEW_MILLISECONDS = 2_000;

export interface ScheduledWakesOptions
  extends Pick<
    LeaderContext,
    | 'clock'
    | 'clockTrusted'
    | 'config'
    | 'diskHasReserve'
    | 'diskHasRoom'
    | 'diskTakesBacklog'
    | 'holdsTimers'
    | 'settings'
    | 'state'
    | 'term'
  > {
  readonly sleep: Pick<GroupSleep, 'wakeIn'>;
  readonly idleGroups: Pick<IdleGroups, 'untilFewWoken'>;
  /** Drops what the woken stays of moved groups no longer need, and ends those that may end. */
  readonly review: (groups: readonly GroupNumber[]) => Promise<void>;
}

/**
 * Wakes groups with lasting records although nobody has asked for them: before their timers are
 * due, after a reset with `clear`, when a moved group may end, and to merge small sleep commands.
 * They sleep again by themselves. A command that can't be read holds up no other one.
 */
export class ScheduledWakes {
  readonly #options: ScheduledWakesOptions;
  /** The groups of recent wakes for timers, the oldest wake first. */
  readonly #early: { readonly groups: number; readonly until: number }[] = [];
  readonly #rounds: Round;

  constructor(options: ScheduledWakesOptions) {
    this.#options = options;
    this.#rounds = new Round(options.term, () => this.#repeatAll());
  }

  /** Call it when the term is confirmed. */
  start(): void {
    this.#options.term.listen({ slept: () => this.#check() });
    this.#check();
  }

  /** Starts the rounds with the first lasting record. They stop with the term. */
  #check(): void {
    if (this.#options.state.sleep.lasting.sums.records > 0) this.#rounds.request();
  }

  #repeatAll(): Promise<unknown> {
    const { config, term } = this.#options;
    const repeat = async (pauseMilliseconds: number, round: () => Promise<void>): Promise<void> => {
      // The first round comes soon, because a timer may have become due without a leader.
      for (let pause = 1; ; pause = pauseMilliseconds) {
        await term.pause(pause);
        await round();
      }
    };
    return Promise.all([
      repeat(LOOK_MILLISECONDS, () => this.wakeForTimers()),
      repeat(config.retentionIntervalMilliseconds, () => this.#dropCleared()),
      repeat(config.retentionIntervalMilliseconds, async () => {
        await this.reviewMoved();
        await this.#mergeSmall();
      }),
    ]);
  }

  /** Wakes the groups whose timers are near. */
  async wakeForTimers(): Promise<void> {
    const { clock, state, term } = this.#options;
    const now = agreedTime(clock);
    if (now === null || !this.#canFire || state.sleep.lasting.sums.timers === 0) return;
    for (const { index, firstDue } of state.sleep.lasting.before('firstDue', now + LEAD_MILLISECONDS)) {
      while (this.#canFire && this.#hasBacklog()) await term.pause(BACKLOG_PAUSE_MILLISECONDS);
      const time = clock.wallTime();
      const isCrowded = this.#earlyGroups(time) >= EARLY_GROUPS_MAX;
      if (!this.#canFire || (isCrowded && firstDue > time)) return;
      const until = time + (isCrowded ? LEAD_MILLISECONDS : SHARED_LEAD_MILLISECONDS);
      await this.#wake(
        index,
        (bounds) => bounds.firstDue < until,
        (groups) => this.#early.push({ groups: groups.length, until }),
      );
    }
  }

  /** On a full disk no timer can fire, and wake commands would use up the reserve. */
  get #canFire(): boolean {
    return !this.#options.holdsTimers() && this.#options.diskTakesBacklog();
  }

  #hasBacklog(): boolean {
    const { clock, state } = this.#options;
    let groups = 0;
    for (const _ of state.timers.dueGroups(clock.wallTime() - BACKLOG_MILLISECONDS))
      if (++groups === BACKLOG_GROUPS) return true;
    return false;
  }

  /** About how many groups have woken for a timer that is not due yet. */
  #earlyGroups(time: number): number {
    while (this.#early[0] !== undefined && this.#early[0].until <= time) this.#early.shift();
    return this.#early.reduce((sum, { groups }) => sum + groups, 0);
  }

  /** Cleared states and timers would keep their segments, and their groups might never end. */
  async #dropCleared(): Promise<void> {
    const { diskHasReserve, idleGroups, state } = this.#options;
    for (const { index } of state.sleep.lasting.unchecked()) {
      await idleGroups.untilFewWoken();
      if (!diskHasReserve()) return;
      await this.#wake(index, () => false);
    }
  }

  /** Wakes the moved groups that may end. */
  async reviewMoved(): Promise<void> {
    const { clock, clockTrusted, diskHasReserve, idleGroups, review, settings, sleep, state } = this.#options;
    const end = clock.wallTime() - reviewAge(settings());
    if (!clockTrusted()) return;
    // A leader with a wrong clock can have put a review off for years.
    const isDue = ({ firstMoved }: RecordBounds): boolean =>
      firstMoved < end || (firstMoved !== NEVER && isFuture(clock, firstMoved - REVIEW_PAUSE_MILLISECONDS));
    for (const { index } of [...state.sleep.lasting.commands.values()].filter(isDue)) {
      await idleGroups.untilFewWoken();
      if (!diskHasReserve()) return;
      await succeeds(sleep.wakeIn(index, isDue, review));
    }
  }

  /**
   * The woken groups go to sleep together, in few commands. They get a review now, because the new
   * sleep puts the next one off.
   */
  async #mergeSmall(): Promise<void> {
    const { clock, diskHasRoom, review, sleep, state } = this.#options;
    const { commands, sums } = state.sleep.lasting;
    if (sums.records >= commands.size * COMMAND_RECORDS_MIN || !diskHasRoom()) return;
    const small = [...commands.values()].filter(
      ({ copyBytes, records }) => records < COMMAND_RECORDS_MIN && copyBytes < SMALL_COMMAND_BYTES,
    );
    if (small.length <= SIZES.mergedSleepCommands) return;
    const smallest = small.sort((a, b) => a.records - b.records).slice(0, SIZES.mergedSleepCommands);
    const reviewsEnd = clock.now() + MERGE_REVIEW_MILLISECONDS;
    const reviewInTime = async (groups: readonly GroupNumber[]): Promise<void> => {
      if (clock.now() < reviewsEnd) await review(groups);
    };
    for (const { index } of smallest) await succeeds(sleep.wakeIn(index, () => true, reviewInTime));
  }

  /** A later round repeats a wake that is refused. */
  async #wake(
    index: number,
    isWanted: (bounds: RecordBounds) => boolean,
    onWoken: (groups: readonly GroupNumber[]) => void = () => {},
  ): Promise<void> {
    await succeeds(this.#options.sleep.wakeIn(index, isWanted, async (groups) => onWoken(groups)));
  }
}
