import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect as connectTcp } from 'node:net';
import { connect as connectTls } from 'node:tls';
import {
  Cluster,
  type ClusterAdmin,
  type NewIdentity,
  OrderedProducer,
  Reader,
  RejectMessage,
  type SecurityOptions,
} from '@seriatim/client';
import { drawToken } from '@seriatim/protocol';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { pause, until } from '../../../scripts/lib/node-process.mjs';
import { seriatim } from '../../support/command.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { callGrpc, callHttp, type Shown } from '../../support/security-probe.ts';
import { TestSecurity } from '../../support/test-security.ts';

const SOON = { timeout: 30_000 };
let security: TestSecurity;
let nodes: ProcessCluster;
let access: ClusterAdmin;
let subscriptions: ClusterAdmin['subscriptions'];
const clients: Cluster[] = [];

beforeAll(async () => {
  security = await TestSecurity.create();
  nodes = await ProcessCluster.start({ security });
  access = nodes.admin;
  subscriptions = nodes.cluster.admin.subscriptions;
  for (const name of ['orders', 'secrets']) {
    await nodes.admin.topics.create({ name, partitions: 1 });
    await subscriptions.create({ topic: name, name: 'billing' });
  }
});
afterEach(() => {
  for (const client of clients.splice(0)) client.close();
  expect(nodes.unexpectedEnds).toEqual([]);
});
afterAll(async () => {
  await nodes?.destroy();
  security.destroy();
});

function connect(options: SecurityOptions): { readonly cluster: Cluster } {
  const cluster = new Cluster({ endpoints: nodes.endpoints, tls: security.tls, quiet: true, ...options });
  clients.push(cluster);
  return { cluster };
}
const as = async (identity: NewIdentity) => connect({ token: await access.identities.create(identity) });
const logOf = (node: number): string => readFileSync(nodes.node(node).logFile, 'utf8');
const whoami = (node: number, token: string): Promise<string> =>
  callGrpc(nodes.endpoints[node - 1] ?? '', { token, tls: security.tls }, 'DescribeCaller', {});

function isListening(port: number): Promise<boolean> {
  const socket = connectTcp(port, '127.0.0.1');
  return once(socket, 'connect')
    .then(Boolean, () => false)
    .finally(() => socket.destroy());
}

test('a producer, a consumer and an operator each work with one right', async () => {
  await access.identities.createForCertificate({ name: 'shop', allow: ['produce:orders'] });
  const producer = new OrderedProducer(connect({ tls: await security.client('shop') }));
  await producer.send('orders', [
    { group: 'a', value: 'bad' },
    { group: 'a', value: 'good' },
  ]);
  await expect(producer.send('secrets', { group: 'a', value: '' })).rejects.toMatchObject({
    code: 'PERMISSION_DENIED',
    outcome: 'not-applied',
  });
  const { cluster } = await as({ name: 'worker', allow: ['consume:orders'] });
  const consumer = cluster.consumer({ topic: 'orders', subscription: 'billing' });
  const handled: string[] = [];
  const running = consumer.run(async ({ value }) => {
    if (String(value) === 'bad') throw new RejectMessage('bad');
    handled.push(String(value));
  });
  const operator = (await as({ name: 'ann', allow: ['resolve:orders'] })).cluster.admin;
  await expect
    .poll(async () => (await operator.groups.get('orders', 'billing', 'a')).state, SOON)
    .toBe('parked');
  await operator.groups.resolve('orders', 'billing', 'a', { type: 'skip' }, { who: 'bob' });
  await expect.poll(() => handled, SOON).toEqual(['good']);
  expect((await operator.subscriptions.listActions('orders', 'billing'))[0]?.who).toBe('ann (bob)');
  await expect
    .poll(() => access.audit.list({ who: 'ann' }), SOON)
    .toMatchObject([
      {
        action: 'ResolveGroup',
        address: '127.0.0.1',
        code: 'OK',
        detail: expect.stringContaining('group=a'),
      },
    ]);
  const ended = expect(running).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
  await access.identities.delete('worker');
  await ended;
});

