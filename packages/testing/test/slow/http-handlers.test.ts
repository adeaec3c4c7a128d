/** The HTTP handlers of an entity, between a visitor and a whole node. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer, json } from 'node:stream/consumers';
import {
  fetchHandler,
  type HttpHandlerOptions,
  nodeHandler,
  Refusal,
  RejectMessage,
  SeriatimError,
} from '@seriatim/client';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import { TestBroker } from '../../src/index.ts';

type Kind = 'node' | 'fetch';
type Options = Partial<HttpHandlerOptions<unknown>>;
type Middleware = (incoming: IncomingMessage) => unknown;

const JSON_TYPE = { 'content-type': 'application/json' };
const keyed = (key: string) => ({ headers: { ...JSON_TYPE, 'idempotency-key': key } });
const failure = (status: number, code: string, facts = {}) => [
  status,
  {
    error: {
      code,
      message: expect.not.stringContaining('secret'),
      outcome: 'not-applied',
      retry: false,
      ...facts,
    },
  },
];
const chunked = (...parts: string[]) => ReadableStream.from(parts.map((part) => Buffer.from(part)));

async function serve(
  kind: Kind,
  entity: Parameters<typeof nodeHandler>[0],
  given: Options = {},
  before?: Middleware,
) {
  const onError = vi.fn();
  const options = { authorize: () => true, onError, ...given };
  const handler = nodeHandler(entity, options);
  const handled: Promise<void>[] = [];
  const server = createServer((incoming, response) => {
    handled.push(Promise.resolve(before?.(incoming)).then(() => handler(incoming, response)));
  }).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const answer = kind === 'node' ? fetch : fetchHandler(entity, options);
  const send = (path: string, body: RequestInit['body'] = null, init: RequestInit = {}) =>
    answer(new Request(origin + path, { method: 'POST', headers: JSON_TYPE, body, duplex: 'half', ...init }));
  const post = async (...parts: Parameters<typeof send>) => {
    const response = await send(...parts);
    return [response.status, await response.json()];
  };
  return { server, origin, handled, onError, send, post };
}

async function setUp(kind: Kind, options?: Options, before?: Middleware) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  await broker.cluster.admin.topics.create({ name: 'sums', partitions: 1 });
  const sums = broker.cluster.entity('sums', {
    state: z.int().default(0),
    methods: {
      add: { input: z.int(), output: z.int() },
      note: { input: z.unknown() },
      big: { output: z.int().transform((one) => new Set([one])) },
      park: {},
      hidden: { internal: true },
    },
  });
  const start = () =>
    sums.serve({
      add(self, amount) {
        if (amount < 0) throw new Refusal('too little', { code: 'NEGATIVE' });
        self.state += amount;
        return self.state;
      },
      note() {},
      big: () => 1,
      park() {
        throw new RejectMessage('secret');
      },
      hidden() {},
    });
  const worker = await start();
  worker.events.on('parked', () => {});
  return {
    broker,
    sums,
    worker,
    start,
    stored: () => broker.messages('sums'),
    ...(await serve(kind, sums, options, before)),
  };
}

/** An entity whose one method is `add`. */
const fake = (add: (input: unknown, options: { id?: string; signal: AbortSignal }) => unknown) => ({
  name: 'fake',
  of: () => ({ add }),
});

