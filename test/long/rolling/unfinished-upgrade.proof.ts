/** The previous release's nodes run on older data here, because nobody has finished that upgrade. */
import { writeFileSync } from 'node:fs';
import { Cluster } from '@seriatim/client';
import { expect, onTestFinished, test } from 'vitest';
import { FLOOR_LEVEL } from '../../../packages/broker/src/meta/levels.ts';
import { contentsOf } from '../../always/releases/contents.ts';
import { RELEASES } from '../../always/releases/recordings.ts';
import { loadRecording, ReleaseCluster } from '../../always/releases/release-cluster.ts';
import { seriatim } from '../../support/command.ts';
import { buildCommit, nodeProgramIn } from '../../support/earlier-build.ts';
import { repository } from '../../support/source-files.ts';
import { TestSecurity } from '../../support/test-security.ts';
import { PREVIOUS } from './previous-release.ts';

const recorded = RELEASES.find(({ name }) => name === '18fd2396') as (typeof RELEASES)[number];
const LONG = { timeout: 60_000 };

function onOlderData(
  build: string,
  settings: ConstructorParameters<typeof ReleaseCluster>[0],
): ReleaseCluster {
  const release = new ReleaseCluster(settings);
  onTestFinished(() => release.destroy());
  loadRecording(recorded.name, release.directory);
  for (const node of release.nodes) node.program = nodeProgramIn(build);
  return release;
}

async function upgrade(node: ReleaseCluster['nodes'][number]): Promise<void> {
  await node.stop();
  node.program = nodeProgramIn(repository);
  node.start();
}

/** The first new node raises the level, also under a meta leader of the previous release. */
async function expectRollGoesOn(build: string): Promise<void> {
  const release = onOlderData(build, {});
  await release.start();
  expect((await release.cluster.admin.nodes.list()).featureLevel).toBe(recorded.level);
  for (const node of release.nodes) {
    await upgrade(node);
    await release.start();
    expect((await release.cluster.admin.nodes.list()).featureLevel).toBe(FLOOR_LEVEL);
  }
  expect(await contentsOf(release.cluster, recorded)).toEqual(recorded.contents);
  await release.destroy();
}

/** Node 3 has never run the previous release, so it holds the gate shut. */
async function expectTokensAtGate(build: string): Promise<void> {
  const security = await TestSecurity.create();
  onTestFinished(() => security.destroy());
  const { endpoints, nodes } = onOlderData(build, (node) => security.settings(node));
  const tls = ['--tls-authority', security.tls.authorityFile];
  for (const node of nodes.slice(0, 2)) node.start();
  const admin = new Cluster({ endpoints, ...security.admin, quiet: true });
  onTestFinished(() => admin.close());
  const tokenFileOf = async (name: string, allow: string): Promise<string> => {
    const token = await admin.admin.identities.create({ name, allow: [allow] }, LONG);
    writeFileSync(security.file(name), token);
    return security.file(name);
  };
  const [operator, reader] = [
    await tokenFileOf('operator', 'admin:*'),
    await tokenFileOf('reader', 'read:*'),
  ];
  for (const node of nodes.slice(0, 2)) await upgrade(node);

  const command = (file: string, line: string) =>
    seriatim(endpoints, ...line.split(' '), ...tls, '--token-file', file);
  await expect
    .poll(async () => (await command(reader, 'status')).stderr, LONG)
    .toContain('It waits for node 3.');
  const recover = 'cluster recover --lost 3 --accept-data-loss';
  expect((await command(reader, recover)).stderr).toContain('admin');
  expect(await command(operator, recover)).toMatchObject({ code: 0 });
  expect(await contentsOf(admin, recorded)).toEqual({ ...recorded.contents, identities: expect.any(String) });
}

test('a roll from an unfinished upgrade goes on, and tokens work at the gate', async () => {
  const build = buildCommit(PREVIOUS.commit);
  await expectRollGoesOn(build);
  await expectTokensAtGate(build);
}, 600_000);
