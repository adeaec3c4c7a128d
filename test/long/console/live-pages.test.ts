/** The chat of docs/build/read.md and examples/checkout, in a browser behind nginx. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { expect, onTestFinished, test, vi } from 'vitest';
import { openBrowser } from '../../support/browser.ts';
import { seriatim } from '../../support/command.ts';
import { freePorts } from '../../support/free-ports.ts';
import { Program, WAIT_MILLISECONDS } from '../../support/program.ts';
import { newCluster } from '../../support/restored-cluster.ts';
import { save } from '../../support/saved-programs.ts';
import { startNginx } from '../../support/servers.ts';
import { repository } from '../../support/source-files.ts';

const MARKUP = '<img src=x> größer';
const GUIDE = readFileSync(join(repository, 'docs/build/read.md'), 'utf8');
const blockAfter = (line: string): string => GUIDE.split(`${line}\n`)[1]?.split('```')[0] ?? '';

const CHAT = { topic: 'chat', group: 'general', texts: 'li', path: '/channels/general', body: String };
const SHOP = {
  topic: 'shop',
  group: 'ann',
  texts: 'main article p',
  path: '/customers/ann/place',
  body: (note: string) => JSON.stringify({ item: 'mug', note }),
};

/** A server, its proxy, and one page that is never loaded again. */
async function openSite(browser: Browser, site: typeof SHOP, port: number, launch: () => Program) {
  let server: Program;
  const start = (): Promise<void> => {
    server = launch();
    return server.printed('http://');
  };
  onTestFinished(() => server.signal('SIGKILL'));
  await start();
  const proxy = await startNginx(port);
  onTestFinished(() => proxy.stop());
  const page = await browser.newPage();
  const surprises: unknown[] = [];
  page.on('pageerror', (error) => surprises.push(error));
  await page.goto(proxy.url);
  page.on('load', () => surprises.push('loaded again'));
  const shown = async (): Promise<string[]> => {
    const texts = await page.locator(site.texts).allTextContents();
    return site === SHOP ? texts.reverse() : texts;
  };
  /** Repeats a request with its key until it is confirmed, as the pages advise. */
  const post = (text: string): Promise<void> => {
    const headers = { 'content-type': 'application/json', 'idempotency-key': text };
    const request = { method: 'POST', headers, body: site.body(text) };
    return expect.poll(async () => (await fetch(proxy.url + site.path, request)).status).toBe(200);
  };
  const kill = () =>
    Promise.all([page.waitForResponse((one) => one.status() === 502), server.end('SIGKILL')]);
  return { ...site, page, surprises, start, kill, shown, post };
}

test('pages behind a plain proxy_pass stay right across kills, deletions and restores', async () => {
  const { admin, endpoints, nodes, start } = await newCluster([1, 2, 3]);
  await start([], []);
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  const [chatPort, shopPort] = await freePorts(2);
  const chat = blockAfter('// chat.mjs').replace("['127.0.0.1:7101']", JSON.stringify(endpoints));
  const { project } = save([
    ['chat.mjs', chat.replaceAll('8080', `${chatPort}`)],
    ['chat.html', blockAfter('```html chat.html')],
  ]);
  const variables = { PORT: `${shopPort}`, SERIATIM_ENDPOINTS: endpoints.join(), PAYMENT_SECONDS: '3600' };
  const sites = [
    await openSite(
      browser,
      CHAT,
      chatPort,
      () => new Program(process.execPath, ['chat.mjs'], { cwd: project }),
    ),
    await openSite(browser, SHOP, shopPort, () => Program.node('examples/checkout/server.mjs', variables)),
  ];
  const each = (act: (site: (typeof sites)[number]) => unknown) => Promise.all(sites.map(act));
  const post = (text: string) => each((site) => site.post(text));
  const show = (...texts: string[]) =>
    expect.poll(() => each((site) => site.shown())).toEqual([texts, texts]);
  const deleteGroups = () => each(({ topic, group }) => admin.groups.delete(topic, group));
  const backup = join(project, 'backup');
  const restore = async (): Promise<void> => {
    await Promise.all(nodes.map((node) => node.kill()));
    for (const node of nodes) node.wipe();
    await start([backup]);
  };

  for (const { page } of sites) {
    await page.locator('input').fill(MARKUP);
    await page.locator('input').press('Enter');
  }
  await show(MARKUP);
  expect(await seriatim(endpoints, 'backup', 'create', backup)).toMatchObject({ code: 0 });

  // The leader of the customer's partition dies.
  const { partition } = await admin.routes.get(SHOP.topic, SHOP.group);
  const leader = await vi.waitUntil(async () => {
    const { partitions } = await admin.topics.get(SHOP.topic);
    return nodes.find(({ id }) => id === partitions[partition].leader);
  }, WAIT_MILLISECONDS);
  await Promise.all([post('a'), leader.kill()]);
  await show(MARKUP, 'a');

  // The servers die, and the browser gives up at the proxy's 502.
  await each((site) => site.kill());
  await each((site) => site.start());
  await post('b');
  await show(MARKUP, 'a', 'b');

  await deleteGroups();
  await show();
  await post('c');
  await show('c');

  // The cluster gets another id under the running servers.
  await restore();
  await show(MARKUP);
  await post('d');
  await show(MARKUP, 'd');

  // The pages miss a restore, and new messages take the sequences of the lost ones.
  await each((site) => site.kill());
  await each(({ page }) => page.route(/lastEventId/, (route) => route.abort()));
  await restore();
  await each((site) => site.start());
  await post('e');
  await post('f');
  await show(MARKUP, 'd');
  await each(({ page }) => page.unrouteAll({ behavior: 'wait' }));
  await show(MARKUP, 'e', 'f');

  // The pages miss a deletion.
  await each((site) => site.kill());
  await deleteGroups();
  await each((site) => site.start());
  await show();
  expect(sites.flatMap(({ surprises }) => surprises)).toEqual([]);
});
