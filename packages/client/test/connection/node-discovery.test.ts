import type { DescribeClusterRequest } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { Cluster } from '../../src/cluster.ts';
import { UnreachableError } from '../../src/contracts/error.ts';
import type { BrokerConnection } from '../../src/contracts/ports.ts';
import { TestClock } from '../support/test-clock.ts';

class BackgroundClock extends TestClock {
  readonly background = this.schedule;
}

/** An idle client. `running` says what each node answers. */
function setUp(...endpoints: string[]) {
  const clock = new BackgroundClock();
  const running = new Map<string, { ids: number[]; metaIndex: number }>();
  const open = new Set<string>();
  const requests: DescribeClusterRequest[] = [];
  const connect = (address: string): BrokerConnection => {
    open.add(address);
    const call = async (_name: string, request: DescribeClusterRequest) => {
      requests.push(request);
      const node = running.get(address);
      if (node === undefined) throw new UnreachableError('PEER_UNREACHABLE', address);
      const { ids, metaIndex } = node;
      const nodes = ids.map((id) => ({ id, address: `n:${id}` }));
      return { clusterId: 'c', metaIndex, nodes, partitions: [] };
    };
    const connection = { call, ready: () => running.has(address), close: () => open.delete(address) };
    return connection as unknown as BrokerConnection;
  };
  const cluster = new Cluster({ endpoints, clock, transport: { connect } });
  const become = (ids: number[], metaIndex: number): Promise<void> => {
    running.clear();
    for (const id of ids) running.set(`n:${id}`, { ids, metaIndex });
    return clock.pass(15_001);
  };
  return { clock, cluster, running, open, requests, become };
}

it('follows a cluster whose nodes are all replaced, and closes the old links', async () => {
  const { cluster, open, become } = setUp('n:1');
  await become([1, 2, 3], 1);
  cluster.view.learnLeader('t', 0, 1);
  await become([1, 2, 3, 4, 5], 2);
  await become([4, 5, 6], 3);
  expect(cluster.view.candidates).toEqual(['n:4', 'n:5', 'n:6']);
  expect(cluster.view.leader('t', 0)).toBeUndefined();
  expect([...open].filter((address) => address < 'n:4')).toEqual([]);
});

it('keeps the current nodes while only a stale node answers', async () => {
  const { cluster, become } = setUp('n:1');
  await become([1, 2], 5);
  await become([1], 4);
  await become([2, 3], 6);
  expect(cluster.view.candidates).toEqual(['n:2', 'n:3']);
});

it('does not stay with a node that is cut off', async () => {
  const { clock, cluster, running, become } = setUp('n:1');
  await become([1, 2], 1);
  running.set('n:2', { ids: [2], metaIndex: 2 });
  await clock.pass(30_000);
  expect(cluster.view.candidates).toEqual(['n:2']);
});

it('learns new nodes of a recovered cluster whose index has gone back', async () => {
  const { cluster, become } = setUp('n:1');
  await become([1, 2], 9);
  await become([2, 3], 4);
  expect(cluster.view.candidates).toContain('n:3');
});

it('returns to a removed endpoint when no known node answers', async () => {
  const { cluster, become } = setUp('n:1');
  await become([1, 2], 1);
  await become([2], 2);
  await become([1, 7], 3);
  expect(cluster.view.candidates).toEqual(['n:1', 'n:7']);
});

it('keeps an endpoint that no node advertises, and the link to a leader that is not listed yet', async () => {
  const { cluster, open, become } = setUp('n:1', 'balancer:1');
  cluster.view.learnLeader('t', 0, cluster.link('n:9').address);
  await become([1], 1);
  expect(cluster.view.candidates).toEqual(['n:1', 'balancer:1']);
  expect(open).toContain('n:9');
});

it('asks only for nodes, about every 10 s, until it is closed', async () => {
  const { clock, cluster, requests, become } = setUp('n:1');
  await become([1, 2, 3], 1);
  await clock.pass(485_000);
  expect(requests.every(({ nodesOnly }) => nodesOnly)).toBe(true);
  expect(requests.splice(0).length).toBeCloseTo(50, -1);
  cluster.close();
  await clock.pass(60_000);
  expect(requests).toEqual([]);
});

it('asks only for the leaders of the topics that it uses, and gathers repeated questions', async () => {
  const { clock, cluster, requests, become } = setUp('n:1');
  await become([1], 1);
  const refresh = async (...topics: string[]): Promise<unknown> => {
    requests.length = 0;
    await clock.until(Promise.all(topics.map((topic) => cluster.refresh(topic))));
    return requests.filter(({ nodesOnly }) => nodesOnly).map(({ leadersOf }) => leadersOf);
  };
  const began = clock.now();
  expect(await refresh('a', 'a', 'b', 'c')).toEqual([['a'], ['b', 'c']]);
  expect(clock.now() - began).toBeLessThan(100);
  expect(await refresh('a', 'c')).toEqual([['a', 'c']]);
  expect(clock.now() - began).toBeGreaterThanOrEqual(100);
});
