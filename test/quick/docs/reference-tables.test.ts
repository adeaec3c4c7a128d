/**
 * Writes the tables of the reference that only repeat the source. After a change of the source, run
 * `npx vitest run test/quick/docs --update`.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { repository, sourceFiles } from '../../support/source-files.ts';

const read = (path: string): string => readFileSync(join(repository, path), 'utf8');

async function expectPage(path: string, rewrite: (page: string) => string): Promise<void> {
  await expect(rewrite(read(path))).toMatchFileSnapshot(join(repository, path));
}

it('errors.md has the codes and meanings of errors.proto', async () => {
  const codes = read('proto/seriatim/v1/errors.proto').matchAll(
    /((?:^ {2}\/\/ .*\n)+) {2}ERROR_CODE_(\w+)/gm,
  );
  const rows = [...codes].map(([, comment = '', code]) => {
    const [, status, retryable, meaning] =
      /^ (\w+)(, retryable)?\. (.+)/.exec(comment.replace(/\s*\/\//g, '')) ?? [];
    return `| \`${code}\` | \`${status}\` | ${retryable === undefined ? 'no' : 'yes'} | ${meaning} |\n`;
  });
  const table = /(^\| Code \| gRPC status .*\n.*\n)(?:\|.*\n)*/m;
  expect(read('docs/reference/errors.md')).toMatch(table);
  await expectPage('docs/reference/errors.md', (page) =>
    page.replace(table, (_, head) => head + rows.join('')),
  );
});

/** The page decides under which heading a metric is. docs.test.ts checks that none is missing. */
it('metrics.md has the type and the help text of each metric', async () => {
  const source = sourceFiles('packages/broker/src/node/metrics', ['metrics.ts']).map(({ text }) => text);
  const declaration = /(\w+)\((?:\{\s*name:)?\s*'(seriatim_\w+)',\s*(?:help:\s*)?(['"])(.*?)\3/g;
  const cells = new Map(
    [...source.join('').matchAll(declaration)].map(([, maker = '', name, , help]) => [
      name,
      `${maker === 'Durations' ? 'histogram' : maker.toLowerCase()} | ${help}`,
    ]),
  );
  const row = /^\| `(seriatim_\w+)` \|.*$/gm;
  expect(read('docs/reference/metrics.md').match(row)).toHaveLength(cells.size);
  await expectPage('docs/reference/metrics.md', (page) =>
    page.replace(row, (_, name) => `| \`${name}\` | ${cells.get(name)} |`),
  );
});
