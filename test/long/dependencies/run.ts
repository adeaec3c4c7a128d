/**
 * `npm run soak -- dependencies [CLIENT…] [lowest|newest]`: runs each client's tests with the
 * lowest and the newest versions of the libraries that it allows. It asks the registries, so its
 * result can change without a commit. That is why CI does not run it.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BOUNDS, CLIENT_TESTS } from './client-tests.ts';

const words = process.argv.slice(2);
const clients = Object.keys(CLIENT_TESTS);
const known: readonly string[] = [...clients, ...BOUNDS];
const unknown = words.find((word) => !known.includes(word));
if (unknown !== undefined) {
  console.error(`There is no "${unknown}". Choose among: ${known.join(', ')}.`);
  process.exit(2);
}
const isChosen = (name: string, all: readonly string[]): boolean =>
  words.includes(name) || !words.some((word) => all.includes(word));

const results: string[] = [];
for (const [client, test] of Object.entries(CLIENT_TESTS).filter(([name]) => isChosen(name, clients))) {
  for (const bound of BOUNDS.filter((name) => isChosen(name, BOUNDS))) {
    const title = `${client} with the ${bound} versions`;
    const directory = mkdtempSync(join(tmpdir(), 'seriatim-dependencies-'));
    console.log(`Testing ${title}`);
    try {
      test(bound, directory);
      results.push(`ok   ${title}`);
    } catch (error) {
      results.push(`FAIL ${title}: ${error}`);
      process.exitCode = 1;
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  }
}
console.log(results.join('\n'));
