import type { SubscriptionId } from '../../../contracts/subscription.ts';
import { isCleared, ownerOf, type Timer } from '../../../contracts/timers.ts';
import type { GroupNumber } from '../../state/group-key.ts';
import { NEVER } from '../../state/timers/due-tree.ts';
import { isPending } from '../../state/timers/timer-list.ts';
import type { LeaderContext } from '../term/leader-context.ts';

type TimerClearingsOptions = Pick<LeaderContext, 'catchUp' | 'definitions' | 'state' | 'topic'>;

/** Says which pending timers a reset with `clear` has ended, although they are still stored. */
export class TimerClearings {
  readonly #options: TimerClearingsOptions;
  /** By subscription, also for deleted ones: a deletion must revive no timer. */
  readonly #clearedIn = new Map<number, number>();
  #count = 0;

  constructor(options: TimerClearingsOptions) {
    this.#options = options;
  }

  /** How many clearings this leader has learned of. */
  get count(): number {
    return this.#count;
  }

  /** Reads the definitions. False: the partition has applied a change that they don't have yet. */
  learn(): boolean {
    const { definitions, state, topic } = this.#options;
    let isCurrent = true;
    for (const applied of state.subscriptions.all()) {
      const id = applied.id as SubscriptionId;
      const view = definitions.subscriptionById(id);
      isCurrent &&= view === undefined ? definitions.wasDeleted(id) : view.generation >= applied.generation;
    }
    for (const { id, clearedIn } of definitions.timerClearings(topic)) {
      if (clearedIn === this.#clearedIn.get(id)) continue;
      this.#clearedIn.set(id, clearedIn);
      this.#count++;
    }
    return isCurrent;
  }

  /** Learns of all resets that the partition has applied. Rejects with a RefusalError. */
  async catchUp(deadline: number): Promise<void> {
    if (this.learn()) return;
    await this.#options.catchUp(deadline);
    this.learn();
  }

  /** True for a pending timer that must not fire. */
  covers(timer: Timer): boolean {
    return isPending(timer) && isCleared(timer, { clearedIn: this.#clearedIn.get(ownerOf(timer)) ?? 0 });
  }

  /** True if a group in memory has such a timer. */
  coversAnyOf(group: GroupNumber): boolean {
    const { timers } = this.#options.state;
    if (this.#count === 0 || !timers.has(group) || timers.dueOf(group) === NEVER) return false;
    return timers.of(group).some((timer) => this.covers(timer));
  }
}
