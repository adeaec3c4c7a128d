import { join } from 'node:path';
import { expect, test } from 'vitest';
import { seriatim } from '../../support/command.ts';
import { newCluster } from '../../support/restored-cluster.ts';
import { RELEASES, WITH_BACKUP } from './recordings.ts';
import { LEVEL_WITH_RETRY_FOR, messagesOf } from './scenario.ts';
import { expectBackupRestored, unpacked } from './whole-checks.ts';

test.each(WITH_BACKUP)('a backup of $name is restored whole', expectBackupRestored);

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