test('a revocation ends a stream that is being read', async () => {
  const messages = new Reader(await as({ name: 'reader', allow: ['consume:*'] })).read({ topic: 'orders' });
  const reading = async (): Promise<void> => {
    for await (const { offset } of messages) if (offset === 0) await access.identities.delete('reader');
  };
  await expect(reading()).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
});

test('an identity neither sees nor reaches the topics of others', async () => {
  const tenant = await as({ name: 'tenant', allow: ['admin:orders'] });
  const { admin } = tenant.cluster;
  for (const listing of [
    await admin.topics.list(),
    await admin.cluster.get(),
    await admin.subscriptions.list(),
  ]) {
    expect(JSON.stringify(listing)).toContain('orders');
    expect(JSON.stringify(listing)).not.toContain('secrets');
  }
  const denied = { code: 'PERMISSION_DENIED' };
  const letters = { poisonPolicy: 'skip', deadLetterTopic: 'secrets' } as const;
  await expect(admin.subscriptions.create({ topic: 'orders', name: 'x', ...letters })).rejects.toMatchObject(
    denied,
  );
  await expect(admin.subscriptions.alter('orders', 'billing', letters)).rejects.toMatchObject(denied);
  const owner = new OrderedProducer({ cluster: nodes.cluster, producerName: 'outbox' });
  await owner.send('secrets', { group: 'a', value: '' });
  const thief = new OrderedProducer({ ...tenant, producerName: 'outbox' });
  await expect(thief.send('orders', { group: 'a', value: '' })).rejects.toMatchObject(denied);
  await owner.send('secrets', { group: 'b', value: '' });
});

test('a producer beyond its rate learns the limit and when to retry', async () => {
  const producer = new OrderedProducer(
    await as({ name: 'hasty', allow: ['produce:*'], limits: { messagesPerSecond: 1 } }),
  );
  const batch = Array.from({ length: 100 }, () => ({ group: 'h', value: '' }));
  // The first send also connects, and makes the group's route. So it needs the usual time limit.
  await producer.send('orders', batch);
  const sending = async (): Promise<void> => {
    // Each node allows one request.
    for (let sent = 1; sent < 4; sent++) await producer.send('orders', batch, { timeout: 5_000 });
  };
  await expect(sending()).rejects.toMatchObject({
    code: 'LIMIT_EXCEEDED',
    outcome: 'not-applied',
    details: { limit: 'messages_per_second', retryAfterMs: expect.toSatisfy((ms: number) => ms > 90_000) },
  });
});

test('a refusal that quotes half a character does not end the node', async () => {
  const admin = (await as({ name: 'nobody', allow: [] })).cluster.admin;
  await expect(admin.topics.get(`${'a'.repeat(127)}😀`)).rejects.toMatchObject({
    code: 'PERMISSION_DENIED',
  });
});

test('long grants hide neither the name nor a grant from the audit', async () => {
  await access.identities.create({
    name: 'sly',
    allow: [...Array(5).fill(`consume:${'a'.repeat(128)}`), 'admin:*'],
  });
  expect([1, 2, 3].map(logOf).join()).toMatch(/"name=sly .*,admin:\*"/);
});

test('large handshakes that were given up do not lock a port', async () => {
  const target = { host: '127.0.0.1', port: nodes.ports[0]?.client ?? 0 };
  const record = Buffer.concat([
    Buffer.from([22, 3, 1, 0x40, 0, 1, 1, 0xff, 0xff]),
    Buffer.alloc(0x4000 - 4),
  ]);
  const flood = Array.from({ length: 50 }, () =>
    connectTcp({ ...target, localAddress: '127.0.0.2' }).resume(),
  );
  for (const socket of flood) socket.write(Buffer.concat([record, record.subarray(0, 15_000)]));
  await pause(1_000);
  await Promise.all(flood.map((socket) => once(socket.end(), 'close')));
  const socket = connectTcp({ ...target, localAddress: '127.0.0.3' });
  const secure = connectTls({ socket, ca: security.read('authority.pem') });
  await once(secure, 'secureConnect', { signal: AbortSignal.timeout(10_000) });
  secure.destroy();
});

