import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { it, onTestFinished } from 'vitest';
import { startPostgres } from '../../support/servers.ts';
import { repository } from '../../support/source-files.ts';
import { followPage } from './follow-page.ts';

it('docs/build/projections.md works as it is written', async () => {
  const server = await startPostgres();
  onTestFinished(() => server.stop());
  await followPage('docs/build/projections.md', {
    env: { DATABASE_URL: server.url },
    prepare: (project) => symlinkSync(join(repository, 'node_modules/pg'), join(project, 'node_modules/pg')),
  });
});
