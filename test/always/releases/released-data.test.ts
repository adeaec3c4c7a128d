import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { Cluster } from '@seriatim/client';
import { expect, onTestFinished, test } from 'vitest';
import { FEATURE_LEVEL } from '../../../packages/broker/src/meta/model.ts';
import { run } from '../../../packages/cli/src/program.ts';
import { Sink } from '../../../packages/cli/test/sink.ts';
import { until } from '../../../scripts/lib/node-process.mjs';
import { seriatim } from '../../support/command.ts';
import { groupContents } from '../../support/group-contents.ts';
import { newCluster } from '../../support/restored-cluster.ts';
import { unpack } from './archive.ts';
import { type Contents, contentsOf } from './contents.ts';
import { goOn } from './going-on.ts';
import { keepLedgerFull } from './ledger-scenario.ts';
import { ReleaseCluster } from './release-cluster.ts';
import { LEVEL_WITH_EXTRAS, LEVEL_WITH_IDS, LEVEL_WITH_STEPS, THOUSAND_YEARS, TOPICS } from './scenario.ts';

/** What the nodes of a release answered. */
interface Recorded {
  readonly level: number;
  readonly contents: Contents;
  /** What applications saw when they went on after a restart of that release. */
  readonly afterwards: Contents;
}

const RELEASES = ['c67531c', '22d8508', 'cb7c6bed', '18fd2396'].map((commit) => {
  const file = join(import.meta.dirname, 'data', commit);
  const recorded = JSON.parse(readFileSync(`${file}.json`, 'utf8')) as Recorded;
  return { commit, data: readFileSync(`${file}.br`), ...recorded };
});

/** In the recording of cb7c6bed only a distant timer fills a topic. At level 9 its group sleeps. */
async function keepEmitsStuck(cluster: Cluster, level: number): Promise<void> {
  if (level === LEVEL_WITH_STEPS) await Promise.all(TOPICS.map((topic) => keepLedgerFull(cluster, topic)));
}

test.each(RELEASES)('the data of $commit opens whole, and its cluster goes on', async (recorded) => {
  const { data, level, contents, afterwards } = recorded;
  const release = new ReleaseCluster({});
  onTestFinished(() => release.destroy());
  const { cluster, directory, endpoints, nodes } = release;
  const { admin } = cluster;
  const operationsEnd = (): Promise<void> =>
    until('the end of all operations', 60_000, async () =>
      (await admin.operations.list()).every(({ endedMs }) => endedMs > 0),
    );
  unpack(data, directory);

  // Node 1 was stopped in order, node 2 was killed, and node 3 is behind.
  await release.start();
  expect(await contentsOf(cluster, level)).toEqual(contents);
  await operationsEnd();
  expect((await cluster.admin.nodes.list()).featureLevel).toBe(level);
  await keepEmitsStuck(cluster, level);
  expect(await cluster.admin.cluster.finishUpgrade()).toBe(FEATURE_LEVEL);

  // New replicas apply the old commands from the beginning.
  await release.wipe(nodes[0]);
  await operationsEnd();
  await nodes[1].stop();
  const refilled = new Cluster({ endpoints: endpoints.slice(0, 1), quiet: true });
  onTestFinished(() => refilled.close());
  expect(await contentsOf(refilled, level)).toEqual(contents);
  if (level < LEVEL_WITH_EXTRAS) {
    // That release never ended a group.
    const topics = await refilled.admin.topics.list();
    expect([...new Set(topics.map(({ groupTtlMs }) => groupTtlMs))]).toEqual([THOUSAND_YEARS]);
  }
  expect(await goOn(refilled, level)).toEqual(afterwards);

  const backup = await seriatim(endpoints.slice(0, 1), 'backup', 'create', join(directory, 'backup'));
  expect(backup.code, backup.stderr).toBe(0);
});

