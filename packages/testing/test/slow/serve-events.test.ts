/** `serveEvents` between a real HTTP server and a whole node. */
import { once } from 'node:events';
import { createServer, type RequestOptions, request } from 'node:http';
import { type ServeEventsOptions, serveEvents } from '@seriatim/client';
import { expect, it, onTestFinished, vi } from 'vitest';
import { TestBroker } from '../../src/index.ts';

/** The group `g` has the messages a and b. */
async function setUp() {
  const broker = await TestBroker.start();
  const { cluster } = broker;
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => {
    server.close().closeAllConnections();
    return broker.close();
  });
  await once(server, 'listening');
  await cluster.admin.topics.create({ name: 't', partitions: 1 });
  const send = async (...values: (string | Buffer)[]) => {
    for (const value of values) await cluster.producer().send('t', { group: 'g', value });
  };
  const connect = async (http: RequestOptions = {}) => {
    const client = request({ host: '127.0.0.1', port: server.address().port, ...http }).end();
    client.on('error', () => {});
    const [incoming, response] = await once(server, 'request');
    const serve = (options = {}) =>
      serveEvents(incoming, response, { cluster, topic: 't', group: 'g', ...options });
    return { client, response, serve };
  };
  const visit = async (options: Partial<ServeEventsOptions> = {}, http: RequestOptions = {}) => {
    const { client, response, serve } = await connect(http);
    const served = serve(options);
    const [answer] = await once(client, 'response');
    expect(answer.statusCode).toBe(200);
    let text = '';
    answer.setEncoding('utf8').on('data', (part: string) => {
      text += part;
    });
    const events = () => text.split('\n\n').slice(0, -1).map(parseEvent);
    const summary = async () => {
      await broker.advance(500);
      return events().map(({ type, data }) => data.value ?? data.reason ?? type);
    };
    const gets = (...expected: string[]) => expect.poll(summary, { interval: 5 }).toEqual(expected);
    return { client, response, served, answer, events, gets };
  };
  await send('a', 'b');
  return { broker, admin: cluster.admin, send, connect, visit };
}

function parseEvent(block: string) {
  const field = (name: string) => new RegExp(`^${name}: (.*)$`, 'm').exec(block)?.[1];
  return { type: field('event') ?? 'message', id: field('id'), data: JSON.parse(field('data')) };
}

const resuming = (id: string): RequestOptions => ({ headers: { 'last-event-id': id } });

it('sends values as data, whatever they contain, with headers that proxies pass on', async () => {
  const { send, visit } = await setUp();
  const page = await visit({ last: 1 });
  await page.gets('position', 'b');
  const text = `\r\n\nevent: reset\nid: 1\u2028\0${'€'.repeat(100_000)}`;
  await send(text, Buffer.from([255]));
  await page.gets('position', 'b', text, 'message');
  const number = expect.any(Number);
  expect(page.events()[3].data).toEqual({
    sequence: 4,
    routeEpoch: number,
    timestamp: number,
    valueBase64: '/w==',
  });
  expect(page.answer.headers).toMatchObject({
    'content-type': 'text/event-stream',
    'cache-control': 'no-store, no-transform',
    'x-accel-buffering': 'no',
  });
});

it('continues after the header, else after the query, else after the option', async () => {
  const { send, visit } = await setUp();
  const first = await visit({ last: 0 });
  await first.gets('position');
  await send('c', 'd');
  const options = { after: '3', last: 0 };
  const path = '//?lastEventId=1';
  await (await visit(options, { path, ...resuming(first.events()[0].id) })).gets('position', 'c', 'd');
  await (await visit(options, { path })).gets('position', 'b', 'c', 'd');
  await (await visit(options, { path: '/?lastEventId=' })).gets('position', 'd');
});

it('resets a visitor whose position is malformed or beyond the end', async () => {
  const { visit } = await setUp();
  for (const id of [
    'x',
    '-1',
    'p0:1',
    '1:2:3:4:5',
    '9'.repeat(16),
    '%0Aid:%201',
    '%',
    '9007199254740991:1',
  ]) {
    const page = await visit({}, { path: `/?lastEventId=${id}` });
    const shown = () => page.events().flatMap(({ data }) => data.reason ?? data.value ?? []);
    await expect.poll(shown, { message: id }).toEqual(['replaced', 'a', 'b']);
  }
});

