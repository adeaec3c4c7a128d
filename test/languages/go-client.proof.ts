/** The Go module in clients/go. The conformance run tests it against faults. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ERRORS } from '@seriatim/protocol';
import { describe, expect, it, onTestFinished } from 'vitest';
import { GO_MODULE, runWithGo } from '../conformance/drivers/go.ts';
import { ProcessCluster } from '../support/process-cluster.ts';

/** A new machine compiles the standard library, gRPC and the linter first. */
const BUILD_MILLISECONDS_MAX = 900_000;

const read = (...path: string[]): string => readFileSync(join(...path), 'utf8');
const go = (words: string, cwd?: string): Promise<string> => runWithGo(['go', ...words.split(' ')], cwd);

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

  it('passes its own tests, with the race detector', async () => {
    expect(await go('test -race -count=1 .')).toMatch(/^ok /);
  });

  it('has the generated code of the current .proto files', async () => {
    const fresh = emptyDirectory();
    await runWithGo([join(GO_MODULE, 'generate.sh'), fresh]);
    const files = (top: string): string[][] =>
      readdirSync(join(top, 'seriatimpb')).map((name) => [name, read(top, 'seriatimpb', name)]);
    expect(files(GO_MODULE), 'run clients/go/generate.sh').toEqual(files(fresh));
  });

  it('retries exactly the retryable codes', () => {
    const listed = /retryableCodes = strings.Fields\(`([^`]+)`/.exec(read(GO_MODULE, 'client.go'))?.[1];
    const retryable = Object.entries(ERRORS).flatMap(([code, row]) => (row.retryable ? code : []));
    expect(listed?.split(/\s+/).sort()).toEqual(retryable.sort());
  });

  it('installs into an empty module, where the program of its README runs', async () => {
    const readme = read(GO_MODULE, 'README.md');
    const block = (language: string): string => readme.split(`\`\`\`${language}\n`)[1]?.split('```')[0] ?? '';
    const project = emptyDirectory();
    writeFileSync(join(project, 'main.go'), block('go'));
    const cluster = await ProcessCluster.start();
    onTestFinished(() => cluster.destroy());
    const commands = block('sh').replace('/path/to/clone/clients/go', '"$MODULE"');
    const variables = { MODULE: GO_MODULE, SERIATIM_ENDPOINTS: cluster.endpoints.join(',') };
    const output = await runWithGo(['sh', '-ec', commands], project, variables);
    expect(output).toBe('order-17 1 created\norder-17 2 paid\norder-17 3 shipped\n');
  });
});