test('a node reads client certificates only from the named networks', async () => {
  const tls = await security.client('shop');
  const from = (localAddress: string) =>
    callHttp(nodes.ports[0]?.http ?? 0, { tls, localAddress }, '/api/DescribeCaller', {});
  expect((await from('127.0.0.1')).text).toContain('"name":"shop"');
  expect((await from('127.0.0.2')).text).toContain('clientCertificateNetworks');
});

test('a node reads at most 32 KiB from a caller without credentials', async () => {
  const socket = connectTls({
    host: '127.0.0.1',
    port: nodes.ports[0]?.client ?? 0,
    ca: security.read('authority.pem'),
    ALPNProtocols: ['h2'],
  });
  const [settings, ping, pong] = [
    '000000040000000000',
    `00000806${'00'.repeat(13)}`,
    `0000080601${'00'.repeat(12)}`,
  ];
  socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
  socket.write(settings + ping.repeat(10_000), 'hex');
  let answers = '';
  socket.setEncoding('hex').on('data', (hex) => {
    answers += hex;
  });
  await until('pings are answered', 10_000, () => answers.includes(pong));
  await pause(1_000);
  socket.destroy();
  expect(answers.replaceAll(pong, '')).toBe(settings);
  expect(answers.length / 2).toBeLessThan(32 * 1024);
});

test('a large first request is stored with credentials, and gets its refusal without', async () => {
  const request = { topic: 'secrets', messages: [{ messageGroup: 'large', value: Buffer.alloc(900_000) }] };
  const send = (shown: Shown) => callGrpc(nodes.endpoints[0] ?? '', shown, 'OrderedProduce', request);
  expect([await send(security.admin), await send({ token: 'x', tls: security.tls })]).toEqual([
    'OK',
    'UNAUTHENTICATED',
  ]);
});

test('without credentials a connection gets one HTTP request', async () => {
  const socket = connectTls({
    host: '127.0.0.1',
    port: nodes.ports[0]?.http ?? 0,
    ca: security.read('authority.pem'),
  });
  socket.write('GET / HTTP/1.1\r\nhost: a\r\nexpect: x\r\n\r\n'.repeat(100));
  const answers: Buffer[] = [];
  // The node may reset the connection.
  socket.on('error', () => {}).on('data', (bytes) => answers.push(bytes));
  await once(socket, 'secureConnect');
  // Less than the 5 s after which Node itself closes an idle connection.
  await until('the node closes the connection', 4_500, () => socket.destroyed);
  expect(answers.join('').split('HTTP/1.1').length - 1).toBeLessThanOrEqual(1);
});

test('a ping that comes with the first call does not end the node', async () => {
  const header = Buffer.from(`Bearer ${security.admin.token}`);
  const block = Buffer.from([0x83, 0x87, 0x84, 1, 1, 97, 0x57, header.length, ...header]);
  const frames = Buffer.from(`00000004000000000000000004010000000000000806${'00'.repeat(13)}`, 'hex');
  const call = Buffer.from([0, 0, block.length, 1, 5, 0, 0, 0, 1, ...block]);
  for (let round = 0; round < 30; round++) {
    const socket = connectTls({
      host: '127.0.0.1',
      port: nodes.ports[0]?.client ?? 0,
      ca: security.read('authority.pem'),
      ALPNProtocols: ['h2'],
    });
    socket.resume().write(Buffer.concat([Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), frames, call]));
    // The empty settings and the answer to the ping have 26 bytes.
    await until('HTTP/2 answers', 10_000, () => socket.bytesRead > 26);
    socket.destroy();
  }
});

test('a client says why it does not trust a node', async () => {
  const admin = connect({ ...security.admin, tls: true }).cluster.admin;
  await expect(admin.topics.list({ timeout: 1_500 })).rejects.toMatchObject({
    code: 'PEER_UNREACHABLE',
    message: expect.stringContaining('certificate'),
  });
  const { stderr } = await seriatim(nodes.endpoints, 'topics', '--timeout', '4s');
  expect(stderr).toMatch(/needs TLS.*PEER_UNREACHABLE.*needs TLS/s);
  expect(stderr).not.toContain('seriatim dev');
});

