import { expect, it } from 'vitest';
import { subscriptionMetrics } from '../../../src/node/metrics/subscription-metrics.ts';

it('never lowers the count of failures when a leadership ends or begins again', () => {
  let counts: number[][] = [];
  const partitions = [0, 1].map((at) => ({
    dispatch: { standings: () => counts[at].map((failures) => ({ subscription: 1, failures })) },
  }));
  const state = { subscriptionById: () => ({ name: 's' }), topicById: () => ({ name: 't' }) };
  const metrics = subscriptionMetrics({ api: {}, partitions: { all: () => partitions }, state } as never);
  const metric = metrics.find(({ name }) => name === 'seriatim_subscription_failures_total');
  const scrape = (...now: number[][]) => {
    counts = now;
    return [...(metric?.samples() ?? [])].at(-1)?.[1];
  };
  expect([scrape([5], [7]), scrape([6], []), scrape([6], [8]), scrape([1], [8])]).toEqual([12, 13, 21, 22]);
});
