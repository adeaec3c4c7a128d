import { once } from 'node:events';
import { credentials } from '@grpc/grpc-js';
import { Cluster } from '@seriatim/client';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { openWork } from '../../support/plain-worker.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { TestSecurity } from '../../support/test-security.ts';

const MISSING = 'needs the grant produce:out';

let security: TestSecurity;
let nodes: ProcessCluster;
let token: string;
let limited: Cluster;

beforeAll(async () => {
  security = await TestSecurity.create();
  nodes = await ProcessCluster.start({ security });
  const { topics, identities } = nodes.cluster.admin;
  for (const name of ['in', 'out']) await topics.create({ name, partitions: 1 });
  token = await identities.create({ name: 'limited', allow: ['admin:in'] });
  limited = new Cluster({ endpoints: nodes.endpoints, tls: security.tls, token });
});
afterAll(async () => {
  await limited?.close();
  await nodes?.destroy();
  security.destroy();
});

test('whoever names a target needs the right to produce to it', async () => {
  const { create, alter } = limited.admin.subscriptions;
  const wanted = { topic: 'in', name: 'named', steps: true };
  await expect(create({ ...wanted, emitsTo: ['out'] })).rejects.toThrow(MISSING);
  await create({ ...wanted, emitsTo: ['in'] });
  await expect(alter('in', 'named', { emitsTo: ['in', 'out'] })).rejects.toThrow(MISSING);
});

test('a consumer ends when a target is added that it may not produce to', async () => {
  const { create, alter } = nodes.cluster.admin.subscriptions;
  await create({ topic: 'in', name: 'added', steps: true });
  const consumer = limited.consumer({ topic: 'in', subscription: 'added', steps: true });
  const attached = new Promise((resolve) => consumer.events.on('attached', resolve));
  const ended = consumer.run(() => {}).catch(String);
  await attached;
  await alter('in', 'added', { emitsTo: ['out'] });
  expect(await ended).toContain(MISSING);
});

test('a worker needs that right at each node, also at those that relay', async () => {
  await nodes.cluster.admin.subscriptions.create({
    topic: 'in',
    name: 'work',
    steps: true,
    emitsTo: ['out'],
  });
  const tls = credentials.createSsl(Buffer.from(security.read('authority.pem')));
  for (const endpoint of nodes.endpoints) {
    const stream = openWork(endpoint, { topic: 'in', subscription: 'work' }, { tls, token }).resume();
    onTestFinished(() => stream.cancel());
    expect(String(await once(stream, 'error'))).toContain(MISSING);
  }
});
