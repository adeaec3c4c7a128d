/** Builds the console and the runbooks as one HTML file each, where the broker serves them from. */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join, posix } from 'node:path';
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
  // Not beside the page: a pack that runs at the same time copies that folder.
  const draft = join(home, 'node_modules', `.${name}.${process.pid}`);
  const head = '<meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1">';
  const title = '<title>Seriatim</title><link rel="icon" href="data:,">';
  writeFileSync(
    draft,
    `<!doctype html><html lang="en">${head}${title}<style>${style}</style><body>${body}</body></html>`,
  );
  renameSync(draft, join(target, `${name}.html`));
}

/** The pages that an operator needs during an incident. Each node serves them as one. */
const MANUAL = [
  ...['runbooks', 'runbooks/nodes', 'runbooks/disks', 'runbooks/topics'].map((name) => `operating/${name}`),
  'build/failures',
  ...['nodes', 'upgrade', 'backup', 'install', 'security', 'monitoring'].map((name) => `operating/${name}`),
  'operating/renewals',
  ...['settings', 'limits', 'metrics'].map((name) => `reference/${name}`),
].map((name) => `docs/${name}.md`);

/** Leaves out pictures, which a node does not serve. @param {string} path */
const readPage = (path) => readFileSync(join(home, '..', '..', path), 'utf8').replace(/^!\[.*$/gm, '');

/** Runbook 7 gets the address `#7`. @param {string} title */
const anchor = (title) =>
  /^\d+/.exec(title)?.[0] ??
  title
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-');

/** Links within the manual stay links. Links to other files become their names. @param {string} path */
function relink(path) {
  return readPage(path).replace(/\[([^\]]+)\]\(([^)#]*)#?([^)]*)\)/g, (_all, words, file, section) => {
    const target = file === '' ? path : posix.join(posix.dirname(path), file);
    if (!MANUAL.includes(target)) return `${words} (\`${target}\`)`;
    return `[${words}](#${anchor(section || (/^# (.+)/.exec(readPage(target))?.[1] ?? ''))})`;
  });
}

function runbooks() {
  return marked
    .parse(MANUAL.map(relink).join('\n'), { async: false })
    .replace(/<(h\d)>([^<]*)/g, (_all, tag, title) => `<${tag} id="${anchor(title)}">${title}`);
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
