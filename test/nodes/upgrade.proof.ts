import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ProcessCluster } from '../support/process-cluster.ts';
import { repository } from '../support/source-files.ts';
import { CheckedLoad } from './checked-load.ts';
import { attempt, command, startReady } from './operator.ts';

/** The last version with the previous feature level. Change this when the level rises. */
const PREVIOUS = '22d8508e6c75747586fb726039d820521f1f2a66';
const PROGRAM = 'packages/broker/bin/seriatim-node.js';

function buildPrevious(): string {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-previous-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const input = execFileSync('git', ['archive', PREVIOUS], { cwd: repository, maxBuffer: 2 ** 28 });
  execFileSync('tar', ['-x'], { cwd: directory, input });
  // The earlier commit shares the downloads of this clone.
  const cache = join(repository, '.npm-cache');
  const env = { ...process.env, npm_config_cache: cache, npm_config_store_dir: join(cache, 'pnpm/store') };
  execFileSync(process.execPath, ['scripts/setup.mjs'], { cwd: directory, env });
  return join(directory, PROGRAM);
}

test('nodes are upgraded, downgraded and restarted under load, and clients see no error', async () => {
  if (spawnSync('git', ['cat-file', '-e', PREVIOUS], { cwd: repository }).status !== 0) {
    throw new Error(`This proof needs git and the commit ${PREVIOUS}. Try \`git fetch --unshallow\`.`);
  }
  const [previous, current] = [buildPrevious(), join(repository, PROGRAM)];
  // Small images, so that each version reads images of the other one.
  const settings = { storage: { imageAfterBytes: 1024 * 1024 } };
  const cluster = await ProcessCluster.start({ program: previous, settings });
  onTestFinished(() => cluster.destroy());
  const load = await CheckedLoad.start(cluster, 20_000);
  const roll = async (program: string, ...ids: number[]): Promise<void> => {
    for (const node of ids.map((id) => cluster.node(id))) {
      expect(await cluster.stop(node)).toBe(true);
      node.program = program;
      await startReady(cluster, node);
      await command(cluster, 'status --wait');
    }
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
  expect(node.logTail()).toContain('identity has version 3');
  expect(readFileSync(join(node.directory, 'identity'))).toEqual(identity);
}, 600_000);
