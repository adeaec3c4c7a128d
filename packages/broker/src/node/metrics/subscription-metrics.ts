import type { SubscriptionStanding } from '../../contracts/consume.ts';
import type { Partition } from '../../contracts/partition.ts';
import type { SubscriptionId } from '../../contracts/subscription.ts';
import type { OpenNode } from '../wiring.ts';
import {
  by,
  counter,
  gauge,
  type Labels,
  type PulledMetric,
  type Sample,
  type Series,
} from './pulled-metrics.ts';

/** The metrics of subscriptions and their consumers. */
export function subscriptionMetrics(node: OpenNode): PulledMetric[] {
  const { callHandler, consumed, frozen, relay } = node.api;
  return [
    gauge(
      'seriatim_consume_records_read',
      'Log records that the replicas on this node have read while they searched for messages to deliver.',
      () => [...node.partitions.all()].reduce((sum, { dispatch }) => sum + dispatch.recordsRead, 0),
    ),
    gauge(
      'seriatim_subscription_unsettled',
      'Messages that the subscription has not settled yet, in the partitions that this node leads.',
      bySubscription(node, ({ unsettled }) => unsettled),
    ),
    gauge(
      'seriatim_subscription_lost',
      'Messages that were removed by retention before they were settled, in partitions led here.',
      bySubscription(node, ({ lost }) => lost),
    ),
    gauge(
      'seriatim_parked_groups',
      'Message groups that wait for an operator, in partitions led here.',
      bySubscription(node, ({ parked }) => parked),
    ),
    gauge(
      'seriatim_subscription_groups',
      'Message groups by `state`, in partitions led here: ready for the next consumer, running at a consumer, retrying after a failure, or parked. A retrying group also counts as ready when its attempt is due, and as running during it.',
      byState(node, ({ parked, retrying, running, survey }) => ({
        ready: survey?.ready,
        running,
        retrying,
        parked,
      })),
    ),
    gauge(
      'seriatim_subscription_oldest_message_seconds',
      'Age of the oldest unsettled message in partitions led here, by the `state` of its group: ready, running, retrying, postponed, blocked, paused or parked. A state without groups has no series, but ready is then 0.',
      byState(
        node,
        ({ survey }) => (survey === undefined ? {} : { ready: 0, ...survey.oldest }),
        Math.max,
        1_000,
      ),
    ),
    gauge(
      'seriatim_subscription_stuck_groups',
      'Running groups whose consumer has acknowledged nothing for a minute and for two lease times, in partitions led here.',
      bySubscription(node, ({ survey }) => survey?.stuck),
    ),
    gauge(
      'seriatim_subscription_consumers',
      'Consumers that are attached to a partition led here. Each consumer attaches to all partitions, so take the maximum of the nodes.',
      bySubscription(node, ({ consumers }) => consumers, Math.max),
    ),
    gauge(
      'seriatim_subscription_frozen_consumers',
      'Consumers that are still connected, but have owed this node an answer for a lease time. Several nodes can report the same one. Without any, there is no series.',
      by(['topic', 'subscription'], () => {
        const counts = new Map<SubscriptionId, number>();
        for (const { subscription } of frozen.list())
          counts.set(subscription, (counts.get(subscription) ?? 0) + 1);
        return [...samplesOf(node.state, counts)];
      }),
    ),
    counter(
      'seriatim_subscription_failures_total',
      'Failed attempts to handle a message since the start, in partitions led here.',
      totalOf(node, 'failures'),
    ),
    counter(
      'seriatim_subscription_dead_letters_total',
      'Messages that went to the dead-letter topic since the start, in partitions led here.',
      totalOf(node, 'deadLetters'),
    ),
    counter(
      'seriatim_subscription_repeated_deaths_total',
      'Times since the start that a consumer died or hung with messages, after two such deaths within an hour. Each partition led here counts the deaths that it sees.',
      totalOf(node, 'repeatedDeaths'),
    ),
    gauge(
      'seriatim_retention_overdue',
      'Messages that stay beyond the retention time because the subscription has not settled them or an earlier one, in partitions led here.',
      bySubscription(node, ({ kept }) => kept?.overdue ?? 0),
    ),
    gauge(
      'seriatim_retention_size_ratio',
      "The size of the subscription's oldest unsettled message and all later ones, divided by the size limit of the partition. From 1 on, the partition refuses producers. The node reports the highest value of the partitions that it leads.",
      bySubscription(node, ({ kept }) => kept?.sizeRatio ?? 0, Math.max),
    ),
    gauge(
      'seriatim_backlog_full',
      'Partitions led here that refuse producers with `BACKLOG_FULL` because of the subscription.',
      bySubscription(node, ({ kept }) => Number(kept?.refuses ?? false)),
    ),
    gauge(
      'seriatim_step_states',
      'Message groups that have a state, in partitions led here.',
      bySubscription(node, ({ steps }) => steps?.states),
    ),
    gauge(
      'seriatim_step_state_bytes',
      'Bytes of the states of groups, in partitions led here.',
      bySubscription(node, ({ steps }) => steps?.stateBytes),
    ),
    gauge(
      'seriatim_outbox_unsent',
      'Emits and timer changes of steps that the target partitions have not confirmed yet, in the partitions that this node leads.',
      bySubscription(node, ({ steps }) => steps?.unsent),
    ),
    gauge(
      'seriatim_outbox_blocked',
      'Partitions led here in which the subscription delivers nothing, because its outbox or the disk is full.',
      bySubscription(node, ({ steps }) => steps && Number(steps.isBlocked)),
    ),
    gauge(
      'seriatim_outbox_stuck_groups',
      'Message groups that get no messages because one of their emits is stuck, in partitions led here.',
      bySubscription(node, ({ steps }) => steps?.stuckGroups),
    ),
    gauge('seriatim_replies', 'Replies that the replicas on this node keep.', () =>
      [...node.partitions.all()].reduce((sum, { replies }) => sum + replies.count, 0),
    ),
    gauge('seriatim_reply_memory_bytes', 'Memory that the replicas on this node need for replies.', () =>
      [...node.partitions.all()].reduce((sum, { replies }) => sum + replies.memoryBytes, 0),
    ),
    gauge(
      'seriatim_waiting_callers',
      'Sent messages whose callers wait at this node for the reply of a handler.',
      () => callHandler.waiting,
    ),
    counter(
      'seriatim_call_answers_total',
      'Answers to waiting callers since the start, by `code`. A reply has the code `OK`.',
      by(['code'], () => [...callHandler.answered].map(([code, count]): Sample => [{ code }, count])),
    ),
    gauge(
      'seriatim_consume_streams',
      'Open streams of consumers. A relayed stream counts on the node that serves it.',
      () => consumed.streams,
    ),
    gauge('seriatim_relayed_streams', 'Streams that this node relays to others.', () => relay.streams),
    counter(
      'seriatim_delivered_messages_total',
      'Messages delivered to consumers since the start, repetitions included.',
      () => consumed.delivered,
    ),
    counter(
      'seriatim_settlements_total',
      'Settlements that consumers sent since the start.',
      () => consumed.settlements,
    ),
    counter(
      'seriatim_refused_settlements_total',
      'Settlements that were refused since the start.',
      () => consumed.refusedSettlements,
    ),
  ];
}

