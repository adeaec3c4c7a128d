/** A template of Helm can read neither values.yaml nor a file outside the chart. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { repository } from '../../support/source-files.ts';

it.each([
  ['cluster/prometheus/alerts.yml', 'alerts.yml'],
  ['cluster/helm/values.yaml', 'defaults.yaml'],
])('the chart has a current copy of %s', async (source, copy) => {
  const head = `# Generated from ${source} by \`npx vitest run test/quick/docs --update\`.\n`;
  const text = readFileSync(join(repository, source), 'utf8').replace(/^ *(#.*)?\n/gm, '');
  await expect(head + text).toMatchFileSnapshot(join(repository, 'cluster/helm/files', copy));
});
