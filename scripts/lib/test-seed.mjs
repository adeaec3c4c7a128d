/**
 * The number from which all tests take their random choices. It is a hash of the product's source,
 * so each change of the product plays new seeds, and one commit always plays the same ones.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './prepare.mjs';

/** Tests add small numbers to the seed, and fast-check takes a signed number of 32 bits. */
const SEED_MAX = 2 ** 30;
const SOURCE_FILE = /\.(?:tsx?|proto|go|py|java)$/;
/** What tools write. A fresh clone does not have it. */
const BUILD_OUTPUT = /^(?:\..*|node_modules|dist|generated|build|target|venv)$/;

/** The variable `TEST_SEED` replaces the hash, to repeat a run after a change of the source. */
export const TEST_SEED = seedOf(process.env['TEST_SEED']);

/** @param {string | undefined} given */
function seedOf(given) {
  if (given === undefined || given === '') return hashOfSource();
  if (/^\d+$/.test(given) && Number(given) <= SEED_MAX) return Number(given);
  throw new RangeError(`TEST_SEED must be a whole number from 0 to ${SEED_MAX}, but is "${given}".`);
}

/**
 * Hashes the protocol, the packages' sources and the clients in other languages.
 * @returns {number} below SEED_MAX
 */
function hashOfSource() {
  const packages = readdirSync(join(root, 'packages'), { withFileTypes: true })
    .filter((item) => item.isDirectory())
    .map(({ name }) => `packages/${name}/src`);
  const paths = ['proto', 'clients', ...packages].flatMap((folder) => sourcesIn(folder));
  const hash = createHash('sha256');
  for (const path of paths.sort()) {
    // Git can change the line ends in a checkout on Windows.
    hash.update(`${path}\n${readFileSync(join(root, path), 'utf8').replaceAll('\r\n', '\n')}`);
  }
  return hash.digest().readUInt32BE() % SEED_MAX;
}

/**
 * @param {string} folder from the clone's top
 * @returns {string[]}
 */
function sourcesIn(folder) {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((item) => {
    if (BUILD_OUTPUT.test(item.name)) return [];
    if (item.isDirectory()) return sourcesIn(`${folder}/${item.name}`);
    return SOURCE_FILE.test(item.name) ? `${folder}/${item.name}` : [];
  });
}
