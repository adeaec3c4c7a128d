import { Cluster } from '@seriatim/client';
import { expect, it, onTestFinished } from 'vitest';
import { seriatim } from '../../support/command.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';

const GROUPS = Array.from({ length: 30 }, (_, index) => `g${index}`);

it('consumes everything through a balancer whose node freezes, and then is killed', async () => {
  let ports: readonly number[] = [];
  /** The balancer sends new connections to this node. */
  let behind = 1;
  const balancer = await TcpProxy.open(() => ports[behind - 1] ?? 0);
  onTestFinished(() => balancer.close());
  const nodes = await ProcessCluster.start({
    advertised: [balancer.port, balancer.port, balancer.port],
    ports: (client) => {
      ports = client;
    },
  });
  onTestFinished(() => nodes.destroy());
  const endpoints = [`127.0.0.1:${balancer.port}`];
  const cluster = new Cluster({ endpoints });
  onTestFinished(() => cluster.close());
  await cluster.admin.topics.create({ name: 't', partitions: 6, replicas: 3 });
  for (const name of ['worker', 'command']) await cluster.admin.subscriptions.create({ topic: 't', name });

  const worker = cluster.consumer({ topic: 't', subscription: 'worker' });
  onTestFinished(() => worker.abort());
  for (const name of ['connected', 'partial', 'disconnected'] as const) worker.events.on(name, () => {});
  /** The sequences of each group, in the order of their first delivery. */
  const seen = new Map(GROUPS.map((group) => [group, new Set<number>()]));
  void worker.run(({ group, sequence }) => void seen.get(group)?.add(sequence));
  const producer = cluster.producer();
  const sent: number[] = [];
  const round = async (): Promise<void> => {
    await Promise.all(GROUPS.map((group) => producer.send('t', { group, value: 'v' })));
    sent.push(sent.length + 1);
    const orders = (): number[][] => [...seen.values()].map((sequences) => [...sequences]);
    await expect.poll(orders, { timeout: 45_000 }).toEqual(GROUPS.map(() => sent));
    await expect.poll(() => worker.status.state, { timeout: 45_000 }).toBe('connected');
  };

  await round();
  behind = 2;
  nodes.node(1).signal('SIGSTOP');
  await round();
  nodes.node(1).signal('SIGCONT');
  await nodes.ready();
  behind = 3;
  await nodes.kill(nodes.node(2));
  await round();

  // Node 1 gets its leaders back about now, and a new leader can hold messages back for 2 s.
  const consumed = await seriatim(
    endpoints,
    'consume',
    't',
    '--subscription',
    'command',
    '--until-idle',
    '3s',
  );
  expect(consumed.code, consumed.stderr).toBe(0);
  expect(consumed.stdout.trim().split('\n')).toHaveLength(GROUPS.length * sent.length);
}, 180_000);
