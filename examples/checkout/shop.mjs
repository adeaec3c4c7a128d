/** The shop's rules. Each customer is a group, so one customer's requests never race. */
import { z } from 'zod';

const PRICE_CENTS = { coffee: 900, mug: 1400, grinder: 4900 };
/** Each open order takes a timer and a part of the state, and both have limits. */
const OPEN_ORDERS_MAX = 20;

const Item = z.enum(['coffee', 'mug', 'grinder']);
const Order = z.object({ number: z.int(), item: Item, note: z.string().max(200), cents: z.int() });
const Status = z.enum(['placed', 'paid', 'expired']);

/** @typedef {z.input<typeof Message>} Message */
const Message = z.discriminatedUnion('type', [
  // From the web server:
  Order.pick({ item: true, note: true }).extend({ type: z.literal('place') }),
  z.object({ type: z.literal('pay'), number: z.int() }),
  // From the timer:
  z.object({ type: z.literal('expire'), number: z.int() }),
  // From the step, for the page:
  z.object({ type: z.literal('update'), order: Order, status: Status, spentCents: z.int() }),
]);
export const Customer = z.object({ open: z.array(Order), spentCents: z.int() });
export const Reply = z.discriminatedUnion('ok', [
  z.object({ ok: z.literal(true), number: z.int(), status: Status }),
  z.object({ ok: z.literal(false), why: z.string() }),
]);

/**
 * Creates the topic and the subscription unless they exist.
 * @param {import('seriatim').Cluster} cluster
 * @param {number} paymentSeconds how long an order waits for its payment
 */
export async function openShop(cluster, paymentSeconds) {
  const customers = cluster.topic('customers', { schema: Message });
  await customers.create({ retention: '30d' });
  await customers.createSubscription('checkout', {
    steps: true,
    timersInOrder: true,
    emitsTo: ['customers'],
  });

  /** Runs the handler. The broker commits a step's state, timer, update and reply together. */
  function work() {
    const worker = customers.consumer({ subscription: 'checkout', state: Customer, reply: Reply });
    return worker.run(({ group, value, sequence, timestamp }, step) => {
      if (value.type === 'update') return; // the group's own updates come here too
      const customer = step.state ?? { open: [], spentCents: 0 };

      /** @type {(order: z.output<typeof Order>, status: z.output<typeof Status>) => void} */
      const update = (order, status) => {
        step.set(customer);
        step.emit(customers, {
          group,
          value: { type: 'update', order, status, spentCents: customer.spentCents },
        });
      };

      if (value.type === 'place') {
        if (customer.open.length >= OPEN_ORDERS_MAX)
          return step.reply({ ok: false, why: `You have ${OPEN_ORDERS_MAX} open orders. Pay one first.` });
        const order = {
          number: sequence,
          item: value.item,
          note: value.note,
          cents: PRICE_CENTS[value.item],
        };
        customer.open.push(order);
        const at = timestamp + paymentSeconds * 1000;
        step.setTimer(`order-${order.number}`, { at, value: { type: 'expire', number: order.number } });
        update(order, 'placed');
        return step.reply({ ok: true, number: order.number, status: 'placed' });
      }

      const order = customer.open.find(({ number }) => number === value.number);
      if (!order) return step.reply({ ok: false, why: `Order ${value.number} is not open.` });
      customer.open = customer.open.filter((other) => other !== order);
      if (value.type === 'expire') return update(order, 'expired');

      customer.spentCents += order.cents;
      step.cancelTimer(`order-${order.number}`);
      update(order, 'paid');
      return step.reply({ ok: true, number: order.number, status: 'paid' });
    });
  }
  return { customers, work };
}
