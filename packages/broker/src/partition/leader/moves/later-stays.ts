import { RefusalError } from '@seriatim/protocol';
import type { StayRange, StaySize, StayToDiscard, SubscriptionGeneration } from '../../../contracts/move.ts';
import type { Actor } from '../../../contracts/subscription.ts';
import { type GroupKey, groupOfKey } from '../../state/group-key.ts';
import type { StayView } from '../../state/stay-view.ts';
import { GroupRef } from '../term/group-ref.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { unlessRefused } from '../term/refusals.ts';
import { ANSWER_MILLISECONDS, askPartitions } from './ask-partitions.ts';

/** What a partition needs to reach the later stays of its former groups. */
export type LaterStaysOptions = Pick<LeaderContext, 'clock' | 'movesOf' | 'partitionOf' | 'state' | 'term'>;

export interface StayEnd {
  readonly routeEpoch: number;
  readonly lastSequence: number;
}

/**
 * Reaches the messages that a group got after it moved away from this partition. They wait for the
 * messages here, so an operator who looks at the group or discards it means them too.
 */
export class LaterStays {
  readonly #options: LaterStaysOptions;

  constructor(options: LaterStaysOptions) {
    this.#options = options;
  }

  /** True if the group with this key has moved away. */
  has(key: GroupKey): boolean {
    return this.#options.state.former.has(groupOfKey(key));
  }

  /** Counts the later messages of each group. Leaves out a partition that can't be asked. */
  async messages(keys: readonly GroupKey[]): Promise<ReadonlyMap<GroupKey, number>> {
    const counts = new Map<GroupKey, number>();
    for (const [key, stays] of await this.#sizes(keys))
      for (const { messages } of stays) counts.set(key, (counts.get(key) ?? 0) + messages);
    return counts;
  }

  /** Where each later stay ends now. None: the group is being moved, or nobody has answered. */
  async ends(key: GroupKey): Promise<readonly StayEnd[]> {
    let lastSequence = this.#options.state.lastSequenceOf(key);
    const stays = (await this.#sizes([key])).get(key) ?? [];
    return stays.map(({ messages, routeEpoch }) => {
      lastSequence += messages;
      return { routeEpoch, lastSequence };
    });
  }

  async #sizes(keys: readonly GroupKey[]): Promise<ReadonlyMap<GroupKey, readonly StaySize[]>> {
    const { partitionOf, state } = this.#options;
    const moved = keys
      .filter((key) => this.has(key))
      .map((key) => ({ group: new GroupRef(state, key), about: state.nameOf(key), partition: -1 }));
    for (const one of moved) one.partition = await unlessRefused(() => partitionOf(one.about), -1);
    const asked = moved.filter(({ group, partition }) => partition >= 0 && group.key !== null);
    const answers = await askPartitions(this.#options, asked, (other, names, deadline) =>
      other.stays(names, deadline),
    );
    const sizes = new Map<GroupKey, readonly StaySize[]>();
    for (const [at, { group }] of asked.entries())
      if (group.key !== null) sizes.set(group.key, laterThan(group, answers[at]));
    return sizes;
  }

  /**
   * Discards the later messages of a group that is parked here. Calls `onDiscarded` with the number
   * of each stay. Rejects with STALE_ROUTE during a move, or with the refusal of another partition.
   */
  async discard(
    { id, generation }: SubscriptionGeneration,
    key: GroupKey,
    { who, why, lastSequence }: Actor & Pick<StayToDiscard, 'lastSequence'>,
    deadline: number,
    onDiscarded: (messages: number) => void,
  ): Promise<void> {
    const { clock, movesOf, partitionOf, state, term } = this.#options;
    const [here, group] = [new GroupRef(state, key), state.nameOf(key)];
    const present = await partitionOf(group);
    if (present < 0 || here.key === null) return;
    const [all] = await movesOf(present).stays([group], clock.now() + ANSWER_MILLISECONDS);
    const stays = laterThan(here, all);
    if (stays.length === 0) throw new RefusalError('STALE_ROUTE', 'the group is being moved; try again');
    const subscription = { id: id, generation };
    for (const { partition, routeEpoch, messages } of stays) {
      if (messages === 0) continue;
      if (clock.now() >= deadline)
        throw new RefusalError('DEADLINE', 'the group was not discarded before the deadline; try again');
      const end = Math.min(deadline, clock.now() + ANSWER_MILLISECONDS);
      onDiscarded(
        await movesOf(partition).discardStay(
          subscription,
          { group, routeEpoch, lastSequence },
          { who, why },
          end,
        ),
      );
      term.check();
    }
  }
}

/** None: the group is not in the partition that has answered. */
const laterThan = (here: GroupRef, stays: readonly StaySize[] = []): readonly StaySize[] =>
  stays.filter(({ routeEpoch }) => routeEpoch > here.routeEpoch);

/** See {@link PartitionMoves.stays}. */
export function staySizes(here: readonly StayView[], partition: number): readonly StaySize[] {
  const present = here.at(-1);
  if (present === undefined || present.isFormer) return [];
  return stayRanges(present, partition).map(({ firstSequence, lastSequence, ...stay }) => ({
    ...stay,
    messages: lastSequence - firstSequence + 1,
  }));
}

/** The earlier stays of a group, and then its present one, which is in `partition`. */
export function stayRanges({ earlier, routeEpoch, lastSequence }: StayView, partition: number): StayRange[] {
  const firstSequence = (earlier.at(-1)?.lastSequence ?? 0) + 1;
  return [...earlier, { partition, routeEpoch, firstSequence, lastSequence }];
}