test('the command line notes the rights of a new token that match no topic', async () => {
  const rights = ['produce:orders', 'read:ord*', 'resolve:*', 'produce:ordres', 'read:orders-*'];
  const { code, stdout, stderr } = await seriatim(
    nodes.endpoints,
    ...['token', 'create', '--name', 'typist', ...rights.flatMap((right) => ['--allow', right])],
    ...['--token', security.admin.token, '--tls-authority', security.tls.authorityFile],
  );
  expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringMatching(/^\S+\n$/) });
  expect(stderr.match(/(?<=No topic matches )\S+/g)).toEqual(['produce:ordres', 'read:orders-*']);
});

test('the command line creates, lists and revokes a token', async () => {
  const run = (token: string, line: string) =>
    seriatim(
      nodes.endpoints,
      ...line.split(' '),
      '--token',
      token,
      '--tls-authority',
      security.tls.authorityFile,
    );
  const { token: admin } = security.admin;
  const token = (
    await run(admin, 'token create --name cli --allow consume:a --allow produce:b-* --streams 7')
  ).stdout.trim();
  expect(await run(token, 'whoami')).toEqual({
    code: 0,
    stdout: 'Name\tcli\nAllowed\tconsume:a produce:b-*\n',
    stderr: '',
  });
  expect((await run(admin, 'token list')).stdout).toContain('cli\ttoken\tconsume:a produce:b-*\tstreams=7');
  expect((await run(admin, 'token create --name x --allow write:a')).stderr).toContain('RIGHT is one of');
  expect((await run(admin, 'token revoke cli')).code).toBe(0);
  expect((await run(token, 'whoami')).stderr).toContain('UNAUTHENTICATED: the token was revoked');
  await expect
    .poll(async () => (await run(admin, 'audit --actions --limit 1')).stdout, SOON)
    .toContain('bootstrap\t127.0.0.1\tRevokeIdentity\tOK\tname=cli');
});

test('a node that was down never accepts a revoked token, and never denies a new one', async () => {
  const old = await access.identities.create({ name: 'old', allow: [] });
  expect(await whoami(3, old)).toBe('OK');
  await nodes.kill(nodes.node(3));
  await access.identities.delete('old');
  const fresh = await access.identities.create({ name: 'fresh', allow: [] });
  nodes.launch(nodes.node(3));
  // A gRPC client that found the port closed connects once more, even after `close`. Hundreds of
  // them would be a flood. So the calls begin only when the port is open.
  while (!(await isListening(nodes.ports[2]?.client ?? 0))) await pause(1);
  for (let answer = 'NOT_READY'; answer !== 'OK'; answer = await whoami(3, fresh)) {
    expect(answer).toBe('NOT_READY');
    expect(['NOT_READY', 'UNAUTHENTICATED']).toContain(await whoami(3, old));
  }
  expect(await whoami(3, old)).toBe('UNAUTHENTICATED');
});

test('a caller cannot choose an expensive key exchange', async () => {
  const shake = (ecdhCurve: string) => {
    const socket = connectTls({
      host: '127.0.0.1',
      port: nodes.ports[0]?.http,
      ca: security.read('authority.pem'),
      ecdhCurve,
    });
    return once(socket, 'secureConnect').finally(() => socket.destroy());
  };
  for (const group of ['P-521', 'P-384', 'ffdhe8192']) await expect(shake(group)).rejects.toThrow();
  await shake('P-521:P-256');
});

test('a node keeps its certificate if the new one is wrong', async () => {
  writeFileSync(security.file('node-1.pem'), security.read('node-2.pem'));
  await until('node 1 warns', 10_000, () => logOf(1).includes('lacks the name seriatim-node-1'));
  expect((await callHttp(nodes.ports[0]?.http ?? 0, security, '/readyz')).status).toBe(200);
});

test('the admin token can be replaced and switched off while the nodes run', async () => {
  const [before, after] = [security.admin.token, drawToken()];
  writeFileSync(security.file('admin-token'), after);
  await expect.poll(() => whoami(1, after), SOON).toBe('OK');
  expect(await whoami(1, before)).toBe('UNAUTHENTICATED');
  writeFileSync(security.file('admin-token'), '');
  await expect.poll(() => whoami(1, after), SOON).toBe('UNAUTHENTICATED');
});
