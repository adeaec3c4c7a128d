import { afterEach, expect, it, vi } from 'vitest';
import { Cluster } from '../../src/cluster.ts';
import { UnreachableError } from '../../src/contracts/error.ts';
import type { BrokerConnection, ExpectedCluster } from '../../src/contracts/ports.ts';
import { TestClock } from '../support/test-clock.ts';

afterEach(() => void vi.restoreAllMocks());

/** `running` says which cluster answers at an address. A cluster advertises all its addresses. */
async function setUp(endpoints: string[], own: string[]) {
  const clock = new TestClock();
  const running = new Map(own.map((address) => [address, 'own']));
  const deleted: string[] = [];
  const warnings = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  const hooks = { onDelete: () => {} };
  const connect = (address: string, expected?: ExpectedCluster): BrokerConnection => {
    const call = async (name: string) => {
      const clusterId = running.get(address);
      if (clusterId === undefined) throw new UnreachableError('PEER_UNREACHABLE', address);
      if (expected?.id !== '' && expected?.id !== clusterId) {
        expected?.refused(address, true);
        throw new UnreachableError('WRONG_CLUSTER', address);
      }
      expected.confirmed(clusterId);
      if (name === 'DeleteTopic' && deleted.push(clusterId) > 0) hooks.onDelete();
      const nodes = [...running].flatMap(([at, id], index) =>
        id === clusterId ? { id: index + 1, address: at } : [],
      );
      return { clusterId, metaIndex: 1, nodes, partitions: [] };
    };
    return { call, ready: () => running.has(address), close: () => {} } as unknown as BrokerConnection;
  };
  const cluster = new Cluster({ endpoints, clock, transport: { connect }, quiet: true });
  await clock.until(cluster.refresh());
  const remove = (timeoutMilliseconds: number): Promise<unknown> =>
    clock.until(cluster.admin.topics.delete('t', { timeout: timeoutMilliseconds })).catch((error) => error);
  return { cluster, running, deleted, warnings, hooks, remove };
}

it('stays with its cluster while any of its nodes answers', async () => {
  const { running, deleted, warnings, remove } = await setUp(['n:1'], ['n:1', 'n:2']);
  running.set('n:1', 'other');
  for (let round = 0; round < 4; round++) await remove(30_000);
  expect(deleted).toEqual(['own', 'own', 'own', 'own']);
  expect(warnings).not.toHaveBeenCalled();
});

it('never adopts a cluster that answers only at an advertised address', async () => {
  const { running, deleted, remove } = await setUp(['tunnel:1'], ['tunnel:1', 'n:1']);
  running.delete('tunnel:1');
  running.set('n:1', 'other');
  expect(await remove(120_000)).toMatchObject({ outcome: 'not-applied' });
  expect(deleted).toEqual([]);
});

it('starts afresh at once when its only node is replaced, and says so', async () => {
  const { cluster, running, deleted, warnings, remove } = await setUp(['n:1'], ['n:1']);
  running.set('n:1', 'new');
  await remove(2_000);
  expect(deleted).toEqual(['new']);
  expect(cluster.identity).toMatchObject({ id: 'new', generation: 1 });
  expect(warnings.mock.calls).toEqual([
    [
      expect.stringContaining('n:1 leads to a new cluster'),
      expect.objectContaining({ code: 'SERIATIM_NEW_CLUSTER' }),
    ],
  ]);
});

it('waits 10 s for its silent endpoints before it starts afresh', async () => {
  const endpoints = ['n:1', 'n:2', 'n:3'];
  const { running, deleted, remove } = await setUp(endpoints, endpoints);
  for (const expected of [['own'], ['own', 'own']]) {
    running.clear();
    running.set('n:1', 'other');
    await remove(9_000);
    running.set('n:2', 'own');
    await remove(5_000);
    expect(deleted).toEqual(expected);
  }
  running.delete('n:2');
  await remove(15_000);
  expect(deleted).toEqual(['own', 'own', 'other']);
});

it('also waits for an endpoint that no node advertises, such as a tunnel', async () => {
  const { cluster, running, deleted, remove } = await setUp(['tunnel:1', 'n:2'], ['tunnel:1']);
  cluster.view.clear();
  running.delete('tunnel:1');
  running.set('n:2', 'other');
  await remove(9_000);
  expect(deleted).toEqual([]);
});

it('does not repeat in a new cluster what the old one may have done', async () => {
  const { running, deleted, hooks, remove } = await setUp(['n:1'], ['n:1']);
  hooks.onDelete = () => {
    running.set('n:1', 'new');
    throw new UnreachableError('PEER_UNREACHABLE', 'cut', { outcome: 'unknown' });
  };
  expect(await remove(30_000)).toMatchObject({ code: 'WRONG_CLUSTER', outcome: 'unknown' });
  expect(deleted).toEqual(['own']);
});

it('says that a call may have been done when the client is closed under it', async () => {
  const { cluster, hooks, remove } = await setUp(['n:1'], ['n:1']);
  hooks.onDelete = () => {
    cluster.close();
    throw new UnreachableError('PEER_UNREACHABLE', 'cut', { outcome: 'unknown' });
  };
  expect(await remove(30_000)).toMatchObject({ code: 'CLOSED', outcome: 'unknown' });
});
