/** The GitHub workflow, as far as a test can check it without GitHub. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { repository } from '../../support/source-files.ts';
import { findProgram } from '../../support/tools.ts';
import { run } from '../../support/user-project.ts';

const WORKFLOW = '.github/workflows/ci.yml';
const read = (path: string): string => readFileSync(join(repository, path), 'utf8');

it('passes actionlint', async () => {
  expect(await run(findProgram('actionlint'), [WORKFLOW], repository)).toBe('');
});

it('calls .ci/run, with the version of Go that the client needs', () => {
  const [, go] = /^go (\d+\.\d+)/m.exec(read('clients/go/go.mod')) ?? [];
  expect(read(WORKFLOW)).toContain(`image: golang:${go}-`);
  expect(read(WORKFLOW)).toContain('run: .ci/run\n');
});
