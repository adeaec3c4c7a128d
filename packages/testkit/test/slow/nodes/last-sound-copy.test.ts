import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { onThreeNodes } from '../../support/node-scenario.ts';

const MESSAGES = 200;

test('a node that is drained while it is down keeps the last sound copy until the others have it', () =>
  onThreeNodes(async (simulation, connect) => {
    const { world } = simulation;
    await simulation.add(4 as NodeId);
    await world.call(({ meta }, end) =>
      meta.admin.createTopic({ name: 'rare', partitions: 1, replicas: 3 }, end),
    );
    await simulation.settle();
    const producer = connect().producer();
    const values = Array.from({ length: MESSAGES }, (_, at) => `${at}`.padEnd(300, '.'));
    for (const value of values) await producer.send('rare', { group: 'g', value });
    await world.scheduler.sleep(30_000);
    const partition = () => world.call(async ({ state }) => state.topic('rare')?.partitions[0]);
    const { replicas, shard } = (await partition()) ?? expect.unreachable();
    const [sound, ...damaged] = replicas.map(({ node }) => node) as [NodeId, ...NodeId[]];
    world.kill(sound);
    for (const node of damaged) {
      await world.scheduler.sleep(5_000);
      world.kill(node);
      const disk = world.disk(node);
      const segments = disk.paths('.segment').filter((path) => path.includes(`/${shard}/`));
      const file = disk.find(segments.sort()[0] ?? expect.unreachable());
      file.flip(file.size >> 1, 0);
      simulation.start(node);
    }
    await world.scheduler.sleep(10_000);
    const cluster = connect();
    await cluster.admin.subscriptions.create({ topic: 'rare', name: 's' });
    const consumer = cluster.consumer({ topic: 'rare', subscription: 's' });
    for (const event of ['connected', 'disconnected'] as const) consumer.events.on(event, () => {});
    const handled: string[] = [];
    void consumer.run(({ value }) => void handled.push(`${value}`));
    await world.scheduler.sleep(10_000);
    expect(handled.length).toBeLessThan(MESSAGES);
    await world.call(({ meta }, end) => meta.nodes.setState(sound, 'draining', end));
    await world.scheduler.sleep(200_000);
    expect((await partition())?.leaving?.map(({ node }) => node)).toEqual([sound]);
    simulation.start(sound);
    await world.scheduler.sleep(200_000);
    expect((await partition())?.leaving ?? []).toEqual([]);
    expect(handled).toEqual(values);
    await consumer.close();
  }));
