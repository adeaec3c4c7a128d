/** What ListNodes says while a node gives its replicas away, in virtual time. */
import type { NodeId } from '@seriatim/multiraft';
import type { ListNodesResponse } from '@seriatim/protocol';
import { expect, test } from 'vitest';
import type { SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { onThreeNodes } from '../../support/node-scenario.ts';

const four = 4 as NodeId;

function onFourNodes(scenario: (world: SimulatedCluster) => Promise<void>): Promise<void> {
  return onThreeNodes(async (simulation) => {
    await simulation.add(four);
    await simulation.settle();
    await scenario(simulation.world);
  });
}

/** Drains node 4, and asks all nodes again and again. Returns what their lists say about it. */
async function watchDrain(world: SimulatedCluster, pauseMilliseconds: number) {
  const nodes = [...world.nodes.values()];
  const lists: Promise<ListNodesResponse>[] = [];
  await world.call(({ meta }, end) => meta.nodes.setState(four, 'draining', end));
  while (nodes.some(({ state }) => state.hasReplicas(four))) {
    await world.scheduler.sleep(pauseMilliseconds);
    lists.push(...nodes.map(({ meta }) => meta.nodes.list()));
  }
  return (await Promise.all(lists)).map(({ nodes, settled }) => {
    const { replicas, movesLeft } = nodes.find(({ id }) => id === four) ?? expect.unreachable();
    return { settled, replicas, movesLeft };
  });
}

const distinct = (numbers: readonly number[]): number[] => [...new Set(numbers)];

test('a move that ends while the list waits for its leader does not count as left', () =>
  onFourNodes(async (world) => {
    const empty = (await watchDrain(world, 1)).filter(({ replicas }) => replicas === 0);
    expect(distinct(empty.map(({ movesLeft }) => movesLeft))).toEqual([0]);
  }));

test('a drain that waits for an election is not settled', () =>
  onFourNodes(async (world) => {
    const { state } = world.nodes.get(four) ?? expect.unreachable();
    const partitions = state.topics().flatMap((topic) => topic.partitions);
    for (const { shard, replicas } of partitions) {
      for (const { node } of replicas) world.deafen(node, shard, 20_000);
      // An idle leader would not notice that nobody answers.
      world.leaderOf(shard)?.replica.read(() => {});
    }
    await world.scheduler.sleep(15_000);
    expect(partitions.filter(({ shard }) => world.leaderOf(shard) !== undefined)).toEqual([]);
    const settled = (await watchDrain(world, 100)).filter((list) => list.settled);
    expect(distinct(settled.map(({ replicas }) => replicas))).toEqual([0]);
  }));
