/** `npm run set-version -- 1.2.3`: sets the version of all packages, clients and the chart. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './lib/prepare.mjs';
import { changesFor, isVersion, VERSION } from './lib/version.mjs';

const [version = '', ...rest] = process.argv.slice(2);
if (!isVersion(version) || rest.length > 0) {
  console.error(`Usage: npm run set-version -- MAJOR.MINOR.PATCH\nThe version is ${VERSION} now.`);
  process.exit(2);
}
const changes = changesFor(version);
for (const [path, text] of changes) writeFileSync(join(root, path), text);
console.log(`The version is ${version}. Changed files: ${changes.size}.`);
