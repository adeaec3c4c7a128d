import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { CheckedLoad } from '../../support/checked-load.ts';
import { buildCommit, nodeProgramIn } from '../../support/earlier-build.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { repository } from '../../support/source-files.ts';
import { attempt, command, restartWith } from './operator.ts';

/** The last release with version 2 of the identity file. */
const PREVIOUS = '22d8508e6c75747586fb726039d820521f1f2a66';

test('nodes are upgraded, downgraded and restarted under load, and clients see no error', async () => {
  const [previous, current] = [nodeProgramIn(buildCommit(PREVIOUS)), nodeProgramIn(repository)];
  // Small images, so that each version reads images of the other one.
  const settings = { storage: { imageAfterBytes: 1024 * 1024 } };
  const cluster = await ProcessCluster.start({ program: previous, settings });
  onTestFinished(() => cluster.destroy());
  const load = await CheckedLoad.start(cluster, 20_000);
  const roll = async (program: string, ...ids: number[]): Promise<void> => {
    for (const id of ids) await restartWith(cluster, id, program);
  };

  await roll(current, 1, 2, 3);
  expect(await command(cluster, 'cluster upgrade')).toContain('All nodes are upgraded');
  await roll(previous, 1);
  expect((await attempt(cluster, 'cluster upgrade --finish')).stderr).toContain(
    'node 1 runs an earlier version',
  );
  await roll(current, 1);
  await command(cluster, 'cluster upgrade --finish');
  await roll(current, 1, 2, 3);
  const report = await load.stop();
  console.log(report);
  expect([report.wrong, cluster.unexpectedEnds]).toEqual([[], []]);

  const node = cluster.node(1);
  await cluster.stop(node);
  const identity = readFileSync(join(node.directory, 'identity'));
  node.program = previous;
  node.start();
  await node.ended;
  expect(node.logTail()).toContain('identity has version 5');
  expect(readFileSync(join(node.directory, 'identity'))).toEqual(identity);
}, 600_000);
