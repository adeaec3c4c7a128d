import { Waiters } from '../../../runtime/deadline.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import type { GroupKey } from '../../state/group-key.ts';
import type { SubscriptionProgress } from '../../state/subscription-progress.ts';
import { LaterStays, type LaterStaysOptions } from '../moves/later-stays.ts';

/** The pause after a count, so that many moved groups don't keep the partitions busy. */
const PAUSE_MILLISECONDS_PER_GROUP = 1;

interface Count {
  messages: ReadonlyMap<GroupKey, number>;
  /** When the next count may begin, in monotonic milliseconds. It is infinite during a count. */
  nextAt: number;
}

/**
 * Counts the later messages of moved groups for reports. A report must not depend on other
 * partitions, so it gets the previous count if they are slow.
 */
export class LaterCounts {
  readonly #options: LaterStaysOptions;
  readonly #stays: LaterStays;
  readonly #counts = new WeakMap<SubscriptionProgress, Count>();

  constructor(options: LaterStaysOptions) {
    this.#options = options;
    this.#stays = new LaterStays(options);
  }

  /** Waits for a new count at most until `until`, in monotonic milliseconds. */
  async of(
    applied: SubscriptionProgress,
    keys: readonly GroupKey[],
    until: number,
  ): Promise<Count['messages']> {
    const { clock, term } = this.#options;
    const count: Count = this.#counts.get(applied) ?? { messages: new Map(), nextAt: 0 };
    this.#counts.set(applied, count);
    if (clock.now() < count.nextAt) return count.messages;
    const done = new Waiters();
    term.spawn(async () => {
      await this.#renew(count, keys);
      done.wake();
    });
    if (clock.now() < until) await term.wait(done.wait(term, until - clock.now()));
    return count.messages;
  }

  async #renew(count: Count, keys: readonly GroupKey[]): Promise<void> {
    const { clock, term } = this.#options;
    count.nextAt = Number.POSITIVE_INFINITY;
    const messages = new Map<GroupKey, number>();
    for (let at = 0; at < keys.length; at += SIZES.askedStays) {
      const found = await term.wait(this.#stays.messages(keys.slice(at, at + SIZES.askedStays)));
      for (const [key, later] of found) messages.set(key, later);
    }
    count.messages = messages;
    count.nextAt = clock.now() + keys.length * PAUSE_MILLISECONDS_PER_GROUP;
  }
}
