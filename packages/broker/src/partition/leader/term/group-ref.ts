import { type GroupKey, groupOfKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import type { PartitionState } from '../../state/partition-state.ts';

/**
 * A group that is kept across a wait. Meanwhile it can go to sleep, or end and leave its key to
 * another group, which then has a higher route epoch.
 *
 * A list of mere candidates can keep plain numbers, if each one is tested anew when it is used.
 */
export class GroupRef {
  readonly routeEpoch: number;
  readonly #state: PartitionState;
  readonly #key: GroupKey;

  constructor(state: PartitionState, key: GroupKey) {
    this.routeEpoch = state.routeEpochOf(key);
    this.#state = state;
    this.#key = key;
  }

  /** Valid until the next wait. Null: the group is not in memory. */
  get key(): GroupKey | null {
    const [state, key] = [this.#state, this.#key];
    const isInMemory = key === UNGROUPED_KEY || state.names.has(groupOfKey(key));
    return isInMemory && state.routeEpochOf(key) === this.routeEpoch ? key : null;
  }
}
