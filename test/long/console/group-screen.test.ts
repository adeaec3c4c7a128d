/** A group's screen and the search. GROUP_SCREENSHOTS names a folder for pictures of them. */
import { readFileSync } from 'node:fs';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { openBrowser } from '../../support/browser.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { TestSecurity } from '../../support/test-security.ts';

const SOON = { timeout: 30_000 };
const DESKTOP = { width: 1_140, height: 860 };
const PHONE = { width: 390, height: 844 };

let security: TestSecurity;
let nodes: ProcessCluster;
let browser: Browser;
let page: Page;
const faults: string[] = [];

beforeAll(async () => {
  security = await TestSecurity.create(1);
  [browser, nodes] = await Promise.all([openBrowser(), ProcessCluster.start({ nodes: 1, security })]);
});
beforeEach(async () => {
  page = await browser.newPage({ ignoreHTTPSErrors: true, viewport: DESKTOP });
  page.on('pageerror', (error) => faults.push(String(error)));
});
afterEach(async () => {
  await page.close();
  expect(faults.splice(0)).toEqual([]);
});
afterAll(async () => {
  await browser?.close();
  await nodes?.destroy();
  security?.destroy();
});

const go = (screen: string) => page.goto(`https://127.0.0.1:${nodes.ports[0]?.http}/#${screen}`);
const press = (name: string) => page.getByRole('button', { name }).first().click();
const confirm = (name: string) => page.getByRole('dialog').getByRole('button', { name }).click();
const follow = (name: string) => page.getByRole('link', { name }).first().click();
const shows = (text: string) => page.getByText(text).first().waitFor();
const texts = (selector: string) => expect.poll(() => page.locator(selector).allTextContents(), SOON);
const forgets = (text: string) =>
  expect.poll(() => page.locator('#app').textContent(), SOON).not.toContain(text);
const tokenFor = (name: string, ...allow: string[]) => nodes.admin.identities.create({ name, allow });

async function signIn(token: string): Promise<void> {
  await page.getByLabel('Token').fill(token);
  await press('Sign in');
  await shows('live from node');
}

async function open(screen: string, token = security.admin.token): Promise<void> {
  await go(screen);
  await signIn(token);
}

async function find(text: string): Promise<void> {
  await page.getByLabel('part of its name').fill(text);
  await press('Find');
}

/** Also checks that the screen fits a phone. */
async function shoot(name: string): Promise<void> {
  const folder = process.env['GROUP_SCREENSHOTS'];
  await page.setViewportSize(PHONE);
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(PHONE.width);
  if (folder) await page.screenshot({ path: `${folder}/${name}-phone.png` });
  await page.setViewportSize(DESKTOP);
  if (folder) await page.screenshot({ path: `${folder}/${name}-desktop.png` });
}

/** Creates a topic, and gives a function that sends values to a group of it. */
async function topicOf(topic: string) {
  await nodes.admin.topics.create({ name: topic, partitions: 2 });
  const producer = nodes.cluster.producer();
  onTestFinished(() => producer.close());
  return (group: string, ...values: (string | Buffer)[]) =>
    producer.send(
      topic,
      values.map((value) => ({ group, value })),
    );
}

/** The subscription `ledger` keeps each value as the state, and replies with it. */
async function serveLedger(topic: string): Promise<void> {
  await nodes.admin.subscriptions.create({ topic, name: 'ledger', steps: true });
  const consumer = nodes.cluster.consumer({ topic, subscription: 'ledger', steps: true });
  onTestFinished(() => consumer.close());
  void consumer.run(({ value }, step) => {
    step.set(value);
    step.reply(`got ${value}`);
  });
}

const numbered = (from: number, length: number): string[] =>
  Array.from({ length }, (_, at) => `event ${from + at}`);

test('sends to the group that the screen shows, and deletes no more of it than was shown', async () => {
  const send = await topicOf('orders');
  await send('order-1', 'of one');
  await send('order-2', 'of two');
  await open('topics/orders/order-1');
  await texts('.timeline .value').toEqual(['of one']);
  await find('order-2');
  await follow('order-2');
  await texts('.timeline .value').toEqual(['of two']);
  await press('Send a message');
  await page.getByLabel('Value').fill('by hand');
  await confirm('Send');
  await texts('.timeline .value').toEqual(['of two', 'by hand']);
  const askToDelete = (last: number) =>
    expect
      .poll(async () => {
        await page.keyboard.press('Escape');
        await press("Delete this group's data");
        return page.getByRole('dialog').textContent();
      }, SOON)
      .toMatch(new RegExp(`^Delete group order-2 of orders.*messages up to #${last},`));
  await askToDelete(2);
  await shoot('02-delete-the-shown-group');
  await send('order-2', 'unseen');
  await page.getByLabel('Yes, delete it').check();
  await confirm('Delete the group');
  await shows('Nothing was changed.');
  await texts('.timeline .value').toEqual(['of two', 'by hand', 'unseen']);
  await askToDelete(3);
  await page.getByLabel('Yes, delete it').check();
  await confirm('Delete the group');
  await shows('Messages #1 to #3 are not stored any more.');
  await go('topics/orders');
  await texts('td summary').toEqual(['of one']);
});

