import { expect, it } from 'vitest';
import { TimedCluster } from '../../timing/timed-cluster.ts';

it.each([1, 2, 3])('the first elections spread the leaders of a new topic (seed %i)', (seed) => {
  const cluster = new TimedCluster(seed);
  return cluster.run(async () => {
    await cluster.admin.topics.create({ name: 'spread', partitions: 9, replicas: 3 });
    let { partitions } = await cluster.admin.topics.get('spread');
    await cluster.until('a node knows every leader', async () => {
      ({ partitions } = await cluster.admin.topics.get('spread'));
      return partitions.every(({ leader }) => leader !== 0);
    });
    expect(partitions.map(({ leader }) => leader).sort()).toEqual([1, 1, 1, 2, 2, 2, 3, 3, 3]);
    // A hand-over by the balancer would raise the term.
    expect(partitions.map(({ term }) => term)).toEqual(Array(9).fill(1));
  });
});
