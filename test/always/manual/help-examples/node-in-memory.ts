/**
 * The examples that need minutes of a node's time, or a log entry that no replica can read. The
 * node is a test broker, and the commands reach it in memory.
 */
import { vi } from 'vitest';
import * as transports from '../../../../packages/client/src/connection/grpc-transport.ts';
import { TestBroker } from '../../../../packages/testing/src/index.ts';
import { damageSleepingGroup } from '../../../../packages/testing/test/slow/damage-sleep.ts';
import { keepAwake } from '../../../../packages/testing/test/slow/keep-awake.ts';
import { freePortRange } from '../../../support/free-ports.ts';
import type { Scenario, Setting } from './scenario.ts';

interface NodeInMemory extends Setting {
  readonly broker: TestBroker;
}

const messagesOf = (groups: readonly string[]) => groups.map((group) => ({ group, value: 'placed' }));

/** All traffic goes to partition 3. */
async function overloadPartition({ broker }: NodeInMemory): Promise<void> {
  const { admin } = broker.cluster;
  const producer = broker.cluster.producer();
  const customers = Array.from({ length: 24 }, (_, at) => `customer-${at}`);
  await admin.topics.create({ name: 'orders', partitions: 4 });
  await producer.send('orders', messagesOf(customers));
  await admin.routes.move('orders', customers, 3);
  for (let second = 0; second < 35; second++) {
    await producer.send('orders', messagesOf(customers));
    await broker.advance('1s');
  }
}

/** The topic "mail" has no place for another group, so the emits of two groups get stuck. */
async function blockGroups({ broker }: NodeInMemory): Promise<void> {
  const { cluster } = broker;
  const { topics, subscriptions } = cluster.admin;
  await topics.create({ name: 'mail', partitions: 1, groupsMax: 1 });
  await cluster.producer().send('mail', messagesOf(['only']));
  await keepAwake(cluster, 'mail', 'only');
  await subscriptions.create({
    topic: 'orders',
    name: 'checkout',
    start: 'latest',
    steps: true,
    emitsTo: ['mail'],
  });
  const checkout = cluster.consumer({ topic: 'orders', subscription: 'checkout', steps: true });
  void checkout.run(({ group }, step) => step.emit('mail', { group, value: 'thank you' }));
  await cluster.producer().send('orders', messagesOf(['order-17', 'order-18']));
  await broker.advance('20s');
  await checkout.close();
}

export const NODE_IN_MEMORY: Scenario<NodeInMemory> = {
  async start(onEnd) {
    const broker = await TestBroker.start();
    onEnd(() => broker.close());
    const { transport } = broker.clientOptions;
    if (transport === undefined) throw new Error('the test broker has no transport');
    const spy = vi.spyOn(transports, 'grpcTransport').mockReturnValue(transport);
    onEnd(() => spy.mockRestore());
    return { broker, env: { SERIATIM_ENDPOINTS: `127.0.0.1:${await freePortRange(1)}`, SERIATIM_YES: '1' } };
  },
  trials: {
    'route stats': {
      before: overloadPartition,
      prints: /^3\t[1-9].*\/s\t.*^Group\t[^\n]*(?:\ncustomer-[^\n]*){3}\n(?!customer)/ms,
    },
    'route rebalance': { prints: /^Group\tFrom partition\tTo partition\n(?:customer-\d+\t3\t\d\n)+$/ },
    'route rebalance #2': { prints: /(?:^\d groups moved to partition [0-2]\n){3}/m },
    'group discard-sends': { before: blockGroups, prints: /^1 stuck message discarded/ },
    'topic delete': { prints: /^topic orders deleted\nIt had 1 unsent emit/ },
    'topic discard-emits': { prints: /^unsent emits of the deleted topic orders discarded/ },
    'topic discard-damaged': {
      before: ({ broker }) => damageSleepingGroup(broker, 'orders'),
      async adapt(line, { broker }) {
        await broker.advance('2s');
        const { findings } = await broker.cluster.admin.cluster.overview();
        const entry = findings.find(({ runbook }) => runbook === 22)?.advice.match(/\d+$/);
        return line.replace(/\d+$/, `${entry}`);
      },
      prints: /^Gave up 1 group with 1 timer/,
    },
  },
};
