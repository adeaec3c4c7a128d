import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { Cluster } from '@seriatim/client';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { repository } from '../../support/source-files.ts';

let nodes: ProcessCluster;

beforeAll(async () => {
  nodes = await ProcessCluster.start();
});
afterAll(() => nodes?.destroy());

it('a node leaves the partitions out on request, and says how new its answer is', async () => {
  const { connection } = nodes.cluster.pick();
  const before = await connection.call('DescribeCluster', { nodesOnly: true }, 5_000);
  await nodes.admin.topics.create({ name: 'orders', partitions: 1, replicas: 3 });
  await connection.call('DescribeTopic', { name: 'orders' }, 5_000);
  const after = await connection.call('DescribeCluster', { nodesOnly: true }, 5_000);
  expect(after).toMatchObject({ nodes: { length: 3 }, partitions: [] });
  expect(after.metaIndex).toBeGreaterThan(before.metaIndex);
});

it('a client that nobody closes lets its process end', async () => {
  const program = `import { Cluster } from '@seriatim/client';
    const { view } = new Cluster({ endpoints: ['127.0.0.1:1', '${nodes.endpoints[0]}'] });
    while (view.candidates.length < 4) await new Promise((resolve) => setTimeout(resolve, 20));
    console.log('learned');`;
  const options = { cwd: repository, timeout: 30_000 };
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ['--input-type=module', '-e', program],
    options,
  );
  expect(stdout).toBe('learned\n');
});

it('a client that has never made a call outlives its only endpoint', async () => {
  const cluster = new Cluster({ endpoints: nodes.endpoints.slice(0, 1) });
  onTestFinished(() => cluster.close());
  await expect.poll(() => cluster.view.candidates, { timeout: 20_000 }).toEqual(nodes.endpoints);
  await nodes.kill(nodes.node(1));
  expect((await cluster.admin.cluster.get()).nodes).toHaveLength(3);
});
