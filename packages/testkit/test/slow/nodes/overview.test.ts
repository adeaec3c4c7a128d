import { expect, test } from 'vitest';
import { onThreeNodes } from '../../support/node-scenario.ts';

test('an overview right after an earlier one finds the leaders of new partitions', () =>
  onThreeNodes(async (simulation, connect) => {
    const { cluster, topics } = connect().admin;
    const silentPartitions = async () =>
      (await cluster.overview()).topics.find(({ name }) => name === 'new')?.silentPartitions;
    await simulation.settle();
    expect(await silentPartitions()).toBeUndefined();
    await topics.create({ name: 'new', partitions: 3 });
    expect(await silentPartitions()).toBe(0);
    await topics.alter('new', { partitions: 6 });
    expect((await cluster.overview()).topics).toContainEqual(
      expect.objectContaining({ name: 'new', partitions: 6, silentPartitions: 0 }),
    );
  }));
