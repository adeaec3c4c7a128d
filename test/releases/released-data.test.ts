import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { Admin, Cluster, NodeAdmin } from '@seriatim/client';
import { expect, onTestFinished, test } from 'vitest';
import { FEATURE_LEVEL } from '../../packages/broker/src/meta/model.ts';
import { until } from '../../scripts/lib/node-process.mjs';
import { seriatim } from '../support/command.ts';
import { newCluster } from '../support/restored-cluster.ts';
import { unpack } from './archive.ts';
import { type Contents, contentsOf } from './contents.ts';
import { ReleaseCluster } from './release-cluster.ts';
import { goOn, LEVEL_WITH_EXTRAS, THOUSAND_YEARS } from './scenario.ts';

/** What the nodes of a release answered. */
interface Recorded {
  readonly level: number;
  readonly contents: Contents;
  /** What applications saw when they went on after a restart of that release. */
  readonly afterwards: Contents;
}

const RELEASES = ['c67531c', '22d8508'].map((commit) => {
  const file = join(import.meta.dirname, 'data', commit);
  const recorded = JSON.parse(readFileSync(`${file}.json`, 'utf8')) as Recorded;
  return { commit, data: readFileSync(`${file}.br`), ...recorded };
});

test.each(RELEASES)('the data of $commit opens whole, and its cluster goes on', async (recorded) => {
  const { data, level, contents, afterwards } = recorded;
  const release = new ReleaseCluster({});
  onTestFinished(() => release.destroy());
  const { cluster, directory, endpoints, nodes } = release;
  const admin = new Admin({ cluster });
  const operationsEnd = (): Promise<void> =>
    until('the end of all operations', 60_000, async () =>
      (await admin.listOperations()).every(({ endedMs }) => endedMs > 0),
    );
  unpack(data, directory);

  // Node 1 was stopped in order, node 2 was killed, and node 3 is behind.
  await release.start();
  expect(await contentsOf(cluster, level)).toEqual(contents);
  await operationsEnd();
  expect((await new NodeAdmin({ cluster }).listNodes()).featureLevel).toBe(level);
  expect(await new NodeAdmin({ cluster }).finishUpgrade()).toBe(FEATURE_LEVEL);

  // New replicas apply the old commands from the beginning.
  await release.wipe(nodes[0]);
  await operationsEnd();
  await nodes[1].stop();
  const refilled = new Cluster({ endpoints: endpoints.slice(0, 1), quiet: true });
  onTestFinished(() => refilled.close());
  expect(await contentsOf(refilled, level)).toEqual(contents);
  if (level < LEVEL_WITH_EXTRAS) {
    // That release never ended a group.
    const topics = await new Admin({ cluster: refilled }).listTopics();
    expect([...new Set(topics.map(({ groupTtlMs }) => groupTtlMs))]).toEqual([THOUSAND_YEARS]);
  }
  expect(await goOn(refilled)).toEqual(afterwards);

  const backup = await seriatim(endpoints.slice(0, 1), 'backup', 'create', join(directory, 'backup'));
  expect(backup.code, backup.stderr).toBe(0);
});

test.each(RELEASES.filter(({ level }) => level >= LEVEL_WITH_EXTRAS))(
  'a backup of $commit is restored whole',
  async (recorded) => {
    const directory = mkdtempSync(join(tmpdir(), 'seriatim-release-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    unpack(recorded.data, directory);
    const { cluster, start } = await newCluster([1]);
    await start([join(directory, 'backup')]);
    expect(await contentsOf(cluster, recorded.level)).toEqual(recorded.contents);
    expect(await goOn(cluster)).toEqual(recorded.afterwards);
  },
);
