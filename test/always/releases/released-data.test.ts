import { expect, onTestFinished, test } from 'vitest';
import { FLOOR_LEVEL } from '../../../packages/broker/src/meta/levels.ts';
import { until } from '../../../scripts/lib/node-process.mjs';
import { seriatim } from '../../support/command.ts';
import { contentsOf } from './contents.ts';
import { RELEASES } from './recordings.ts';
import { loadRecording, ReleaseCluster } from './release-cluster.ts';
import {
  LEVEL_WITH_IDS,
  LEVEL_WITH_RETRY_FOR,
  LEVEL_WITH_STEPS,
  THOUSAND_YEARS,
  TOPICS,
} from './scenario.ts';
import { expectSettled, valuesOf, withTails } from './tail-checks.ts';
import { tailOf } from './tails.ts';
import { expectDataOpens } from './whole-checks.ts';

test.each(RELEASES)('the data of $name opens whole, and its cluster goes on', expectDataOpens);

/** Starts the first `count` nodes on a recording, and waits until they are at the gate. */
async function atGate(name: string, count: number, settings = {}) {
  const release = new ReleaseCluster(settings);
  onTestFinished(() => release.destroy());
  loadRecording(name, release.directory);
  const started = release.nodes.slice(0, count);
  for (const node of started) node.start();
  const recorded = RELEASES.find((one) => one.name === name) as (typeof RELEASES)[number];
  return { release, recorded, command: (line: string) => seriatim(release.endpoints, ...line.split(' ')) };
}

test('nodes with older data say which node they wait for, and go on when it starts with an empty disk', async () => {
  const { release, recorded, command } = await atGate('18fd2396', 2);
  const { cluster, nodes } = release;
  const waits = /feature level 9.* waits for node 3\. .*0\.2\.0 first.*empty one.*cluster recover --lost/;
  for (const node of nodes.slice(0, 2)) await expect.poll(() => release.readiness(node)).toMatch(waits);
  expect(nodes[0].logTail()).toMatch(waits);
  const status = await command('status');
  expect(status).toMatchObject({ code: 1, stdout: expect.stringMatching(/7503\tdown/) });
  expect(status.stderr).toMatch(waits);
  await expect(cluster.admin.topics.create({ name: 'new' }, { timeout: 1_000 })).rejects.toThrow(waits);
  expect((await cluster.admin.nodes.list()).featureLevel).toBe(9);

  nodes[2].wipe();
  await release.start();
  expect(await contentsOf(cluster, recorded)).toEqual(recorded.contents);
});

// The first release's data has no membership, which a recovery changes.
test.each([
  ['c67531c', [3]],
  ['22d8508', [2, 3]],
])('cluster recover opens the gate of %s without the nodes %j', async (name, lost) => {
  const { release, recorded, command } = await atGate(name, 3 - lost.length, { withoutMajority: true });
  const recover = `cluster recover --lost ${lost.join()}`;
  const hasMajority = lost.length === 1;
  // A node that has just started may not have applied its log yet.
  await expect
    .poll(async () => Object.values(await command(recover)).join())
    .toMatch(hasMajority ? 'this command removes node 3' : /imaged\/0\tnode 1\tunknown/);
  expect((await release.cluster.admin.nodes.list()).featureLevel).toBe(recorded.level);

  const recovered = await command(`${recover} --accept-data-loss`);
  expect(recovered.code, recovered.stderr).toBe(0);
  expect(recovered.stderr).toContain(hasMajority ? 'Removed node 3' : 'RECOVERED');
  const { featureLevel, nodes } = await release.cluster.admin.nodes.list();
  expect({ featureLevel, nodes: nodes.length }).toEqual({
    featureLevel: FLOOR_LEVEL,
    nodes: 3 - lost.length,
  });
  // Node 1 was stopped in order, so it has everything.
  expect(await contentsOf(release.cluster, recorded)).toEqual(recorded.contents);
});

test.each([
  ['is committed if its node returns first', true],
  ['is dropped if the other nodes go on first', false],
])("a cut-off leader's tail of dd8aa05b %s", async (_, isKept) => {
  const { release, overruled, undecided } = withTails('dd8aa05b-tails');
  // Of two nodes, only the one with the newer log can lead. The overruled node has the oldest.
  for (const node of release.nodes) if (node === overruled || (node === undecided) === isKept) node.start();
  await until('a leader', 60_000, async () => (await valuesOf(release.cluster, 'undecided')).length >= 3);
  await release.start();
  await expectSettled(release, isKept);
});

test('the tails of an upgrade that was never finished are settled alike on all nodes', async () => {
  const { release } = withTails('dd8aa05b-tails-on-18fd2396');
  await release.start();
  // Its send had no answer, so both results are right.
  const isKept = (await valuesOf(release.cluster, 'undecided')).includes(tailOf('undecided'));
  await expectSettled(release, isKept);
});

// The other tests compare with the release's answers. This shows that those are the intended ones.
test.each(RELEASES.filter(({ level }) => level >= LEVEL_WITH_STEPS))(
  'the recording of $name has states, timers, unsent emits and sleeping groups, which go on',
  ({ contents, afterwards, emitsArrive }) => {
    for (const topic of TOPICS) {
      expect(contents).toMatchObject({
        [`${topic} states`]: 'payer: (open)(pay-1)(pay-2), moved: (open), cleared: none',
        // Handlers have set "expiry" and "renewal", and a producer the others.
        [`${topic} timers`]:
          'empty/distant empty/first moved/expiry moved/renewal payer/expiry payer/reminder payer/renewal payer/withdrawn',
        ...(!emitsArrive && {
          [`${topic} unsent emits`]: '2 to newcomer',
          [`${topic} arrived emits`]: 'resident 1 pay-1, resident 2 pay-2',
        }),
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
  'the recording of $name has ids, replies, sleeping states and a deleted group, which go on',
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

test.each(RELEASES.filter(({ level }) => level >= LEVEL_WITH_RETRY_FOR))(
  'the recording of $name has retrying groups, shared runs and timers, and expected backups',
  ({ contents, afterwards, watchedBackups }) => {
    const places = '1 at 73, 2 at 74, 3 at 75, 4 at 76, 5 at 77, 6 at 78';
    for (const topic of TOPICS) {
      expect(contents).toMatchObject({
        [`${topic} compression`]: '1',
        [`${topic} retrying groups`]: 'hasty/failing 1, patient/failing 1',
        [`${topic} timers of hooks`]: 'own shared',
        [`${topic} places of ids`]: places,
      });
      expect(afterwards).toMatchObject({
        [`${topic} places of repeated ids`]: places,
        [`${topic} named producer among strangers`]: '1, then 72',
        // The time of `hasty` counts from the recorded failure.
        [`${topic}-hooks/hasty after another failure`]: '2 parked',
        [`${topic}-hooks/patient after another failure`]: '2',
        [`${topic}-hooks/setter state`]: '(first)(own)(shared)',
        [`${topic}-hooks/watcher state`]: '(first)(shared)',
      });
      expect(watchedBackups).toContainEqual(expect.stringMatching(`overdue.*/${topic}"`));
    }
  },
);
