/**
 * The files of a release. pip and Maven build in a copy of the sources, because they would also
 * pack what an earlier build has left in the clone.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, renameSync } from 'node:fs';
import { basename, join } from 'node:path';
import { root } from './prepare.mjs';
import { VERSION } from './version.mjs';

/**
 * What writes each folder of a release. Each gets that folder, and an empty one for its work.
 * The quick ones come first, so that a missing tool shows early.
 * @type {Record<string, (target: string, scratch: string) => unknown>}
 */
export const ARTEFACTS = {
  helm: packChart,
  go: packGoModule,
  python: packWheel,
  java: packJars,
  npm: packTarballs,
};

/** What builds and tests leave in the folders of the clients. */
const LEFT_BY_BUILDS = /^(?:\..*|bin|build|target|__pycache__|.*\.egg-info)$/;
const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;

/**
 * @param {string} target
 * @returns {string} the path of the chart
 */
export function packChart(target) {
  runQuietly('helm', ['package', join(root, 'cluster', 'helm'), '--destination', target]);
  // Helm gives the chart the same name as npm gives the package.
  const chart = join(target, `seriatim-chart-${VERSION}.tgz`);
  renameSync(join(target, `seriatim-${VERSION}.tgz`), chart);
  return chart;
}

/** @param {string} target @param {string} scratch */
function packGoModule(target, scratch) {
  const name = `seriatim-go-${VERSION}`;
  copySources('clients/go', join(scratch, name));
  copySources('LICENSE', join(scratch, name, 'LICENSE'));
  runQuietly('tar', ['-czf', join(target, `${name}.tar.gz`), '-C', scratch, name]);
}

/** @param {string} target @param {string} scratch */
function packWheel(target, scratch) {
  copySources('clients/python', scratch);
  copySources('LICENSE', join(scratch, 'LICENSE'));
  runQuietly('python3', ['-m', 'pip', 'wheel', '--no-deps', '--wheel-dir', target, scratch]);
}

/** @param {string} target @param {string} scratch */
function packJars(target, scratch) {
  for (const path of ['clients/java/pom.xml', 'clients/java/src/main', 'proto'])
    copySources(path, join(scratch, path));
  const library = join(scratch, 'clients', 'java');
  copySources('LICENSE', join(library, 'src/main/resources/META-INF/LICENSE'));
  runQuietly('mvn', ['--batch-mode', '--quiet', '--file', library, 'package']);
  const name = `seriatim-client-${VERSION}`;
  for (const file of [`${name}.jar`, `${name}-sources.jar`, `${name}-javadoc.jar`])
    cpSync(join(library, 'target', file), join(target, file));
  cpSync(join(library, 'pom.xml'), join(target, `${name}.pom`));
}

/** @param {string} target */
function packTarballs(target) {
  runQuietly(process.execPath, [join(root, 'scripts', 'pack.mjs'), target]);
}

/** @param {string} path in the clone @param {string} copy */
function copySources(path, copy) {
  cpSync(join(root, path), copy, { recursive: true, filter: (file) => !LEFT_BY_BUILDS.test(basename(file)) });
}

/**
 * Throws with the program's output if it fails.
 * @param {string} program
 * @param {readonly string[]} args
 */
function runQuietly(program, args) {
  const { error, status, stdout, stderr } = spawnSync(program, args, { maxBuffer: OUTPUT_BYTES_MAX });
  if (error !== undefined) throw new Error(`A release needs ${program} on the PATH: ${error.message}`);
  if (status !== 0) throw new Error(`${program} ${args.join(' ')} failed:\n${stdout}${stderr}`);
}
