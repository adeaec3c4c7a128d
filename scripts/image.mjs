/**
 * `npm run image`: builds the container image that the compose files run.
 * docs/operating/install.md#build-the-container-image lists the variables that it reads.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { root, run } from './lib/prepare.mjs';

/**
 * The build stage can't ask git, because it gets only the sources.
 * @returns {string | undefined}
 */
function commitOfClone() {
  // An unpacked archive can lie inside the repository of another project.
  if (!existsSync(join(root, '.git'))) return undefined;
  const git = spawnSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' });
  return git.status === 0 ? git.stdout.trim() : undefined;
}

/** @type {NodeJS.ProcessEnv} */
const env = { ...process.env, SERIATIM_COMMIT: process.env['SERIATIM_COMMIT'] || commitOfClone() };
const buildArguments = ['NODE_IMAGE', 'BUILD_IMAGE', 'NPM_CONFIG_REGISTRY', 'SERIATIM_COMMIT']
  .filter((name) => env[name])
  .flatMap((name) => ['--build-arg', name]);
const args = ['build', '--file', 'cluster/Dockerfile', '--tag', 'seriatim:dev', ...buildArguments, '.'];
process.exitCode = run('docker', args, { env });
