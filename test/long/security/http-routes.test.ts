/** On a secured node, HTTP routes have the rights, quotas and audit of their gRPC calls. */
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { finished } from 'node:stream/promises';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { callHttp, type Shown } from '../../support/security-probe.ts';
import { TestSecurity } from '../../support/test-security.ts';

const SEND = '/v1/topics/orders/messages?group=g';
const EVENTS = '/v1/topics/orders/events?group=g';
/** The path and the body of each route, by its call. */
const ROUTES: Record<string, readonly [string, object?]> = {
  OrderedProduce: [SEND, {}],
  Call: ['/v1/topics/orders/subscriptions/s/call?group=g&timeout=1ms', {}],
  GetState: ['/v1/topics/orders/subscriptions/s/state?group=g'],
  Fetch: [EVENTS],
};

let security: TestSecurity;
let nodes: ProcessCluster;

beforeAll(async () => {
  security = await TestSecurity.create(1);
  nodes = await ProcessCluster.start({ nodes: 1, security });
  await nodes.admin.topics.create({ name: 'orders' });
  await nodes.admin.subscriptions.create({ topic: 'orders', name: 's', steps: true });
});
afterAll(async () => {
  await nodes?.destroy();
  security.destroy();
});

const http = (shown: Shown, path: string, body?: object) =>
  callHttp(nodes.ports[0]?.http ?? 0, shown, path, body);

async function identity(name: string, allow: string[], limits = {}): Promise<Shown> {
  return { token: await nodes.admin.identities.create({ name, allow, limits }), tls: security.tls };
}

async function statuses(shown: Shown): Promise<number[]> {
  const found: number[] = [];
  for (const [path, body] of Object.values(ROUTES)) found.push((await http(shown, path, body)).status);
  return found;
}

function audited(): unknown[] {
  const lines = readFileSync(nodes.node(1).logFile, 'utf8').split('\n');
  return lines.filter((line) => line.includes('"msg":"audit"')).map((line) => JSON.parse(line));
}

async function follow({ token }: Shown): Promise<IncomingMessage> {
  const options = { ca: security.read('authority.pem'), headers: { authorization: `Bearer ${token}` } };
  const stream = await new Promise<IncomingMessage>((resolve, reject) =>
    get(`https://127.0.0.1:${nodes.ports[0]?.http}${EVENTS}`, options, resolve).on('error', reject),
  );
  onTestFinished(() => void stream.destroy());
  expect(stream.statusCode).toBe(200);
  return stream.resume();
}

test('without credentials, only the description answers, and the refusals are logged', async () => {
  const nobody = { tls: security.tls };
  expect(await statuses(nobody)).toEqual([401, 401, 401, 401]);
  expect((await http(nobody, `${EVENTS}&token=${security.admin.token}`)).status).toBe(401);
  expect((await http(nobody, '/v1/openapi.json')).status).toBe(200);
  for (const action of Object.keys(ROUTES))
    await expect.poll(audited).toContainEqual(expect.objectContaining({ action, code: 'UNAUTHENTICATED' }));
});

test.each([
  { allow: ['produce:orders'], expected: [200, 403, 403, 403] },
  { allow: ['read:orders'], expected: [403, 403, 204, 200] },
  { allow: ['resolve:orders'], expected: [403, 403, 204, 403] },
  { allow: ['produce:orders', 'read:ord*'], expected: [200, 504, 204, 200] },
  { allow: ['admin:order'], expected: [403, 403, 403, 403] },
])('the grants $allow get the statuses $expected', async ({ allow, expected }) => {
  const who = allow.join().replace(/\W/g, '-');
  const before = await nodes.storedMessages('orders');
  expect(await statuses(await identity(who, allow))).toEqual(expected);
  const sent = expected.slice(0, 2).filter((status) => status !== 403).length;
  expect(await nodes.storedMessages('orders')).toBe(before + sent);
  for (const action of Object.keys(ROUTES).filter((_, at) => expected[at] === 403))
    await expect
      .poll(audited)
      .toContainEqual(expect.objectContaining({ action, who, code: 'PERMISSION_DENIED' }));
});

test('a client certificate has its rights', async () => {
  await nodes.admin.identities.createForCertificate({ name: 'hook', allow: ['produce:orders'] });
  expect(await statuses({ tls: await security.client('hook') })).toEqual([200, 403, 403, 403]);
});

test('sends, calls and streams count for the limits of their caller', async () => {
  const shown = await identity('limited', ['admin:orders'], { bytesPerSecond: 10, streams: 1 });
  await follow(shown);
  expect((await http(shown, SEND, { text: 'x'.repeat(10_000) })).status).toBe(200);
  expect(await statuses(shown)).toEqual([429, 429, 204, 429]);
  expect(JSON.parse((await http(shown, SEND, {})).text).error.limit.name).toBe('bytes_per_second');
});

test('a stream ends when its token is revoked', async () => {
  const stream = await follow(await identity('former', ['read:orders']));
  const ended = expect(finished(stream)).rejects.toThrow('aborted');
  await nodes.admin.identities.delete('former');
  await ended;
  expect(nodes.unexpectedEnds).toEqual([]);
});
