/** Consumers' streams through the relay, between secured nodes in real processes. */
import { Cluster, type ClusterAdmin, type NewIdentity, OrderedProducer } from '@seriatim/client';
import * as protocol from '@seriatim/protocol';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { TestSecurity } from '../../support/test-security.ts';

let security: TestSecurity;
let nodes: ProcessCluster;
let admin: ClusterAdmin;
/** The node that has the only replica, and the two other nodes. */
let [target, relay, third] = [0, 0, 0];
let sessions = 0;

beforeAll(async () => {
  security = await TestSecurity.create();
  nodes = await ProcessCluster.start({ security });
  const { cluster } = nodes;
  admin = cluster.admin;
  await nodes.admin.topics.create({ name: 't', partitions: 1, replicas: 1 });
  await cluster.admin.subscriptions.create({ topic: 't', name: 's' });
  await new OrderedProducer({ cluster }).send('t', [{ group: 'g', value: Buffer.alloc(900_000, 7) }]);
  target = (await nodes.leaderOf('t', 0)).id;
  [relay = 0, third = 0] = [1, 2, 3].filter((id) => id !== target);
});
afterAll(async () => {
  const ends = nodes.unexpectedEnds;
  await nodes.destroy();
  security.destroy();
  expect(ends).toEqual([]);
});

/** Opens a stream to the target through node `via`. */
function consume(via: number, token: string, creditMessages = 0) {
  const address = nodes.endpoints[via - 1] ?? '';
  const cluster = new Cluster({ endpoints: [address], tls: security.tls, token });
  onTestFinished(() => cluster.close());
  const responses: protocol.DecodedConsumeResponse[] = [];
  const ended = new Promise<protocol.RefusalError | null>((resolve) => {
    const response = (bytes: Buffer): void => void responses.push(protocol.decodeConsumeResponse(bytes));
    const identity = { topic: 't', subscription: 's', consumer: 'c', session: `session-${++sessions}` };
    const open = { ...identity, announces: true, node: target };
    const call = cluster.link(address).connection.consume({ response, ended: resolve });
    call.send(protocol.encodeConsumeRequest({ open, creditMessages, creditBytes: 1 }));
  });
  return {
    attached: () => expect.poll(() => responses.length).toBeGreaterThan(0),
    deliveries: () => responses.filter(({ runLengths }) => runLengths.length > 0),
    ended,
  };
}

/** Creates an identity, and waits until the target knows it. */
async function createToken(identity: NewIdentity): Promise<string> {
  const token = await admin.identities.create(identity);
  const { connection } = nodes.cluster.link(nodes.endpoints[target - 1] ?? '');
  const names = async () =>
    (await connection.call('ListIdentities', {}, 5_000)).identities.map(({ name }) => name);
  await expect.poll(names).toContain(identity.name);
  return token;
}

test('the serving node checks the rights of the caller, and audits a refusal', async () => {
  const token = await createToken({ name: 'writer', allow: ['produce:t'] });
  expect(await consume(relay, token).ended).toMatchObject({ code: 'PERMISSION_DENIED' });
  const event = { node: target, action: 'Consume', code: 'PERMISSION_DENIED', address: '127.0.0.1' };
  await expect.poll(() => admin.audit.list({ who: 'writer' })).toContainEqual(expect.objectContaining(event));
});

test('a relayed stream counts against the limit on the serving node, and a revocation ends it', async () => {
  const token = await createToken({ name: 'one', allow: ['consume:t'], limits: { streams: 1 } });
  const first = consume(relay, token);
  await first.attached();
  expect(await consume(third, token).ended).toMatchObject({
    code: 'LIMIT_EXCEEDED',
    reached: { name: 'streams' },
  });
  await admin.identities.delete('one');
  expect(await first.ended).not.toBeNull();
});

test('a relaying node that stops in order blames no message', async () => {
  const first = consume(relay, security.admin.token, 1);
  await expect.poll(first.deliveries).toHaveLength(1);
  await nodes.stop(nodes.node(relay));
  expect(await first.ended).toMatchObject({ code: 'SHUTTING_DOWN' });
  const next = consume(third, security.admin.token, 1);
  await expect.poll(next.deliveries).toMatchObject([{ runOffsets: [0], runAttempts: [1], suspectRuns: [] }]);
});

test('a stream ends when its serving node is frozen', async () => {
  const stream = consume(third, security.admin.token);
  await stream.attached();
  nodes.node(target).signal('SIGSTOP');
  expect(await stream.ended).toMatchObject({
    code: 'PEER_UNREACHABLE',
    message: expect.stringContaining(`lost node ${target}`),
  });
});
