import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { onThreeNodes } from '../../support/node-scenario.ts';

const NODES = [1, 2, 3] as NodeId[];
const TOPICS = ['packed', 'plain'];
const VALUES = Array.from({ length: 60 }, (_, at) => `${at}`.padEnd(20_000, '.'));

test('compressed messages outlast power loss, damage and a lost disk, and count in full for retention', () =>
  onThreeNodes(async (simulation, connect) => {
    const { world } = simulation;
    const cluster = connect();
    const producer = cluster.producer();
    await cluster.admin.topics.create({ name: 'packed', partitions: 1, compress: 1 });
    await cluster.admin.topics.create({ name: 'plain', partitions: 1 });
    for (const [at, value] of VALUES.entries())
      for (const topic of TOPICS) await producer.send(topic, { group: `g${at % 3}`, value });
    const shard = await world.call(async ({ state }) => state.topic('packed')?.partitions[0]?.shard ?? 0);
    const read = async (topic: string, group?: string): Promise<number[]> => {
      const places: number[] = [];
      for await (const { value } of cluster.reader().read({ topic, ...(group && { group }), untilEnd: true }))
        places.push(VALUES.indexOf(`${value}`));
      return places;
    };
    const sum = (node: NodeId, field: 'bytes' | 'savedBytes'): number =>
      world.segments(node, shard).reduce((total, segment) => total + segment[field], 0);
    const restart = async (nodes: NodeId[], meanwhile: (node: NodeId) => void): Promise<void> => {
      for (const node of nodes) world.kill(node);
      for (const node of nodes) meanwhile(node);
      for (const node of nodes) simulation.start(node);
      await world.scheduler.sleep(30_000);
      expect(await read('packed')).toEqual([...VALUES.keys()]);
      expect(await read('packed', 'g1')).toEqual([...VALUES.keys()].filter((at) => at % 3 === 1));
      expect(new Set(NODES.map((node) => sum(node, 'savedBytes'))).size).toBe(1);
      for (const node of NODES) expect(sum(node, 'savedBytes')).toBeGreaterThan(10 * sum(node, 'bytes'));
    };

    await restart(NODES, () => {});
    const plain = await world.call(async ({ state }) => state.topic('plain')?.partitions[0]?.shard ?? 0);
    const savings = NODES.flatMap((node) => world.segments(node, plain)).map(({ savedBytes }) => savedBytes);
    expect(new Set(savings)).toEqual(new Set([0]));
    await restart(NODES, (node) => {
      const disk = world.disk(node);
      const fileOf = (suffix: string) =>
        disk.find(
          disk
            .paths(suffix)
            .filter((path) => path.includes(`/${shard}/`))
            .sort()[5 * node] ?? '',
        );
      fileOf('.segment').flip(fileOf('.segment').size - 1, 0);
      fileOf('.index').flip(20, 0);
    });
    await restart(NODES.slice(2), (node) => world.erase(node));

    for (const topic of TOPICS) await cluster.admin.topics.alter(topic, { retentionBytes: 210_000 });
    await world.scheduler.sleep(30_000);
    for (const topic of TOPICS) expect(await read(topic)).toEqual([...VALUES.keys()].slice(-11));
  }));

test('concurrent sends with ids to one group are stored once, though the power fails among them', () =>
  onThreeNodes(async (simulation, connect) => {
    const { world } = simulation;
    const cluster = connect();
    await cluster.admin.topics.create({ name: 'packed', partitions: 1, compress: 1 });
    const sendAll = () => {
      const producer = cluster.producer();
      return VALUES.map((value, at) => producer.send('packed', { group: 'g', value }, { id: `${at}` }));
    };
    const cutPower = (): void => {
      for (const node of NODES) world.kill(node);
      for (const node of NODES) simulation.start(node);
    };

    const sends = sendAll();
    await sends[0];
    cutPower();
    await Promise.all(sends);
    cutPower();
    await Promise.all(sendAll());

    const places: number[] = [];
    for await (const { value } of cluster.reader().read({ topic: 'packed', untilEnd: true }))
      places.push(VALUES.indexOf(`${value}`));
    expect(places).toEqual([...VALUES.keys()]);
    await world.scheduler.sleep(5_000);
    const shard = await world.call(async ({ state }) => state.topic('packed')?.partitions[0]?.shard ?? 0);
    for (const node of NODES)
      expect(world.segments(node, shard).some(({ savedBytes }) => savedBytes > 0)).toBe(true);
  }));
