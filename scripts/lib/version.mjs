/** The version of all parts. The top package.json has it, and other files repeat it. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './prepare.mjs';

/** @type {string} */
export const VERSION = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).version;

/** npm, pip, Maven and Helm all keep a version of this form as it is. */
const NUMBER = /(?:0|[1-9]\d*)(?:\.(?:0|[1-9]\d*)){2}/.source;

/** What someone may have added to a version by hand, such as `-SNAPSHOT`. */
const SUFFIX = /(?:(?!\.tgz)[\w.+-])*/.source;

const IN_MANIFEST = /^ {2}"version": "/;
const IN_POM = /<artifactId>seriatim-client<\/artifactId>\s*<version>/;

/**
 * What comes before the version in each file, apart from the manifests in packages/.
 * @type {Record<string, RegExp>}
 */
const PREFIXES = {
  'package.json': IN_MANIFEST,
  'packages/broker/src/runtime/version.ts': /VERSION = '/,
  'clients/go/version.go': /Version = "/,
  'clients/python/pyproject.toml': /^version = "/,
  'clients/java/pom.xml': IN_POM,
  'clients/java/examples/checkout/pom.xml': IN_POM,
  'cluster/helm/Chart.yaml': /^version: |^appVersion: "/,
  'docs/clients/java.md': IN_POM,
  'docs/reference/openapi.json': /^ {4}"version": "/,
  'docs/reference/versions.md': /install `seriatim-client-/,
  'docs/start/quick-start.md': /packed\/seriatim-/,
};

/** @param {string} text */
export const isVersion = (text) => new RegExp(`^${NUMBER}$`).test(text);

export const HOW_TO_SET = 'npm run set-version -- MAJOR.MINOR.PATCH';

/**
 * The files that have another version than this one, with their new contents.
 * @param {string} version
 * @returns {Map<string, string>} by their paths in the clone
 */
export function changesFor(version) {
  const manifests = readdirSync(join(root, 'packages'))
    .map((name) => `packages/${name}/package.json`)
    .filter((path) => existsSync(join(root, path)));
  const prefixes = { ...PREFIXES, ...Object.fromEntries(manifests.map((path) => [path, IN_MANIFEST])) };
  const changes = new Map();
  for (const [path, prefix] of Object.entries(prefixes)) {
    const text = readFileSync(join(root, path), 'utf8');
    const pattern = new RegExp(`(?<=${prefix.source})${NUMBER}${SUFFIX}`, 'gm');
    if (!pattern.test(text))
      throw new Error(`${path} has no version after ${prefix}. Update scripts/lib/version.mjs.`);
    const changed = text.replace(pattern, version);
    if (changed !== text) changes.set(path, changed);
  }
  return changes;
}