test.each(RELEASES.filter(({ level }) => level >= LEVEL_WITH_EXTRAS))(
  'a backup of $commit is restored whole',
  async (recorded) => {
    const directory = mkdtempSync(join(tmpdir(), 'seriatim-release-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    unpack(recorded.data, directory);
    const backup = join(directory, 'backup');
    const { cluster, endpoints, start } = await newCluster([1]);
    await start([backup]);
    await keepEmitsStuck(cluster, recorded.level);
    expect(await contentsOf(cluster, recorded.level)).toEqual(recorded.contents);
    expect(await goOn(cluster, recorded.level)).toEqual(recorded.afterwards);

    // The release's backup becomes the first one of a history.
    const { stdout: verified } = await seriatim([], 'backup', 'verify', backup, '--json');
    const created = await seriatim(endpoints, 'backup', 'create', backup, '--keep', '1d');
    expect(created.code, created.stderr).toBe(0);
    const at = new Date(JSON.parse(verified).timeMs).toISOString();
    const again = await seriatim([], 'backup', 'verify', backup, '--json', '--at', at);
    expect(again).toMatchObject({ code: 0, stdout: verified });
  },
);

test.each(RELEASES.filter(({ level }) => level >= LEVEL_WITH_EXTRAS))(
  'an import from a backup of $commit has the messages that a restore has',
  async ({ data }) => {
    const directory = mkdtempSync(join(tmpdir(), 'seriatim-release-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    unpack(data, directory);
    const backup = join(directory, 'backup');
    const { admin, cluster, endpoints, start } = await newCluster([1]);
    await start([backup, '--hold-timers']);
    // The restored cluster goes on sending emits, so their targets can have more than the backup.
    const targets = (await admin.subscriptions.list()).flatMap(({ emitsTo = [] }) => emitsTo);
    const topics = (await admin.topics.list()).filter(({ name }) => !targets.includes(name));
    expect(topics.length).toBeGreaterThan(1);
    for (const { name } of topics) {
      const output = new Sink();
      const terminal = { stdout: output, stderr: output, env: { SERIATIM_ENDPOINTS: endpoints.join() } };
      expect(await run(['backup', 'import', backup, name, '--as', `${name}.2`], terminal), output.text).toBe(
        0,
      );
      expect(await groupContents(cluster, `${name}.2`), name).toEqual(await groupContents(cluster, name));
    }
  },
);

// The tests above compare with the release's answers. This shows that those are the intended ones.
test.each(RELEASES.filter(({ level }) => level >= LEVEL_WITH_STEPS))(
  'the recording of $commit has states, timers, unsent emits and sleeping groups, which go on',
  ({ contents, afterwards }) => {
    for (const topic of TOPICS) {
      expect(contents).toMatchObject({
        [`${topic} states`]: 'payer: (open)(pay-1)(pay-2), moved: (open), cleared: none',
        // Handlers have set "expiry" and "renewal", and a producer the others.
        [`${topic} timers`]:
          'empty/distant empty/first moved/expiry moved/renewal payer/expiry payer/reminder payer/renewal payer/withdrawn',
        [`${topic} unsent emits`]: '2 to newcomer',
        [`${topic} arrived emits`]: 'resident 1 pay-1, resident 2 pay-2',
        [`${topic} sleeping groups`]: 'one three two',
      });
      expect(afterwards).toMatchObject({
        [`${topic} states`]:
          'payer: (open)(pay-1)(pay-2)(pay-3)(close)(expire)(remind), moved: (open)(close)(expire), cleared: (again)',
        [`${topic} operator cancelled a timer`]: 'true',
        [`${topic} fired timers`]: 'empty/first, moved/expiry, payer/expiry, payer/reminder key producer',
        [`${topic} arrived emits`]:
          'newcomer 1 pay-1, newcomer 2 pay-2, newcomer 3 pay-3, resident 1 pay-1, resident 2 pay-2, resident 3 pay-3',
        [`${topic} receipts of sleepers`]: 'two 3, three 5',
        [`${topic} deliveries of sleepers`]: 'three 5, two 3',
        [`${topic} sleeping groups`]: 'one',
      });
    }
  },
);

test.each(RELEASES.filter(({ level }) => level >= LEVEL_WITH_IDS))(
  'the recording of $commit has ids, replies, sleeping states and a deleted group, which go on',
  ({ contents, afterwards }) => {
    const replies = 'asleep 1 (open), awake 1 (open), moved 1 (open), timed 1 (open)';
    for (const topic of TOPICS) {
      // The deleted group had two messages, a state and a timer.
      expect(contents).toMatchObject({
        [`${topic} id window`]: `${THOUSAND_YEARS}`,
        [`${topic} messages of wallets`]: 'asleep 1, awake 1, moved 1, timed 1, unhandled 1',
        [`${topic} states of wallets`]: 'asleep (open), awake (open), moved (open), timed (open)',
        [`${topic} timers of wallets`]: 'timed/teller/renewal',
        [`${topic} sleeping wallets`]: 'asleep timed',
        [`${topic} replies`]: replies,
      });
      expect(afterwards).toMatchObject({
        [`${topic} receipts of duplicates`]: contents[`${topic} receipts of wallets`],
        [`${topic} id with another value`]: 'ID_REUSED',
        [`${topic} repeated calls`]: `${replies}, unhandled 1 (open)`,
        // Its id, reply and state are gone, and its sequence continues.
        [`${topic} repeated call of the deleted group`]: 'deleted 3 (open)',
        [`${topic} new calls`]:
          'asleep 2 (open)(close), awake 2 (open)(close), moved 2 (open)(close), timed 2 (open)(close), unhandled 2 (open)(close), deleted 4 (open)(close)',
        [`${topic} messages of wallets`]:
          'asleep 1, asleep 2, awake 1, awake 2, deleted 3, deleted 4, moved 1, moved 2, timed 1, timed 2, unhandled 1, unhandled 2',
      });
    }
  },
);
