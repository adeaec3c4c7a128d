import { Cluster } from 'seriatim';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { TestSecurity } from '../../../support/test-security.ts';
import { eventually, newScene, to, usePostgres } from './scene.ts';

usePostgres();

let security: TestSecurity;
let nodes: ProcessCluster;

beforeAll(async () => {
  security = await TestSecurity.create(1);
  nodes = await ProcessCluster.start({ nodes: 1, security });
  for (const name of ['first', 'second', 'orders']) await nodes.admin.topics.create({ name, partitions: 1 });
});

afterAll(async () => {
  await nodes.destroy();
  security.destroy();
});

async function limitedTo(topic: string): Promise<Cluster> {
  const token = await nodes.admin.identities.create({ name: topic, allow: [`produce:${topic}`] });
  const cluster = new Cluster({ endpoints: nodes.endpoints, tls: security.tls, token });
  onTestFinished(() => cluster.close());
  return cluster;
}

it('goes on with a token that lacks the first topic of its name', async () => {
  const { events, commit, relay, drained, errors } = await newScene();
  const wide = relay(events, nodes.cluster);
  for (const topic of ['first', 'second']) {
    await commit(to('a', '1'), topic);
    await drained();
  }
  await wide.close();
  relay(events, await limitedTo('second'));
  await commit(to('a', '2'), 'second');
  await drained();
  expect([await nodes.storedMessages('second'), errors]).toEqual([2, []]);
});

it('names a missing right once, and leaves the lease to a relay that has it', async () => {
  const { events, commit, relay, drained, errors } = await newScene();
  relay(events, await limitedTo('other'));
  await commit(to('a', '1'));
  await eventually(() => errors.length > 0);
  expect((await events.status()).stopped[0]?.reason.match(/produce:orders/g)).toHaveLength(1);
  relay(events, nodes.cluster);
  await drained();
  expect(await nodes.storedMessages('orders')).toBe(1);
});

it('keeps its term beside a denied topic if no other relay wants the lease', async () => {
  const { pool, events, commit, relay, drained } = await newScene();
  relay(events, await limitedTo('first'));
  await commit(to('a', 'denied'));
  // The pauses between these attempts outlast the time after which a relay gives way.
  await eventually(async () => ((await events.status()).stopped[0]?.attempts ?? 0) >= 7);
  await commit(to('a', 'allowed'), 'first');
  await drained(1);
  expect((await pool.query('select term from seriatim_outbox_relay')).rows).toEqual([{ term: '1' }]);
});
