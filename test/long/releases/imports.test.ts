import { join } from 'node:path';
import { expect, test } from 'vitest';
import { run } from '../../../packages/cli/src/program.ts';
import { Sink } from '../../../packages/cli/test/sink.ts';
import { WITH_BACKUP } from '../../always/releases/recordings.ts';
import { unpacked } from '../../always/releases/whole-checks.ts';
import { groupContents } from '../../support/group-contents.ts';
import { newCluster } from '../../support/restored-cluster.ts';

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
