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
  it('a topic is answered when every partition has a leader, and leaders are spread over the nodes', async () => {
    await cluster.admin.topics.create({ name: 'spread', partitions: 9, replicas: 3 });
    const { partitions } = await cluster.admin.topics.get('spread');
    expect(partitions).toHaveLength(9);
    const leaders = partitions.map((partition) => partition.leader);
    expect(leaders.every((leader) => leader !== 0)).toBe(true);
    expect(new Set(leaders).size).toBe(3);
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
