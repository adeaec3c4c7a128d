/** examples/checkout in a browser, with three nodes and the built package. */
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { openShop } from '../../../examples/checkout/shop.mjs';
import { openBrowser } from '../../support/browser.ts';
import { freePorts } from '../../support/free-ports.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { Program } from '../../support/program.ts';
import { repository } from '../../support/source-files.ts';

interface Answer {
  readonly status: number;
  readonly body: { readonly number?: number };
}

const NOTE = '<img src=x onerror="document.title=1"> größer';
/** Orders that are placed and paid before the kill, and again after it. */
const PURCHASES = 10;

let nodes: ProcessCluster;

beforeAll(async () => {
  nodes = await ProcessCluster.start();
});

afterAll(() => nodes?.destroy());

/** The shop's server as a process. */
class Shop {
  readonly url: string;
  readonly port: number;
  readonly #program: Program;

  private constructor(port: number, paymentSeconds: number) {
    this.port = port;
    this.url = `http://127.0.0.1:${port}`;
    this.#program = Program.node('examples/checkout/server.mjs', {
      PORT: `${port}`,
      SERIATIM_ENDPOINTS: nodes.endpoints.join(','),
      PAYMENT_SECONDS: `${paymentSeconds}`,
    });
  }

  static async start(options: { port?: number; paymentSeconds?: number } = {}): Promise<Shop> {
    const shop = new Shop(options.port ?? (await freePorts(1))[0] ?? 0, options.paymentSeconds ?? 3_600);
    onTestFinished(() => shop.kill());
    await shop.#program.printed('The shop is at');
    return shop;
  }

  async post(path: string, key: string, body: object | string): Promise<Answer> {
    const response = await fetch(`${this.url}/customers/${path}`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', 'Idempotency-Key': key },
      body: typeof body === 'string' ? body : JSON.stringify(body),
    });
    return { status: response.status, body: await response.json() };
  }

  /** Sends a request twice at the same moment. Both must succeed, with the same answer. */
  async postTwice(path: string, key: string, body: object): Promise<number> {
    const [first, second] = await Promise.all([this.post(path, key, body), this.post(path, key, body)]);
    expect(first, this.#program.stderr).toMatchObject({ status: 200 });
    expect(second, this.#program.stderr).toEqual(first);
    return first.body.number ?? 0;
  }

  async kill(): Promise<void> {
    await this.#program.end('SIGKILL');
  }
}

/** Each order with its statuses, oldest first. The page adds one status for each event. */
const shown = (page: Page): Promise<string[]> =>
  page
    .locator('main article')
    .evaluateAll((cards) =>
      cards
        .map((card) => [card.id, ...[...card.querySelectorAll('li')].map((li) => li.textContent)].join(' '))
        .reverse(),
    );

async function storedMethods(group: string): Promise<string[]> {
  const methods: string[] = [];
  for await (const { value } of nodes.cluster.reader().read({ topic: 'shop', group, untilEnd: true })) {
    const { call, send } = JSON.parse(`${value}`);
    methods.push(call ?? send);
  }
  return methods;
}

test('the shop does not blame a stored request for a wrong or missing reply', async () => {
  // A faulty worker handles both orders first. The shop's requests are then repeats.
  const { customers, worker } = await openShop(nodes.cluster, 3_600);
  await worker.close();
  const faulty = nodes.cluster.consumer({ topic: 'shop', subscription: 'entity', steps: true });
  const running = faulty.run(({ value }, step) => {
    if (value.includes('mug')) step.reply('{"output":"does not fit"}');
  });
  const order = (item: 'mug' | 'coffee') => customers.of('joe').place({ item }, { id: item });
  await expect(order('mug')).rejects.toMatchObject({ code: 'INVALID_MESSAGE' });
  await expect(order('coffee')).rejects.toMatchObject({ code: 'NO_REPLY' });
  await faulty.close();
  await running;

  const shop = await Shop.start();
  for (const item of ['mug', 'coffee'])
    expect(await shop.post('joe/place', item, { item })).toMatchObject({
      status: 424,
      body: { error: { retry: false, stepOutcome: 'committed' } },
    });
  expect(await storedMethods('joe')).toEqual(['place', 'place']);
});

test('the shop refuses bad requests, stores none of them, and serves the next good one', async () => {
  const shop = await Shop.start();
  const mug = { item: 'mug' };
  expect(await shop.post('eve/place', 'first', mug)).toMatchObject({ status: 200 });
  const refused: [number, ...Parameters<Shop['post']>][] = [
    [400, 'eve/place', 'k'.repeat(2_000), mug],
    [400, 'eve/place', 'a', '{'],
    [400, 'eve/place', 'b', 'null'],
    [400, 'eve/place', 'c', { item: 'yacht' }],
    [400, 'eve/place', 'd', { item: 'mug', note: 'x'.repeat(201) }],
    [400, 'eve/pay', 'e', { type: 'expire', number: '1' }],
    [413, 'eve/place', 'f', { item: 'mug', note: 'x'.repeat(5_000) }],
    [409, 'eve/place', 'first', { item: 'grinder' }],
    [404, '/place', 'g', mug],
    [404, 'eve/refunds', 'h', mug],
    [404, 'eve/expire', 'i', { ...mug, number: 1, cents: 1 }],
    [403, 'e.ve/place', 'j', mug],
  ];
  for (const [at, [status, ...request]] of refused.entries()) {
    const answers = [await shop.post(...request), await shop.post('eve/place', `good-${at}`, mug)];
    expect(answers, `request ${at}`).toMatchObject([
      { status, body: { error: { message: expect.any(String), retry: false } } },
      { status: 200 },
    ]);
  }
  const requests = (await storedMethods('eve')).filter((method) => method !== 'update');
  expect(requests).toEqual(Array(1 + refused.length).fill('place'));

  // The group has not reached this route epoch.
  const headers = { 'Last-Event-ID': '999999:1' };
  const ahead = await fetch(`${shop.url}/customers/eve/events`, { headers });
  let events = '';
  for await (const part of ahead.body) {
    events += Buffer.from(part);
    if (events.includes('"placed"')) break;
  }
  expect(events).toMatch(/event: reset\n.*"placed"/s);
});

test('the shop takes chunked orders while bad ones of the same customer fail', async () => {
  const shop = await Shop.start();
  const items = Array.from({ length: 16 }, (_, at) => (at % 4 === 0 ? 'yacht' : 'mug'));
  const answers = await Promise.all(
    items.map((item, at) =>
      fetch(`${shop.url}/customers/kim/place`, {
        method: 'POST',
        headers: { 'Content-Type': 'application/json', 'Idempotency-Key': `${at}` },
        // Some clients begin with a byte order mark.
        body: new Blob([at === 1 ? '\uFEFF' : '', JSON.stringify({ item })]).stream(),
        duplex: 'half',
      }),
    ),
  );
  expect(answers.map(({ status }) => status)).toEqual(items.map((item) => (item === 'mug' ? 200 : 400)));
  expect(await answers[0].json()).toMatchObject({ error: { code: 'INVALID_INPUT' } });
  expect(answers[0].headers.get('keep-alive')).toBe('timeout=75');
});

/** Each page with two answers that leave a payment open, a final one, and a success. */
const PAGES = [
  {
    folder: 'examples/checkout',
    customer: 'max',
    answers: [
      { status: 502, body: 'Bad Gateway' },
      { status: 504, json: { error: { message: 'not yet', retry: true } } },
      { status: 424, json: { error: { message: 'never', retry: false } } },
      { status: 200, json: { number: 1, status: 'paid' } },
    ],
  },
  {
    folder: 'clients/go/examples/checkout',
    customer: 'mia',
    answers: [
      { status: 502, body: 'Bad Gateway' },
      { status: 202, json: { why: 'not yet' } },
      { status: 424, json: { why: 'never' } },
      { status: 200, json: { ok: true, number: 1, status: 'paid' } },
    ],
  },
];

test.each(PAGES)('the button Pay of $folder keeps its key until an answer is final', async (one) => {
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  const shop = await Shop.start();
  await shop.post(`${one.customer}/place`, 'first', { item: 'mug' });
  const page = await browser.newPage();
  await page.route(/customer=/, (route) =>
    route.fulfill({ path: join(repository, one.folder, 'page.html') }),
  );
  await page.goto(`${shop.url}/?customer=${one.customer}`);
  const keys: (string | undefined)[] = [];
  await page.route('**/{pay,payments}', (route) => {
    keys.push(route.request().headers()['idempotency-key']);
    return route.fulfill(one.answers[keys.length - 1]);
  });
  for (const answer of ['does not answer', 'not yet', 'never', 'Order 1 is paid.']) {
    await page.getByRole('button', { name: 'Pay', exact: true }).click();
    await expect.poll(() => page.locator('#answer').textContent()).toContain(answer);
  }
  expect(keys.map((key) => key === keys[0])).toEqual([true, true, true, false]);
});

test("the page shows each event once, although the partition's leader and the shop are killed", async () => {
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  const shop = await Shop.start();
  const page = await browser.newPage({ viewport: { width: 800, height: 700 } });
  const pageErrors: Error[] = [];
  page.on('pageerror', (error) => pageErrors.push(error));
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const text = (selector: string) => expect.poll(() => page.locator(selector).textContent());
  const expected: string[] = [];
  const showsExpected = () => expect.poll(() => shown(page)).toEqual(expected);
  await page.goto(shop.url);
  await text('#connection').toBe('live');

  // The first order takes effect, but the browser loses the answer.
  const loseAnswer = { times: 1 };
  await page.route('**/place', (route) => route.fetch().then(() => route.abort()), loseAnswer);
  await page.getByLabel('Item').selectOption('grinder');
  await page.getByLabel('Gift note').fill(NOTE);
  await button('Order').click();
  await text('#answer').toContain('press the button again');
  await text('#order-1 p').toBe(NOTE);
  const payment = page.waitForRequest('**/pay');
  await button('Pay').click();
  await text('#answer').toBe('Order 1 is paid.');
  const paymentKey = (await payment).headers()['idempotency-key'] ?? '';
  expected.push('order-1 placed paid');
  await showsExpected();

  // The leader dies while requests are on their way. The test itself never retries.
  const { partition } = await nodes.admin.routes.get('shop', 'ann');
  const leader = await nodes.leaderOf('shop', partition);
  for (let turn = 0; turn < 2 * PURCHASES; turn++) {
    const number = await shop.postTwice('ann/place', `order-${turn}`, { item: 'coffee' });
    const paying = shop.postTwice('ann/pay', `payment-${turn}`, { number });
    await Promise.all([paying, turn === PURCHASES && nodes.kill(leader)]);
    expected.push(`order-${number} placed paid`);
  }
  await showsExpected();
  expect((await nodes.leaderOf('shop', partition)).id).not.toBe(leader.id);

  // The new leader knows the keys and the replies from before the kill.
  await button('Order').click();
  await text('#answer').toBe('Order 1 is placed.');
  expect(await shop.postTwice('ann/pay', paymentKey, { number: 1 })).toBe(1);

  // While the page's server is dead, another one takes an order, which then expires.
  await shop.kill();
  await text('#connection').toBe('connecting');
  const other = await Shop.start({ paymentSeconds: 1 });
  expect(await other.postTwice('ann/pay', paymentKey, { number: 1 })).toBe(1);
  const unpaid = await other.postTwice('ann/place', 'unpaid', { item: 'mug' });
  await expect.poll(async () => (await storedMethods('ann')).includes('expire')).toBe(true);
  expect(await other.post('ann/pay', 'late', { number: unpaid })).toMatchObject({ status: 422 });
  await other.kill();
  await showsExpected();

  await Shop.start({ port: shop.port });
  expected.push(`order-${unpaid} placed expired`);
  await showsExpected();
  // This order's event comes last, so no repeated event can still be on its way.
  await button('Order').click();
  await text('#answer').toMatch(/^Order \d\d+ is placed/);
  expected.push(`order-${(await page.locator('#answer').textContent())?.match(/\d+/)} placed`);
  await showsExpected();
  await text('#spent').toBe(`€${49 + 2 * PURCHASES * 9}.00`);
  // The first payment, those of the loop, and the late one.
  expect((await storedMethods('ann')).filter((method) => method === 'pay')).toHaveLength(2 * PURCHASES + 2);
  expect(await page.locator('img').count()).toBe(0);
  if (process.env['CHECKOUT_SCREENSHOT']) await page.screenshot({ path: process.env['CHECKOUT_SCREENSHOT'] });

  await Promise.all([page.waitForEvent('load'), button('Delete my data').click()]);
  await text('#connection').toBe('live');
  expect(await storedMethods('ann')).toEqual([]);
  expect(await nodes.admin.subscriptions.state('shop', 'entity', 'ann')).toBeUndefined();
  await button('Order').click();
  await expect.poll(() => shown(page)).toEqual([expect.stringMatching(/^order-\d+ placed$/)]);
  await text('#spent').toBe('€0.00');
  expect(pageErrors).toEqual([]);
  expect(nodes.unexpectedEnds).toEqual([]);
});
