/** The shop's topics, and the handler of its steps. */
import type { Cluster } from '@seriatim/client';
import { withoutConnectionLines } from '../without-connection-lines.ts';
import { ORDER_STEPS, receiptFor } from './order-checker.ts';

export const ORDERS = 'orders';
export const RECEIPTS = 'receipts';
export const CHECKOUT = 'checkout';
const CUSTOMERS = 4;
const STATE_BYTES = 100;

/** Creates what the aged data contains: the topics, and the groups that live for the whole run. */
export async function foundShop(cluster: Cluster): Promise<void> {
  await cluster.admin.topics.create({ name: ORDERS, partitions: 2 });
  await cluster.admin.topics.create({ name: RECEIPTS, partitions: 1, retention: '5m' });
  const producer = cluster.producer();
  // The timer keeps a group from ending before it has a state.
  const timers = { anniversary: { after: '365d', value: '' } };
  for (let at = 0; at < CUSTOMERS; at++)
    await producer.send(ORDERS, { group: `customer-${at}`, value: '', timers });
  await producer.close();
}

/** With these lifetimes, groups sleep, wake and end within minutes. */
export async function openCheckout({ admin }: Cluster): Promise<void> {
  await admin.topics.alter(ORDERS, {
    retention: '2m',
    idWindow: '2m',
    groupTtl: '10s',
    cleanupInterval: '5s',
  });
  await admin.subscriptions.create({ topic: ORDERS, name: CHECKOUT, steps: true, emitsTo: [RECEIPTS] });
}

/** The state of a group is the number of its steps. */
export function runCheckout(cluster: Cluster, signal?: AbortSignal): Promise<void> {
  const consumer = withoutConnectionLines(
    cluster.consumer({
      topic: ORDERS,
      subscription: CHECKOUT,
      steps: true,
      linger: 20,
    }),
  );
  return consumer.run(
    ({ group, value }, step) => {
      const handled = Number(`${step.state ?? 0}`);
      step.set(`${handled + 1}`.padEnd(STATE_BYTES));
      if (group.startsWith('customer')) return step.reply(`${handled + 1}`);
      const event = Number(`${value}`);
      const receipt = receiptFor(handled, event);
      if (receipt !== undefined)
        step.emit(RECEIPTS, { group: `till-${group.at(-1)}`, value: `${group}:${receipt}` });
      if (event === ORDER_STEPS - 1)
        step.setTimer('close', { at: nextFullSecond(), value: `${ORDER_STEPS}` });
      if (event === ORDER_STEPS) step.clear();
    },
    { signal, concurrency: 256 },
  );
}

/** Timers with the same due time share a log entry, which saves CPU. */
const nextFullSecond = (): number => Math.ceil(Date.now() / 1_000) * 1_000;
