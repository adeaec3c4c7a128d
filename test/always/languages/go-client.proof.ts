/** The Go module in clients/go. The conformance run tests it against faults. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { GO_MODULE, GO_PATH, runWithGo } from '../../conformance/drivers/go.ts';
import { repository } from '../../support/source-files.ts';
import { followPage } from '../manual/follow-page.ts';

/** A new machine compiles the standard library, gRPC and the linter first. */
const BUILD_MILLISECONDS_MAX = 900_000;

const read = (...path: string[]): string => readFileSync(join(...path), 'utf8');
const go = (words: string, cwd?: string): Promise<string> => runWithGo(['go', ...words.split(' ')], cwd);

function blocksOf(markdown: string, language: string): string[] {
  const [_before, ...parts] = markdown.split(`\`\`\`${language}\n`);
  return parts.map((part) => part.split('```')[0] ?? '');
}

function emptyDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-go-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

describe('the Go client', { timeout: BUILD_MILLISECONDS_MAX }, () => {
  it('is formatted and tidy, and passes the linters', async () => {
    expect(await runWithGo(['gofmt', '-l', '.'])).toBe('');
    expect(await go('mod tidy -diff')).toBe('');
    expect(await go('vet ./...')).toBe('');
    expect(await go('tool -modfile=tools.mod staticcheck ./...')).toBe('');
  });

  it('passes its own tests', async () => {
    expect(await go('test -count=1 . ./seriatimtest')).toMatch(/^ok /);
  });

  it('has the generated code of the current .proto files', async () => {
    const fresh = emptyDirectory();
    await runWithGo([join(GO_MODULE, 'generate.sh'), fresh]);
    const files = (top: string): string[][] =>
      readdirSync(join(top, 'seriatimpb')).map((name) => [name, read(top, 'seriatimpb', name)]);
    expect(files(GO_MODULE), 'run clients/go/generate.sh').toEqual(files(fresh));
  });

  it('has the admin calls and error codes of the current .proto files', async () => {
    const generator = join(repository, 'scripts', 'generate-clients.mjs');
    expect(await runWithGo([process.execPath, generator, '--check', 'go'])).toBe('');
  });

  it('compiles each snippet of the page on languages as an example', () => {
    const flat = (code: string): string => code.replace(/^\t+/gm, '');
    const examples = flat(read(GO_MODULE, 'example_test.go'));
    const snippets = blocksOf(read(repository, 'docs/reference/languages.md'), 'go');
    expect(snippets).not.toEqual([]);
    expect(snippets.filter((snippet) => !examples.includes(flat(snippet)))).toEqual([]);
  });

  it('works as its guide says', async () => {
    // Fail before the test's timeout, so that the error shows the command's output.
    const options = { env: { PATH: GO_PATH }, waitMilliseconds: BUILD_MILLISECONDS_MAX / 2 };
    const { project } = await followPage('docs/clients/go.md', options);
    expect(await runWithGo(['gofmt', '-l', '.'], project)).toBe('');
  });
});
