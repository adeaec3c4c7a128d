import type { NodeId } from '@seriatim/multiraft';
import { expect, test, vi } from 'vitest';
import { NodeSimulation } from '../../../src/nodes/node-simulation.ts';

const [one, two, three, four, five] = [1, 2, 3, 4, 5] as [NodeId, NodeId, NodeId, NodeId, NodeId];

async function simulate(scenario: (simulation: NodeSimulation) => Promise<void>): Promise<void> {
  const simulation = new NodeSimulation(1, 0);
  expect(await simulation.run(() => scenario(simulation))).toEqual([]);
}

const recover = ({ world }: NodeSimulation, ...lostNodes: number[]) =>
  world.call(({ meta }, deadline) => meta.nodes.recover({ lostNodes, acceptDataLoss: true }, deadline));

async function grow(simulation: NodeSimulation): Promise<void> {
  for (const node of [four, five]) await simulation.add(node);
  await simulation.settle();
}

test('a recovery takes the newest replica, and lost nodes that return stay outside', () =>
  simulate(async (simulation) => {
    const { world, clients } = simulation;
    await grow(simulation);
    await clients.stop();
    await world.call(({ meta }, end) =>
      meta.admin.createTopic({ name: 'wide', partitions: 1, replicas: 5 }, end),
    );
    await world.scheduler.sleep(1_000);
    world.kill(one);
    await world.scheduler.sleep(3_000);
    await world.call(({ meta }, end) => meta.admin.alterTopic('wide', { groupsMax: 77 }, end));
    await world.scheduler.sleep(1_000);
    for (const node of [three, four, five]) world.kill(node);
    await world.scheduler.sleep(3_000);
    simulation.start(one, '--without-majority');
    await world.scheduler.sleep(5_000);
    expect((await recover(simulation, 3, 4, 5)).shards[0]).toMatchObject({ topic: '', node: 2 });
    for (const node of [three, four, five]) simulation.start(node);
    await world.scheduler.sleep(10_000);
    expect([...world.nodes.values()].map(({ state }) => state.topic('wide')?.groupsMax)).toEqual([77, 77]);
    expect((await recover(simulation, 3, 4, 5)).shards.filter(({ node }) => node !== 0)).toEqual([]);
  }));

test('a partition with two replicas is recovered after one disk is lost', () =>
  simulate(async (simulation) => {
    const { world } = simulation;
    await world.call(({ meta }, end) =>
      meta.admin.createTopic({ name: 'thin', partitions: 3, replicas: 2 }, end),
    );
    world.erase(two);
    await world.scheduler.sleep(3_000);
    const removal = world.call(({ meta }, end) => meta.nodes.setState(2, 'leaving', end));
    await expect(removal).rejects.toThrow('last safe replica');
    simulation.start(two);
    await world.scheduler.sleep(10_000);
    expect((await recover(simulation)).shards).toMatchObject([{ topic: 'thin' }, { topic: 'thin' }]);
    await simulation.settle();
    await simulation.check();
  }));

test('a node that was cut off finds the nodes that joined meanwhile', () =>
  simulate(async (simulation) => {
    const { world } = simulation;
    const cut = world.nodes.get(one);
    cut?.process.pause(30_000);
    for (const other of [two, three, four, five]) world.network.cut(other, one);
    await world.scheduler.sleep(3_000);
    const { meta, process } = world.nodes.get(two) ?? expect.unreachable();
    for (const id of [four, five]) {
      simulation.start(id);
      await meta.nodes.add({ id, peerAddress: `broker${id}:7201` }, process.clock.now() + 5_000);
    }
    for (const id of [two, three]) await meta.nodes.setState(id, 'draining', process.clock.now() + 5_000);
    await world.scheduler.sleep(30_000);
    expect(cut?.state.nodes()).toHaveLength(3);
    await simulation.settle();
    await simulation.check();
  }));

test('a lost node that is added again keeps its old data while a partition has no other copy', () =>
  simulate(async (simulation) => {
    const { world } = simulation;
    await world.call(({ meta }, end) =>
      meta.admin.createTopic({ name: 'single', partitions: 3, replicas: 1 }, end),
    );
    world.kill(two);
    await world.scheduler.sleep(3_000);
    expect((await recover(simulation, 2)).shards).toMatchObject([{ topic: 'single', node: 0 }]);
    await simulation.add(two);
    simulation.start(two);
    await world.scheduler.sleep(20_000);
    expect(await world.nodes.get(two)?.storage.setAside()).toHaveLength(1);
    await world.call(({ meta }, end) => meta.admin.deleteTopic('single', end));
    await world.scheduler.sleep(5_000);
    expect(await world.nodes.get(two)?.storage.setAside()).toHaveLength(0);
  }));

test('a deleted topic that still sends stops no recovery, and refusals name its remedy', () =>
  simulate(async (simulation) => {
    const { world, clients } = simulation;
    await clients.stop();
    await world.call(({ meta }, end) =>
      meta.admin.createTopic({ name: 'thin', partitions: 3, replicas: 2 }, end),
    );
    world.kill(two);
    await world.scheduler.sleep(5_000);
    await world.call(({ meta }, end) => meta.admin.deleteTopic('thin', end, { hasUnsent: true }));
    const removal = world.call(({ meta }, end) => meta.nodes.setState(2, 'leaving', end));
    await expect(removal).rejects.toThrow(/last safe replica.*topic discard-emits thin$/);

    const { host, state } = world.nodes.get(one) ?? expect.unreachable();
    const broken = [...host.shards()].filter(({ id }) => state.shardOwner(id)?.topic.isSending);
    const spies = broken.map((shard) => {
      const status = shard.status();
      return vi.spyOn(shard, 'status').mockReturnValue({ ...status, awaitsImage: true });
    });
    const { shards } = await recover(simulation, 2);
    for (const spy of spies) spy.mockRestore();
    expect(shards).toContainEqual(expect.objectContaining({ topic: 'thin (deleted)', node: 0 }));
    await world.call(({ meta }, end) => meta.admin.discardEmits('thin', end));
  }));

test('a recovery says what to do with nodes that run with empty disks', () =>
  simulate(async (simulation) => {
    const { world, clients } = simulation;
    await clients.stop();
    for (const node of [two, three]) world.erase(node);
    for (const node of [two, three]) simulation.start(node);
    await world.scheduler.sleep(5_000);
    await expect(recover(simulation)).rejects.toThrow('If it has lost its data, stop it');
    await expect(recover(simulation, 2, 3)).rejects.toThrow('If it has lost its data, stop it');
    for (const node of [two, three]) world.kill(node);
    await world.scheduler.sleep(5_000);
    expect((await recover(simulation, 2, 3)).shards[0]).toMatchObject({ topic: '', node: 1 });
  }));

test('a node gets no more replicas while its disk is nearly full', () =>
  simulate(async (simulation) => {
    const { world } = simulation;
    await world.call(({ meta }, end) =>
      meta.admin.createTopic({ name: 'many', partitions: 13, replicas: 3 }, end),
    );
    await simulation.add(four);
    simulation.start(four);
    await simulation.until('the node serves', () => world.nodes.has(four));
    const { storage, partitions } = world.nodes.get(four) ?? expect.unreachable();
    const status = vi.spyOn(storage.store, 'status').mockReturnValue('refuse');
    await world.scheduler.sleep(60_000);
    expect([...partitions.all()].length).toBeLessThanOrEqual(2);
    status.mockRestore();
    await world.scheduler.sleep(60_000);
    expect([...partitions.all()]).toHaveLength(12);
  }));