test('shows the next token neither the dialog nor the address of the last one', async () => {
  const send = await topicOf('patients');
  await serveLedger('patients');
  await send('ann', 'a secret');
  await open('group/patients/ledger/ann', await tokenFor('doctor', 'admin:patients'));
  await texts('h2:text("Stored state") + pre').toEqual(['a secret']);
  await press('Correct its state');
  await nodes.admin.identities.delete('doctor');
  await shows('The token was revoked');
  await signIn(await tokenFor('porter', 'produce:patients'));
  await shows('To read its messages, you need the grant read:patients.');
  expect(await page.locator('dialog').count()).toBe(0);
  await forgets('a secret');
  await shoot('03-next-token');
  await press('Sign out');
  await page.getByLabel('Token').waitFor();
  expect(page.url()).toMatch(/#\/$/);
  expect(await page.evaluate('JSON.stringify([{ ...sessionStorage }, { ...localStorage }])')).toBe(
    '[{"token":""},{}]',
  );
  await page.goBack();
  await page.goForward();
  await shows('This cluster needs a token.');
});

test('closes a dialog when the browser goes back', async () => {
  await (await topicOf('visits'))('ann', 'first');
  await open('topics/visits');
  await follow('ann #1');
  await press("Delete this group's data");
  await page.getByRole('dialog').waitFor();
  await page.goBack();
  await texts('h1').toEqual(['Topic visits']);
  expect(await page.locator('dialog').count()).toBe(0);
  await page.goForward();
  await texts('.timeline .value').toEqual(['first']);
  expect(await page.locator('dialog').count()).toBe(0);
});

test('drops the reply and the open dialog of a group that somebody else deletes', async () => {
  await topicOf('accounts');
  await serveLedger('accounts');
  await open('topics/accounts/ann');
  const call = async (value: string): Promise<void> => {
    await press('Send a message');
    await page.getByLabel('Value').fill(value);
    await page.getByLabel('the reply of').selectOption('ledger');
    await confirm('Send');
    await texts('[aria-label=Reply] pre').toEqual([`got ${value}`]);
  };
  await call('a secret');
  await texts('h2:text("Stored state") + pre').toEqual(['a secret']);
  await press('Correct its state');
  await nodes.admin.groups.delete('accounts', 'ann');
  await texts('dialog').toEqual([]);
  await forgets('a secret');
  await shoot('04-deleted-elsewhere');

  await call('news');
  await follow('Cluster');
  await shows('Replicas behind');
  await page.goBack();
  await texts('.timeline .message .value').toEqual(['news']);
  await texts('[aria-label=Reply]').toEqual([]);
});

test("drops a deleted group from a topic's messages and from a list of states", async () => {
  const send = await topicOf('members');
  await serveLedger('members');
  for (const group of ['ann', 'bob', 'eve']) await send(group, `secret of ${group}`);
  await open('topics/members');
  await page.locator('summary', { hasText: 'secret of ann' }).click();
  await nodes.admin.groups.delete('members', 'ann');
  await forgets('secret of ann');
  await go('subscriptions/members/ledger');
  await press('List states');
  await shows('secret of bob');
  await nodes.admin.groups.delete('members', 'bob');
  await texts('td[data-name=State] > .long').toEqual(['secret of eve']);
});

test("shows a topic's new messages, and keeps the one that is being read", async () => {
  const send = await topicOf('ticker');
  await send('a', 'event 0');
  await open('topics/ticker');
  await page.locator('td summary').click();
  await shows('Download the value');
  await send('a', ...numbered(1, 30));
  await texts('td summary').toEqual(['event 0', ...numbered(6, 25)]);
  await texts('td pre').toEqual(['event 0']);
  await shoot('08-live-messages');
  await page.locator('td summary').first().click();
  await texts('td summary').toEqual(numbered(6, 25));
});

test('pages both ways through 5,000 messages of a topic without a subscription', async () => {
  await (await topicOf('log'))('device-7', ...numbered(1, 5_000));
  await open('topics/log/device-7', await tokenFor('reader', 'read:*'));
  const showsFrom = (first: number) => texts('.timeline .value').toEqual(numbered(first, 25));
  await showsFrom(4_976);
  await shows('which has no subscription');
  await shoot('11-no-subscription');
  for (const [button, first] of [
    ['Older', 4_951],
    ['Oldest', 1],
    ['Newer', 26],
    ['Newest', 4_976],
  ] as const) {
    await press(button);
    await showsFrom(first);
  }
});

test('shows how far each subscription is with a group, and acts in the chosen one', async () => {
  const send = await topicOf('shop');
  await serveLedger('shop');
  await nodes.admin.subscriptions.create({ topic: 'shop', name: 'mail' });
  const consumer = nodes.cluster.consumer({ topic: 'shop', subscription: 'mail' });
  onTestFinished(() => consumer.close());
  void consumer.run((message) => void (message.sequence === 2 && message.reject('no address')));
  await send('order-9', ...numbered(1, 40));
  await open('topics/shop/order-9');
  await texts('.tabs a').toEqual(['ledger all settled', 'mail parked']);
  await texts('h2:text("Stored state") + pre').toEqual(['event 40']);
  await follow('mail parked');
  await press('First unsettled');
  await texts('.timeline .parked .value').toEqual(['event 2']);
  await page.evaluate('scrollTo(0, 0)');
  await shoot('11-several-subscriptions');
  await press('Skip the');
  await confirm('Skip');
  await texts('.tabs a').toEqual(['ledger all settled', 'mail all settled']);
});

test('finds a group from the first screen by any part of its name', async () => {
  await (await topicOf('sales'))('order-4711', 'sold');
  await (await topicOf('returns'))('Order-47110', 'returned');
  for (const [at, text] of ['4711', 'order-4711 '].entries()) {
    await (at === 0 ? open('/') : go('/'));
    await shows('This covers');
    if (at === 0) await shoot('12-first-screen');
    await find(text);
    await texts('td a').toEqual(at === 0 ? ['Order-47110', 'order-4711'] : ['order-4711', 'Order-47110']);
  }
  await shoot('12-search');
  await page.getByRole('link', { name: 'order-4711', exact: true }).click();
  await texts('.timeline .value').toEqual(['sold']);
  await find('nobody');
  await shows('No group that you may see has "nobody" in its name.');
});

test('searches only what the token may see, and says what it has left out', async () => {
  for (const topic of ['mine', 'readable', 'foreign']) await (await topicOf(topic))('ticket-55', 'x');
  await open('find/55', await tokenFor('support', 'resolve:mine', 'read:readable'));
  await texts('td[data-name=Topic]').toEqual(['mine']);
  await shows('In readable, you find a group only by its whole name.');
  await find('ticket-55');
  await texts('td[data-name=Topic]').toEqual(['mine', 'readable']);
  await forgets('foreign');
  await go('find/ticket-55/foreign');
  await shows("The console can't load this");
  await texts('td').toEqual([]);
});

test('says when a search has not read all names, and goes on when asked', async () => {
  let calls = 0;
  await page.route('**/api/SearchGroups', (route) => {
    const silentTopics = ++calls === 25 ? ['sales'] : [];
    const json = { routes: [], nextCursor: calls < 30 ? `${calls}` : '', silentTopics, unlistedTopics: [] };
    return route.fulfill({ json });
  });
  await open('find/rare');
  await shows('The search has read only a part of the names.');
  expect(calls).toBe(20);
  await press('Search further');
  await texts('main .notice').toEqual([
    'Groups can be missing here, because a partition of sales does not answer.',
  ]);
  expect(calls).toBe(30);
  await forgets('No group');
});

test('shows a long value to its end, and downloads the exact bytes of any value', async () => {
  const text = Buffer.from(JSON.stringify({ text: 'größer '.repeat(90_000), last: 'the end' }));
  const binary = Buffer.from(Array.from({ length: 60_000 }, (_, at) => at % 256));
  await (await topicOf('files'))('../a', text, binary);
  const download = async (at: number) => {
    const button = page.getByRole('button', { name: 'Download the value' }).nth(at);
    const [file] = await Promise.all([page.waitForEvent('download'), button.click()]);
    return { name: file.suggestedFilename(), bytes: readFileSync(await file.path()) };
  };
  await open('topics/files');
  for (const screen of ['topics/files', 'topics/files/..%2Fa']) {
    await go(screen);
    await texts(screen === 'topics/files' ? 'td summary' : '.timeline summary').toHaveLength(2);
    await page.locator('summary').first().click();
    await press('Read to the end');
    await expect
      .poll(async () => (await page.locator('pre').textContent())?.slice(-19))
      .toBe('"last": "the end"\n}');
    expect((await download(0)).bytes.equals(text)).toBe(true);
  }
  await page.locator('pre').evaluate((one) => one.scrollTo(0, one.scrollHeight));
  await shoot('14-long-value');
  await page.locator('summary').last().click();
  const { name, bytes } = await download(1);
  expect([name, bytes.equals(binary)]).toEqual(['___a-2.bin', true]);
});

test('cancels the job that runs, with the right consume', async () => {
  const send = await topicOf('exports');
  await nodes.admin.subscriptions.create({ topic: 'exports', name: 'workers' });
  await send('ann', 'long', 'short');
  const consumer = nodes.cluster.consumer({ topic: 'exports', subscription: 'workers' });
  onTestFinished(() => consumer.close());
  const ends: string[] = [];
  void consumer.run(async ({ value, signal }) => {
    if (`${value}` === 'long') await new Promise((resolve) => signal.addEventListener('abort', resolve));
    ends.push(`${value} ${signal.reason?.code ?? 'done'}`);
  });
  await open('topics/exports/ann', await tokenFor('exporter', 'consume:exports'));
  await shows('leased');
  await press('Cancel messages');
  await shoot('cancel');
  await confirm('Cancel the messages');
  await shows('1 message cancelled.');
  await expect.poll(() => ends, SOON).toEqual(['long CANCELLED', 'short done']);
});
