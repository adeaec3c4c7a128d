/** Asks other partitions about the stays of many groups. */
import type { GroupRoute, PartitionMoves, Remainder } from '../../../contracts/move.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { type GroupKey, groupOfKey } from '../../state/group-key.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import { GroupRef } from '../term/group-ref.ts';
import type { LeaderContext, OtherPartition } from '../term/leader-context.ts';
import { unlessRefused } from '../term/refusals.ts';

/** Time for another partition to answer, milliseconds. */
export const ANSWER_MILLISECONDS = 2_000;

type Context = Pick<LeaderContext, 'clock' | 'movesOf'>;

/** What one partition is asked about one stay. */
export interface StayAsk<About = GroupRoute> {
  readonly partition: number;
  readonly about: About;
}

/**
 * Asks all partitions at the same time, in batches with one deadline. The answers have the order
 * of the questions. From a partition's first refusal on, its answers are undefined.
 */
export async function askPartitions<About, Answer>(
  { clock, movesOf }: Context,
  questions: readonly StayAsk<About>[],
  ask: (other: OtherPartition, batch: readonly About[], deadline: number) => Promise<readonly Answer[]>,
): Promise<readonly (Answer | undefined)[]> {
  const answers = questions.map((): Answer | undefined => undefined);
  const queues = new Map<number, { readonly place: number; readonly about: About }[]>();
  for (const [place, { partition, about }] of questions.entries()) {
    const queue = queues.get(partition) ?? [];
    queues.set(partition, queue);
    queue.push({ place, about });
  }
  const deadline = clock.now() + ANSWER_MILLISECONDS;
  const asked = [...queues].map(async ([partition, queue]) => {
    while (queue.length > 0) {
      const some = queue.splice(0, SIZES.askedStays);
      const batch = some.map(({ about }) => about);
      const found = await unlessRefused(() => ask(movesOf(partition), batch, deadline), null);
      if (found === null) return;
      for (const [at, { place }] of some.entries()) answers[place] = found[at];
    }
  });
  await Promise.all(asked);
  return answers;
}

/** {@link askPartitions} with {@link PartitionMoves.remainders}. */
export function askRemainders(
  context: Context,
  subscription: Parameters<PartitionMoves['remainders']>[0],
  questions: readonly StayAsk[],
): Promise<readonly (Remainder | undefined)[]> {
  return askPartitions(context, questions, (other, routes, deadline) =>
    other.remainders(subscription, routes, deadline),
  );
}

/** A stay without an answer counts as unsettled. */
export const isPassed = (answer: Remainder | undefined): boolean =>
  answer !== undefined && answer !== 'unsettled';

/**
 * Asks about the earlier stays of groups in memory. Returns each group with the answers for its
 * stays, which are none if it has never moved.
 */
export async function askEarlierStays(
  context: Context & { readonly state: PartitionState },
  subscription: Parameters<PartitionMoves['remainders']>[0],
  keys: readonly GroupKey[],
): Promise<readonly { readonly group: GroupRef; readonly answers: readonly (Remainder | undefined)[] }[]> {
  const { state } = context;
  const questions: StayAsk[] = [];
  const groups = keys.map((key) => {
    const start = questions.length;
    for (const { partition, routeEpoch } of state.records.stays(groupOfKey(key)))
      questions.push({ partition, about: { group: state.nameOf(key), routeEpoch } });
    return { group: new GroupRef(state, key), start, end: questions.length };
  });
  const answers = await askRemainders(context, subscription, questions);
  return groups.map(({ group, start, end }) => ({ group, answers: answers.slice(start, end) }));
}
