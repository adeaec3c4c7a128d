/** Topics and health, as a user of three real nodes meets them. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';

let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.start();
});

afterAll(async () => {
  await cluster?.destroy();
});

describe('topics', () => {
  it('a topic is answered when every partition has a leader, and its leaders then spread over the nodes', async () => {
    await cluster.admin.topics.create({ name: 'spread', partitions: 9, replicas: 3 });
    // Any one node must know the leaders or a later term: a node can lag, or lose its leader in a stall.
    const knowsLeaders = async (endpoint: string) => {
      const { connection } = cluster.cluster.link(endpoint);
      const { partitions } = await connection.call('DescribeTopic', { name: 'spread' }, 30_000);
      return partitions.filter(({ leader, term }) => leader !== 0 || term > 1).length === 9;
    };
    const views = await Promise.allSettled(cluster.endpoints.map(knowsLeaders));
    expect(views).toContainEqual({ status: 'fulfilled', value: true });

    // A node that was slow in the first elections gets its share from the balancer.
    const leaders = async () => {
      const { partitions } = await cluster.admin.topics.get('spread');
      return partitions.map(({ leader }) => leader).sort();
    };
    await expect.poll(leaders).toEqual([1, 1, 1, 2, 2, 2, 3, 3, 3]);
  });
});

describe('the HTTP port', () => {
  it('says that the process lives, that it can serve, and gives the metrics of the design note', async () => {
    for (const node of cluster.nodes) {
      expect((await cluster.http(node, '/livez')).status).toBe(200);
      // A node serves first. It is ready a moment later, when it has checked its replicas.
      await expect.poll(() => cluster.http(node, '/readyz')).toHaveProperty('status', 200);
      const metrics = await (await cluster.http(node, '/metrics')).text();
      for (const name of [
        'seriatim_total_mapped_groups',
        'seriatim_partition_loads',
        'seriatim_routing_cache_hit_rate',
        'seriatim_cleanup_execution_time',
      ]) {
        expect(metrics).toContain(`\n${name}`);
      }
    }
  });
});