describe.each(['node', 'fetch'] as const)('%sHandler', (kind) => {
  it('answers with the output or the refusal, and books a repeat once', async () => {
    const { post, sums, onError } = await setUp(kind);
    for (const key of ['a', 'a', '"a"'])
      expect(await post('/ann/add?x=/', '5', keyed(key))).toEqual([200, 5]);
    expect(await sums.of('ann').add(5, { id: 'a' })).toBe(5);
    expect(await post('/ann/add', '6', keyed('a'))).toEqual(failure(409, 'ID_REUSED'));
    expect(await post('/ann/add', '-1')).toEqual(failure(422, 'NEGATIVE', { message: 'too little' }));
    expect(await post('/ann/add', chunked('\ufeff1', '0'))).toEqual([200, 15]);
    expect(await post('/ann/note')).toEqual([200, null]);
    expect(onError).not.toHaveBeenCalled();
  });

  it('runs no method for a repeat after the deletion of the entity', async () => {
    const { broker, post, stored, sums } = await setUp(kind);
    expect(await post('/ann/add', '5', keyed('a'))).toEqual([200, 5]);
    await broker.cluster.admin.groups.delete('sums', 'ann');
    expect(await post('/ann/add', '5', keyed('a'))).toMatchObject([
      424,
      { error: { code: 'NO_REPLY', retry: false } },
    ]);
    await expect(sums.of('ann').add(5, { id: 'a' })).rejects.toMatchObject({ code: 'NO_REPLY' });
    expect(await stored()).toEqual([]);
    expect(await post('/ann/add', '1', keyed('b'))).toEqual([200, 1]);
  });

  it('decodes a key once, and authorises the key that it calls', async () => {
    const authorize = vi.fn(() => true);
    const { post, sums } = await setUp(kind, { prefix: '/api/sums', authorize });
    for (const key of ['a/b', '%2F', 'ö +?#', '__proto__']) {
      expect(await post(`/api/sums/${encodeURIComponent(key)}/add`, '1')).toEqual([200, 1]);
      expect(authorize).toHaveBeenLastCalledWith(expect.anything(), { key, method: 'add' });
      expect(await sums.state(key)).toBe(1);
    }
    for (const path of [
      '/api/sums/a/b/add',
      '/api/sums/a/add/b',
      '/api/sumsxa/add',
      '/api/sums//add',
      '/a/add',
    ])
      expect(await post(path, '1')).toEqual(failure(404, 'UNKNOWN_METHOD'));
  });

  it('stores nothing of a bad request', async () => {
    const { post, send, stored } = await setUp(kind);
    const unknown = await post('/ann/unknown');
    expect(unknown).toEqual(failure(404, 'UNKNOWN_METHOD'));
    for (const name of ['hidden', 'constructor', '__proto__', 'toString'])
      expect(await post(`/ann/${name}`)).toEqual(unknown);
    for (const method of ['GET', 'OPTIONS']) {
      const { status, headers } = await send('/ann/note', null, { method });
      expect([status, headers.get('allow')]).toEqual([405, 'POST']);
    }
    for (const body of ['"1"', '{', ''])
      expect(await post('/ann/add', body)).toEqual(failure(400, 'INVALID_INPUT'));
    for (const body of ['1e999', Buffer.from([34, 255, 34]), '['.repeat(30_000) + ']'.repeat(30_000)])
      expect(await post('/ann/note', body)).toEqual(failure(400, 'INVALID_INPUT'));
    for (const key of ['', '""', '"a', 'a, b', 'ö', 'a'.repeat(257)])
      expect(await post('/ann/add', '1', keyed(key))).toEqual(failure(400, 'INVALID_REQUEST'));
    expect(await post('/%ff/add', '1')).toEqual(failure(400, 'INVALID_REQUEST'));
    expect(await post(`/${'a'.repeat(257)}/add`, '1')).toEqual(failure(400, 'INVALID_GROUP'));
    expect(await stored()).toEqual([]);
  });

  it('offers nothing that the methods of a wrapped entity inherit', async () => {
    const { post } = await serve(kind, fake(vi.fn()));
    for (const name of ['constructor', 'valueOf', '__lookupGetter__'])
      expect(await post(`/ann/${name}`, '1')).toEqual(failure(404, 'UNKNOWN_METHOD'));
  });

  it("gives the exception of an input's schema only to onError", async () => {
    const { broker } = await setUp(kind);
    const input = z.int().transform(() => JSON.parse('secret'));
    const sums = broker.cluster.entity('sums', { state: z.int(), methods: { add: { input } } });
    const { post, onError } = await serve(kind, sums);
    expect(await post('/ann/add', '1')).toEqual(failure(400, 'INVALID_INPUT'));
    expect(onError.mock.calls).toMatchObject([[{ message: expect.stringContaining('secret') }]]);
  });

  it('refuses each content type that a page of another site can send', async () => {
    const { post } = await serve(
      kind,
      fake(() => 1),
    );
    const typed = (type: string) => post('/ann/add', null, { headers: type ? { 'content-type': type } : {} });
    for (const type of [
      '',
      'text/plain;application/json',
      'application/json;,text/plain',
      'multipart/form-data',
      'application/x-www-form-urlencoded',
    ])
      expect(await typed(type)).toEqual(failure(415, 'INVALID_REQUEST'));
    expect(await typed('Application/JSON; charset=utf-8')).toEqual([200, 1]);
  });

  it('limits a body, also a chunked one that never ends', async () => {
    const { post } = await serve(
      kind,
      fake((input) => input),
    );
    const largest = '1'.padEnd(65_536);
    const endless = new ReadableStream({ start: (stream) => stream.enqueue(Buffer.alloc(65_537)) });
    for (const body of [`${largest} `, chunked(largest, ' '), chunked(largest.repeat(64)), endless])
      expect(await post('/ann/add', body)).toEqual(failure(413, 'MESSAGE_TOO_LARGE'));
    expect(await post('/ann/add', largest)).toEqual([200, 1]);
  });

  it('denies unless authorize clearly allows', async () => {
    const [authorize, add] = [vi.fn(), vi.fn()];
    const { post, onError } = await serve(kind, fake(add), { authorize });
    const unclear = ['no', 1, {}, { user: '' }, { user: 7 }, { user: 'ann', allowed: false }, new Response()];
    for (const result of [false, undefined, null, ...unclear]) {
      authorize.mockResolvedValue(result);
      expect(await post('/ann/add')).toEqual(failure(403, 'PERMISSION_DENIED'));
    }
    expect(onError).toHaveBeenCalledTimes(unclear.length);
    authorize.mockRejectedValue(new Refusal('secret'));
    expect(await post('/ann/add')).toEqual(failure(500, 'INTERNAL', { retry: true }));
    expect(add).not.toHaveBeenCalled();
    expect(() => ({ node: nodeHandler, fetch: fetchHandler })[kind](fake(add), {} as never)).toThrow(
      'authorize',
    );
  });

  it('keeps the idempotency keys of users apart', async () => {
    const authorize = vi.fn();
    const { post } = await setUp(kind, { authorize });
    const visits = [
      [{ user: 'a' }, 'bc'],
      [{ user: 'ab' }, 'c'],
      [{ user: 'b' }, 'bc'],
      [true, 'bc'],
    ] as const;
    for (const [index, [permission, key]] of [...visits.entries(), ...visits.entries()]) {
      authorize.mockReturnValue(permission);
      expect(await post('/shared/add', '1', keyed(key))).toEqual([200, index + 1]);
    }
  });

  it('gives a user the same id in every release, and no header can spell it', async () => {
    const { post } = await serve(
      kind,
      fake((_input, { id }) => id),
      { authorize: () => ({ user: 'ann' }) },
    );
    const id = '§NaP3BHyIOE-pn75tfra47w3U4cyCQ5pniwTUCyab5MI';
    expect(await post('/ann/add', null, keyed('a'))).toEqual([200, id]);
    expect(await post('/ann/add', null, keyed(id))).toEqual(failure(400, 'INVALID_REQUEST'));
  });

  it('never shows a stored request without a reply as a success', async () => {
    const { broker, post, worker, start } = await setUp(kind, { timeout: '2s' });
    const waiting = { outcome: 'stored', retry: true };
    expect(await post('/bob/big')).toEqual(
      failure(424, 'INVALID_MESSAGE', { outcome: 'stored', stepOutcome: 'committed' }),
    );
    expect(await post('/bob/park', null, keyed('a'))).toEqual(failure(423, 'GROUP_BLOCKED', waiting));
    await broker.cluster.admin.groups.resolve('sums', 'entity', 'bob', { type: 'discard' });
    expect(await post('/bob/park', null, keyed('a'))).toEqual(
      failure(424, 'NO_REPLY', { outcome: 'stored', stepOutcome: 'not-committed' }),
    );
    await worker.close();
    expect(await post('/cy/add', '1', keyed('a'))).toEqual(failure(504, 'DEADLINE', waiting));
    await broker.cluster.admin.subscriptions.cancel('sums', 'entity', 'cy');
    expect(await post('/cy/add', '1', keyed('a'))).toEqual(
      failure(424, 'CANCELLED', { outcome: 'stored', stepOutcome: 'not-committed' }),
    );
    expect(await post('/ann/add', '1', keyed('a'))).toEqual(failure(504, 'DEADLINE', waiting));
    expect(await post('/ann/add', '1')).toEqual(failure(504, 'DEADLINE', { outcome: 'stored' }));
    await start();
    expect(await post('/ann/add', '1', keyed('a'))).toEqual([200, 1]);
  });

  it('gives the texts of other errors only to onError', async () => {
    const add = vi.fn();
    const { post, send, onError } = await serve(kind, fake(add));
    for (const [code, status] of [
      ['NO_LEADER', 503],
      ['UNKNOWN_TOPIC', 503],
      ['CLOSED', 503],
      ['DEADLINE', 504],
      ['PERMISSION_DENIED', 500],
      ['TOO_MANY_IDS', 429],
      ['BUFFER_FULL', 429],
    ] as const) {
      const error = new SeriatimError(code, 'secret', {
        outcome: 'unknown',
        details: { retryAfterMs: 2_500 },
      });
      const shown = status === 500 ? 'INTERNAL' : code;
      add.mockRejectedValue(error);
      expect(await post('/ann/add')).toEqual(failure(status, shown, { outcome: 'unknown' }));
      expect(await post('/ann/add', null, keyed('a'))).toEqual(
        failure(status, shown, { outcome: 'unknown', retry: true }),
      );
      expect(onError).toHaveBeenLastCalledWith(error);
    }
    expect((await send('/ann/add')).headers.get('retry-after')).toBe('3');
    add.mockRejectedValue(new Refusal('secret', { code: 'INVALID_RESULT' }));
    expect(await post('/ann/add')).toEqual(failure(422, 'INVALID_RESULT'));
    add.mockRejectedValue(new Refusal('it has failed', { code: 'FAILED' }));
    expect(await post('/ann/add')).toEqual(failure(500, 'FAILED'));
  });

  it('stops waiting when the visitor hangs up', async () => {
    const visitor = new AbortController();
    const add = vi.fn(async (_input: unknown, { signal }: { signal: AbortSignal }) => {
      const aborted = once(signal, 'abort');
      visitor.abort();
      await aborted;
      throw new SeriatimError('CANCELLED', 'cancelled');
    });
    const { send, handled, onError } = await serve(kind, fake(add));
    await send('/ann/add', '1', { signal: visitor.signal }).catch(() => {});
    await Promise.all(handled);
    expect(add.mock.settledResults).toMatchObject([{ type: 'rejected' }]);
    expect(onError).not.toHaveBeenCalled();
  });

  it('does not take a body that authorize has read for an empty one', async () => {
    const authorize = async (incoming: unknown) =>
      (await (incoming instanceof Request ? incoming.json() : json(incoming as IncomingMessage))) === 1;
    const { post } = await serve(
      kind,
      fake(() => 1),
      { authorize },
    );
    expect(await post('/ann/add', '1')).toEqual(failure(500, 'INTERNAL', { retry: true }));
  });
});

