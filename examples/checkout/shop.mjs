/** The shop's rules. Each customer is an entity, so one customer's requests never race. */
import { Refusal } from 'seriatim';
import { z } from 'zod';

const PRICE_CENTS = { coffee: 900, mug: 1400, grinder: 4900 };
/** Each open order takes a timer and a part of the state, and both have limits. */
const OPEN_ORDERS_MAX = 20;

const Item = z.enum(['coffee', 'mug', 'grinder']);
const Wish = z.object({ item: Item, note: z.string().max(200).default('') });
const OrderNumber = z.object({ number: z.int() });
const Order = Wish.extend({ number: z.int(), cents: z.int() });
const Status = z.enum(['placed', 'paid', 'expired']);
const Reply = OrderNumber.extend({ status: Status });

/**
 * Starts a worker. The broker commits a method's state, timer, update and reply together.
 * @param {import('seriatim').Cluster} cluster
 * @param {number} paymentSeconds how long an order waits for its payment
 */
export async function openShop(cluster, paymentSeconds) {
  const customers = cluster.entity('shop', {
    state: z.object({ open: z.array(Order), spentCents: z.int() }).default({ open: [], spentCents: 0 }),
    methods: {
      place: { input: Wish, output: Reply },
      pay: { input: OrderNumber, output: Reply },
      expire: { input: Order, internal: true },
      update: { input: z.object({ order: Order, status: Status, spentCents: z.int() }), internal: true },
    },
  });
  await cluster.admin.topics.ensure({ name: customers.name, retention: '30d' });

  const worker = await customers.serve({
    place(self, wish) {
      if (self.state.open.length >= OPEN_ORDERS_MAX)
        throw new Refusal(`You have ${OPEN_ORDERS_MAX} open orders. Pay one first.`);
      const order = { ...wish, number: self.sequence, cents: PRICE_CENTS[wish.item] };
      self.state.open.push(order);
      self.timer(`order-${order.number}`, { after: `${paymentSeconds}s` }).expire(order);
      self.to(self.key).update({ order, status: 'placed', spentCents: self.state.spentCents });
      return { number: order.number, status: 'placed' };
    },
    pay(self, { number }) {
      const order = self.state.open.find((one) => one.number === number);
      if (!order) throw new Refusal(`Order ${number} is not open.`);
      self.state.open = self.state.open.filter((one) => one !== order);
      self.state.spentCents += order.cents;
      self.cancelTimer(`order-${number}`);
      self.to(self.key).update({ order, status: 'paid', spentCents: self.state.spentCents });
      return { number, status: 'paid' };
    },
    expire(self, order) {
      self.state.open = self.state.open.filter(({ number }) => number !== order.number);
      self.to(self.key).update({ order, status: 'expired', spentCents: self.state.spentCents });
    },
    update() {}, // The page reads these messages from the customer's group.
  });
  return { customers, worker };
}

/** Gives undefined for other messages than updates. @param {import('seriatim').StoredMessage} message */
export function updateOf({ value }) {
  const { send, input } = JSON.parse(value.toString());
  return send === 'update' ? input : undefined;
}
