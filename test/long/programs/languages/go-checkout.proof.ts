/** The parts of the Go client that need real nodes: the checkout, the test helper and tracing. */
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { GO_MODULE, runWithGo } from '../../../conformance/drivers/go.ts';
import { repository } from '../../../support/source-files.ts';
import { INSTALL_MILLISECONDS_MAX } from '../../../support/user-project.ts';

describe('the Go client with test nodes', { timeout: INSTALL_MILLISECONDS_MAX }, () => {
  it('runs the tests of the checkout outside the clone, as its README says', async () => {
    const project = mkdtempSync(join(tmpdir(), 'seriatim-go-checkout-'));
    onTestFinished(() => rmSync(project, { recursive: true, force: true }));
    cpSync(join(GO_MODULE, 'examples', 'checkout'), project, { recursive: true });
    const readme = readFileSync(join(project, 'README.md'), 'utf8');
    const commands = readme.split('```sh\n')[1]?.split('```')[0] ?? '';
    const script = commands.replaceAll('/path/to/clone', '"$CLONE"');
    expect(await runWithGo(['sh', '-ec', script], project, { CLONE: repository })).toMatch(/^ok\s+checkout/);
    const imports = await runWithGo(['go', 'list', '-f', '{{.Imports}} {{.TestImports}}'], project);
    expect(imports).not.toMatch(/seriatimpb|seriatimadmin/);
  });

  it('has the page of the TypeScript checkout, apart from its two routes and their answers', () => {
    const page = (top: string): string =>
      readFileSync(join(top, 'examples/checkout/page.html'), 'utf8').replace(
        /async function post.*?return true;/s,
        '',
      );
    expect(page(GO_MODULE).replace('/orders', '/place').replace('/payments', '/pay')).toBe(page(repository));
  });

  it('has a module for OpenTelemetry that passes the linters and its tests', async () => {
    const variables = { SERIATIM_BIN: join(repository, 'packages/cli/bin/seriatim.js') };
    const go = (...words: string[]): Promise<string> =>
      runWithGo(['go', ...words], join(GO_MODULE, 'seriatimotel'), variables);
    const linter = await runWithGo(['go', 'tool', '-modfile=tools.mod', '-n', 'staticcheck']);
    expect(await go('mod', 'tidy', '-diff')).toBe('');
    expect(await go('vet', '.')).toBe('');
    expect(await runWithGo([linter.trim(), '.'], join(GO_MODULE, 'seriatimotel'))).toBe('');
    expect(await go('test', '-count=1', '.')).toMatch(/^ok /);
  });
});
