/** The product and its tests use `cluster.admin`, and not the five classes that it replaces. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { repository, sourceFiles } from '../../support/source-files.ts';

const CLASSES = /\b(?:(?:Subscription|Node|Access)?Admin|RepairDesk)\b/;
const LEGACY_FILE = /(?:^|\/)legacy[\w.-]*$|^test\/always\/compatibility\//;
/** The export of the classes. */
const OTHERS = ['packages/client/src/index.ts'];
/** The other clients have a class `Admin` of their own. */
const OTHER_CLIENTS = /^(?:scripts\/clients\/|test\/.*\/java-|docs\/reference\/languages\.md$)/;

it('only legacy files and their tests name the deprecated administrative classes', () => {
  const naming = ['packages', 'scripts', 'examples', 'test', 'bench', 'docs']
    .flatMap((directory) => sourceFiles(directory, ['.ts', '.tsx', '.js', '.mjs', '.md']))
    .filter(({ path, text }) => CLASSES.test(text) && !OTHER_CLIENTS.test(path))
    .map(({ path }) => path);
  expect(naming).toContain('packages/client/src/admin/legacy.ts');
  expect(naming.filter((path) => !LEGACY_FILE.test(path) && !OTHERS.includes(path))).toEqual([]);
  expect(readFileSync(join(repository, 'README.md'), 'utf8')).not.toMatch(CLASSES);
});
