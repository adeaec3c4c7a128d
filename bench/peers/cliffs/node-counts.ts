/** What the metrics of the nodes count. */
import { valuesOf } from '../../support/node-figures.ts';
import type { Deployment } from '../own/deployment.ts';

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** `terms` is the sum over the topic's shards, so each change of a leader raises it. */
export async function leadershipOf(
  deployment: Deployment,
  topic: string,
): Promise<Record<'terms' | 'nodes', number>> {
  const pages = await deployment.metrics();
  const byNode = (metric: string): number[] =>
    pages.map((page) => sum(valuesOf(page, `${metric}\\{\\S*topic="${topic}"`)));
  const terms = Math.max(...byNode('seriatim_term'));
  if (terms === 0) throw new Error(`the metrics have no term of the topic ${topic}`);
  return { terms, nodes: byNode('seriatim_is_leader').filter((shards) => shards > 0).length };
}

/** Of all nodes, since their start. */
export async function workOf(deployment: Deployment): Promise<Record<'requests' | 'flushes', number>> {
  const pages = (await deployment.metrics()).join('\n');
  return {
    requests: sum(valuesOf(pages, 'seriatim_produce_requests_total')),
    flushes: sum(valuesOf(pages, 'seriatim_journal_flushes_total')),
  };
}
