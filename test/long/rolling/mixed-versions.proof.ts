import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { VERSION } from '../../../scripts/lib/version.mjs';
import { CheckedLoad } from '../../support/checked-load.ts';
import { buildCommit, nodeProgramIn } from '../../support/earlier-build.ts';
import { restartWith } from '../../support/operator.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { repository } from '../../support/source-files.ts';
import { run } from '../../support/user-project.ts';
import { PREVIOUS } from './previous-release.ts';

test('status shows the known versions during an upgrade and a downgrade', async () => {
  const released = buildCommit(PREVIOUS.commit);
  // Small images, so that each version reads images of the other one.
  const settings = { storage: { imageAfterBytes: 256 * 1024 } };
  const cluster = await ProcessCluster.start({ program: nodeProgramIn(released), settings });
  onTestFinished(() => cluster.destroy());
  const ids = [1, 2, 3];
  // The current client needs current nodes to create its topic.
  for (const id of ids) await restartWith(cluster, id, nodeProgramIn(repository));
  const load = await CheckedLoad.start(cluster, 1_000);
  const { COMMIT } = await import(join(repository, 'packages/broker/dist/runtime/commit.js'));
  expect(COMMIT).not.toBe('');
  const isCurrent = (id: number): boolean => cluster.node(id).program === nodeProgramIn(repository);
  const nodesFrom = async (build: string, id: number): Promise<unknown> => {
    const args = ['status', '--wait', '--json', '--endpoints', `${cluster.endpoints[id - 1]}`];
    return JSON.parse(await run(join(build, 'packages/cli/bin/seriatim.js'), args, build)).nodes;
  };

  for (const build of [released, repository]) {
    for (const restarted of ids) {
      await restartWith(cluster, restarted, nodeProgramIn(build));
      await load.progress();
      for (const asked of ids) {
        const known = ids.map((id) => ({
          version: isCurrent(id) ? VERSION : PREVIOUS.version,
          // The release is built without git, so it knows no commit.
          commit: isCurrent(id) ? COMMIT : '',
        }));
        await expect.poll(() => nodesFrom(repository, asked), { timeout: 30_000 }).toMatchObject(known);
      }
      expect(await nodesFrom(released, restarted)).toMatchObject(ids.map((id) => ({ id })));
    }
  }
  expect((await cluster.admin.nodes.list()).featureLevel).toBe(PREVIOUS.level);
  expect((await load.stop()).wrong).toEqual([]);
  expect(cluster.unexpectedEnds).toEqual([]);
}, 600_000);
