import type { SubscriptionId } from '../../../contracts/subscription.ts';
import { hasFired, isCleared, ownerOf, type Timer } from '../../../contracts/timers.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { Round } from '../../../runtime/tasks/round.ts';
import { type GroupNumber, groupOfKey, keyOfGroup } from '../../state/group-key.ts';
import type { SubscriptionProgress } from '../../state/subscription-progress.ts';
import type { Appender } from '../append/appender.ts';
import { ANSWER_MILLISECONDS, askRemainders, isPassed } from '../moves/ask-partitions.ts';
import { isSettled } from '../moves/remainders.ts';
import { GroupRef } from '../term/group-ref.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { mayChangeTimers, timerBatch } from './timer-batch.ts';

/** Groups that one round looks at. */
const ROUND_GROUPS = 8_192;
/** Groups that one round asks their earlier partitions about. */
const ASKED_GROUPS_MAX = 64;

export interface FiredTimerCleanerOptions
  extends Pick<LeaderContext, 'clock' | 'definitions' | 'movesOf' | 'routeEpochOf' | 'state' | 'term'> {
  readonly appender: Pick<Appender, 'appendNow' | 'isClosing' | 'timers'>;
}

/**
 * Removes the fired timers that no step will end: their messages were discarded, or their
 * subscription was cleared or deleted. They would keep their groups awake.
 */
export class FiredTimerCleaner {
  /** Run it regularly. A later round repeats what fails. */
  readonly round: Round;
  readonly #options: FiredTimerCleanerOptions;
  /** The groups that the next rounds look at. */
  #groups: GroupNumber[] = [];
  #questionsLeft = 0;

  constructor(options: FiredTimerCleanerOptions) {
    this.#options = options;
    this.round = new Round(options.term, () => this.#run());
  }

  async #run(): Promise<void> {
    this.#questionsLeft = ASKED_GROUPS_MAX;
    if (this.#groups.length === 0) this.#groups = [...this.#options.state.timers.withFired];
    const groups = this.#groups.splice(-ROUND_GROUPS);
    while (groups.length > 0) {
      await this.#clean(this.#takeSlice(groups));
      await this.#options.term.pause(1);
    }
  }

  #takeSlice(groups: GroupNumber[]): GroupNumber[] {
    const { timers } = this.#options.state;
    let weight = 0;
    const isFull = (group: GroupNumber): boolean => {
      weight += timers.weightOf(group);
      return weight >= SIZES.timerEntryWeight;
    };
    return groups.splice(Math.max(0, groups.findLastIndex(isFull)));
  }

  async #clean(groups: readonly GroupNumber[]): Promise<void> {
    const { appender, clock, state, term } = this.#options;
    const asked = groups.map((group) => new GroupRef(state, keyOfGroup(group)));
    const passed = await Promise.all(groups.map((group) => this.#passedEarlierStays(group)));
    const ended = new Map<GroupNumber, readonly Timer[]>();
    for (const [at, { key }] of asked.entries()) {
      if (key === null) continue;
      const group = groupOfKey(key);
      if (!state.timers.withFired.has(group) || !mayChangeTimers(this.#options, group)) continue;
      if (appender.timers.isChanging(group)) continue;
      const timers = state.timers.of(group).filter((timer) => this.#isOver(group, timer, passed[at] ?? []));
      if (timers.length > 0) ended.set(group, timers);
    }
    if (ended.size === 0) return;
    await term.wait(
      appender.appendNow(timerBatch(state, ended, 'cancel'), clock.now() + ANSWER_MILLISECONDS),
    );
  }

  /** `passed` is the result of {@link #passedEarlierStays}. */
  #isOver(group: GroupNumber, timer: Timer, passed: readonly number[]): boolean {
    const { definitions, state } = this.#options;
    const id = ownerOf(timer) as SubscriptionId;
    if (timer.fired === undefined) return false;
    const view = definitions.subscriptionById(id);
    if (view === undefined) return definitions.wasDeleted(id);
    if (isCleared(timer, view)) return true;
    const progress = state.subscriptions.get(id);
    if (!view.ready || progress?.generation !== view.generation) return false;
    // A discard settles the later stays first, and can fail before it reaches the earlier ones.
    const hasPassedEarlier = state.records.stays(group).length === 0 || passed.includes(id);
    return hasPassedEarlier && this.#isSettledHere(progress, group);
  }

  #isSettledHere(progress: SubscriptionProgress, group: GroupNumber): boolean {
    const { state } = this.#options;
    return state.records.lastOffset(group) < 0 || isSettled(state, progress, group);
  }

  /** The owners of fired timers that have settled the group here and in its earlier stays. */
  async #passedEarlierStays(group: GroupNumber): Promise<number[]> {
    const { state } = this.#options;
    if (!state.timers.withFired.has(group)) return [];
    const stays = state.records.stays(group);
    if (stays.length === 0) return [];
    const owners = [...new Set(state.timers.of(group).filter(hasFired).map(ownerOf))]
      .flatMap((owner) => state.subscriptions.get(owner) ?? [])
      .filter((progress) => this.#isSettledHere(progress, group));
    if (owners.length === 0) return [];
    if (this.#questionsLeft-- <= 0) {
      this.#groups.push(group);
      return [];
    }
    const name = state.nameOf(keyOfGroup(group));
    const questions = stays.map(({ partition, routeEpoch }) => ({
      partition,
      about: { group: name, routeEpoch },
    }));
    const passed: number[] = [];
    for (const { id, generation } of owners) {
      const answers = await askRemainders(this.#options, { id, generation }, questions);
      if (answers.every(isPassed)) passed.push(id);
    }
    return passed;
  }
}
