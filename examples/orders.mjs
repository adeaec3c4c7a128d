/**
 * Order processing: each order is a message group, so its events are handled in the order they
 * happened, while orders go in parallel. A timer ends each order that is not paid in time.
 *
 *   npm start -- --no-demo     (in another terminal)
 *   node examples/orders.mjs
 */
import { Cluster } from 'seriatim';

const endpoints = (process.env['SERIATIM_ENDPOINTS'] ?? '127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103').split(
  ',',
);
const topic = `orders-${Date.now()}`;
const orders = 200;
const steps = ['created', 'paid', 'packed', 'shipped', 'delivered'];
const abandoned = 20;

const cluster = new Cluster({ endpoints });
await cluster.admin.topics.create({ name: topic, partitions: 8, replicas: 3 });

// Each order's events are sent without waiting for the one before: the producer keeps their order.
const producer = cluster.producer();
const started = performance.now();
/** @type {Promise<unknown>[]} */
const sent = [];
/** @param {string} group @param {string} value @param {import('seriatim').Timers} [timers] */
const send = (group, value, timers) => sent.push(producer.send(topic, { group, value, timers }));
for (let order = 0; order < orders; order++) {
  const group = `order-${order}`;
  send(group, 'created', { unpaid: { after: '15m', value: 'expired' } });
  // The payment and the cancel are stored together, so `expired` can never follow `paid`.
  send(group, 'paid', { unpaid: null });
  for (const step of steps.slice(2)) send(group, step);
}
// Nobody pays these orders. Their timeout is short, so that you need not wait.
for (let order = 0; order < abandoned; order++)
  send(`abandoned-${order}`, 'created', { unpaid: { after: '1s', value: 'expired' } });
await Promise.all(sent);
const seconds = (performance.now() - started) / 1000;
await producer.close();

/**
 * How far each order is, as whoever handles the events would know it. @type {Map<string, number>}
 */
const progress = new Map();
let wrong = 0;
let expired = 0;
let unread = sent.length + abandoned;
for await (const message of cluster.reader().read({ topic })) {
  const step = message.value.toString();
  const expected = progress.get(message.group) ?? 0;
  if (message.timer?.name === 'unpaid' && steps[expected] === 'paid') expired++;
  else if (steps[expected] !== step) {
    wrong++;
    console.error(`${message.group}: ${step} came where ${steps[expected]} was expected`);
  }
  progress.set(message.group, expected + 1);
  if (--unread === 0) break;
}
const { total } = await cluster.admin.timers.list(topic);
cluster.close();

const delivered = [...progress.values()].filter((done) => done === steps.length).length;
console.log(`${sent.length} events of ${orders + abandoned} orders stored in ${seconds.toFixed(2)} s`);
console.log(
  `${delivered} orders delivered, ${expired} expired, ${wrong} events out of order, ${total} timers left`,
);
if (wrong > 0 || delivered !== orders || expired !== abandoned || total > 0) process.exitCode = 1;