it('resets once at the deletion of the group, and once at that of the topic', async () => {
  const { admin, send, visit } = await setUp();
  const page = await visit();
  await page.gets('position', 'a', 'b');
  await admin.groups.delete('t', 'g');
  await send('c');
  await page.gets('position', 'a', 'b', 'deleted', 'c');
  await (await visit({}, resuming(page.events()[3].id))).gets('position', 'c');
  await admin.topics.delete('t');
  await page.gets('position', 'a', 'b', 'deleted', 'c', 'replaced', 'error');
  await (await visit({}, resuming(page.events()[5].id))).gets('error');
});

it('reports once what retention has removed', async () => {
  const { admin, broker, send, visit } = await setUp();
  await admin.topics.alter('t', { retention: '1m' });
  await broker.advance('20m');
  await send('c');
  const page = await visit({}, resuming('1'));
  await page.gets('position', 'gap', 'c');
  expect(page.events()[1].data).toEqual({ removedMessages: 1 });
  await (await visit({}, resuming(page.events()[1].id))).gets('position', 'c');
});

it('lets `data` choose what a visitor sees, and skips a message for which it fails', async () => {
  const { send, visit } = await setUp();
  await send('c', 'd', 'e');
  const cause = new Error('card 4242');
  const data = async ({ sequence }) => {
    if (sequence === 3) throw cause;
    if (sequence === 4) return { value: new Map() };
    return sequence === 1 ? undefined : { value: 'mine' };
  };
  const onError = vi.fn().mockRejectedValue(new Error('the log is broken too'));
  const page = await visit({ data, onError });
  await page.gets('position', 'mine', 'skipped', 'skipped', 'mine');
  expect(page.events()[2].data).toEqual({ sequence: 3 });
  await (await visit({ data, onError }, resuming(page.events()[3].id))).gets('position', 'mine');
  expect(JSON.stringify(page.events())).not.toContain('card');
  expect(onError.mock.calls).toMatchObject([
    [{ cause, message: expect.stringContaining('message 3 of group "g" in topic "t"') }],
    [{ code: 'INVALID_MESSAGE', details: { topic: 't', group: 'g', sequence: 4 } }],
  ]);
  const ended = await visit({ after: '5', data: () => Number.NaN, onError: () => ended.response.end() });
  await send('f');
  await ended.served;
  await ended.gets('position');
});

it('resolves when the visitor leaves while `data` hangs', async () => {
  const { visit } = await setUp();
  const data = vi.fn(() => new Promise(() => {}));
  const page = await visit({ data });
  await expect.poll(() => data).toHaveBeenCalled();
  page.client.destroy();
  await page.served;
  expect(data).toHaveBeenCalledOnce();
});

it('shows nothing and does not reject if the choice of messages is wrong', async () => {
  const { visit } = await setUp();
  const groups = ['', undefined, null, ['g'], 'g'.repeat(5_000)].map((group) => ({ group }));
  for (const options of [...groups, { topic: 'none' }, { last: Number.NaN }, { after: {} }]) {
    const onError = vi.fn();
    const page = await visit({ ...options, onError });
    await page.gets('error');
    await page.served;
    expect(onError).toHaveBeenCalledOnce();
  }
});

it('ends without an error when the visitor leaves or has left, at a logout, and for HEAD', async () => {
  const { connect, visit } = await setUp();
  const onError = vi.fn();
  const [leaving, loggedOut] = [await visit({ onError }), await visit({ onError })];
  await loggedOut.gets('position', 'a', 'b');
  leaving.client.destroy();
  loggedOut.response.end();
  const head = await visit({ onError }, { method: 'HEAD' });
  const gone = await connect();
  gone.client.destroy();
  await once(gone.response, 'close');
  await Promise.all([leaving.served, loggedOut.served, head.served, gone.serve({ onError })]);
  expect(onError).not.toHaveBeenCalled();
});
