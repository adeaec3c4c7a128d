import type { NodeId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { ManualClock, REAL_TURNS } from '../../../testkit/test/support/manual-clock.ts';
import type { TopicId } from '../../src/contracts/cluster.ts';
import { servePartitionCalls } from '../../src/partition-calls/service.ts';
import { findSleeping, placeOfGroup } from '../../src/partition-calls/sleeping-groups.ts';
import { FakeNetwork } from '../meta/fakes.ts';

const PARTITIONS = 16;

/** Node 1 searches. The group `gN` sleeps in partition N. Nodes 2 and 3 lead in turn. */
function cluster(nodes: readonly number[]) {
  const clock = new ManualClock(REAL_TURNS);
  const network = new FakeNetwork();
  const behind = new Set<number>();
  const lookUps: string[] = [];
  const replicas = nodes.map((node) => ({ node }));
  const partitions = Array.from({ length: PARTITIONS }, (_, at) => ({ partition: at, shard: at, replicas }));
  const state = {
    topicById: () => ({ partitions }),
    sleepProgress: () => ({ indexes: partitions.map(() => 5) }),
    shardOwner: (shard: number) => ({ partition: partitions[shard] }),
  };
  const replica = (node: number, shard: number) => {
    const among = (names: readonly Uint8Array[]): number[] =>
      names.flatMap((name, at) => (`${Buffer.from(name)}` === `g${shard}` ? [at] : []));
    return {
      screenGroups: (names: readonly Uint8Array[]) => (behind.has(node) ? null : among(names)),
      findGroups: async (names: readonly Uint8Array[]) => {
        if (behind.has(node)) throw new RefusalError('NOT_LEADER', 'it is behind');
        lookUps.push(`${names.map((name) => Buffer.from(name))} at ${node}`);
        const status = { routeEpoch: 1, lastSequence: 1, lastOffset: 0, lastTimestamp: 0, index: 1 };
        return { applied: 5, groups: among(names).map((at) => ({ ...status, at })) };
      },
    };
  };
  const ports = [1, 2, 3].map((node) => ({
    node: node as NodeId,
    clock,
    state,
    calls: network.callsOf(node),
    alive: () => true,
    fitness: { trouble: null },
    leaders: { leader: (shard: number) => ({ node: 2 + (shard % 2) }) },
    partitions: { get: (shard: number) => (nodes.includes(node) ? replica(node, shard) : undefined) },
  }));
  for (const one of ports) servePartitionCalls(one as never);
  const find = async (...groups: string[]): Promise<string[]> => {
    const names = groups.map((group) => Buffer.from(group));
    const search = findSleeping(ports[0] as never, 1 as TopicId, names, clock.now() + 3_000);
    let isOver = false;
    void Promise.allSettled([search]).then(() => {
      isOver = true;
    });
    for (await new Promise(setImmediate); !isOver; await new Promise(setImmediate)) clock.advance(50);
    return (await search).map(({ at, partition }) => `${groups[at]} in ${partition}`).sort();
  };
  return { behind, clock, find, lookUps, network, ports: ports[0] };
}

describe('a search for sleeping groups', () => {
  it('makes no call if the node has all replicas, and looks up only what passes', async () => {
    const { find, lookUps, network } = cluster([1, 2, 3]);
    expect(await find('new', 'g4', 'g7')).toEqual(['g4 in 4', 'g7 in 7']);
    expect([network.calls, lookUps]).toEqual([0, ['g4 at 1', 'g7 at 1']]);
  });

  it.each([
    ['has no replica', [2, 3]],
    ['is behind', [1, 2, 3]],
  ])('asks each other node once for new groups if the node %s', async (_, nodes) => {
    const { behind, find, network } = cluster(nodes);
    behind.add(1);
    expect([await find('new', 'newer'), network.calls]).toEqual([[], 2]);
    expect(await find('new', 'g4', 'g7')).toEqual(['g4 in 4', 'g7 in 7']);
  });

  it.each(['frozen', 'cut', 'behind'] as const)('asks other replicas if a node is %s', async (trouble) => {
    const { behind, clock, find, network } = cluster([2, 3]);
    (trouble === 'behind' ? behind : network[trouble]).add(2);
    const begin = clock.now();
    expect(await find('new', 'g4', 'g7')).toEqual(['g4 in 4', 'g7 in 7']);
    expect(clock.now() - begin).toBe(trouble === 'frozen' ? 500 : 0);
  });

  it('asks the leader for many names, and gives it more time', async () => {
    const { clock, find, lookUps, network } = cluster([1, 2, 3]);
    const groups = Array.from({ length: 100 }, () => 'g4');
    expect(await find(...groups)).toHaveLength(100);
    network.frozen.add(2);
    const begin = clock.now();
    expect(await find(...groups)).toHaveLength(100);
    expect(clock.now() - begin).toBe(900);
    expect(lookUps.map((lookUp) => lookUp.slice(-4))).toEqual(['at 2', 'at 1']);
  });

  it('fails if no replica of a partition can answer', async () => {
    const { behind, find } = cluster([2, 3]);
    behind.add(2).add(3);
    await expect(find('new')).rejects.toMatchObject({ code: 'NOT_READY' });
  });
});

describe('the place of a group that a search has missed', () => {
  /** Until the node catches up with `change`, the group has no route, and is found nowhere. */
  function placeAfter(
    change: (meta: { row: number; sleptEpoch: number }, names: { g: string }) => void,
    mustBeSure = false,
  ) {
    const { ports } = cluster([1, 2, 3]);
    const meta = { row: -1, sleptEpoch: 7 };
    const names = { g: 'other' };
    const state = {
      ...ports?.state,
      get routeEpochMax() {
        return meta.sleptEpoch;
      },
      sleepProgress: () => ({ epoch: meta.sleptEpoch, indexes: [0, 0, 5] }),
      findRoute: () => meta.row,
      routePartition: () => 1,
      routeEpoch: () => 8,
    };
    const found = { routeEpoch: 8, at: 0 };
    const replica = {
      screenGroups: () => (names.g === 'g' ? [0] : []),
      findGroups: async () => ({ applied: 5, groups: [found] }),
    };
    const catchUp = async () => change(meta, names);
    const all = { ...ports, state, partitions: { get: () => replica }, catchUp };
    return placeOfGroup(all as never, 1 as TopicId, 'g', undefined, { mustBeSure });
  }

  it('is that of the route which a move has given it', async () => {
    const place = placeAfter((meta) => Object.assign(meta, { row: 0 }));
    expect(await place).toEqual({ partition: 1, routeEpoch: 8 });
  });

  it('is found by a second search if the group sleeps again', async () => {
    const place = placeAfter((meta, names) => {
      meta.sleptEpoch = 8;
      names.g = 'g';
    });
    expect(await place).toEqual({ partition: 2, routeEpoch: 8 });
  });

  it('is none if nothing has changed, or the meta shard does not answer', async () => {
    expect(await placeAfter(() => {})).toBeUndefined();
    const withoutMeta = placeAfter(() => {
      throw new RefusalError('NOT_READY', 'no meta leader');
    });
    expect(await withoutMeta).toBeUndefined();
  });

  it('is refused without the meta shard if the caller must be sure', async () => {
    const place = placeAfter(() => {
      throw new RefusalError('NOT_READY', 'no meta leader');
    }, true);
    await expect(place).rejects.toMatchObject({ code: 'NOT_READY' });
  });
});