/** A figure of each subscription, combined over the partitions that this node leads. */
function bySubscription(
  { partitions, state }: OpenNode,
  figure: (standing: SubscriptionStanding) => number | undefined,
  combine = (a: number, b: number): number => a + b,
): Series {
  return by(['topic', 'subscription'], function* () {
    const sums = new Map<SubscriptionId, number>();
    for (const partition of [...partitions.all()]) {
      for (const standing of partition.dispatch.standings()) {
        const value = figure(standing);
        if (value === undefined) continue;
        sums.set(standing.subscription, combine(sums.get(standing.subscription) ?? 0, value));
      }
      yield null;
    }
    yield* samplesOf(state, sums);
  });
}

/** Like {@link bySubscription}, with a figure for each state. The results are divided by `unit`. */
function byState(
  { partitions, state: meta }: OpenNode,
  figures: (standing: SubscriptionStanding) => Readonly<Record<string, number | undefined>>,
  combine = (a: number, b: number): number => a + b,
  unit = 1,
): Series {
  return by(['topic', 'subscription', 'state'], function* () {
    const states = new Map<string, Map<SubscriptionId, number>>();
    for (const partition of [...partitions.all()]) {
      for (const standing of partition.dispatch.standings()) {
        for (const [state, value] of Object.entries(figures(standing))) {
          if (value === undefined) continue;
          const sums = states.get(state) ?? new Map<SubscriptionId, number>();
          sums.set(standing.subscription, combine(sums.get(standing.subscription) ?? 0, value / unit));
          states.set(state, sums);
        }
      }
      yield null;
    }
    for (const [state, sums] of states) yield* samplesOf(meta, sums, { state });
  });
}

/**
 * Adds up what the leaders have counted between scrapes. A plain sum would fall when a leadership
 * ends, and Prometheus would take all that is left for a rise.
 */
function totalOf(
  { partitions, state }: OpenNode,
  figure: 'failures' | 'deadLetters' | 'repeatedDeaths',
): Series {
  const totals = new Map<SubscriptionId, number>();
  const scraped = new WeakMap<Partition, ReadonlyMap<SubscriptionId, number>>();
  return by(['topic', 'subscription'], function* () {
    for (const partition of [...partitions.all()]) {
      const counts = new Map<SubscriptionId, number>();
      for (const { [figure]: count, subscription } of partition.dispatch.standings()) {
        const before = scraped.get(partition)?.get(subscription) ?? 0;
        const added = count >= before ? count - before : count;
        totals.set(subscription, (totals.get(subscription) ?? 0) + added);
        if (count > 0) counts.set(subscription, count);
      }
      if (counts.size > 0) scraped.set(partition, counts);
      else scraped.delete(partition);
      yield null;
    }
    for (const id of totals.keys()) if (state.subscriptionById(id) === undefined) totals.delete(id);
    yield* samplesOf(state, totals);
  });
}

function* samplesOf(
  state: OpenNode['state'],
  values: ReadonlyMap<SubscriptionId, number>,
  labels: Labels = {},
): Generator<Sample> {
  for (const [id, value] of values) {
    const subscription = state.subscriptionById(id);
    const topic = subscription === undefined ? undefined : state.topicById(subscription.topic);
    if (subscription === undefined || topic === undefined) continue;
    yield [{ topic: topic.name, subscription: subscription.name, ...labels }, value];
  }
}
