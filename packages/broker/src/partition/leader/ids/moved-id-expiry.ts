import type { MovedIdsQuestion } from '../../../contracts/move.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { Round } from '../../../runtime/tasks/round.ts';
import { groupNumbers } from '../../state/former-groups.ts';
import { type GroupNumber, keyOfGroup } from '../../state/group-key.ts';
import { withSteps } from '../../state/ids/held-ids.ts';
import { EXPIRED, encodeReviewMovedIds, type MovedIdsChange } from '../../state/ids/id-commands.ts';
import { isAhead, isDue } from '../../state/ids/id-table.ts';
import type { MovedIds } from '../../state/ids/moved-ids.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import type { Appender } from '../append/appender.ts';
import { ANSWER_MILLISECONDS, askPartitions } from '../moves/ask-partitions.ts';
import type { LeaderContext, OtherPartition } from '../term/leader-context.ts';
import { succeeds, unlessRefused } from '../term/refusals.ts';
import { type LeaderTimes, type ReviewOptions, reviewTimes } from './review-times.ts';

export interface MovedIdExpiryOptions
  extends ReviewOptions,
    Pick<LeaderContext, 'movesOf' | 'partitionOf' | 'routeEpochOf'> {
  readonly appender: Pick<Appender, 'isClosing'>;
}

/** The ids of one stay of a group, and the partition to ask about them; -1: there is none. */
interface Question {
  readonly group: GroupNumber;
  readonly ids: MovedIds;
  readonly partition: number;
  readonly about: MovedIdsQuestion;
}

/**
 * Ends the ids that have moved with their groups. Both sides of a move have a copy:
 * - The group's present stay answers repeats. It keeps the ids for their window, and while the
 *   partition that stored their messages has steps left for these.
 * - A former stay keeps its copy, and with it the replies, until a later stay has given its own up.
 */
export class MovedIdExpiry {
  /** Run it regularly. A later round repeats what fails. */
  readonly round: Round;
  readonly #options: MovedIdExpiryOptions;

  constructor(options: MovedIdExpiryOptions) {
    this.#options = options;
    this.round = new Round(options.term, () => this.#run());
  }

  async #run(): Promise<void> {
    const { catchUp, clock, state } = this.#options;
    const times = reviewTimes(this.#options);
    if (times === null) return;
    const groups = state.ids.movedGroups().filter((group) => {
      const isFormer = state.former.has(group);
      return state.ids
        .movedOf(group)
        .some((ids) => (isFormer ? isDue(ids.stamp, times) : needsReview(ids, times)));
    });
    while (groups.length > 0) {
      // The window, the subscriptions and the routes must be current.
      if (!(await succeeds(catchUp(clock.now() + ANSWER_MILLISECONDS)))) break;
      const some = groups.splice(-SIZES.movedIdGroups);
      await this.#reviewPresent(some.filter((group) => !state.former.has(group)));
      await this.#reviewFormer(some.filter((group) => state.former.has(group)));
    }
  }

  async #reviewPresent(groups: readonly GroupNumber[]): Promise<void> {
    const { appender, state } = this.#options;
    const times = reviewTimes(this.#options);
    if (times === null) return;
    const questions = groups.flatMap((group) => {
      const due = state.ids.movedOf(group).filter((ids) => needsReview(ids, times));
      return due.map((ids) => {
        const stay = state.records.stays(group).find(({ routeEpoch }) => routeEpoch === ids.routeEpoch);
        return this.#question(group, ids, stay?.partition ?? -1);
      });
    });
    const outstanding = new Set<Question>();
    for (const { id, generation } of withSteps(this.#options)) {
      const found = await this.#affirmed(questions, async (other, routes, deadline) => {
        const answers = await other.remainders({ id, generation }, routes, deadline);
        return answers.map((answer) => answer === 'unsettled');
      });
      for (const question of found) outstanding.add(question);
    }
    // A seal has given the ids to the next stay, so this one must keep its copy now.
    const staying = questions.filter(({ group }) => !state.former.has(group) && !appender.isClosing(group));
    await this.#commit(staying, (one) => nextWindow(one.ids, outstanding.has(one), times));
  }

