import { type Cluster, Reader } from '@seriatim/client';
import { until } from '../../../../scripts/lib/node-process.mjs';
import { WAIT_MILLISECONDS } from '../../../support/program.ts';

/** The values of each group, in order. Two equal histories prove: all there, once, in order. */
export type History = Record<string, string[]>;

export function record(history: History, group: string, value: string): void {
  history[group] = [...(history[group] ?? []), value];
}

export function sizeOf(history: History): number {
  return Object.values(history).reduce((sum, values) => sum + values.length, 0);
}

/** What a topic holds now. */
export async function storedIn(cluster: Cluster, topic: string): Promise<History> {
  const history: History = {};
  for await (const { group, value } of new Reader({ cluster }).read({ topic, untilEnd: true })) {
    record(history, group, value.toString());
  }
  return history;
}

/** Waits until a subscription has settled every message. */
export function settled(cluster: Cluster, topic: string, subscription: string): Promise<void> {
  return eventually(`the end of ${subscription}`, async () => {
    const { partitions } = await cluster.admin.subscriptions.get(topic, subscription);
    return partitions.every(({ code, unsettled }) => code === '' && unsettled === 0);
  });
}

export function eventually(what: string, check: () => boolean | Promise<boolean>): Promise<void> {
  return until(what, WAIT_MILLISECONDS, async () => check());
}
