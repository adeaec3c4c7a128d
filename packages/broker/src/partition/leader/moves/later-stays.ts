import { RefusalError } from '@seriatim/protocol';
import type { StaySize, SubscriptionGeneration } from '../../../contracts/move.ts';
import type { Actor } from '../../../contracts/subscription.ts';
import { type GroupKey, groupOfKey } from '../../state/group-key.ts';
import type { StayView } from '../../state/stay-view.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { unlessRefused } from '../term/refusals.ts';
import { ANSWER_MILLISECONDS } from './ask-remainders.ts';

/** What a partition needs to reach the later stays of its former groups. */
export type LaterStaysOptions = Pick<
  LeaderContext,
  'clock' | 'hasSafeguards' | 'movesOf' | 'partitionOf' | 'state'
>;

/**
 * Reaches the messages that a group got after it moved away from this partition. They wait for the
 * messages here, so an operator who looks at the group or discards it means them too.
 */
export class LaterStays {
  readonly #options: LaterStaysOptions;

  constructor(options: LaterStaysOptions) {
    this.#options = options;
  }

  /** True if the group with this key has moved away, and its later stays can be reached. */
  has(key: GroupKey): boolean {
    const { hasSafeguards, state } = this.#options;
    return state.former.has(groupOfKey(key)) && hasSafeguards();
  }

  /** Counts the later messages of each group. Leaves out a partition that can't be asked. */
  async messages(keys: readonly GroupKey[]): Promise<ReadonlyMap<GroupKey, number>> {
    const asked = new Map<number, GroupKey[]>();
    for (const key of keys.filter((one) => this.has(one))) {
      const partition = await unlessRefused(() => this.#partitionOf(key), -1);
      if (partition >= 0) asked.set(partition, [...(asked.get(partition) ?? []), key]);
    }
    const counts = new Map<GroupKey, number>();
    const count = async ([partition, some]: readonly [number, readonly GroupKey[]]): Promise<void> => {
      // A group may have left memory during the look-up of another.
      const awake = some.filter((key) => this.has(key));
      if (awake.length === 0) return;
      for (const [key, stays] of await unlessRefused(() => this.#ask(partition, awake), [])) {
        for (const { messages } of stays) counts.set(key, (counts.get(key) ?? 0) + messages);
      }
    };
    await Promise.all([...asked].map(count));
    return counts;
  }

  /**
   * Discards the later messages of a group that is parked here. Calls `onDiscarded` with the number
   * of each stay. Rejects with STALE_ROUTE during a move, or with the refusal of another partition.
   */
  async discard(
    { id, generation }: SubscriptionGeneration,
    key: GroupKey,
    { who, why }: Actor,
    onDiscarded: (messages: number) => void,
  ): Promise<void> {
    const { clock, movesOf, state } = this.#options;
    const present = await this.#partitionOf(key);
    if (present < 0) return;
    const group = state.nameOf(key);
    const stays = (await this.#ask(present, [key])).get(key) ?? [];
    if (stays.length === 0) throw new RefusalError('STALE_ROUTE', 'the group is being moved; try again');
    const subscription = { id: id, generation };
    for (const { partition, routeEpoch, messages } of stays) {
      if (messages === 0) continue;
      const deadline = clock.now() + ANSWER_MILLISECONDS;
      onDiscarded(
        await movesOf(partition).discardStay(subscription, { group, routeEpoch }, { who, why }, deadline),
      );
    }
  }

  async #partitionOf(key: GroupKey): Promise<number> {
    const { partitionOf, state } = this.#options;
    const partition = this.has(key) ? await partitionOf(state.nameOf(key)) : -1;
    return this.has(key) ? partition : -1;
  }

  /** The stays after the one here, by key. None: the group is not in that partition now. */
  async #ask(
    partition: number,
    keys: readonly GroupKey[],
  ): Promise<ReadonlyMap<GroupKey, readonly StaySize[]>> {
    const { clock, movesOf, state } = this.#options;
    const names = keys.map((key) => state.nameOf(key));
    const epochs = keys.map((key) => state.records.routeEpoch(groupOfKey(key)));
    const answers = await movesOf(partition).stays(names, clock.now() + ANSWER_MILLISECONDS);
    const later = (at: number): readonly StaySize[] =>
      (answers[at] ?? []).filter(({ routeEpoch }) => routeEpoch > (epochs[at] ?? 0));
    return new Map(keys.map((key, at) => [key, later(at)]));
  }
}

/** See {@link PartitionMoves.stays}. */
export function staySizes(here: readonly StayView[], partition: number): readonly StaySize[] {
  const present = here.at(-1);
  if (present === undefined || present.isFormer) return [];
  const { earlier, routeEpoch, lastSequence } = present;
  const firstSequence = (earlier.at(-1)?.lastSequence ?? 0) + 1;
  return [...earlier, { partition, routeEpoch, firstSequence, lastSequence }].map((stay) => ({
    partition: stay.partition,
    routeEpoch: stay.routeEpoch,
    messages: stay.lastSequence - stay.firstSequence + 1,
  }));
}
