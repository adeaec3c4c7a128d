/**
 * The client as its users get it: packed, looked at by the usual critics, installed into an empty
 * project, imported and type-checked.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { repository } from '../support/source-files.ts';

const directory = mkdtempSync(join(tmpdir(), 'seriatim-packed-'));
const project = mkdtempSync(join(tmpdir(), 'seriatim-user-'));
const MILLISECONDS_MAX = 180_000;

function run(program: string, args: readonly string[], cwd: string): string {
  return execFileSync(program, args, { cwd, encoding: 'utf8', stdio: 'pipe', timeout: MILLISECONDS_MAX });
}
const tool = (name: string): string => join(repository, 'node_modules', '.bin', name);
let tarball = '';

beforeAll(() => {
  run(process.execPath, [join(repository, 'scripts', 'pack.mjs'), directory], repository);
  tarball = join(directory, readdirSync(directory)[0] ?? '');
}, MILLISECONDS_MAX);
afterAll(() => {
  for (const made of [directory, project]) rmSync(made, { recursive: true, force: true });
});

it('gives the command to other directories in the way that the README says', () => {
  const readme = readFileSync(join(repository, 'README.md'), 'utf8');
  const install = /^npm (install -g \S+)/m.exec(readme)?.[1]?.split(' ') ?? [];
  const env = { ...process.env, npm_config_prefix: join(directory, 'global'), npm_config_offline: 'true' };
  execFileSync('npm', install, { cwd: repository, env });
  const help = execFileSync('npx', ['seriatim', '--help'], { cwd: project, env, encoding: 'utf8' });
  expect(help).toContain('Usage: seriatim');
});

describe('the packed client', () => {
  it(
    'has nothing that publint or attw would change',
    () => {
      expect(run(tool('publint'), ['--strict', tarball], directory)).toContain('All good!');
      // Exits with 1, which throws, when types do not resolve.
      run(tool('attw'), [tarball, '--profile', 'esm-only'], directory);
    },
    MILLISECONDS_MAX,
  );

  it(
    'can be installed into an empty project, imported and type-checked',
    () => {
      writeFileSync(
        join(project, 'package.json'),
        JSON.stringify({ name: 'user', type: 'module', private: true }),
      );
      run('npm', ['install', '--no-audit', '--no-fund', '--prefer-offline', tarball], project);
      const source = `
        import { Admin, Cluster, OrderedProducer, Reader, SeriatimError, type Receipt } from '@seriatim/client';
        const cluster = new Cluster({ endpoints: ['127.0.0.1:1'] });
        const producer = new OrderedProducer({ cluster, timeoutMilliseconds: 200 });
        const sent: Promise<Receipt> = producer.send('topic', { group: 'group', value: 'value' });
        try {
          await sent;
        } catch (error) {
          if (error instanceof SeriatimError) console.log(error.code, error.outcome, error.retryable);
        }
        await producer.close();
        cluster.close();
        console.log([Admin, Reader].map(({ name }) => name).join(' '));
      `;
      writeFileSync(join(project, 'use.ts'), source);
      const types = ['--types', 'node', '--typeRoots', join(repository, 'node_modules', '@types')];
      const oldest = join(repository, 'node_modules', 'typescript-oldest', 'bin', 'tsc');
      for (const resolution of [
        ['--module', 'nodenext'],
        ['--module', 'esnext', '--moduleResolution', 'bundler'],
      ]) {
        const options = ['--strict', '--target', 'es2022', ...resolution, ...types, 'use.ts'];
        run(tool('tsc'), options, project);
        run(process.execPath, [oldest, ...options], project);
      }
      expect(run(process.execPath, ['use.js'], project)).toMatch(
        /^PEER_UNREACHABLE not-applied true\nAdmin Reader\n$/,
      );
    },
    MILLISECONDS_MAX,
  );
});
