/** What the bundle of a node loads decides how long each start takes. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { BUNDLES } from '../../../scripts/lib/packages.mjs';
import { repository } from '../../support/source-files.ts';

const BROKER = join(repository, `${BUNDLES}broker`);
const node = (...args: string[]) => spawnSync(process.execPath, args, { encoding: 'utf8' });

it('loads only the libraries that each node needs', () => {
  const program = JSON.stringify(join(BROKER, 'dist/node/program/main.js'));
  const { stdout } = node('-p', `require(${program}); Object.keys(require.cache).join('\\n')`);
  const loaded = new Set(stdout.replaceAll('\\', '/').match(/(?<=node_modules\/)(@[^/]+\/)?[^/]+/g));
  const late = [
    '@grpc/proto-loader',
    '@grpc/reflection',
    'grpc-health-check',
    'hpack.js',
    `@yuuang/ffi-rs-linux-${process.arch}-gnu`,
  ];
  const bundled = ['prom-client', 'zod'];
  expect(loaded).toContain('@grpc/grpc-js');
  expect([...late, ...bundled].filter((name) => loaded.has(name))).toEqual([]);
});

it('keeps the messages of the bundled zod, and characters outside ASCII', () => {
  const program = join(BROKER, 'bin/seriatim-node.js');
  expect(node(program, '--node-id', '1', '--data-directory', '').stderr).toContain('Too small');
  expect(node(program, '--help').stdout).toContain('[--data-directory DIR] …');
});

it('says in the help of a node where the settings are listed', () => {
  expect(node(join(BROKER, 'bin/seriatim-node.js'), '--help').stdout).toContain('docs/reference/settings.md');
});
