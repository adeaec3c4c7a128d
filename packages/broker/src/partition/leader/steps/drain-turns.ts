import type { LeaderContext } from '../term/leader-context.ts';

/** Steps can write this much to a nearly full disk before their partition needs the turn. */
const FREE_BYTES = 4 * 1024 * 1024;
/** A partition loses the turn if its steps need this long to emit {@link PROGRESS_BYTES}. */
const IDLE_MILLISECONDS = 10_000;
const PROGRESS_BYTES = 64 * 1024;

export type DrainTurnsOptions = Pick<
  LeaderContext,
  'clock' | 'diskHasRoom' | 'diskTakesBacklog' | 'drainers' | 'state' | 'term'
>;

/**
 * While the disk is too full for producers, a node drains a subscription's partitions one at a
 * time. Together, their emits could use up the space before retention can remove any segment.
 */
export class DrainTurns {
  readonly #options: DrainTurnsOptions;
  /** What each subscription has emitted here since an emit last found space for producers. */
  readonly #drains = new Map<number, { bytes: number; activeAt: number }>();

  constructor(options: DrainTurnsOptions) {
    this.#options = options;
    options.term.onEnd(() => this.#release());
  }

  /** True while the subscription's steps must wait for another partition. */
  mustWait(subscription: number): boolean {
    const { diskHasRoom, drainers } = this.#options;
    if ((this.#drains.get(subscription)?.bytes ?? 0) < FREE_BYTES || diskHasRoom()) return false;
    const drainer = drainers.get(subscription);
    return drainer !== this && drainer?.isDraining(subscription) === true;
  }

  isDraining(subscription: number): boolean {
    const { clock, state } = this.#options;
    const drain = this.#drains.get(subscription);
    const progress = state.subscriptions.get(subscription);
    if (drain === undefined || progress === undefined) return false;
    return clock.now() - drain.activeAt < IDLE_MILLISECONDS && progress.done < state.nextOffset;
  }

  /** Call it for each entry with emits. It takes the turn if that is needed and free. */
  emitted(subscription: number, entryBytes: number): void {
    const { clock, diskHasRoom, drainers } = this.#options;
    if (diskHasRoom()) {
      if (this.#drains.size > 0) this.#release();
      return;
    }
    const drain = this.#drains.get(subscription) ?? { bytes: 0, activeAt: 0 };
    this.#drains.set(subscription, drain);
    if ((drain.bytes % PROGRESS_BYTES) + entryBytes >= PROGRESS_BYTES) drain.activeAt = clock.now();
    drain.bytes += entryBytes;
    if (drain.bytes < FREE_BYTES || drainers.get(subscription) === this || this.mustWait(subscription))
      return;
    drain.activeAt = clock.now();
    drainers.set(subscription, this);
  }

  /** Call it regularly while emits are unsent. A partition that waits for space keeps its turns. */
  tick(): void {
    const { clock, diskTakesBacklog } = this.#options;
    if (!diskTakesBacklog()) for (const drain of this.#drains.values()) drain.activeAt = clock.now();
  }

  #release(): void {
    const { drainers } = this.#options;
    for (const id of this.#drains.keys()) if (drainers.get(id) === this) drainers.delete(id);
    this.#drains.clear();
  }
}
