import type { SubscriptionStanding } from '../../../contracts/consume.ts';
import type { KeptMessages, SubscriptionFigures } from '../../../contracts/repair.ts';
import type { PartitionSubscriptions } from '../dispatch/partition-subscriptions.ts';
import type { Outboxes } from '../steps/outboxes.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { appliedFigures, SubscriptionMeter } from './subscription-meter.ts';

export interface SubscriptionReportsOptions extends Pick<LeaderContext, 'clock' | 'state' | 'term'> {
  readonly outboxes: Pick<Outboxes, 'figures' | 'stuckGroups' | 'stuckSend'>;
  /** It knows the messages that it keeps because a subscription waits for an operator. */
  readonly retention: { keptFor(subscription: number): KeptMessages | undefined };
  readonly subscriptions: Pick<PartitionSubscriptions, 'dispatchers'>;
}

/** Collects what the leader's parts know of each subscription, for metrics and the overview. */
export class SubscriptionReports {
  readonly #options: SubscriptionReportsOptions;
  readonly #meter: SubscriptionMeter;

  constructor(options: SubscriptionReportsOptions) {
    this.#options = options;
    this.#meter = new SubscriptionMeter(options.term);
  }

  /** See PartitionDispatch.standings. */
  *standings(): IterableIterator<SubscriptionStanding> {
    const { outboxes, retention, subscriptions } = this.#options;
    for (const [id, dispatcher] of subscriptions.dispatchers) {
      const { parked } = dispatcher.progress.rows;
      const steps = dispatcher.settings().steps ? outboxes.figures(id) : undefined;
      yield { subscription: id, ...dispatcher.totals, parked, steps, kept: retention.keptFor(id) };
    }
  }

  /** See PartitionDispatch.figures. */
  async figures(): Promise<readonly SubscriptionFigures[]> {
    const { clock, outboxes, retention, state, subscriptions, term } = this.#options;
    const figures: SubscriptionFigures[] = [];
    for (const applied of [...state.subscriptions.all()]) {
      const { id } = applied;
      // A subscription has no dispatcher while this node lacks its definition.
      const dispatcher = subscriptions.dispatchers.get(id);
      const measured = await term.wait(
        dispatcher === undefined
          ? appliedFigures({ applied, clock, state, term })
          : this.#meter.figures(dispatcher),
      );
      figures.push({
        ...measured,
        groupsBlocked: outboxes.stuckGroups(id).length,
        kept: retention.keptFor(id),
        stuckSend: outboxes.stuckSend(id),
      });
    }
    return figures;
  }
}
