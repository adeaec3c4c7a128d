import type { Stay } from '../../state/group-records.ts';
import { askPartitions, type StayAsk } from '../moves/ask-partitions.ts';
import type { LeaderContext } from '../term/leader-context.ts';

/** A partition gets the next question about a subscription this long after its answer. */
const PAUSE_MILLISECONDS = 200;

/** A caller whose group has moved here, and may still wait in its earlier stays. */
export interface MovedCaller {
  readonly subscription: number;
  readonly group: string;
  readonly earlier: readonly Stay[];
}

/** Asks earlier partitions whether they have parked or paused the groups of waiting callers. */
export class EarlierBlockages {
  readonly #options: Pick<LeaderContext, 'clock' | 'movesOf' | 'term'>;
  /** The pairs of subscription and partition that have a question or a pause under way. */
  readonly #busy = new Set<string>();

  constructor(options: Pick<LeaderContext, 'clock' | 'movesOf' | 'term'>) {
    this.#options = options;
  }

  /** Call it regularly with all such callers. It skips a partition that it has just asked. */
  ask<Caller extends MovedCaller>(
    callers: readonly Caller[],
    onBlocked: (caller: Caller, blockage: string) => void,
  ): void {
    const { term } = this.#options;
    const pairs = new Map<
      string,
      { readonly subscription: number; readonly asked: (StayAsk & { readonly caller: Caller })[] }
    >();
    for (const caller of callers) {
      const { earlier, group, subscription } = caller;
      for (const { partition, routeEpoch } of earlier) {
        const pair = `${subscription}/${partition}`;
        if (this.#busy.has(pair)) continue;
        if (!pairs.has(pair)) pairs.set(pair, { subscription, asked: [] });
        pairs.get(pair)?.asked.push({ caller, partition, about: { group, routeEpoch } });
      }
    }
    for (const [pair, { subscription, asked }] of pairs) {
      this.#busy.add(pair);
      term.spawn(async () => {
        const blockages = await askPartitions(this.#options, asked, (other, routes, deadline) =>
          other.blockages(subscription, routes, deadline),
        );
        for (const [at, { caller }] of asked.entries()) if (blockages[at]) onBlocked(caller, blockages[at]);
        term.after(PAUSE_MILLISECONDS, () => this.#busy.delete(pair));
      });
    }
  }
}
