import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { CheckedLoad } from '../../support/checked-load.ts';
import { buildCommit, nodeProgramIn } from '../../support/earlier-build.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { repository } from '../../support/source-files.ts';
import { EarlyCalls } from '../upgrade/early-calls.ts';
import { IdleAccounts } from '../upgrade/idle-accounts.ts';
import { MixedWork } from '../upgrade/mixed-work.ts';
import { command, restartWith } from '../upgrade/operator.ts';
import { TimeoutLoad } from '../upgrade/timeout-load.ts';

/** Releases before the previous one, which has its own proof. */
const RELEASES = [
  { level: 8, commit: 'cb7c6bed1b38ae232c3c3b3e4601b1f349ca6c18' },
  { level: 9, commit: '18fd23964946d83e18106c597a611bb2d01a8993' },
];
const RELEASED_CLIENT = join(repository, 'test/long/rolling/released-client.mjs');

test.each(RELEASES)(
  'a rolling upgrade from level $level loses nothing, and released clients go on',
  async ({ level, commit }) => {
    const build = buildCommit(commit);
    const [released, current] = [nodeProgramIn(build), nodeProgramIn(repository)];
    // Small images, so that each version reads images of the other one.
    const settings = { storage: { imageAfterBytes: 256 * 1024 } };
    const cluster = await ProcessCluster.start({ program: released, settings });
    onTestFinished(() => cluster.destroy());
    const runReleasedClient = async (...action: string[]): Promise<string> => {
      const args = [RELEASED_CLIENT, build, cluster.endpoints.join(','), ...action];
      return (await promisify(execFile)(process.execPath, args, { timeout: 60_000 })).stdout;
    };
    const { topics, subscriptions } = cluster.cluster.admin;
    await topics.create({ name: 'stamps', partitions: 1 });
    await subscriptions.create({ topic: 'stamps', name: 'released' });
    await runReleasedClient('send', 'before');

    const idle = new IdleAccounts(cluster.cluster);
    onTestFinished(() => idle.close());
    await idle.start();

    const calls = new EarlyCalls(cluster);
    onTestFinished(() => calls.close());
    await calls.start();
    const expectCallsOfRelease = (): Promise<void> =>
      level < 9 ? calls.expectRefused() : calls.expectAnswered();
    await expectCallsOfRelease();

    const load = await CheckedLoad.start(cluster, 5_000);
    const mixed = new MixedWork(cluster.endpoints);
    onTestFinished(() => mixed.close());
    await mixed.start();
    const timeouts = new TimeoutLoad(cluster.cluster);
    onTestFinished(() => timeouts.close());
    await timeouts.start(cluster.endpoints, [build, repository]);
    const roll = async (program: string, ...ids: number[]): Promise<void> => {
      for (const id of ids) {
        await restartWith(cluster, id, program);
        await Promise.all([load.progress(), mixed.progress()]);
      }
    };

    await roll(current, 1);
    await expectCallsOfRelease();
    await roll(current, 2, 3);
    await roll(released, 1);
    await roll(current, 1);
    // The released version could still come back, and below level 9 it can't read a sleeping group's state.
    await (level < 9 ? idle.expectAccountsAwake() : idle.allSleep());
    await expectCallsOfRelease();
    await command(cluster, 'cluster upgrade --finish');
    await calls.expectAnswered();
    await idle.allSleep();
    await roll(current, 2, 3);
    await idle.wakeAndCheck();
    await calls.expectAnswered();
    const [plain, steps, timers] = await Promise.all([load.stop(), mixed.stop(), timeouts.stop()]);
    console.log(plain, steps, timers);
    expect(timers).toMatchObject({ opened: timers.sent, stale: 0 });
    expect(timers.expired).toBeGreaterThanOrEqual(Math.floor(timers.sent / 2));
    expect([plain.wrong, steps.wrong, cluster.unexpectedEnds]).toEqual([[], [], []]);

    // The producer of level 8 writes the group behind the time stamp, where its consumer can't find it.
    await runReleasedClient('send', 'after');
    expect(JSON.parse(await runReleasedClient('consume', '4'))).toEqual({
      'odd before': -1,
      'odd after': -1,
      'healthy before': 0,
      'healthy after': 0,
    });
  },
  600_000,
);
