import { type LeaseToken, OrderedProducer } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { requestFromJson } from '@seriatim/protocol';
import { expect, test } from 'vitest';
import { onThreeNodes } from '../../support/node-scenario.ts';

const [one, two, three, four] = [1, 2, 3, 4] as [NodeId, NodeId, NodeId, NodeId];

test('fencing tokens rise after a recovery that has lost a move', () =>
  onThreeNodes(async (simulation, connect) => {
    const { world } = simulation;
    const nextToken = async (): Promise<LeaseToken> => {
      const cluster = connect();
      await new OrderedProducer({ cluster }).send('moving', { group: 'g', value: 'x' });
      const consumer = cluster.consumer({ topic: 'moving', subscription: 's' });
      consumer.events.on('connected', () => {});
      const tokens: LeaseToken[] = [];
      await consumer.run(({ token }) => {
        tokens.push(token);
        consumer.stop();
      });
      await consumer.close();
      return tokens[0] ?? expect.unreachable();
    };
    await world.call(({ meta }, end) =>
      meta.admin.createTopic({ name: 'moving', partitions: 2, replicas: 3 }, end),
    );
    const request = requestFromJson('CreateSubscription', '{"topic":"moving","name":"s"}');
    await world.call(({ answer }, end) => answer('CreateSubscription', request as never, end));
    const first = await nextToken();
    await world.scheduler.sleep(2_000);
    world.kill(one);
    await world.scheduler.sleep(3_000);
    for (const to of [0, 1]) {
      await world.call(({ meta, state }, end) =>
        meta.context.submit(
          {
            type: 'moveGroups',
            topic: state.topic('moving')?.id ?? expect.unreachable(),
            groups: ['g'],
            to,
            token: `${to}`,
            time: 0,
          },
          end,
        ),
      );
      await world.scheduler.sleep(2_000);
    }
    const lost = await nextToken();
    expect([lost.generation, lost.routeEpoch > first.routeEpoch]).toEqual([1, true]);
    for (const node of [two, three]) world.kill(node);
    simulation.start(one, '--without-majority');
    await world.scheduler.sleep(5_000);
    await world.call(({ meta }, end) => meta.nodes.recover({ lostNodes: [2, 3], acceptDataLoss: true }, end));
    const recovered = await nextToken();
    expect(recovered.routeEpoch).toBe(first.routeEpoch);
    expect(recovered.generation).toBeGreaterThan(1_000);
  }));

test('while a wiped node is being filled, the cluster is not settled and no other node may leave', () =>
  onThreeNodes(async (simulation) => {
    const { world } = simulation;
    await simulation.add(four);
    await simulation.settle();
    const { meta, process, state } = world.nodes.get(one) ?? expect.unreachable();
    const leave = () => meta.nodes.setState(three, 'leaving', process.clock.now() + 5_000);
    world.erase(two);
    await world.scheduler.sleep(3_000);
    simulation.start(two);
    while (state.unfilledReplicas().length === 0) await world.scheduler.sleep(1);
    world.disk(two).stall(5_000);
    expect((await meta.nodes.list()).settled).toBe(false);
    await expect(leave()).rejects.toThrow('node 2 lost its data and is still being filled');
    await simulation.settle();
    await leave();
  }));

test('a partition that was lost with a disk keeps no other node from leaving', () =>
  onThreeNodes(async (simulation) => {
    const { world } = simulation;
    await simulation.add(four);
    await simulation.settle();
    await world.call(({ meta }, end) =>
      meta.admin.createTopic({ name: 'lone', partitions: 1, replicas: 1 }, end),
    );
    await simulation.settle();
    const placed = await world.call(async ({ state }) => state.topic('lone')?.partitions[0]);
    const wiped = placed?.replicas[0]?.node ?? expect.unreachable();
    const other = wiped === one ? two : one;
    const { meta, process, state } = world.nodes.get(other) ?? expect.unreachable();
    world.erase(wiped);
    await world.scheduler.sleep(3_000);
    simulation.start(wiped);
    await world.scheduler.sleep(30_000);
    expect(state.unfilledReplicas()).toEqual([{ node: wiped, shard: placed?.shard }]);
    expect((await meta.nodes.list()).settled).toBe(true);
    await meta.nodes.setState(other, 'draining', process.clock.now() + 5_000);
    await world.call(({ meta }, end) => meta.admin.deleteTopic('lone', end));
  }));

test('a node that starts from an old copy works with its new store, without another restart', () =>
  onThreeNodes(async (simulation, connect) => {
    const { world } = simulation;
    const restart = async (between: () => void): Promise<void> => {
      world.kill(two);
      between();
      await world.scheduler.sleep(3_000);
      simulation.start(two);
      await simulation.settle();
    };
    await simulation.settle();
    const copy = world.disk(two).copy();
    await restart(() => {});
    await restart(() => {});
    await restart(() => world.disk(two).restore(copy));
    await world.call(({ meta }, end) =>
      meta.admin.createTopic({ name: 'later', partitions: 1, replicas: 3 }, end),
    );
    await connect().producer().send('later', { group: 'g', value: 'x' });
    await world.scheduler.sleep(5_000);
    const shard = await world.call(async ({ state }) => state.topic('later')?.partitions[0]?.shard);
    const files = () =>
      world
        .disk(two)
        .paths('')
        .filter((path) => path.includes(`/segments/${shard}/`));
    expect(files()).not.toEqual([]);
    await world.call(({ meta }, end) => meta.admin.deleteTopic('later', end));
    await world.scheduler.sleep(10_000);
    expect(files()).toEqual([]);
  }));
