/** Collects the pages of the site: the README, `docs`, all that they link to, and the API. */
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { root } from '../prepare.mjs';
import { API_PAGES, PAGES, SITE } from './folders.mjs';
import { anchorOf, withTabs, withTargets } from './markdown.mjs';

/** A link to this file leads to the first page of the API. */
const MAIN_ENTRY = 'packages/client/src/index.ts';
/** The search leaves out what only contributors need, and the pages that only keep old links alive. */
const UNSEARCHED = /^docs\/(?:internals\/|decisions\/|[a-z]+\.md)/;
/** @type {Readonly<Record<string, string>>} for the endings that VitePress does not know */
const LANGUAGES = { '.mjs': '{js}', '.cfg': '{txt}', '.conf': '{txt}' };
const NO_SEARCH = '---\nsearch: false\n---\n\n';

/** Throws if a page links to a file that does not exist. */
export function stagePages() {
  rmSync(PAGES, { recursive: true, force: true });
  cpSync(join(SITE, 'node_modules/@mermaid-js/tiny/dist/mermaid.tiny.js'), join(PAGES, 'public/mermaid.js'));
  const api = pagesIn(API_PAGES);
  const paths = new Set(['README.md', ...pagesIn(join(root, 'docs')).map((path) => `docs/${path}`)]);
  for (const path of api) write(`api/${path}`, withManualLinks(readFileSync(join(API_PAGES, path), 'utf8')));
  // The set grows while the loop runs.
  for (const path of paths) {
    if (path.endsWith('.png')) {
      cpSync(join(root, path), join(PAGES, path));
      continue;
    }
    const page = withTargets(pageOf(path), (target, text) => {
      const [file = '', anchor] = posix.join(posix.dirname(path), target).split('#');
      const inApi = apiAddress(api, file, text);
      if (inApi !== undefined) return inApi;
      paths.add(file);
      return `/${addressOf(file)}${anchor === undefined ? '' : `#${anchor}`}`;
    });
    write(addressOf(path), withTabs(page));
  }
}

/**
 * The site needs no repository, so a linked source file gets a page too. A folder's files get
 * none, since keys or data can be among them.
 * @param {string} path from the repository's top
 * @returns {string}
 */
function pageOf(path) {
  const file = join(root, path);
  if (path.endsWith('.md')) return (UNSEARCHED.test(path) ? NO_SEARCH : '') + readFileSync(file, 'utf8');
  const content = statSync(file).isFile()
    ? `<<< ${file}${LANGUAGES[posix.extname(path)] ?? ''}`
    : 'Find this folder in your clone of the repository.';
  return `${NO_SEARCH}# ${path}\n\n${content}\n`;
}

/**
 * @param {string} path from the repository's top
 * @returns {string} the file of its page
 */
function addressOf(path) {
  if (/\.(?:md|png)$/.test(path)) return path.replace(/README\.md$/, 'index.md');
  return `source/${path.replace(/\/$/, '').replaceAll('.', '-')}.md`;
}

/**
 * Pages link to the API by a source file, with `Name` or `Name.member` as the text.
 * @param {readonly string[]} api its pages
 * @param {string} file
 * @param {string} text
 * @returns {string | undefined}
 */
function apiAddress(api, file, text) {
  if (!/^packages\/.*\.ts$/.test(file)) return undefined;
  const [, name, member] = /^`(\w+)(?:\.(\w+))?/.exec(text) ?? [];
  const page = api.find((path) => path.endsWith(`/${name}.md`));
  if (page === undefined) return file === MAIN_ENTRY ? '/api/index.md' : undefined;
  return `/api/${page}${member === undefined ? '' : `#${anchorOf(member)}`}`;
}

/**
 * Comments name pages of the manual by their paths.
 * @param {string} page
 * @returns {string}
 */
function withManualLinks(page) {
  return page.replace(/^```[\s\S]*?^```|`?\b(docs\/[\w/-]+\.md(?:#[\w-]+)?)`?/gm, (all, path) =>
    path === undefined ? all : `[${path}](/${path})`,
  );
}

/**
 * @param {string} folder
 * @returns {string[]}
 */
function pagesIn(folder) {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return paths.filter((path) => path.endsWith('.md')).map((path) => path.replaceAll('\\', '/'));
}

/**
 * @param {string} path
 * @param {string} text
 */
function write(path, text) {
  mkdirSync(dirname(join(PAGES, path)), { recursive: true });
  writeFileSync(join(PAGES, path), text);
}
