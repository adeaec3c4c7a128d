import { once } from 'node:events';
import { credentials } from '@grpc/grpc-js';
import { Cluster } from '@seriatim/client';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { openWork } from '../../support/plain-worker.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { callGrpc, callHttp } from '../../support/security-probe.ts';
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

test('a worker with the lowest limits can make the largest merges, also while its own call waits', async () => {
  const { identities, subscriptions } = nodes.cluster.admin;
  await subscriptions.create({ topic: 'in', name: 'merges', steps: true });
  const limits = { requestsInFlight: 1, requestsPerSecond: 1, bytesPerSecond: 1 };
  const allow = ['consume:in', 'produce:in'];
  const shown = { token: await identities.create({ name: 'merger', allow, limits }), tls: security.tls };
  const http = (path: string, body: object) => callHttp(nodes.ports[0]?.http ?? 0, shown, path, body);
  const stateOf = (bytes: number): string => btoa(`{"a":"${'x'.repeat(bytes - 8)}"}`);
  const merge = { stored: stateOf(512), read: stateOf(512), state: stateOf(1024) };
  const request = { merges: Array.from({ length: 256 }, () => merge) };

  await expect.poll(async () => (await http('/api/MergeStates', { merges: [] })).status).toBe(200);
  void http('/v1/topics/in/subscriptions/merges/call?group=g&timeout=60s', {}).catch(() => {});
  const unsettled = async () => (await subscriptions.get('in', 'merges')).partitions[0]?.unsettled;
  await expect.poll(unsettled).toBe(1);
  expect((await http('/api/ListTopics', {})).text).toContain('requests_in_flight');

  for (let call = 0; call < 3; call++)
    expect(await callGrpc(nodes.endpoints[0] ?? '', shown, 'MergeStates', request)).toBe('OK');
  const { results } = JSON.parse((await http('/api/MergeStates', request)).text);
  expect(results).toEqual(request.merges.map(({ state }) => ({ state, last: true, problem: '' })));
});
