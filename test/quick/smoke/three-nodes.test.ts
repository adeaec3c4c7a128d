/** The compiled nodes, the SDK and the command line together, on real sockets and real files. */
import { OrderedProducer } from '@seriatim/client';
import { expect, it, onTestFinished } from 'vitest';
import { seriatim } from '../../support/command.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';

const GROUPS = Array.from({ length: 12 }, (_, at) => `order-${at}`);
const STEPS = ['created', 'paid', 'shipped'];

it('three nodes keep each group whole and in order when a leader is killed, and then all', async () => {
  const nodes = await ProcessCluster.start();
  onTestFinished(() => nodes.destroy());
  const { cluster } = nodes;
  await nodes.admin.topics.create({ name: 'orders', partitions: 3, replicas: 3 });
  await cluster.admin.subscriptions.create({ topic: 'orders', name: 'billing' });
  const producer = new OrderedProducer({ cluster, timeout: 60_000 });
  const send = (value: string) =>
    producer.send(
      'orders',
      GROUPS.map((group) => ({ group, value })),
    );

  await send('created');
  await nodes.kill(await nodes.leaderOf('orders', 0));
  await send('paid');
  await nodes.killAll();
  await nodes.startAll();
  await send('shipped');
  await producer.close();

  const handled = new Map(GROUPS.map((group): [string, string[]] => [group, []]));
  const consumer = cluster.consumer({ topic: 'orders', subscription: 'billing' });
  let count = 0;
  for await (const message of consumer) {
    const values = handled.get(message.group) ?? [];
    // A message may come again if a leader changes, but never before an earlier one.
    if (message.sequence > values.length) count++;
    values[Math.min(message.sequence - 1, values.length)] = String(message.value);
    message.ack();
    if (count === GROUPS.length * STEPS.length) break;
  }
  await consumer.close();
  expect([...handled.values()]).toEqual(GROUPS.map(() => STEPS));

  const { stdout } = await seriatim(nodes.endpoints, 'read', 'orders', '--group', 'order-7', '--until-end');
  expect(stdout.match(/created|paid|shipped/g)).toEqual(STEPS);
  expect(nodes.unexpectedEnds).toEqual([]);
});