it('calls nothing if the visitor hangs up within the body', async () => {
  const add = vi.fn();
  const { server, origin, handled } = await serve('node', fake(add));
  const client = request(`${origin}/ann/add`, { method: 'POST', headers: JSON_TYPE }).on('error', () => {});
  client.write('12');
  await once(server, 'request');
  client.destroy();
  await Promise.all(handled);
  expect(add).not.toHaveBeenCalled();
});

it.each<[string, Middleware]>([
  ['parsed', json],
  ['buffered', buffer],
  ['left unread', () => ({})],
])('takes and limits a body that middleware has %s', async (_name, read) => {
  const before: Middleware = async (incoming) => Object.assign(incoming, { body: await read(incoming) });
  const { post } = await serve(
    'node',
    fake((input) => input),
    { bodyBytesMax: 7 },
    before,
  );
  expect(await post('/ann/add', '{"a":1}')).toEqual([200, { a: 1 }]);
  expect(await post('/ann/add', chunked('{"a":12}'))).toEqual(failure(413, 'MESSAGE_TOO_LARGE'));
});

it('refuses a long number that middleware has parsed, and takes one that it has buffered', async () => {
  const body = '{"accounts":[1234567890123450001]}';
  const echo = fake((input) => input);
  const after = (read: Middleware) =>
    serve('node', echo, {}, async (incoming) => Object.assign(incoming, { body: await read(incoming) }));
  expect(await (await after(json)).post('/ann/add', body)).toEqual(
    failure(400, 'INVALID_INPUT', { message: expect.stringContaining('accounts.0') }),
  );
  const answer = await (await after(buffer)).send('/ann/add', body);
  expect(await answer.text()).toBe(`${body}\n`);
});
