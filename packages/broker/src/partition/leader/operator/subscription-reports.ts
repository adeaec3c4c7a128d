import type { SubscriptionStanding } from '../../../contracts/consume.ts';
import type { KeptMessages, SubscriptionFigures } from '../../../contracts/repair.ts';
import type { PartitionSubscriptions } from '../dispatch/partition-subscriptions.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import type { Outboxes } from '../steps/outboxes.ts';
import { SubscriptionMeter } from './subscription-meter.ts';

export interface SubscriptionReportsOptions {
  readonly outboxes: Pick<Outboxes, 'figures' | 'stuckGroups' | 'stuckSend'>;
  /** It knows the messages that it keeps because a subscription waits for an operator. */
  readonly retention: { keptFor(subscription: number): KeptMessages | undefined };
  readonly subscriptions: Pick<PartitionSubscriptions, 'dispatchers'>;
}

/** Collects what the leader's parts know of each subscription, for metrics and the overview. */
export class SubscriptionReports {
  readonly #options: SubscriptionReportsOptions;
  readonly #meter = new SubscriptionMeter();

  constructor(options: SubscriptionReportsOptions) {
    this.#options = options;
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
    const { outboxes, retention, subscriptions } = this.#options;
    const measured = new Map<SubscriptionDispatcher, SubscriptionFigures>();
    for (const [id, dispatcher] of subscriptions.dispatchers) {
      measured.set(dispatcher, {
        ...(await this.#meter.figures(dispatcher)),
        groupsBlocked: outboxes.stuckGroups(id).length,
        kept: retention.keptFor(id),
        stuckSend: outboxes.stuckSend(id),
      });
    }
    // If a reset has replaced a dispatcher meanwhile, the loop has measured the new one too.
    return [...measured].flatMap(([{ ended }, figures]) => (ended ? [] : figures));
  }
}
