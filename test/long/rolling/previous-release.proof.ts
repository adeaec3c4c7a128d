import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { FEATURE_LEVEL } from '../../../packages/broker/src/meta/levels.ts';
import { until } from '../../../scripts/lib/node-process.mjs';
import { buildCommit, nodeProgramIn } from '../../support/earlier-build.ts';
import { attempt, command, restartWith } from '../../support/operator.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { Program, WAIT_MILLISECONDS } from '../../support/program.ts';
import { repository } from '../../support/source-files.ts';
import { run } from '../../support/user-project.ts';
import { PREVIOUS } from './previous-release.ts';

test("the previous release's clients go on while its nodes are upgraded one at a time", async () => {
  const build = buildCommit(PREVIOUS.commit);
  const [released, current] = [nodeProgramIn(build), nodeProgramIn(repository)];
  // Small images, so that each version reads images of the other one.
  const settings = { storage: { imageAfterBytes: 64 * 1024 } };
  const cluster = await ProcessCluster.start({ program: released, settings });
  onTestFinished(() => cluster.destroy());
  const ENDPOINTS = cluster.endpoints.join();
  const application = Program.node('test/long/rolling/released-application.mjs', { BUILD: build, ENDPOINTS });
  onTestFinished(() => application.signal('SIGKILL'));
  const releasedCommand = (line: string): Promise<string> =>
    run(join(build, 'packages/cli/bin/seriatim.js'), [...line.split(' '), '--endpoints', ENDPOINTS], build);
  const rounds = (): number => application.stdout.split('\n').length;
  const progress = (): Promise<void> => {
    const target = rounds() + 3;
    return until('further rounds', WAIT_MILLISECONDS, () => {
      if (rounds() < target) throw new Error(application.stderr);
      return true;
    });
  };
  const waiting = async (): Promise<string[]> =>
    (await cluster.admin.subscriptions.list()).flatMap(({ name, retainUnread }) =>
      retainUnread ? name : [],
    );
  const roll = async (program: string, ...ids: number[]): Promise<void> => {
    for (const id of ids) {
      await restartWith(cluster, id, program);
      await progress();
      expect(await releasedCommand('read receipts --group account-0 --until-end')).toContain('account-0');
    }
  };

  await progress();
  await releasedCommand('topic create events --partitions 1 --retention 1s');
  await releasedCommand('subscription create events abandoned');
  await roll(current, 1, 2, 3);
  await roll(released, 1, 2, 3);
  expect((await cluster.admin.nodes.list()).featureLevel).toBe(PREVIOUS.level);
  await roll(current, 2, 3);
  expect((await attempt(cluster, 'cluster upgrade --finish')).stderr).toContain('node 1 runs an earlier');
  await roll(current, 1);
  await releasedCommand('produce events --group order-1 --value created');
  await expect
    .poll(async () => (await attempt(cluster, 'doctor')).stdout, { timeout: WAIT_MILLISECONDS })
    .toContain('Subscription abandoned of events keeps');
  expect(await attempt(cluster, 'cluster upgrade --finish')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('subscription delete events abandoned'),
  });
  await expect(releasedCommand('cluster upgrade --finish')).rejects.toThrow('abandoned of events');
  expect(await waiting()).toEqual(['ledger']);
  await command(cluster, 'cluster upgrade --finish --yes');
  expect(await waiting()).toEqual(['ledger', 'abandoned', 'mail']);
  expect((await cluster.admin.nodes.list()).featureLevel).toBe(FEATURE_LEVEL);
  await roll(current, 1, 2, 3);
  expect(await releasedCommand('read events --group order-1 --until-end')).toContain('created');
  expect(await application.end('SIGTERM'), application.stderr).toBe(0);
  expect(cluster.unexpectedEnds).toEqual([]);

  // After the upgrade, the previous release refuses the directory.
  const node = cluster.node(1);
  await cluster.stop(node);
  const identity = readFileSync(join(node.directory, 'identity'));
  node.program = released;
  node.start();
  await node.ended;
  expect(node.logTail()).toContain('identity has version 5');
  expect(readFileSync(join(node.directory, 'identity'))).toEqual(identity);
}, 600_000);
