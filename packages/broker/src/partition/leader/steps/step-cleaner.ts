import type { ShardId } from '@seriatim/multiraft';
import type { ForwardedPosition } from '../../../contracts/steps.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { Round } from '../../../runtime/tasks/round.ts';
import type { GroupNumber } from '../../state/group-key.ts';
import { outboxOf } from '../../state/steps/forward-marks.ts';
import {
  COMMAND_DROP_STATES,
  encodeReleaseMarks,
  encodeReleaseMarksExcept,
  encodeValues,
  NO_STATE,
} from '../../state/steps/step-command.ts';
import { ANSWER_MILLISECONDS } from '../moves/ask-partitions.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { asRefusal, succeeds } from '../term/refusals.ts';
import { askStays, byVersion, type MovedStatesOptions, namedStay } from './moved-states.ts';

export interface StepCleanerOptions
  extends MovedStatesOptions,
    Pick<LeaderContext, 'clock' | 'forwardedPosition' | 'term' | 'topic'> {
  /** `uses` is true while a subscription works on the group. */
  readonly subscriptions: { uses(group: GroupNumber): boolean };
}

/** Removes the marks and the states of old stays that only keep their groups in memory. */
export class StepCleaner {
  /** Run it regularly. A later round repeats what fails. */
  readonly round: Round;
  readonly #options: StepCleanerOptions;
  /** The stays that the next rounds look at. */
  #stays: GroupNumber[] = [];

  constructor(options: StepCleanerOptions) {
    this.#options = options;
    this.round = new Round(options.term, () => this.#run());
  }

  async #run(): Promise<void> {
    await Promise.all([this.#releaseMarks(), this.#dropStates()]);
  }

  async #releaseMarks(): Promise<void> {
    const { clock, forwardedPosition, term, state, topic } = this.#options;
    const positions = new Map<string, number>();
    // The sources of one outbox share its forwarded position.
    const answers = new Map<string, Promise<ForwardedPosition>>();
    const ask = async (source: string): Promise<void> => {
      const { shard, subscription } = outboxOf(source);
      const outbox = `${shard}/${subscription}`;
      const answer =
        answers.get(outbox) ??
        forwardedPosition(shard as ShardId, subscription, topic, clock.now() + ANSWER_MILLISECONDS);
      answers.set(outbox, answer);
      const forwarded = await answer;
      if (!state.steps.marks.isNews(source, forwarded)) return;
      if (forwarded.exceptions.length === 0) positions.set(source, forwarded.position);
      // The list can be long, so it is written only if a group gains from it.
      else if (state.steps.marks.passesMark(source, forwarded))
        term.propose(encodeReleaseMarksExcept(source, forwarded));
    };
    await Promise.all(state.steps.marks.sources().map((source) => ask(source).catch(asRefusal)));
    if (positions.size > 0) term.propose(encodeReleaseMarks(positions));
  }

  /** Looks at these stays now, until one is refused. The others would meet the same cause. */
  async dropStatesOf(groups: readonly GroupNumber[]): Promise<void> {
    for (const group of groups.filter((one) => this.#mayEnd(one))) {
      for (const subscription of this.#options.state.steps.tables.keys())
        if (!(await succeeds(this.#dropState(subscription, group)))) return;
    }
  }

  async #dropStates(): Promise<void> {
    const { former, records, steps } = this.#options.state;
    if (this.#stays.length === 0 && steps.tables.size > 0)
      this.#stays = [...new Set([...records.moved(), ...former.numbers()])].filter((one) =>
        this.#mayEnd(one),
      );
    // Stays that have gone to sleep since don't count for this round.
    const stays: GroupNumber[] = [];
    for (let stay = this.#stays.pop(); stay !== undefined; stay = this.#stays.pop())
      if (this.#mayEnd(stay) && stays.push(stay) === SIZES.cleanedStays) break;
    await this.dropStatesOf(stays);
  }

  /** Only a stay without stored messages could end if it had no state. */
  #mayEnd(group: GroupNumber): boolean {
    const { lowWatermark, records, steps } = this.#options.state;
    return records.lastOffset(group) < lowWatermark && steps.keeps(group);
  }

  /** Drops a value that a later stay has replaced, or an empty value that hides no other one. */
  async #dropState(subscription: number, group: GroupNumber): Promise<void> {
    const { clock, state, subscriptions, term } = this.#options;
    const pointer = state.steps.pointer(subscription, group);
    if (pointer === undefined || subscriptions.uses(group)) return;
    const isPresentValue = pointer.length > 0 && !state.former.has(group);
    if (isPresentValue) return;
    const routeEpoch = state.records.routeEpoch(group);
    const ask = askStays(
      this.#options,
      namedStay(state, group),
      { subscription, exceptEpoch: routeEpoch },
      'all',
    );
    const other = await ask(clock.now() + ANSWER_MILLISECONDS);
    const isUnused =
      other === undefined
        ? pointer.length === 0
        : other.routeEpoch > routeEpoch && byVersion(other, { ...pointer, routeEpoch }) > 0;
    const value = { group, replaces: pointer.index, stored: NO_STATE };
    if (isUnused) await term.commit(encodeValues(COMMAND_DROP_STATES, subscription, [value]));
  }
}
