/** `npm run release [-- DIRECTORY]`: writes the files of a release. It publishes nothing. */
import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { ARTEFACTS } from './lib/artefacts.mjs';
import { root } from './lib/prepare.mjs';
import { changesFor, HOW_TO_SET, isVersion, VERSION } from './lib/version.mjs';

/** @param {string} target gets the files only when all of them are built */
function writeRelease(target) {
  if (!isVersion(VERSION)) throw new Error(`A release can't have the version ${VERSION}. Run: ${HOW_TO_SET}`);
  const others = [...changesFor(VERSION).keys()];
  if (others.length > 0)
    throw new Error(`Another version is in ${others.join(', ')}. Run: npm run set-version -- ${VERSION}`);
  if (existsSync(target) && !statSync(target).isDirectory()) throw new Error(`${target} is not a directory.`);
  if (existsSync(target) && readdirSync(target).length > 0)
    throw new Error(`${target} is not empty. Remove it, or name another directory.`);

  const staging = mkdtempSync(join(tmpdir(), 'seriatim-release-'));
  try {
    const draft = join(staging, 'release');
    for (const [folder, pack] of Object.entries(ARTEFACTS)) {
      console.log(`Building ${folder}/ ...`);
      mkdirSync(join(draft, folder), { recursive: true });
      pack(join(draft, folder), mkdtempSync(join(staging, 'scratch-')));
    }
    writeFileSync(join(draft, 'SHA256SUMS'), checksumsOf(draft));
    cpSync(draft, target, { recursive: true });
  } finally {
    rmSync(staging, { recursive: true });
  }
  console.log(`Seriatim ${VERSION} is in ${target}.`);
}

/**
 * @param {string} release
 * @returns {string} in the format of `sha256sum`
 */
function checksumsOf(release) {
  const paths = readdirSync(release).flatMap((folder) =>
    readdirSync(join(release, folder)).map((file) => `${folder}/${file}`),
  );
  const lines = paths.sort().map((path) => {
    const hash = createHash('sha256').update(readFileSync(join(release, path)));
    return `${hash.digest('hex')}  ${path}\n`;
  });
  return lines.join('');
}

try {
  const [directory = join(root, 'release', VERSION), ...rest] = process.argv.slice(2);
  if (directory.startsWith('-') || rest.length > 0) throw new Error('Usage: npm run release -- [DIRECTORY]');
  writeRelease(resolve(process.env['INIT_CWD'] ?? '', directory));
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
