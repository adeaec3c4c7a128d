import type { SubscriptionId } from '../../../contracts/subscription.ts';
import type { GroupNumber } from '../../state/group-key.ts';
import { firstOutstanding } from '../../state/ids/first-outstanding.ts';
import { type HeldIds, type HeldIdsOptions, heldIds, withSteps } from '../../state/ids/held-ids.ts';

/** With the ids that no subscription holds any more, a count may reach this many times its limit. */
const RELEASED_FACTOR = 2;

/**
 * Decides whether a further id fits, and words the refusal.
 *
 * When a subscription is deleted or catches up, the ids that it held stay for up to two windows:
 * one of their steps may have run just now. They don't count for the limits meanwhile, so sends
 * work again at once.
 *
 * Both limits grow by the allowance for shared runs, see IdSharing. All groups divide one
 * allowance, so it takes as many full groups to fill a partition as without it.
 */
export class IdLimits {
  readonly groupIdsMax: number;
  readonly #options: HeldIdsOptions;
  /** A full partition asks for each run, so an estimate serves until the state changes. */
  #estimate: { readonly index: number; readonly steps: number; readonly held: HeldIds } | null = null;
  /** The groups that may be above `groupIdsMax`. Null until the first one asks in this term. */
  #largeGroups: Set<GroupNumber> | null = null;

  constructor(options: HeldIdsOptions) {
    this.#options = options;
    this.groupIdsMax = options.config.groupIdsMax;
  }

  /** The message for a partition that is full with `size` ids. Null: a further one fits. */
  partitionRefusal(size: number): string | null {
    const { config, state } = this.#options;
    const { idsMax, sharedIdsMax } = config;
    if (size < idsMax) return null;
    const counted = size - sharedIdsMax;
    if (counted < idsMax) return null;
    const { count, holders } = this.#held();
    const released = state.ids.prolongedSize - count;
    if (counted - released < idsMax && counted < RELEASED_FACTOR * idsMax) return null;
    return this.#message('partition', idsMax + sharedIdsMax, 'add partitions', holders[0]?.subscription);
  }

  /** True if a group with at least `groupIdsMax` ids takes a further one. */
  mayExceed(group: GroupNumber, pending: number): boolean {
    const { state } = this.#options;
    const count = state.ids.countOf(group) + pending - this.#allowanceOf(group);
    if (count < this.groupIdsMax) return true;
    if (count >= RELEASED_FACTOR * this.groupIdsMax) return false;
    return count - state.ids.prolongedOf(group) < this.groupIdsMax && this.#held().releasedGroups.has(group);
  }

  /** The message for a group that is full. */
  groupRefusal(group: GroupNumber): string {
    const { state } = this.#options;
    const { ids, records } = state;
    const [slowest] = withSteps(this.#options)
      .map((progress) => ({ id: progress.id, next: firstOutstanding(state, progress, group) }))
      .filter(({ next }) => ids.prolongedOf(group) > 0 && next <= records.lastOffset(group))
      .sort((a, b) => a.next - b.next);
    const limit = this.groupIdsMax + this.#allowanceOf(group);
    return this.#message('group', limit, 'use more groups', slowest?.id);
  }

  /**
   * What the other groups have left of the allowance. Their ids in flight don't count. Ids that
   * came with a move have used the allowance of another partition.
   */
  #allowanceOf(group: GroupNumber): number {
    const { ids } = this.#options.state;
    const { sharedIdsMax } = this.#options.config;
    this.#largeGroups ??= ids.largeGroups(this.groupIdsMax);
    let left = sharedIdsMax;
    for (const other of this.#largeGroups.add(group)) {
      if (other === group) continue;
      const count = ids.queuedOf(other);
      if (count < this.groupIdsMax / 2) this.#largeGroups.delete(other);
      left -= Math.max(0, count - this.groupIdsMax);
    }
    const brought = ids.countOf(group) - ids.queuedOf(group);
    return Math.min(sharedIdsMax, Math.max(0, left) + brought);
  }

  #held(): HeldIds {
    const index = this.#options.state.appliedIndex;
    const steps = withSteps(this.#options).length;
    if (this.#estimate?.index !== index || this.#estimate.steps !== steps)
      this.#estimate = { index, steps, held: heldIds(this.#options) };
    return this.#estimate.held;
  }

  #message(owner: string, limit: number, advice: string, holder: SubscriptionId | undefined): string {
    const full = `the ${owner} remembers ${limit} ids, which is its limit`;
    const usual = `an id leaves when its window is over and its steps are done: wait, shorten the topic's id window, or ${advice}`;
    const name = holder === undefined ? undefined : this.#options.definitions.subscriptionById(holder)?.name;
    if (name === undefined) return `${full}; ${usual}`;
    return `${full}; subscription "${name}" holds ids beyond their window, because their steps have not run: start its workers, resolve its parked groups, or delete it; ${usual}`;
  }
}
