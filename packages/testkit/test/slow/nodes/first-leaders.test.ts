import { expect, it } from 'vitest';
import { TimedCluster } from '../../timing/timed-cluster.ts';

it.each([1, 2, 3])('a new topic is answered with leaders spread by the first elections (seed %i)', (seed) => {
  const cluster = new TimedCluster(seed);
  return cluster.run(async () => {
    await cluster.admin.topics.create({ name: 'spread', partitions: 9, replicas: 3 });
    const { partitions } = await cluster.admin.topics.get('spread');
    expect(partitions.map(({ leader }) => leader).sort()).toEqual([1, 1, 1, 2, 2, 2, 3, 3, 3]);
    expect(partitions.map(({ term }) => term)).toEqual(Array(9).fill(1));
  });
});
