/** examples/checkout in a browser, with three nodes and the built package. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { openShop } from '../../../examples/checkout/shop.mjs';
import { openBrowser } from '../../support/browser.ts';
import { freePorts } from '../../support/free-ports.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { Program } from '../../support/program.ts';

interface Answer {
  readonly status: number;
  readonly body: { readonly number?: number; readonly why?: string };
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

  async post(path: string, key: string | null, body: object | string): Promise<Answer> {
    const response = await fetch(`${this.url}/customers/${path}`, {
      method: 'POST',
      headers: key === null ? {} : { 'Idempotency-Key': key },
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

async function storedTypes(group: string): Promise<string[]> {
  const types: string[] = [];
  for await (const { value } of nodes.cluster.reader().read({ topic: 'customers', group, untilEnd: true }))
    types.push(JSON.parse(`${value}`).type);
  return types;
}

test('the shop does not blame a stored request for a wrong or missing reply', async () => {
  // A faulty worker handles both orders first. The shop's requests are then repeats.
  const { customers } = await openShop(nodes.cluster, 3_600);
  const worker = customers.consumer({ subscription: 'checkout', steps: true });
  const running = worker.run(({ value }, step) => {
    if (value.item === 'mug') step.reply('does not fit');
  });
  const order = (item: string) =>
    customers.call('checkout', { group: 'joe', value: { type: 'place', item, note: '' } }, { id: item });
  expect(await order('mug')).toBe('does not fit');
  await expect(order('coffee')).rejects.toMatchObject({ code: 'NO_REPLY' });
  await worker.close();
  await running;

  const shop = await Shop.start();
  expect(await shop.post('joe/orders', 'mug', { item: 'mug' })).toMatchObject({ status: 500 });
  expect(await shop.post('joe/orders', 'coffee', { item: 'coffee' })).toMatchObject({
    status: 424,
    body: { why: expect.stringContaining('We have handled') },
  });
  expect(await storedTypes('joe')).toEqual(['place', 'place']);
});

test('the shop refuses bad requests, stores none of them, and serves the next good one', async () => {
  const shop = await Shop.start();
  const mug = { item: 'mug' };
  expect(await shop.post('eve/orders', 'first', mug)).toMatchObject({ status: 200 });
  const refused: [number, ...Parameters<Shop['post']>][] = [
    [400, 'eve/orders', null, mug],
    [400, 'eve/orders', 'k'.repeat(2_000), mug],
    [400, 'eve/orders', 'a', '{'],
    [400, 'eve/orders', 'b', 'null'],
    [400, 'eve/orders', 'c', { item: 'yacht' }],
    [400, 'eve/orders', 'd', { item: 'mug', note: 'x'.repeat(201) }],
    [400, 'eve/payments', 'e', { type: 'expire', number: '1' }],
    [413, 'eve/orders', 'f', { item: 'mug', note: 'x'.repeat(5_000) }],
    [422, 'eve/orders', 'first', { item: 'grinder' }],
    [404, '/orders', 'g', mug],
    [404, 'eve/refunds', 'h', mug],
  ];
  for (const [at, [status, ...request]] of refused.entries()) {
    const answers = [await shop.post(...request), await shop.post('eve/orders', `good-${at}`, mug)];
    expect(answers, `request ${at}`).toMatchObject([
      { status, body: { why: expect.any(String) } },
      { status: 200 },
    ]);
  }
  const requests = (await storedTypes('eve')).filter((type) => type !== 'update');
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
      fetch(`${shop.url}/customers/kim/orders`, {
        method: 'POST',
        headers: { 'Idempotency-Key': `${at}` },
        // Some clients begin with a byte order mark.
        body: new Blob([at === 1 ? '\uFEFF' : '', JSON.stringify({ item })]).stream(),
        duplex: 'half',
      }),
    ),
  );
  expect(answers.map(({ status }) => status)).toEqual(items.map((item) => (item === 'mug' ? 200 : 400)));
  expect(await answers[0].json()).toEqual({ why: 'The request is not valid.' });
  expect(answers[0].headers.get('keep-alive')).toBe('timeout=75');
});

test('the button Pay keeps its key until an answer is final, and then takes a new one', async () => {
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  const shop = await Shop.start();
  await shop.post('max/orders', 'first', { item: 'mug' });
  const page = await browser.newPage();
  await page.goto(`${shop.url}/?customer=max`);
  const keys: (string | undefined)[] = [];
  await page.route('**/payments', (route) => {
    const status = [202, 424][keys.length];
    keys.push(route.request().headers()['idempotency-key']);
    return status === undefined ? route.continue() : route.fulfill({ status, json: { why: `${status}` } });
  });
  for (const answer of ['202', '424', 'Order 1 is paid.']) {
    await page.getByRole('button', { name: 'Pay', exact: true }).click();
    await expect.poll(() => page.locator('#answer').textContent()).toContain(answer);
  }
  expect(keys.map((key) => key === keys[0])).toEqual([true, true, false]);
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
  await page.route('**/orders', (route) => route.fetch().then(() => route.abort()), loseAnswer);
  await page.getByLabel('Item').selectOption('grinder');
  await page.getByLabel('Gift note').fill(NOTE);
  await button('Order').click();
  await text('#answer').toContain('press the button again');
  await text('#order-1 p').toBe(NOTE);
  const payment = page.waitForRequest('**/payments');
  await button('Pay').click();
  await text('#answer').toBe('Order 1 is paid.');
  const paymentKey = (await payment).headers()['idempotency-key'] ?? '';
  expected.push('order-1 placed paid');
  await showsExpected();

  // The leader dies while requests are on their way. The test itself never retries.
  const { partition } = await nodes.admin.routes.get('customers', 'ann');
  const leader = await nodes.leaderOf('customers', partition);
  for (let turn = 0; turn < 2 * PURCHASES; turn++) {
    const number = await shop.postTwice('ann/orders', `order-${turn}`, { item: 'coffee' });
    const paying = shop.postTwice('ann/payments', `payment-${turn}`, { number });
    await Promise.all([paying, turn === PURCHASES && nodes.kill(leader)]);
    expected.push(`order-${number} placed paid`);
  }
  await showsExpected();
  expect((await nodes.leaderOf('customers', partition)).id).not.toBe(leader.id);

  // The new leader knows the keys and the replies from before the kill.
  await button('Order').click();
  await text('#answer').toBe('Order 1 is placed.');
  expect(await shop.postTwice('ann/payments', paymentKey, { number: 1 })).toBe(1);

  // While the page's server is dead, another one takes an order, which then expires.
  await shop.kill();
  await text('#connection').toBe('connecting');
  const other = await Shop.start({ paymentSeconds: 1 });
  expect(await other.postTwice('ann/payments', paymentKey, { number: 1 })).toBe(1);
  const unpaid = await other.postTwice('ann/orders', 'unpaid', { item: 'mug' });
  await expect.poll(async () => (await storedTypes('ann')).includes('expire')).toBe(true);
  expect(await other.post('ann/payments', 'late', { number: unpaid })).toMatchObject({ status: 409 });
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
  expect((await storedTypes('ann')).filter((type) => type === 'pay')).toHaveLength(2 * PURCHASES + 2);
  expect(await page.locator('img').count()).toBe(0);
  if (process.env['CHECKOUT_SCREENSHOT']) await page.screenshot({ path: process.env['CHECKOUT_SCREENSHOT'] });

  await Promise.all([page.waitForEvent('load'), button('Delete my data').click()]);
  await text('#connection').toBe('live');
  expect(await storedTypes('ann')).toEqual([]);
  expect(await nodes.admin.subscriptions.state('customers', 'checkout', 'ann')).toBeUndefined();
  await button('Order').click();
  await expect.poll(() => shown(page)).toEqual([expect.stringMatching(/^order-\d+ placed$/)]);
  await text('#spent').toBe('€0.00');
  expect(pageErrors).toEqual([]);
  expect(nodes.unexpectedEnds).toEqual([]);
});
