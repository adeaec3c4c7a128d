import { OrderedProducer, PartitionProducer } from '@seriatim/client';
import { expect, onTestFinished, test } from 'vitest';
import { until } from '../../../scripts/lib/node-process.mjs';
import { attempt, command } from '../../support/operator.ts';
import { ProcessCluster, type ProcessClusterOptions } from '../../support/process-cluster.ts';
import { messagesOf } from '../../support/restored-cluster.ts';
import { check, groupNames, Load } from '../failover/load.ts';

async function start(options: ProcessClusterOptions = {}): Promise<ProcessCluster> {
  const cluster = await ProcessCluster.start(options);
  onTestFinished(() => cluster.destroy());
  await cluster.admin.topics.create({ name: 'orders' });
  return cluster;
}

async function fill(cluster: ProcessCluster, prefix: string): Promise<Load> {
  const load = new Load(
    new OrderedProducer({ cluster: cluster.cluster }),
    'orders',
    groupNames(16, prefix),
    10,
  );
  await load.stop();
  expect(load.failures).toEqual([]);
  return load;
}

const untilTold = (cluster: ProcessCluster, id: number, text: string): Promise<void> =>
  until(text, 30_000, async () =>
    (await (await cluster.http(cluster.node(id), '/readyz')).text()).includes(text),
  );

test('a dead node is replaced, and it stays outside when it returns', async () => {
  const cluster = await start();
  const load = await fill(cluster, 'a');
  expect((await attempt(cluster, 'node remove 3')).stderr).toContain('needs 3 nodes');
  await cluster.kill(cluster.node(3));
  const peer = await cluster.launchNew();
  await untilTold(cluster, 4, `node add 4 --peer ${peer}`);
  await command(cluster, `node replace 3 4 --peer ${peer} --wait`);
  cluster.launch(cluster.node(3));
  await untilTold(cluster, 3, 'was removed');
  const { nodes } = JSON.parse(await command(cluster, 'node list --json'));
  expect(nodes).toMatchObject([1, 2, 4].map((id) => ({ id, state: 'active', replicas: 8 })));
  await cluster.kill(cluster.node(1));
  expect(await check(cluster, 'orders', [load])).toEqual([]);
});

test('one survivor recovers the cluster, also after its own restart', async () => {
  const cluster = await start({ settings: { withoutMajority: true } });
  const before = await fill(cluster, 'a');
  await command(cluster, 'status --wait');
  const ids = async () => (await messagesOf(cluster.cluster, 'orders')).map(({ messageId }) => messageId);
  const idsBefore = await ids();
  expect((await attempt(cluster, 'cluster recover --lost 2')).stderr).toContain('it is not lost');
  await cluster.killAll();
  cluster.launch(cluster.node(1));
  expect((await attempt(cluster, 'cluster recover --lost 2')).stderr).toContain('node 3 does not answer');
  const trial = await attempt(cluster, 'cluster recover --lost 2,3');
  expect(trial).toMatchObject({ code: 1, stderr: expect.stringContaining('NOTHING WAS CHANGED') });
  expect(await command(cluster, 'cluster recover --lost 2,3 --accept-data-loss')).toContain('orders/7');
  const after = await fill(cluster, 'b');
  expect(await ids()).toEqual(expect.arrayContaining(idsBefore));
  for (const line of ['doctor', 'status'])
    expect(await attempt(cluster, line)).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('too few replicas'),
    });
  await command(cluster, `node add 4 --peer ${await cluster.launchNew()}`);
  await command(cluster, `node add 5 --peer ${await cluster.launchNew()} --wait`);
  await command(cluster, 'node list --wait');
  expect((await attempt(cluster, 'doctor')).stdout).toContain('peers of node 1 names no other node');
  await cluster.admin.cluster.get();
  await cluster.kill(cluster.node(1));
  expect(await check(cluster, 'orders', [before, after])).toEqual([]);
});

test.each([
  { machines: 'aabb', surviving: 4 },
  { machines: 'aabc', surviving: 8 },
])('on machines $machines, $surviving of 8 partitions survive machine a', async ({ machines, surviving }) => {
  const cluster = await start({ nodes: 4, settingsOf: (id) => ({ machine: machines[id - 1] }) });
  await command(cluster, 'node list --wait');
  const { partitions } = await cluster.admin.topics.get('orders');
  for (const { replicas } of partitions)
    expect(new Set(replicas.map((id) => machines[id - 1]))).toEqual(new Set(machines));
  const safe = partitions.filter(({ replicas }) => replicas.includes(3) && replicas.includes(4));
  expect(safe).toHaveLength(surviving);
  for (const id of [1, 2]) await cluster.kill(cluster.node(id));
  const producer = new PartitionProducer({ cluster: cluster.cluster });
  await until('the survivors lead', 30_000, async () => {
    const now = (await cluster.admin.topics.get('orders')).partitions;
    return safe.every(({ partition }) => (now[partition]?.leader ?? 0) > 2);
  });
  for (const { partition } of safe) await producer.send('orders', partition, [{ value: 'x' }]);
  // New groups need the meta shard.
  if (surviving === 8)
    await new OrderedProducer({ cluster: cluster.cluster }).send('orders', [{ group: 'new', value: 'x' }]);
});
