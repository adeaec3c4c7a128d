/** A node that has missed something never says that it does not exist. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { bytesField, RawClient } from '../../support/raw-client.ts';

const ROUNDS = 5;
const CALLS = 15;

let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.start();
});
afterAll(async () => {
  await cluster?.destroy();
});

it('a node that was frozen while a topic was created knows it from its first answer on', async () => {
  const leader = await cluster.metaLeader();
  const frozen = cluster.nodes.find((node) => node !== leader);
  if (frozen === undefined) throw new Error('three nodes expected');
  const client = new RawClient(cluster.endpoints[frozen.id - 1] ?? '');
  const answers: string[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const topic = bytesField(1, `topic-${round}`);
    // Opens the connection: the calls below wait in the node's socket while it is frozen.
    await client.unary('GetCapabilities', new Uint8Array(0));
    frozen.signal('SIGSTOP');
    try {
      await cluster.admin.topics.create({ name: `topic-${round}`, partitions: 3, replicas: 3 });
      const calls = Array.from({ length: CALLS }, () => client.unary('DescribeTopic', topic));
      setTimeout(() => frozen.signal('SIGCONT'), 50);
      for (const { status, code } of await Promise.all(calls)) answers.push(`${status} ${code}`);
    } finally {
      frozen.signal('SIGCONT');
    }
  }
  client.close();
  expect(answers).toEqual(Array.from({ length: ROUNDS * CALLS }, () => 'OK '));
});
