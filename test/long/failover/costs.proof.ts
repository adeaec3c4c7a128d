/** The tools that measure speed work. Their times are not checked here. */
import { expect, it } from 'vitest';
import { measureCosts } from '../../../bench/costs/model.ts';
import { seriatim } from '../../support/command.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { repository } from '../../support/source-files.ts';

it('the cost model sees that each of three replicas gets and stores a message', async () => {
  const cluster = await ProcessCluster.start();
  const costs = await measureCosts(cluster, 100).finally(() => cluster.destroy());
  expect(Object.values(costs).flatMap(Object.values).every(Number.isFinite)).toBe(true);
  // Sent, received and written to the journal, three times.
  expect(costs['a message of 100 bytes']?.bytes).toBeGreaterThan(9 * 100);
}, 300_000);

it('bench --compare measures two clones, each with a cluster of its own', async () => {
  const load = ['--messages', '2000', '--groups', '50', '--rounds', '2', '--consume', '--json'];
  const { code, stdout, stderr } = await seriatim(['127.0.0.1:1'], 'bench', '--compare', repository, ...load);
  expect(code, stderr).toBe(0);
  const sound = { produce: { failed: 0, rounds: [{}, {}] }, orderViolations: 0, consume: { missing: 0 } };
  expect(JSON.parse(stdout)).toMatchObject({ this: sound, other: sound });
});
