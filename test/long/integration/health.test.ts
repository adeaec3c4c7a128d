/** `/livez` and `/readyz` mean what an orchestrator expects. */
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { OrderedProducer } from '@seriatim/client';
import { afterAll, beforeAll, expect, it, onTestFailed } from 'vitest';
import { BulkWire } from '../../support/bulk-wire.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';

/** The limit only detects a hang. On a busy machine, the slow wire needs several times as long. */
const PATIENCE = { timeout: 120_000, interval: 10 };
let cluster: ProcessCluster;
let wire: BulkWire;

const probe = async (id: number, path: string): Promise<number | undefined> =>
  (await cluster.http(cluster.node(id), path).catch(() => null))?.status;

beforeAll(async () => {
  let peerPorts: readonly number[] = [];
  wire = await BulkWire.open(() => peerPorts[2] ?? 0);
  cluster = await ProcessCluster.start({
    advertisedPeers: [undefined, undefined, wire.port],
    ports: (_, peer) => {
      peerPorts = peer;
    },
  });
  await cluster.admin.topics.create({ name: 'orders', partitions: 1, replicas: 3 });
});

afterAll(async () => {
  await cluster?.destroy();
  wire?.close();
});

it.each(['old', 'empty'])('a node with an %s disk is ready only when it has what it missed', async (disk) => {
  const node = cluster.node(3);
  await cluster.stop(node);
  if (disk === 'empty') rmSync(node.directory, { recursive: true });
  const producer = new OrderedProducer({ cluster: cluster.cluster });
  const message = { group: 'g', value: randomBytes(1_000_000) };
  for (let count = 0; count < 40; count++) await producer.send('orders', message);
  await producer.close();
  wire.pieceBytes = 32 * 1024;
  cluster.launch(node);
  onTestFailed(() => console.error(cluster.nodes.map((one) => one.logTail()).join('\n\n')));
  await expect.poll(() => probe(3, '/readyz'), PATIENCE).toBe(200);
  const { partitions } = await cluster.admin.topics.get('orders');
  const replica = partitions[0]?.replicaStates.find((one) => one.node === 3);
  expect(replica?.reason).toBe('');
  // A change of the leader may have added an entry since.
  expect(replica?.behind).toBeLessThanOrEqual(1);
});

it('without a quorum a node stays alive, and one that starts is alive but not ready', async () => {
  const health = (): Promise<unknown> => Promise.all([probe(1, '/livez'), probe(1, '/readyz')]);
  const afterElectionTimeout = (): Promise<unknown> => sleep(2_500).then(health);
  await Promise.all([2, 3].map((id) => cluster.kill(cluster.node(id))));
  expect(await afterElectionTimeout()).toEqual([200, 200]);
  await cluster.kill(cluster.node(1));
  cluster.launch(cluster.node(1));
  await expect.poll(health, PATIENCE).toEqual([200, 503]);
  expect(await afterElectionTimeout()).toEqual([200, 503]);
  cluster.launch(cluster.node(2));
  await expect.poll(health, PATIENCE).toEqual([200, 200]);
});