  async #reviewFormer(groups: readonly GroupNumber[]): Promise<void> {
    const { partitionOf, routeEpochOf, state } = this.#options;
    const questions: Question[] = [];
    for (const group of groups) {
      const stays = state.ids.movedOf(group);
      if (stays.length === 0) continue;
      const epoch = routeEpochOf(state.names.view(group));
      // Until the route has changed, the move may ask for the ids again.
      if (epoch !== 0 && epoch <= state.records.routeEpoch(group)) continue;
      const partition = await unlessRefused(() => partitionOf(state.nameOf(keyOfGroup(group))), null);
      if (partition === null || state.ids.movedOf(group) !== stays) continue;
      for (const ids of stays) questions.push(this.#question(group, ids, partition));
    }
    const kept = await this.#affirmed(questions, (other, routes, deadline) =>
      other.keepsMovedIds(routes, deadline),
    );
    const givenUp = questions.filter((question) => !kept.has(question));
    await this.#commit(givenUp, () => ({ stamp: EXPIRED, isHeld: false, isChecked: true }));
  }

  /** The questions whose answer is true, or is missing. */
  async #affirmed(
    questions: readonly Question[],
    ask: (
      other: OtherPartition,
      routes: readonly MovedIdsQuestion[],
      deadline: number,
    ) => Promise<readonly boolean[]>,
  ): Promise<ReadonlySet<Question>> {
    const asked = questions.filter(({ partition }) => partition >= 0);
    const answers = await askPartitions(this.#options, asked, ask);
    return new Set(asked.filter((_, at) => answers[at] ?? true));
  }

  #question(group: GroupNumber, ids: MovedIds, partition: number): Question {
    const { state } = this.#options;
    const name = state.nameOf(keyOfGroup(group));
    const about = { group: name, routeEpoch: ids.routeEpoch, after: state.records.routeEpoch(group) };
    return { group, ids, partition, about };
  }

  /** Leaves out the ids that have changed while other partitions were asked. */
  async #commit(questions: readonly Question[], windowOf: (question: Question) => IdWindow): Promise<void> {
    const { state, term } = this.#options;
    const changes = questions
      .filter(({ group, ids }) => state.ids.movedOf(group).includes(ids))
      .map((one) => ({ group: one.group, routeEpoch: one.ids.routeEpoch, ...windowOf(one) }));
    if (changes.length > 0) await succeeds(term.commit(encodeReviewMovedIds(changes)));
  }
}

type IdWindow = Pick<MovedIdsChange, 'isChecked' | 'isHeld' | 'stamp'>;

/** True at the end of a window, and in the middle of the youngest id's first one. */
const needsReview = ({ isChecked, lastStamp, stamp }: MovedIds, times: LeaderTimes): boolean =>
  isDue(stamp, times) || (!isChecked && lastStamp < times.halfBefore);

/** As IdTable.expire does for single ids. The youngest id of the stay must be due too. */
function nextWindow(
  { isChecked, isHeld, lastStamp, stamp }: MovedIds,
  isOutstanding: boolean,
  times: LeaderTimes,
): IdWindow {
  const isLate = stamp < times.overdueBefore || (!isChecked && lastStamp < times.missedBefore);
  if (isOutstanding || isHeld || isLate || isAhead(lastStamp, times))
    return { stamp: times.now, isHeld: isOutstanding, isChecked: true };
  return {
    stamp: lastStamp < times.dueBefore ? EXPIRED : lastStamp,
    isHeld: false,
    isChecked: isChecked || lastStamp < times.halfBefore,
  };
}

/** See PartitionMoves.keepsMovedIds. A stay with moved ids never sleeps. */
export function keepsMovedIds(
  state: PartitionState,
  { after, group, routeEpoch }: MovedIdsQuestion,
): boolean {
  return groupNumbers(state, group).some(
    (stay) =>
      state.records.routeEpoch(stay) > after &&
      state.ids.movedOf(stay).some((ids) => ids.routeEpoch === routeEpoch),
  );
}
