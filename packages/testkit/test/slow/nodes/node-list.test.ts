/** What ListNodes says while a node gives its replicas away, in virtual time. */
import { META_SHARD, type NodeId } from '@seriatim/multiraft';
import type { ListNodesResponse } from '@seriatim/protocol';
import { expect, test } from 'vitest';
import type { SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { Random } from '../../../src/simulation/random.ts';
import { onThreeNodes } from '../../support/node-scenario.ts';

const [one, four] = [1, 4] as [NodeId, NodeId];

function onFourNodes(scenario: (world: SimulatedCluster) => Promise<void>): Promise<void> {
  return onThreeNodes(async (simulation) => {
    await simulation.add(four);
    await simulation.settle();
    await scenario(simulation.world);
  });
}

const drain = (world: SimulatedCluster, node: NodeId) =>
  world.call(({ meta }, end) => meta.nodes.setState(node, 'draining', end));

/** Drains a node, and asks all nodes again and again. Returns what their lists say about it. */
async function watchDrain(world: SimulatedCluster, node: NodeId, pauseMilliseconds: number) {
  const asked = [...world.nodes.values()];
  const lists: Promise<ListNodesResponse>[] = [];
  await drain(world, node);
  while (asked.some(({ state }) => state.hasReplicas(node))) {
    await world.scheduler.sleep(pauseMilliseconds);
    lists.push(...asked.map(({ meta }) => meta.nodes.list()));
  }
  return (await Promise.all(lists)).map(({ nodes, settled }) => {
    const { replicas, movesLeft } = nodes.find(({ id }) => id === node) ?? expect.unreachable();
    return { settled, replicas, movesLeft };
  });
}

async function expectSettledOnlyWhenDrained(world: SimulatedCluster, node: NodeId): Promise<void> {
  const lists = await watchDrain(world, node, 20);
  expect(lists.filter(({ settled, replicas }) => settled && replicas > 0)).toEqual([]);
}

/** Afterwards no partition has a leader for `milliseconds`, although all nodes run. */
async function preventElections(world: SimulatedCluster, milliseconds: number): Promise<void> {
  const stepDownMilliseconds = 15_000;
  const { state } = world.nodes.get(one) ?? expect.unreachable();
  const partitions = state.topics().flatMap((topic) => topic.partitions);
  for (const { shard, replicas } of partitions) {
    for (const { node } of replicas) world.deafen(node, shard, stepDownMilliseconds + milliseconds);
    // An idle leader would not notice that nobody answers.
    world.leaderOf(shard)?.replica.read(() => {});
  }
  await world.scheduler.sleep(stepDownMilliseconds);
  expect(partitions.filter(({ shard }) => world.leaderOf(shard) !== undefined)).toEqual([]);
}

test('a move that ends while the list waits for its leader does not count as left', () =>
  onFourNodes(async (world) => {
    const empty = (await watchDrain(world, four, 1)).filter(({ replicas }) => replicas === 0);
    expect(new Set(empty.map(({ movesLeft }) => movesLeft))).toEqual(new Set([0]));
  }));

test('a drain that waits for an election is not settled', () =>
  onFourNodes(async (world) => {
    await preventElections(world, 5_000);
    await expectSettledOnlyWhenDrained(world, four);
  }));

test('a drain is settled if the running replicas never elect a leader', () =>
  onFourNodes(async (world) => {
    const { meta } = world.nodes.get(one) ?? expect.unreachable();
    await preventElections(world, 60_000);
    await drain(world, four);
    expect((await meta.nodes.list()).settled).toBe(false);
    await world.scheduler.sleep(20_000);
    expect((await meta.nodes.list()).settled).toBe(true);
  }));

test('a former meta leader does not take a disk for full after it has room again', () =>
  onThreeNodes(async (simulation) => {
    const { world } = simulation;
    const disk = world.disk(four);
    const { capacityBytes } = disk;
    await simulation.add(four);
    simulation.start(four);
    await simulation.until('node 4 is ready', () => world.nodes.get(four)?.meta.ready === true);
    // A simulated disk is nearly full below 2 MiB of free space.
    disk.capacityBytes = disk.usedBytes + 1.5 * 2 ** 20;
    await world.scheduler.sleep(10_000);
    const former = world.handOver(META_SHARD, new Random('successor')) ?? expect.unreachable();
    await world.scheduler.sleep(2_000);
    disk.capacityBytes = capacityBytes;
    await simulation.settle();
    const { state } = world.nodes.get(former) ?? expect.unreachable();
    const partitionWithoutFour = state
      .topics()
      .flatMap((topic) => topic.partitions)
      .find(({ replicas }) => replicas.every(({ node }) => node !== four));
    await expectSettledOnlyWhenDrained(
      world,
      partitionWithoutFour?.replicas[0]?.node ?? expect.unreachable(),
    );
  }));
