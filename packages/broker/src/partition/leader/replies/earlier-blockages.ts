import type { GroupRoute } from '../../../contracts/move.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import type { Stay } from '../../state/group-records.ts';
import { ANSWER_MILLISECONDS } from '../moves/ask-remainders.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { unlessRefused } from '../term/refusals.ts';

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
    const questions = new Map<string, { readonly caller: Caller; readonly stay: Stay }[]>();
    for (const caller of callers) {
      for (const stay of caller.earlier) {
        const pair = `${caller.subscription}/${stay.partition}`;
        if (this.#busy.has(pair)) continue;
        const asked = questions.get(pair) ?? [];
        questions.set(pair, asked);
        asked.push({ caller, stay });
      }
    }
    for (const [pair, asked] of questions) void this.#askPartition(pair, asked, onBlocked);
  }

  async #askPartition<Caller extends MovedCaller>(
    pair: string,
    asked: { readonly caller: Caller; readonly stay: Stay }[],
    onBlocked: (caller: Caller, blockage: string) => void,
  ): Promise<void> {
    const { clock, movesOf, term } = this.#options;
    this.#busy.add(pair);
    for (let first = asked[0]; first !== undefined && !term.ended; first = asked[0]) {
      const { caller, stay } = first;
      const some = asked.splice(0, SIZES.blockageStays);
      const routes = some.map(
        (one): GroupRoute => ({ group: one.caller.group, routeEpoch: one.stay.routeEpoch }),
      );
      const ask = () =>
        movesOf(stay.partition).blockages(caller.subscription, routes, clock.now() + ANSWER_MILLISECONDS);
      const blockages = await unlessRefused(ask, []);
      for (const [at, one] of some.entries()) if (blockages[at]) onBlocked(one.caller, blockages[at]);
    }
    term.after(PAUSE_MILLISECONDS, () => this.#busy.delete(pair));
  }
}
