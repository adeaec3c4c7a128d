/** The last command that knows no history, and the current one, on the same directories. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { awsVariables } from '../../support/aws-variables.ts';
import { seriatim } from '../../support/command.ts';
import { buildCommit, nodeProgramIn } from '../../support/earlier-build.ts';
import { freePortRange } from '../../support/free-ports.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { messagesOf, newCluster } from '../../support/restored-cluster.ts';
import { repository } from '../../support/source-files.ts';
import { run } from '../../support/user-project.ts';

const RELEASE = '18fd23964946d83e18106c597a611bb2d01a8993';

test('a backup of the released command begins a history, which that command leaves alone', async () => {
  const released = buildCommit(RELEASE);
  const origin = await ProcessCluster.start({ program: nodeProgramIn(released) });
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-backup-'));
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await origin.destroy();
    rmSync(directory, { recursive: true });
  });
  for (const [name, value] of Object.entries(awsVariables(await freePortRange(1)))) vi.stubEnv(name, value);
  const backup = (build: string, ...args: string[]): Promise<string> =>
    run(join(build, 'packages/cli/bin/seriatim.js'), ['backup', ...args, '--json'], directory);
  const create = async (build: string, ...args: string[]) =>
    JSON.parse(await backup(build, 'create', ...args, '--endpoints', origin.endpoints.join()));
  const path = join(directory, 's3:/bucket/shop');
  for (const line of ['topic create orders', 'produce orders --group g --value x']) {
    const args = [...line.split(' '), '--endpoints', origin.endpoints.join()];
    await run(join(released, 'packages/cli/bin/seriatim.js'), args, directory);
  }

  const { timeMs } = await create(released, 's3://bucket/shop');
  const verified = await backup(released, 'verify', path);
  await expect(backup(repository, 'verify', 's3://bucket/shop')).rejects.toThrow('name ./s3:/bucket/shop');
  vi.stubEnv('AWS_ACCESS_KEY_ID', undefined);
  for (const name of ['s3://bucket/shop', './s3:/bucket/shop'])
    expect(await backup(repository, 'verify', name)).toBe(verified);

  await origin.admin.topics.delete('orders');
  expect(await create(repository, path)).toMatchObject({ droppedTopics: ['orders'] });
  const files = readdirSync(join(path, 'shards'));
  await expect(create(released, path)).rejects.toThrow('upgrade it');
  expect(readdirSync(join(path, 'shards'))).toEqual(files);

  const restored = await newCluster([1, 2]);
  await restored.start([path, '--at', new Date(timeMs + 1).toISOString()]);
  expect(await messagesOf(restored.cluster, 'orders')).toMatchObject([
    { group: 'g', value: Buffer.from('x') },
  ]);
  expect(await seriatim(restored.endpoints, 'backup', 'create', path, '--keep', '1h')).toMatchObject({
    code: 0,
  });
  const listed = JSON.parse(await backup(repository, 'list', path));
  expect(listed).toMatchObject([{ timeMs, topics: 1 }, { topics: 0 }, { topics: 1 }]);
  expect(listed[2].clusterId).not.toBe(listed[0].clusterId);

  // Even without the catalog, the released command can't remove a file of the history.
  rmSync(join(path, 'manifest'));
  await create(released, path);
  const last = await backup(repository, 'verify', path, '--at', new Date(listed[2].timeMs).toISOString());
  expect(JSON.parse(last).topics).toMatchObject([{ messages: 1, problems: [] }]);
  expect(await backup(repository, 'verify', path, '--at', new Date(timeMs).toISOString())).toBe(verified);
}, 600_000);
