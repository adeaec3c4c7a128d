/** Checks that a recording's data or backup gives the answers of its release. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster } from '@seriatim/client';
import { expect, onTestFinished } from 'vitest';
import { FEATURE_LEVEL, FLOOR_LEVEL } from '../../../packages/broker/src/meta/levels.ts';
import { seriatim } from '../../support/command.ts';
import { newCluster } from '../../support/restored-cluster.ts';
import { type Contents, contentsOf } from './contents.ts';
import { goOn } from './going-on.ts';
import type { Recording } from './recordings.ts';
import { loadRecording, ReleaseCluster } from './release-cluster.ts';
import { LEVEL_WITH_EXTRAS, THOUSAND_YEARS, UNFINISHED } from './scenario.ts';

/** The directories of a recording. They go with the test. */
export function unpacked(name: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-release-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  loadRecording(name, directory);
  return directory;
}

/** Finishing the upgrade lets retention wait for all subscriptions but those of SQS queues. */
const switched = (contents: Contents): Contents =>
  Object.fromEntries(
    Object.entries(contents).map(([key, value]) => [
      key,
      key.endsWith('/sqs') || typeof value !== 'string'
        ? value
        : value.replace('retainUnread=false', 'retainUnread=true'),
    ]),
  );

/** It uses the recordings' ports. */
export async function expectDataOpens(recorded: Recording): Promise<void> {
  const { name, level, contents, afterwards } = recorded;
  const release = new ReleaseCluster({});
  onTestFinished(() => release.destroy());
  const { cluster, directory, endpoints, nodes } = release;
  loadRecording(name, directory);

  // Node 1 was stopped in order, node 2 was killed, and node 3 is behind.
  await release.start();
  expect(await contentsOf(cluster, recorded)).toEqual(contents);
  await release.operationsEnd();
  expect((await cluster.admin.nodes.list()).featureLevel).toBe(FLOOR_LEVEL);
  expect(await cluster.admin.cluster.finishUpgrade()).toBe(FEATURE_LEVEL);

  // New replicas apply the old commands from the beginning.
  await release.wipe(nodes[0]);
  await release.operationsEnd();
  expect(await release.watchedBackups()).toEqual(recorded.watchedBackups);
  await nodes[1].stop();
  const refilled = new Cluster({ endpoints: endpoints.slice(0, 1), quiet: true });
  onTestFinished(() => refilled.close());
  expect(await contentsOf(refilled, recorded)).toEqual(switched(contents));
  if (level < LEVEL_WITH_EXTRAS) {
    // That release never ended a group.
    const listed = await refilled.admin.topics.list();
    const topics = listed.filter((topic) => !topic.name.startsWith(UNFINISHED));
    expect([...new Set(topics.map(({ groupTtlMs }) => groupTtlMs))]).toEqual([THOUSAND_YEARS]);
  }
  expect(await goOn(refilled, recorded)).toEqual(switched(afterwards));

  const backup = await seriatim(endpoints.slice(0, 1), 'backup', 'create', join(directory, 'backup'));
  expect(backup.code, backup.stderr).toBe(0);
}

export async function expectBackupRestored(recorded: Recording): Promise<void> {
  const backup = join(unpacked(recorded.name), 'backup');
  const { cluster, endpoints, start } = await newCluster([1]);
  await start([backup]);
  expect((await cluster.admin.nodes.list()).featureLevel).toBe(FLOOR_LEVEL);
  expect(await contentsOf(cluster, recorded)).toEqual(recorded.contents);
  expect(await goOn(cluster, recorded)).toEqual(recorded.afterwards);

  // The release's backup becomes the first one of a history.
  const { stdout: verified } = await seriatim([], 'backup', 'verify', backup, '--json');
  const created = await seriatim(endpoints, 'backup', 'create', backup, '--keep', '1d');
  expect(created.code, created.stderr).toBe(0);
  const at = new Date(JSON.parse(verified).timeMs).toISOString();
  const again = await seriatim([], 'backup', 'verify', backup, '--json', '--at', at);
  expect(again).toMatchObject({ code: 0, stdout: verified });
}
