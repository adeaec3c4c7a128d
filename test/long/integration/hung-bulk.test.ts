/** A leader whose large frames get stuck, while its heartbeats arrive, must not stay the leader. */
import { OrderedProducer } from '@seriatim/client';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { BulkWire } from '../../support/bulk-wire.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';

let cluster: ProcessCluster;
const wires: BulkWire[] = [];

beforeAll(async () => {
  let peerPorts: readonly number[] = [];
  for (let node = 0; node < 3; node++) wires.push(await BulkWire.open(() => peerPorts[node] ?? 0));
  cluster = await ProcessCluster.start({
    advertisedPeers: wires.map(({ port }) => port),
    ports: (_, peer) => {
      peerPorts = peer;
    },
  });
  await cluster.admin.topics.create({ name: 'orders', partitions: 1, replicas: 3 });
});

afterAll(async () => {
  await cluster?.destroy();
  for (const wire of wires) wire.close();
});

it('a leader whose bulk connections hang is replaced, and writes go on', async () => {
  const producer = new OrderedProducer({ cluster: cluster.cluster });
  await producer.sendSingleOrderedMessage('orders', 'g', undefined, '1');
  const leader = await cluster.leaderOf('orders', 0);
  for (const wire of wires) wire.hangingNode = leader.id;
  const options = { timeout: 30_000 };
  const receipt = await producer.sendSingleOrderedMessage('orders', 'g', undefined, '2', options);
  expect(receipt.sequence).toBe(2);
  expect((await cluster.leaderOf('orders', 0)).id).not.toBe(leader.id);
  await producer.close();
});
