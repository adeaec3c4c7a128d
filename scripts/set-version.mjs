/** `npm run set-version -- 1.2.3`: sets the version of all packages, clients and the chart. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './lib/prepare.mjs';
import { changesFor, HOW_TO_SET, isVersion, VERSION } from './lib/version.mjs';

const [version = '', ...rest] = process.argv.slice(2);
if (!isVersion(version) || rest.length > 0) {
  console.error(`Usage: ${HOW_TO_SET}\nThe version is ${VERSION} now.`);
  process.exit(2);
}
try {
  const changes = changesFor(version);
  for (const [path, text] of changes) writeFileSync(join(root, path), text);
  console.log(`The version is ${version}. Changed files: ${changes.size}.`);
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
