/**
 * Writes the admin calls and the error codes of the Go, Python and Java clients from proto/. Names
 * of languages choose some of them. With --check it only compares.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { goFiles } from './clients/go.mjs';
import { javaFiles } from './clients/java.mjs';
import { readModel } from './clients/model.mjs';
import { pythonFiles } from './clients/python.mjs';
import { root } from './lib/prepare.mjs';

/** Each gives the text of its files, by their paths in the client's folder. */
const GENERATORS = { go: goFiles, java: javaFiles, python: pythonFiles };

const { values, positionals } = parseArgs({
  options: { check: { type: 'boolean' } },
  allowPositionals: true,
});
const unknown = positionals.find((language) => !Object.hasOwn(GENERATORS, language));
if (unknown !== undefined)
  throw new Error(`"${unknown}" is not one of ${Object.keys(GENERATORS).join(', ')}.`);

const model = readModel();
for (const [language, generate] of Object.entries(GENERATORS)) {
  if (positionals.length > 0 && !positionals.includes(language)) continue;
  for (const [name, text] of Object.entries(generate(model))) {
    const path = join(root, 'clients', language, name);
    if (existsSync(path) && readFileSync(path, 'utf8') === text) continue;
    if (values.check) {
      console.error(`${path} is out of date. Run: node scripts/generate-clients.mjs`);
      process.exitCode = 1;
    } else {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, text);
    }
  }
}
