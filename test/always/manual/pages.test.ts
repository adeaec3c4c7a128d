/** Every program and command of Start, Build and Other clients runs, and prints what is shown. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { repository, sourceFiles } from '../../support/source-files.ts';
import { followPage } from './follow-page.ts';

/** These pages need other programs, or the machine for themselves. */
const FOLLOWED_ELSEWHERE: Readonly<Record<string, string>> = {
  'docs/build/orms.md': 'test/long/postgres/orms/orms.test.ts',
  'docs/build/postgres.md': 'test/always/manual/postgres-page.test.ts',
  'docs/build/projections.md': 'test/always/manual/projections-page.test.ts',
  'docs/build/test.md': 'test/always/manual/test-page.proof.ts',
  'docs/clients/go.md': 'test/always/languages/go-client.proof.ts',
  'docs/clients/java.md': 'test/long/languages/java-guide.proof.ts',
  'docs/clients/python.md': 'test/always/languages/python-client.proof.ts',
};

const pages = ['start', 'build', 'clients']
  .flatMap((part) => sourceFiles(`docs/${part}`, ['.md']))
  .map(({ path }) => path)
  .filter((path) => !(path in FOLLOWED_ELSEWHERE));

it.each(['README.md', ...pages])('%s works as it is written', (path) => followPage(path));

it.each(Object.entries(FOLLOWED_ELSEWHERE))('%s is followed by %s', (path, test) => {
  expect(readFileSync(join(repository, test), 'utf8')).toContain(`followPage('${path}'`);
});
