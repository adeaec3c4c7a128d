/** The site of `npm run docs` has no dead link, and works in a browser without the internet. */
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { openBrowser } from '../../support/browser.ts';
import { repository, sourceFiles } from '../../support/source-files.ts';

const DIST = 'scripts/site/dist';
const ORIGIN = 'http://site.test';
const complaints: string[] = [];
let browser: Browser;
let page: Page;

const fileOf = ({ pathname }: URL): string =>
  join(repository, DIST, decodeURI(pathname).replace(/\/$/, '/index.html'));

beforeAll(async () => {
  await promisify(execFile)(process.execPath, ['scripts/docs.mjs'], {
    cwd: repository,
    env: { ...process.env, NODE_ENV: 'production' },
  }).catch(({ stdout, stderr }) => expect.fail(stdout + stderr));
  browser = await openBrowser();
  page = await browser.newPage({ baseURL: ORIGIN });
  page.on('pageerror', (error) => complaints.push(`${page.url()}: ${error.message}`));
  await page.route('**', (route) => {
    const url = new URL(route.request().url());
    if (url.origin === ORIGIN && existsSync(fileOf(url))) return route.fulfill({ path: fileOf(url) });
    complaints.push(`a request for ${url}`);
    return route.abort();
  });
}, 900_000);
afterEach(() => expect(complaints.splice(0)).toEqual([]));
afterAll(() => browser?.close());

it('links only to pages and anchors that exist', () => {
  const links = sourceFiles(DIST, ['.html']).flatMap(({ path, text }) =>
    [...text.matchAll(/<(?:a|img) [^>]*?(?:href|src)="([^"]+)"/g)].map(
      ([, target]) => new URL(target, ORIGIN + path.slice(DIST.length)).href,
    ),
  );
  const own = [...new Set(links)].map((link) => new URL(link)).filter(({ origin }) => origin === ORIGIN);
  const exists = (url: URL): boolean =>
    existsSync(fileOf(url)) &&
    (url.hash === '' || readFileSync(fileOf(url), 'utf8').includes(`id="${decodeURI(url.hash.slice(1))}"`));
  expect(own.map(String)).toContain(`${ORIGIN}/docs/operating/runbooks/nodes.html#5-no-quorum`);
  expect(own.filter((url) => !exists(url)).map(String)).toEqual([]);
});

const withDiagrams = sourceFiles('docs', ['.md']).filter(({ text }) => text.includes('```mermaid'));

it.each(withDiagrams)('draws the diagrams of $path', async ({ path, text }) => {
  await page.goto(path.replace('.md', '.html'));
  await expect.poll(() => page.locator('.diagram > svg').count()).toBe(text.split('```mermaid').length - 1);
});

it('leads from the sidebar to tabs for the four languages', async () => {
  await page.goto('/', { waitUntil: 'networkidle' });
  await page.locator('aside').getByText('The four languages').click();
  const group = page.locator('.vp-code-group').first();
  await group.locator('label', { hasText: 'Python' }).click();
  expect(await group.locator('label').allTextContents()).toEqual(['TypeScript', 'Go', 'Python', 'Java']);
  await expect.poll(() => group.locator('.language-python').isVisible()).toBe(true);
  expect(await group.locator('.language-ts').isVisible()).toBe(false);
});

it('finds an option in the guides and in the API', async () => {
  await page.goto('/', { waitUntil: 'networkidle' });
  await page.getByRole('button', { name: 'Search' }).click();
  await page.getByRole('searchbox').fill('messagesPerTask');
  for (const part of ['/docs/build/handle', '/api/'])
    await expect.poll(() => page.locator(`a.result[href^="${part}"]`).count()).toBeGreaterThan(0);
});

it('has the signatures of the API, and hides its internal names', () => {
  const api = sourceFiles(`${DIST}/api`, ['.html']);
  const textOf = (name: string) => api.find(({ path }) => path.endsWith(`/${name}.html`))?.text;
  expect(textOf('TypedTopic')).toContain('id="producer"');
  expect(textOf('NewSubscription')).toContain('id="backoff"');
  expect(textOf('TopicCalls')).toContain('id="create"');
  expect(textOf('OrderedProducer')).toContain('id="send"');
  for (const name of ['BrokerTransport', 'Checks']) expect(textOf(name)).toBeUndefined();
  expect(api.filter(({ text }) => text.includes('id="deprecated')).map(({ path }) => path)).toEqual([]);
});
