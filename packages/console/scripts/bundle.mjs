/** Builds the console and the runbooks as one HTML file each, where the broker serves them from. */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { marked } from 'marked';

const home = join(import.meta.dirname, '..');
const target = join(home, '..', 'broker', 'dist', 'console');

/** @param {string} file */
function bundle(file) {
  const entryPoints = [join(home, 'src', file)];
  return buildSync({ entryPoints, bundle: true, minify: true, write: false, target: 'es2022' }).outputFiles[0]
    ?.text;
}

const style = bundle('style.css');

/** @param {string} name @param {string} body */
function writePage(name, body) {
  const draft = join(target, `${name}.${process.pid}`);
  const head = '<meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1">';
  const title = '<title>Seriatim</title><link rel="icon" href="data:,">';
  writeFileSync(
    draft,
    `<!doctype html><html lang="en">${head}${title}<style>${style}</style><body>${body}</body></html>`,
  );
  renameSync(draft, join(target, `${name}.html`));
}

/** Runbook 7 gets the address `#7`. Links to other files become their names. */
function runbooks() {
  const text = readFileSync(join(home, '..', '..', 'docs', 'operations.md'), 'utf8')
    .replace(/\[([^\]]+)\]\(([^#)][^)]*)\)/g, '$1 (`docs/$2`)')
    .replace(/\]\(#(\d+)-[^)]*\)/g, '](#$1)');
  return marked.parse(text, { async: false }).replace(/<(h\d)>([^<]*)/g, (_all, tag, title) => {
    const id = /^\d+/.exec(title)?.[0] ?? title.toLowerCase().replaceAll(' ', '-');
    return `<${tag} id="${id}">${title}`;
  });
}

const licences = ['preact', '@preact/signals', 'uplot'].map(
  (name) => `${name}\n${readFileSync(join(home, 'node_modules', name, 'LICENSE'), 'utf8')}`,
);
mkdirSync(target, { recursive: true });
writePage(
  'index',
  `<div id="app"></div><script>${bundle('main.tsx')}</script><!--\n${licences.join('\n')}-->`,
);
writePage('runbooks', `<main class="manual">${runbooks()}</main>`);
