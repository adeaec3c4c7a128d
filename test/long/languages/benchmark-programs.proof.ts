/** The programs of `npm run bench -- clients`. The Java client's build lints those in Java. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { runWithGo } from '../../conformance/drivers/go.ts';
import { developmentPython, PYTHON_CLIENT } from '../../support/python-package.ts';
import { repository } from '../../support/source-files.ts';
import { INSTALL_MILLISECONDS_MAX, run } from '../../support/user-project.ts';

const programs = (path: string): string => join(repository, 'bench/peers/languages', path);

// Each linter fails the test with its exit code, except gofmt.
describe("the programs of the clients' benchmark", { timeout: INSTALL_MILLISECONDS_MAX }, () => {
  it('pass gofmt and go vet', async () => {
    expect(await runWithGo(['gofmt', '-l', programs('.')])).toBe('');
    await runWithGo(['go', 'vet', programs('go/main.go')]);
    await runWithGo(['go', 'vet', programs('typed-steps/go/main.go')]);
    await runWithGo(['go', 'vet', '.'], programs('nats-go'));
  });

  it('pass ruff and mypy', async () => {
    const check = (...words: string[]): Promise<string> =>
      run(developmentPython(), ['-m', ...words, programs('python')], PYTHON_CLIENT);
    await check('ruff', 'check', '--config', 'pyproject.toml');
    await check('ruff', 'format', '--check', '--config', 'pyproject.toml');
    // Only the benchmark installs nats-py.
    expect(await check('mypy', '--ignore-missing-imports')).toMatch(/^Success/);
  });
});
