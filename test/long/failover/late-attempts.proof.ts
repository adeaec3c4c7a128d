/**
 * A request reaches its node after the client has given it up. This file runs alone, because a late
 * send waits only half a second for the end of its connection.
 */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { CALL_TABLE } from '../../../packages/broker/src/api/call-table.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { abandonedCall } from './abandoned-call.ts';

let nodes: ProcessCluster;
beforeAll(async () => {
  nodes = await ProcessCluster.start({ nodes: 1 });
});
afterAll(() => nodes?.destroy());

const abandoned = (name, fields = {}) => abandonedCall(nodes.ports[0].client, name, fields);
const message = { messageGroup: 'g', value: btoa('late') };

/** How many calls the node has refused with DEADLINE. */
async function dropped(): Promise<number> {
  const metrics = await (await nodes.http(nodes.node(1), '/metrics')).text();
  return [...metrics.matchAll(/code="DEADLINE".*\} (\d+)/g)].reduce(
    (sum, [, count]) => sum + Number(count),
    0,
  );
}

async function expectDropped(deliver: () => unknown, calls = 1): Promise<void> {
  const before = await dropped();
  await deliver();
  await expect.poll(dropped).toBe(before + calls);
}

async function createWithMessage(topic: string): Promise<void> {
  await nodes.admin.topics.create({ name: topic, partitions: 1 });
  await nodes.admin.subscriptions.create({ topic, name: 's', steps: true });
  const producer = nodes.cluster.producer();
  await producer.send(topic, { group: 'g', value: 'new' });
  await producer.close();
}

async function valuesOf(topic: string): Promise<string[]> {
  const values = [];
  for await (const { value } of nodes.cluster.reader().read({ topic, untilEnd: true }))
    values.push(`${value}`);
  return values;
}

const CHANGES = Object.keys(CALL_TABLE).filter((name) => CALL_TABLE[name].ifLate.startsWith('asks'));

it.each(CHANGES)('the node does not begin a late %s', async (name) => {
  await expectDropped(await abandoned(name));
});

it.each([
  ['DeleteTopic', (name) => ({ name })],
  ['DeleteGroup', (topic) => ({ topic, group: 'g' })],
  ['DeleteSubscription', (topic) => ({ topic, name: 's' })],
  ['OrderedProduce', (topic) => ({ topic, messages: [message] })],
  ['Call', (topic) => ({ topic, name: 's', message, timeoutMs: 100 })],
])('a late %s leaves the next topic of that name alone', async (name, fieldsOf) => {
  await createWithMessage(name);
  const deliver = await abandoned(name, fieldsOf(name));
  await nodes.admin.topics.delete(name);
  await createWithMessage(name);
  await expectDropped(deliver);
  expect(await valuesOf(name)).toEqual(['new']);
  expect(await nodes.admin.subscriptions.list(name)).toMatchObject([{ name: 's' }]);
});

/** Sends a request, and leaves without its answer. */
async function postAndLeave(path: string, body: string): Promise<void> {
  const socket = connect(nodes.ports[0].http, '127.0.0.1');
  const headers = `host: 127.0.0.1\r\ncontent-type: application/json\r\ncontent-length: ${body.length}`;
  await once(socket.end(`POST ${path} HTTP/1.1\r\n${headers}\r\n\r\n${body}`), 'finish');
  socket.destroy();
}

it('after a pause, the node serves only the HTTP requests whose clients still wait', async () => {
  await createWithMessage('http');
  const path = '/v1/topics/http/messages?group=g';
  await expectDropped(async () => {
    nodes.node(1).signal('SIGSTOP');
    await sleep(1_500);
    await postAndLeave('/api/DeleteTopic', '{"name":"http"}');
    await postAndLeave(path, '1');
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '2' };
    const waiting = fetch(`http://127.0.0.1:${nodes.ports[0].http}${path}`, request);
    nodes.node(1).signal('SIGCONT');
    expect((await waiting).status).toBe(200);
  }, 2);
  expect(await valuesOf('http')).toEqual(['new', '2']);
});

async function post(path: string, body: object, attempt: string): Promise<string> {
  const headers = { 'content-type': 'application/json', 'seriatim-attempt': attempt };
  const request = { method: 'POST', headers, body: JSON.stringify(body) };
  return (await fetch(`http://127.0.0.1:${nodes.ports[0].http}${path}`, request)).text();
}

it.each([
  ['/api/DeleteGroup', { topic: 'fenced', group: 'g' }],
  ['/api/OrderedProduce', { topic: 'fenced', messages: [message] }],
  ['/api/Call', { topic: 'fenced', name: 's', message, timeoutMs: 10 }],
  ['/v1/topics/fenced/messages?group=g', {}],
  ['/v1/topics/fenced/subscriptions/s/call?group=g&timeout=100ms', {}],
])('a POST to %s fences the attempts that its header gives up', async (path, body) => {
  const client = randomUUID();
  await createWithMessage('fenced');
  await post(path, body, `${client} 2 1`);
  await createWithMessage('fenced');
  const values = await valuesOf('fenced');
  expect(await post(path, body, `${client} 1`)).toContain('has given up this attempt');
  expect(await valuesOf('fenced')).toEqual(values);
});
