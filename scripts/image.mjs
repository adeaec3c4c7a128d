/**
 * `npm run image`: builds the container image that the compose files run. The host does the work of
 * the build stage, so the engine needs no network, and the base image in NODE_IMAGE needs no npm.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { prepare, root, run } from './lib/prepare.mjs';

const BUILD_STAGE = /^FROM \S+ AS build$.*?(?=^FROM )/ms;

prepare();
if (run(process.execPath, [join('scripts', 'image-files.mjs')]) !== 0) process.exit(1);
const dockerfile = readFileSync(join(root, 'cluster', 'Dockerfile'), 'utf8');
if (!BUILD_STAGE.test(dockerfile)) throw new Error('cluster/Dockerfile has no stage "build"');
writeFileSync(
  join(root, '.image', 'Dockerfile'),
  dockerfile.replace(BUILD_STAGE, 'FROM scratch AS build\nCOPY . /build/.image\n'),
);
process.exitCode = run('docker', ['build', '--tag', 'seriatim:dev', '--build-arg', 'NODE_IMAGE', '.image']);
