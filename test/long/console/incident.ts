import { randomUUID } from 'node:crypto';
import { type ClusterAdmin, type ConsumedMessage, type Consumer, OrderedProducer } from '@seriatim/client';
import type { Cause } from '@seriatim/protocol';
import { pause, until } from '../../../scripts/lib/node-process.mjs';
import type { ProcessCluster } from '../../support/process-cluster.ts';

const ERRORS = {
  customer: (order: number) => new Error(`customer ${randomUUID()} of order-${order} was not found`),
  payment: (order: number) =>
    new Error(`payment service at 10.0.${order % 7}.4:8443 timed out after ${3_000 + order} ms`),
  amount: (order: number) => new RangeError(`amount -${order}.50 on invoice INV-${order * 31} is negative`),
};
type Fault = keyof typeof ERRORS;

/** Six of ten orders lack their customer, three their payment, and one has a wrong amount. */
export const faultOf = (order: number): Fault =>
  order % 10 < 6 ? 'customer' : order % 10 < 9 ? 'payment' : 'amount';

/** Orders of four messages each. The second one parks its group until the fault is fixed. */
export class Incident {
  readonly subscription = 'billing';
  readonly topic: string;
  /** The events that the consumer has handled, by group. */
  readonly handled = new Map<string, string[]>();
  isFixed: (order: number) => boolean = () => false;
  readonly #admin: ClusterAdmin;
  readonly #consumer: Consumer;

  private constructor(nodes: ProcessCluster, topic: string) {
    this.topic = topic;
    this.#admin = nodes.cluster.admin;
    this.#consumer = nodes.cluster.consumer({ topic, subscription: this.subscription, name: 'billing-1' });
    this.#consumer.events.on('parked', () => {});
    void this.#consumer.run((message) => this.#bill(message));
  }

  /** Resolves when all orders are parked. */
  static async start(nodes: ProcessCluster, topic: string, orders: number): Promise<Incident> {
    await nodes.admin.topics.create({ name: topic });
    await nodes.cluster.admin.subscriptions.create({ topic, name: 'billing' });
    const incident = new Incident(nodes, topic);
    const producer = new OrderedProducer({ cluster: nodes.cluster });
    for (const event of ['created', 'paid', 'packed', 'shipped']) {
      const message = (order: number) => ({
        group: `order-${order}`,
        value: JSON.stringify({ order, event, total: `${order % 90}.50 EUR` }),
      });
      await producer.send(
        topic,
        Array.from({ length: orders }, (_, order) => message(order)),
      );
    }
    await producer.close();
    const waiting = async (): Promise<number> =>
      (await incident.causes()).reduce((sum, one) => sum + one.waiting, 0);
    await until('all orders are parked', 60_000, async () => (await waiting()) === 3 * orders);
    // The other nodes may still share an older overview.
    await pause(1_000);
    return incident;
  }

  async causes(): Promise<readonly Cause[]> {
    const { topic, subscription } = this;
    return (await this.#admin.cluster.overview({ topic, subscription })).causes;
  }

  close(): Promise<void> {
    return this.#consumer.close();
  }

  #bill(message: ConsumedMessage): void {
    const { order, event } = JSON.parse(String(message.value));
    if (event === 'paid' && !this.isFixed(order)) {
      const error = ERRORS[faultOf(order)](order);
      // Screenshots must not show the directories of the machine that made them.
      error.stack = `${error}\n    at charge (/app/billing.js:${40 + (order % 3)}:11)\n    at handle (/app/worker.js:18:9)`;
      message.reject(error);
    } else this.handled.set(message.group, [...(this.handled.get(message.group) ?? []), event]);
  }
}

const STEPS = ['tax', 'address', 'stock', 'currency', 'discount', 'invoice', 'shipping'];
const PROBLEMS = [
  'timed out',
  'was refused',
  'is missing',
  'has expired',
  'is locked',
  'failed',
  'is invalid',
];

/**
 * Parks groups of two messages in `orders / billing`: order-100 to order-219 with one cause, and
 * two groups from order-300 on for each of 49 more causes. Values that are not JSON are rejected
 * too.
 */
export async function parkWithFiftyCauses(nodes: ProcessCluster): Promise<Consumer> {
  const place = { topic: 'orders', subscription: 'billing' };
  await nodes.admin.topics.create({ name: 'orders' });
  await nodes.cluster.admin.subscriptions.create({ topic: 'orders', name: 'billing' });
  const consumer = nodes.cluster.consumer(place);
  consumer.events.on('parked', () => {});
  void consumer.run((message) => {
    try {
      const { error } = JSON.parse(String(message.value));
      if (error !== undefined) message.reject(error);
    } catch (error) {
      message.reject(String(error));
    }
  });
  const rare = STEPS.flatMap((step) => PROBLEMS.map((problem) => `the ${step} check ${problem}`));
  const orders = [
    ...Array.from({ length: 120 }, (_, at) => [100 + at, `customer ${7 * at} was not found`]),
    ...[...rare, ...rare].map((error, at) => [300 + at, error]),
  ];
  const producer = new OrderedProducer({ cluster: nodes.cluster });
  await producer.send(
    'orders',
    orders.flatMap(([order, error]) =>
      [JSON.stringify({ error }), '{}'].map((value) => ({ group: `order-${order}`, value })),
    ),
  );
  await producer.close();
  const parked = async () => (await nodes.admin.cluster.overview(place)).subscriptions[0]?.groupsParked;
  await until('all orders are parked', 60_000, async () => (await parked()) === orders.length);
  return consumer;
}
