/** Runs the tests of the tracing package with the libraries of `LIBRARIES_DIRECTORY`. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';

const load = createRequire(join(process.env['LIBRARIES_DIRECTORY'] ?? process.cwd(), 'package.json'));
const names = Object.keys(load('./package.json').dependencies);
const conditions = ['seriatim-source'];

export default defineConfig({
  resolve: { conditions, alias: Object.fromEntries(names.map((name) => [name, load.resolve(name)])) },
  ssr: { resolve: { conditions, externalConditions: conditions } },
  test: { include: ['packages/opentelemetry/test/**/*.test.ts'], testTimeout: 60_000 },
});
