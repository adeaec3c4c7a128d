import type { SubscriptionStanding } from '../../../contracts/consume.ts';
import type { KeptMessages, SubscriptionFigures } from '../../../contracts/repair.ts';
import type { PartitionSubscriptions } from '../dispatch/partition-subscriptions.ts';
import type { LaterStaysOptions } from '../moves/later-stays.ts';
import type { Outboxes } from '../steps/outboxes.ts';
import { BacklogSurveys } from './backlog-surveys.ts';
import { LaterCounts } from './later-counts.ts';
import { appliedFigures, type CountLater, SubscriptionMeter } from './subscription-meter.ts';

export interface SubscriptionReportsOptions extends LaterStaysOptions {
  readonly outboxes: Pick<Outboxes, 'figures' | 'isBlocked' | 'isStuck' | 'stuckGroups' | 'stuckSend'>;
  readonly holds: {
    keptFor(subscription: number): KeptMessages | undefined;
    knows(subscription: number): boolean;
  };
  readonly subscriptions: Pick<PartitionSubscriptions, 'dispatchers'>;
}

/** Collects what the leader's parts know of each subscription, for metrics and the overview. */
export class SubscriptionReports {
  readonly surveys: BacklogSurveys;
  readonly #options: SubscriptionReportsOptions;
  readonly #meter = new SubscriptionMeter();
  readonly #later: LaterCounts;

  constructor(options: SubscriptionReportsOptions) {
    this.#options = options;
    this.surveys = new BacklogSurveys(options);
    this.#later = new LaterCounts(options);
  }

  /** See PartitionDispatch.standings. */
  *standings(): IterableIterator<SubscriptionStanding> {
    const { holds, outboxes, subscriptions } = this.#options;
    for (const [id, dispatcher] of subscriptions.dispatchers) {
      const { consumers, groups, letters, progress, settlements, totals } = dispatcher;
      const survey = this.surveys.of(dispatcher);
      yield {
        subscription: id,
        unsettled: totals.unsettled,
        lost: totals.lost,
        parked: progress.rows.parked,
        retrying: progress.rows.retrying,
        running: groups.leases.size,
        consumers: consumers.length,
        failures: settlements.failures,
        deadLetters: letters.stored,
        repeatedDeaths: settlements.deaths.repeated,
        survey,
        steps: dispatcher.settings().steps ? outboxes.figures(id) : undefined,
        kept: holds.keptFor(id),
      };
    }
  }

  /** See PartitionDispatch.figures. */
  async figures(until: number): Promise<readonly SubscriptionFigures[]> {
    const { clock, holds, outboxes, state, subscriptions, term } = this.#options;
    const figures: SubscriptionFigures[] = [];
    for (const applied of [...state.subscriptions.all()]) {
      const { id } = applied;
      // A subscription has no dispatcher while this node lacks its definition.
      const dispatcher = subscriptions.dispatchers.get(id);
      const countLater: CountLater = (keys) => this.#later.of(applied, keys, until);
      const measured = await term.wait(
        dispatcher === undefined
          ? appliedFigures({ applied, clock, state, term }, countLater)
          : this.#meter.figures(dispatcher, countLater),
      );
      const survey = dispatcher && this.surveys.of(dispatcher);
      figures.push({
        ...measured,
        oldest: survey?.oldest,
        oldestUnsettledMs: Math.max(0, ...Object.values(survey?.oldest ?? {})),
        groupsReady: survey?.ready ?? 0,
        groupsBlocked: outboxes.stuckGroups(id).length,
        kept: holds.keptFor(id),
        ...(!holds.knows(id) && { keptUnknown: true }),
        stuckSend: outboxes.stuckSend(id),
      });
    }
    return figures;
  }
}
