import type { ConsumeCounters } from '../../api/consume/consume-session.ts';
import type { ApiContext } from '../../api/context.ts';
import type { SubscriptionStanding } from '../../contracts/consume.ts';
import type { SubscriptionId } from '../../contracts/subscription.ts';
import type { PulledMetrics, Sample } from './pulled-metrics.ts';

/** Registers the metrics of subscriptions and their consumers. */
export function addSubscriptionMetrics(
  pulled: PulledMetrics,
  sources: ApiContext,
  consumed: Readonly<ConsumeCounters>,
): void {
  const { partitions } = sources;
  pulled.gauge(
    'seriatim_consume_records_read',
    'Records looked at to find what to deliver, by replicas that are open now.',
    [],
    () => {
      let read = 0;
      for (const partition of partitions.all()) read += partition.dispatch.recordsRead;
      return [[{}, read]];
    },
  );
  addStanding(
    pulled,
    'seriatim_subscription_unsettled',
    'Messages not settled in partitions led here.',
    sources,
    ({ unsettled }) => unsettled,
  );
  addStanding(
    pulled,
    'seriatim_subscription_lost',
    'Messages that retention removed before they were settled, in partitions led here.',
    sources,
    ({ lost }) => lost,
  );
  addStanding(
    pulled,
    'seriatim_parked_groups',
    'Message groups that wait for an operator, in partitions led here.',
    sources,
    ({ parked }) => parked,
  );
  addStanding(
    pulled,
    'seriatim_retention_overdue',
    'Messages that outlast the retention because the subscription waits for an operator, in partitions led here.',
    sources,
    ({ kept }) => kept?.overdue ?? 0,
  );
  addStanding(
    pulled,
    'seriatim_retention_size_ratio',
    'Bytes behind the oldest message that waits for an operator, as a part of the size limit; the highest of the partitions led here.',
    sources,
    ({ kept }) => kept?.sizeRatio ?? 0,
    Math.max,
  );
  pulled.gauge('seriatim_consume_streams', "Consumers' streams that are open.", [], () => [
    [{}, consumed.streams],
  ]);
  pulled.counter(
    'seriatim_delivered_messages_total',
    'Messages delivered to consumers since the start, repetitions included.',
    () => consumed.delivered,
  );
  pulled.counter(
    'seriatim_settlements_total',
    'Settlements that consumers sent since the start.',
    () => consumed.settlements,
  );
  pulled.counter(
    'seriatim_refused_settlements_total',
    'Settlements that were refused since the start.',
    () => consumed.refusedSettlements,
  );
}

/** A figure of each subscription, combined over the partitions that this node leads. */
function addStanding(
  pulled: PulledMetrics,
  name: string,
  help: string,
  { view, partitions, definitions }: ApiContext,
  figure: (standing: SubscriptionStanding) => number,
  combine = (a: number, b: number): number => a + b,
): void {
  pulled.gauge(name, help, ['topic', 'subscription'], () => {
    const sums = new Map<SubscriptionId, number>();
    for (const partition of partitions.all()) {
      for (const standing of partition.dispatch.standings()) {
        sums.set(standing.subscription, combine(sums.get(standing.subscription) ?? 0, figure(standing)));
      }
    }
    return [...sums].flatMap(([id, sum]): Sample[] => {
      const subscription = definitions.subscriptionById(id);
      const topic = subscription === undefined ? undefined : view.topicById(subscription.topic);
      if (subscription === undefined || topic === undefined) return [];
      return [[{ topic: topic.name, subscription: subscription.name }, sum]];
    });
  });
}
