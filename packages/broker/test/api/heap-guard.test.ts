import { encodeConsumeRequest, FETCH_FROM_EARLIEST, type SmallCalls } from '@seriatim/protocol';
import { expect, test } from 'vitest';
import { AuditLog } from '../../src/access/audit-log.ts';
import { Caller } from '../../src/access/caller.ts';
import { ANYBODY } from '../../src/access/guard.ts';
import { Quota } from '../../src/access/quota.ts';
import { STREAMS_MIN } from '../../src/api/heap-guard.ts';
import { definition } from '../partition/fake-definitions.ts';
import { apiClient } from './api-client.ts';
import { NOTHING, OPEN } from './consume/consuming.ts';
import { NO_SETTINGS } from './fake-administration.ts';
import { FakeCluster, node } from './fakes.ts';

const ORDERS = { name: 'orders', partitions: 2, settings: [] };
const READ = {
  topic: 'orders',
  partition: 0,
  from: FETCH_FROM_EARLIEST,
  offset: 0,
  routeEpoch: 0,
  group: '',
  followGroup: false,
  untilEnd: false,
  responseBytes: 0,
};

/** Two nodes with these parts of their heaps in use. The first one gets the calls. */
function setUp(...usedParts: readonly number[]) {
  const cluster = new FakeCluster(2, 2);
  cluster.definitions.set(definition(1));
  const context = cluster.context(node(1));
  const succeed = () => new Promise<typeof cluster.topic>((resolve) => setImmediate(resolve, cluster.topic));
  const client = apiClient({
    ...context,
    admin: { ...context.admin, createTopic: succeed, alterTopic: succeed },
  });
  const apis = [client.api, cluster.clients[1]?.api];
  for (const [at, usedPart] of usedParts.entries())
    apis[at]?.heapGuard.watch({ usedPart, bytesMax: 2 ** 32 });
  const codeOf = (name: keyof SmallCalls, request: object): Promise<string> =>
    client.call(name, request as never).then(
      () => 'OK',
      ({ code, message }) => code ?? message,
    );
  const subscribe = (name: string) => codeOf('CreateSubscription', { ...NO_SETTINGS, topic: 'orders', name });
  const grow = () =>
    Promise.all([
      codeOf('CreateTopic', { ...ORDERS, name: 'more' }),
      codeOf('AlterTopic', { ...ORDERS, partitions: 3 }),
      subscribe('more'),
    ]);
  return { cluster, client, codeOf, subscribe, grow };
}

test.each([
  ['OK', [0.74, 0.74]],
  ['OVERLOADED', [0.75, 0.1]],
  ['OVERLOADED', [0.1, 0.75]],
  // The second node does not answer.
  ['OK', [0.1]],
])('new partitions and subscriptions get %s with the heaps %j', async (code, heaps) => {
  expect(await setUp(...heaps).grow()).toEqual([code, code, code]);
});

test('an empty node refuses what would fill its heap, also if the calls come together', async () => {
  const { client, codeOf } = setUp();
  // Both nodes together have space for about 1,500 replicas.
  client.api.heapGuard.watch({ usedPart: 0, bytesMax: 85_000_000 });
  const create = (name: string, partitions: number) => codeOf('CreateTopic', { ...ORDERS, name, partitions });
  expect(await create('wide', 1_024)).toBe('OVERLOADED');
  expect(await Promise.all([create('a', 500), create('b', 500)])).toEqual(['OK', 'OVERLOADED']);
});

test('a node refuses a subscription that would fill the heaps after a fail-over', async () => {
  const cluster = new FakeCluster(1_000, 3);
  for (let id = 1; id <= 100; id++) cluster.definitions.set(definition(id));
  const context = cluster.context(node(1));
  const nodes = () => [1, 2, 3].flatMap((id) => context.state.node(node(id)) ?? []);
  const client = apiClient({ ...context, state: { ...context.state, nodes } });
  // 101 subscriptions take 2,323 MB. That is 72 % of three such heaps, and more than two hold.
  client.api.heapGuard.watch({ usedPart: 0, bytesMax: 1_180_000_000 });
  const created = client.call('CreateSubscription', {
    ...NO_SETTINGS,
    topic: 'orders',
    name: 'more',
  } as never);
  await expect(created).rejects.toMatchObject({
    code: 'OVERLOADED',
    message: expect.stringContaining('when only 2 nodes run'),
  });
});

test('a full node takes calls that add nothing', async () => {
  const { codeOf, subscribe } = setUp(0.9, 0.9);
  expect(await codeOf('CreateTopic', ORDERS)).toBe('OK');
  expect(await codeOf('AlterTopic', ORDERS)).toBe('OK');
  expect(await subscribe('s1')).toBe('OK');
});

test('a full node that is behind learns that the topic exists', async () => {
  const { cluster, codeOf } = setUp(0.9);
  cluster.topicKnown = false;
  cluster.catchUp = async () => {
    cluster.topicKnown = true;
  };
  expect(await codeOf('CreateTopic', ORDERS)).toBe('OK');
});

test('a full node checks the rights first', async () => {
  const { client } = setUp(0.9);
  const { clock } = client.context;
  const nobody = { ...ANYBODY, grants: [] };
  const caller = new Caller(nobody, '', new Quota(clock, nobody), new AuditLog(1, clock, () => {}));
  const answer = client.api.answer('CreateTopic', caller, { name: 'more' } as never, clock.now() + 2_000);
  await expect(answer).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
});

test('a full node refuses readers and consumers while it has its minimum of streams', async () => {
  const { client } = setUp(0.9);
  const read = () => client.fetch(READ, new AbortController().signal);
  const consume = (): unknown[] => {
    const ends: unknown[] = [];
    const session = client.consume({ write: () => true, end: (refusal) => ends.push(refusal) });
    session.take(encodeConsumeRequest({ ...NOTHING, open: OPEN }));
    session.gone();
    return ends;
  };
  const reads = Array.from({ length: STREAMS_MIN }, read);
  await Promise.all(reads.map((stream) => stream.next()));
  await expect(read().next()).rejects.toMatchObject({ code: 'OVERLOADED' });
  expect(consume()).toMatchObject([{ code: 'OVERLOADED' }]);
  await reads.pop()?.return();
  expect(consume()).toEqual([null]);
  await Promise.all(reads.map((stream) => stream.return()));
});
