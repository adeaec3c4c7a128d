import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { run } from '../../../packages/cli/src/program.ts';
import { Sink } from '../../../packages/cli/test/sink.ts';
import { seriatim } from '../../support/command.ts';
import { groupContents } from '../../support/group-contents.ts';
import { newCluster } from '../../support/restored-cluster.ts';
import { contentsOf } from './contents.ts';
import { goOn } from './going-on.ts';
import { RELEASES, UNFINISHED_UPGRADES } from './recordings.ts';
import { loadRecording } from './release-cluster.ts';
import { LEVEL_WITH_EXTRAS, LEVEL_WITH_RETRY_FOR, messagesOf } from './scenario.ts';

const WITH_BACKUP = RELEASES.filter(({ level }) => level >= LEVEL_WITH_EXTRAS);

/** The directories of a recording. They go with the test. */
function unpacked(name: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-release-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  loadRecording(name, directory);
  return directory;
}

test.each([...WITH_BACKUP, ...UNFINISHED_UPGRADES])(
  'a backup of $name is restored whole',
  async (recorded) => {
    const backup = join(unpacked(recorded.name), 'backup');
    const { cluster, endpoints, start } = await newCluster([1]);
    await start([backup]);
    expect(await contentsOf(cluster, recorded)).toEqual(recorded.contents);
    expect(await goOn(cluster, recorded)).toEqual(recorded.afterwards);

    // The release's backup becomes the first one of a history.
    const { stdout: verified } = await seriatim([], 'backup', 'verify', backup, '--json');
    const created = await seriatim(endpoints, 'backup', 'create', backup, '--keep', '1d');
    expect(created.code, created.stderr).toBe(0);
    const at = new Date(JSON.parse(verified).timeMs).toISOString();
    const again = await seriatim([], 'backup', 'verify', backup, '--json', '--at', at);
    expect(again).toMatchObject({ code: 0, stdout: verified });
  },
);

test.each(WITH_BACKUP)(
  'an import from a backup of $name has the messages that a restore has',
  async (recorded) => {
    const backup = join(unpacked(recorded.name), 'backup');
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

test.each(RELEASES.filter(({ level }) => level >= LEVEL_WITH_RETRY_FOR))(
  'the backup history of $name gives back a deleted topic',
  async ({ name }) => {
    const history = join(unpacked(name), 'history');
    const listed = JSON.parse((await seriatim([], 'backup', 'list', history, '--json')).stdout);
    expect(listed).toMatchObject([{ droppedTopics: [] }, { droppedTopics: ['deleted'] }]);
    const { cluster, start } = await newCluster([1]);
    await start([history, '--at', new Date(listed[0].timeMs).toISOString()]);
    const messages = await messagesOf(cluster, 'deleted');
    expect(messages.map(({ value }) => `${value}`)).toEqual(['only in the history']);
  },
);
