/** See scripts/demo.mjs. */
import { OrderedProducer } from '@seriatim/client';
import { count } from '@seriatim/protocol/words';
import { pause, until } from '../../../../scripts/lib/node-process.mjs';
import { seriatim } from '../../../support/command.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';

const ORDERS = 10_000;
const POISONED = 'order-17';
const BATCH = 100;
const isQuick = process.argv.includes('--quick');
const MESSAGES_PER_SECOND = isQuick ? 10_000 : 1_500;
const READING_MILLISECONDS = isQuick ? 0 : 15_000;
const EVENTS = ['created', 'paid', 'packed', 'shipped'];

console.log('Starting three nodes ...');
const nodes = await ProcessCluster.start();
process.on('SIGINT', () => void nodes.destroy().then(() => process.exit(130)));
const producer = new OrderedProducer({ cluster: nodes.cluster });
const consumer = nodes.cluster.consumer({ topic: 'orders', subscription: 'billing', name: 'billing' });
/** How many events of each order were handled. */
const progress = new Map<string, number>();
const counts = { handled: 0, outOfOrder: 0, repeated: 0 };
let isFixed = false;

/** Sends one event of every order, and says how fast the consumer has handled them. */
async function flow(event: string, expected: number): Promise<void> {
  const [start, before] = [performance.now(), counts.handled];
  for (let first = 0; first < ORDERS; first += BATCH) {
    const orders = Array.from({ length: BATCH }, (_, at) => `order-${first + at}`);
    await producer.send(
      'orders',
      orders.map((order) => ({ group: order, value: JSON.stringify({ order, event }) })),
    );
    await pause(Math.max(0, start + ((first + BATCH) * 1_000) / MESSAGES_PER_SECOND - performance.now()));
  }
  await until(`"${event}" is handled`, 60_000, () => counts.handled - before >= expected);
  const rate = Math.round((expected * 1_000) / (performance.now() - start));
  console.log(
    `   ${count(counts.handled - before, 'order')} ${event}, ${rate.toLocaleString('en')} per second`,
  );
}

async function command(line: string): Promise<void> {
  const { stdout, stderr } = await seriatim(nodes.endpoints, ...line.split(' '));
  console.log(
    `$ npx seriatim ${line}\n${(stdout || stderr).trim().replaceAll('\t', ': ')}`.replace(/^/gm, '   '),
  );
}

try {
  await nodes.admin.topics.create({ name: 'orders' });
  await nodes.cluster.admin.subscriptions.create({ topic: 'orders', name: 'billing' });
  const victim = await nodes.metaLeader();
  const address = `http://127.0.0.1:${nodes.ports[victim.id % 3]?.http}/`;
  consumer.events.on('parked', () => {});
  void consumer.run((message) => {
    const step = EVENTS.indexOf(JSON.parse(String(message.value)).event);
    const next = progress.get(message.group) ?? 0;
    if (message.group === POISONED && step === 1 && !isFixed)
      message.reject(new Error('customer 4711 has no billing address'));
    else if (step < next) counts.repeated++;
    else {
      if (step > next) counts.outOfOrder++;
      progress.set(message.group, step + 1);
      counts.handled++;
    }
  });
  console.log(
    `Watch it in the console, and leave the repair to the demo: ${address}\n\n1. Orders flow. Each order is a message group.`,
  );
  await flow('created', ORDERS);
  console.log(`\n2. The payment of ${POISONED} can't be handled. Its group is parked, and the others go on.`);
  await flow('paid', ORDERS - 1);
  console.log(`\n3. Node ${victim.id} leads the cluster. It is killed while the orders flow.`);
  await Promise.all([flow('packed', ORDERS - 1), pause(500).then(() => nodes.kill(victim))]);
  await flow('shipped', ORDERS - 1);
  console.log(`\n4. The console explains what is wrong: ${address}`);
  const { causes, findings } = await nodes.cluster.admin.cluster.overview();
  for (const { problem } of findings) console.log(`   ${problem}`);
  for (const { id, text } of causes) console.log(`   Cause ${id}: ${text}`);
  await pause(READING_MILLISECONDS);
  console.log('\n5. The customer has an address now. One command lets the group continue.');
  isFixed = true;
  await command(`group resolve orders billing --cause ${causes[0]?.id} --retry`);
  const lost = ORDERS * EVENTS.length - counts.handled;
  console.log(
    `\nAfter the kill, ${count(counts.repeated, 'message')} came twice; delivery is at least once.`,
  );
  console.log(`${count(progress.size, 'group')}, ${lost} lost, ${counts.outOfOrder} out of order`);
  process.exitCode = lost === 0 && counts.outOfOrder === 0 ? 0 : 1;
} finally {
  await Promise.allSettled([consumer.close(), producer.close()]);
  await nodes.destroy();
}
