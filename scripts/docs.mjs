/** `npm run docs -- [--serve] [--port N]`: builds the manual as a site, and can serve it. */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { checkNodeVersion, install, pnpmCommand, run } from './lib/prepare.mjs';
import { SITE } from './lib/site/folders.mjs';
import { stagePages } from './lib/site/stage-pages.mjs';

const { serve, port } = readFlags();
checkNodeVersion();
must(install());
must(run(...pnpmCommand(['--dir', SITE, 'install', '--frozen-lockfile', '--prefer-offline'])));
runSiteTool('tsc', ['-p', SITE]);
runSiteTool('typedoc', ['--options', join(SITE, 'typedoc.json')]);
stagePages();
runSiteTool('vitepress', ['build', SITE]);
console.log(`The site is in ${join(SITE, 'dist')}.`);
// The preview of VitePress would listen on all addresses.
if (serve) runSiteTool('vite', ['preview', SITE, '--host', '127.0.0.1', '--port', port]);
else console.log('Serve that folder at the root of a web server, or run: npm run docs -- --serve');

/** @returns {{ serve: boolean, port: string }} */
function readFlags() {
  try {
    return parseArgs({
      options: { serve: { type: 'boolean', default: false }, port: { type: 'string', default: '4173' } },
    }).values;
  } catch {
    console.error('Usage: npm run docs -- [--serve] [--port N]');
    return process.exit(2);
  }
}

/**
 * @param {string} name
 * @param {readonly string[]} args
 */
function runSiteTool(name, args) {
  must(run(join(SITE, 'node_modules', '.bin', name), args));
}

/** @param {number} exitCode */
function must(exitCode) {
  if (exitCode !== 0) process.exit(exitCode);
}
