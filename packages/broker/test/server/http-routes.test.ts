/** The plain routes over a scripted API, in virtual time. test/long/http has them on real nodes. */
import { once } from 'node:events';
import { get, type IncomingMessage, request, Server } from 'node:http';
import { connect } from 'node:net';
import {
  type ErrorCode,
  encodeFetchResponse,
  encodeGroupField,
  encodeMessage,
  encodeOrderedProduceResponse,
  type FetchRequest,
  messageSize,
  type Outcome,
  RefusalError,
  requestFromJson,
  SEND_ID_BYTES_MAX,
  WireWriter,
} from '@seriatim/protocol';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { messageType } from '../../../protocol/src/message-types.ts';
import { ManualClock } from '../../../testkit/test/support/manual-clock.ts';
import type { CallControls } from '../../src/api/call/call-handler.ts';
import { HttpServer } from '../../src/server/http.ts';
import { HttpApi } from '../../src/server/http-api.ts';
import { openApiText } from '../../src/server/http-openapi.ts';
import { UnsentBytes } from '../../src/server/unsent-bytes.ts';
import { noSecurity } from '../api/open-access.ts';

const STORED = encodeOrderedProduceResponse({ statuses: [0], sequences: [7], routeEpochs: [2] });
const SEND = '/v1/topics/t/messages?group=g';
const JSON_TYPE = { 'content-type': 'application/json' };
const EVENTS = '/v1/topics/t/events?group=g';
const refusal = (code: ErrorCode, outcome: Outcome = 'not-applied') =>
  new RefusalError(code, 'no', { outcome });

async function serve(script: object, { messageBytesMax = 100, connectionsMax = 8 } = {}) {
  const clock = new ManualClock();
  const unsent = new UnsentBytes(clock, 1024 * 1024);
  const scripted = { answers: () => false, streams: (name: string) => name === 'Fetch', ...script };
  const api = new HttpApi({ api: scripted as never, clock, messageBytesMax, unsent });
  const server = new HttpServer({
    ...noSecurity(clock),
    notReady: () => null,
    metrics: async () => ({ contentType: '', body: '' }),
    api: () => api,
    onFailure: () => {},
    hostNames: 'seriatim-1, Broker.internal',
    connections: { connectionsMax, descriptorMax: Number.POSITIVE_INFINITY },
  });
  const url = `http://127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}`;
  onTestFinished(() => server.close());

  /** Runs the node's timers until the answer is there. */
  async function post(path: string, headers: object = {}, body = 'x') {
    const init = { method: 'POST', body, headers: { 'content-type': 'application/json', ...headers } };
    const answer = fetch(url + path, init).then(async (one) => ({
      status: one.status,
      headers: one.headers,
      text: await one.text(),
    }));
    for (;;) {
      const found = await Promise.race([answer, new Promise<null>((done) => setImmediate(done, null))]);
      if (found !== null) return found;
      clock.step();
    }
  }

  async function open(headers = {}, query = '') {
    const [response] = (await once(get(url + EVENTS + query, { headers, agent: false }), 'response')) as [
      IncomingMessage,
    ];
    const stream = { response, text: '' };
    response.on('error', () => {});
    response.on('data', (chunk) => {
      stream.text += chunk;
    });
    return stream;
  }

  const send = (headers = {}) => post('/v1/topics/t/messages?group=g', headers);

  /** Posts the parts as chunks, with only these headers. */
  async function upload(path: string, parts: readonly string[], headers: Record<string, string> = JSON_TYPE) {
    const posted = request(url + path, { method: 'POST', headers });
    for (const part of parts) posted.write(part);
    const [response] = (await once(posted.end(), 'response')) as [IncomingMessage];
    return { status: response.statusCode, text: (await response.toArray()).join('') };
  }

  return { api, clock, upload, open, post, send, unsent, url };
}

/** Fails with these refusals, and then answers. */
function failing(refusals: RefusalError[], answer: unknown = STORED) {
  return vi.fn(async (..._given: unknown[]) => {
    const next = refusals.shift();
    if (next !== undefined) throw next;
    return answer;
  });
}

function fetched(sequence: number, value: string | Buffer): Buffer {
  const [writer, group] = [new WireWriter(64), encodeGroupField('g')];
  encodeMessage(writer, { value }, group, messageSize({ value }, group.length));
  const runs = { runLengths: [1], runSequences: [sequence], runRouteEpochs: [2], runTimestampsMs: [1] };
  return encodeFetchResponse(runs, [writer.take()]);
}

async function* quiet(_name: string, _caller: unknown, _request: unknown, signal: AbortSignal) {
  yield encodeFetchResponse({}, []);
  if (!signal.aborted) await once(signal, 'abort');
}

test('docs/reference/openapi.json is the description that a node serves; vitest -u writes it', async () => {
  await expect(openApiText()).toMatchFileSnapshot('../../../../docs/reference/openapi.json');
});

test('the description of Idempotency-Key allows exactly the keys that a node takes', async () => {
  const { schema } = JSON.parse(openApiText()).components.parameters['Idempotency-Key'];
  const isDescribed = (key: string): boolean =>
    new RegExp(schema.pattern, 'u').test(key) && key.length <= (schema.maxLength ?? key.length);
  const { send } = await serve({ produce: failing([]) });
  const longest = 'k'.repeat(SEND_ID_BYTES_MAX);
  const good = ['k', 'a b', 'a"\\', '"k"', '"[a b]"', longest, `"${longest}"`];
  const bad = ['', '""', '"k', '"a"b"', '"a\\b"', 'é', `${longest}k`, `"${longest}k"`];
  for (const key of [...good, ...bad]) {
    const { status } = await send({ 'idempotency-key': key });
    expect([isDescribed(key), status], key).toEqual(good.includes(key) ? [true, 200] : [false, 400]);
  }
});

describe('a body in chunks', () => {
  const MEBIBYTE = 1024 * 1024;

  test('gives the same message as one piece', async () => {
    const produce = failing([]);
    const { post, upload } = await serve({ produce }, { messageBytesMax: MEBIBYTE });
    const parts = Array.from({ length: 300 }, (_, at) => `${at}ü`.repeat(at + 1));
    expect((await upload(SEND, parts)).status).toBe(200);
    await post(SEND, {}, parts.join(''));
    const [chunked, whole] = produce.mock.calls.map((given) => (given[2] as Buffer).toString('hex'));
    expect(chunked).toBe(whole);
  });

  test.each([
    [SEND, 100, 'MESSAGE_TOO_LARGE'],
    ['/api/OrderedProduce', 2 * MEBIBYTE, 'BATCH_TOO_LARGE'],
  ])('to %s has at most %i bytes', async (path, bytesMax, code) => {
    const produce = failing([]);
    const { upload } = await serve({ produce });
    const largest = '{}'.padEnd(bytesMax);
    expect((await upload(path, [largest, ' '])).text).toContain(code);
    const expecting = { ...JSON_TYPE, expect: '100-continue' };
    expect((await upload(path, [largest, ' '.repeat(8 * MEBIBYTE)], expecting)).text).toContain(code);
    expect((await upload(path, [largest])).status).toBe(200);
    expect(produce).toHaveBeenCalledOnce();
  });

  test('counts for the bytes of the port while it arrives, and small ones still pass', async () => {
    const { upload, url } = await serve({ produce: failing([]) }, { messageBytesMax: 32 * MEBIBYTE });
    const statusOf = async (bytes: number) => (await upload(SEND, ['x'.repeat(bytes)])).status;
    const stalled = request(url + SEND, { method: 'POST' }).on('error', () => {});
    await new Promise((resolve) => stalled.write(Buffer.alloc(32 * MEBIBYTE), resolve));
    await expect.poll(() => statusOf(8_193)).toBe(429);
    expect(await statusOf(8_192)).toBe(200);
    stalled.destroy();
    await expect.poll(() => statusOf(8_193)).toBe(200);
  });
});

test.each<Record<string, string>>([
  {},
  { 'content-type': 'text/plain;charset=UTF-8' },
  { 'content-type': 'application/x-www-form-urlencoded' },
])('a send with %j is accepted from a program, and refused from a browser', async (type) => {
  const { upload } = await serve({ produce: failing([]) });
  expect((await upload(SEND, ['x'], type)).status).toBe(200);
  const signs = { origin: 'null', 'sec-fetch-site': 'cross-site', 'user-agent': 'Mozilla/5.0' };
  for (const [name, value] of Object.entries(signs))
    expect((await upload(SEND, ['x'], { ...type, [name]: value })).status, name).toBe(415);
});

test('a node without credentials answers only to its names, and names the setting', async () => {
  const { upload } = await serve({ produce: failing([]) });
  const sendAs = (host: string) => upload(SEND, ['x'], { ...JSON_TYPE, host });
  for (const host of ['seriatim-1:7301', 'broker.INTERNAL', 'localhost:1', '[::1]:1'])
    expect((await sendAs(host)).status, host).toBe(200);
  for (const host of ['seriatim-2', 'seriatim-1.example', 'a.broker.internal'])
    expect(await sendAs(host)).toEqual({ status: 403, text: expect.stringContaining('httpHostNames') });
});

test('a node without credentials gives its metrics only under its names', async () => {
  const { url } = await serve({});
  const statusOf = async (path: string, host: string) => {
    const [response] = await once(get(url + path, { headers: { host }, agent: false }), 'response');
    return response.resume().statusCode;
  };
  for (const host of ['seriatim-1:7301', '10.0.0.1:7301']) expect(await statusOf('/metrics', host)).toBe(200);
  expect([await statusOf('/metrics', 'other.example'), await statusOf('/livez', 'other.example')]).toEqual([
    403, 200,
  ]);
});

test('an idle connection stays for longer than the 60 s of a balancer', async () => {
  const { send } = await serve({ produce: failing([]) });
  expect((await send()).headers.get('keep-alive')).toBe('timeout=75');
});

test('a slow request gets 60 s for its headers, and 90 s in all', async () => {
  const listen = vi.spyOn(Server.prototype, 'listen');
  onTestFinished(() => listen.mockRestore());
  await serve({});
  expect(listen.mock.contexts[0]).toMatchObject({ headersTimeout: 60_000, requestTimeout: 90_000 });
});

test.each([
  [{ code: 'GROUP_BLOCKED', reason: 'the bank is down' }],
  [{ code: 'NO_REPLY', stepOutcome: 'not-committed' }],
])('a call without a reply has only the fields of %j', async (fields) => {
  const answer = { message: 'no', reason: '', stepOutcome: '', ...(fields as object) };
  const { post } = await serve({ answer: async () => ({ receipt: {}, answer }) });
  const { text } = await post('/v1/topics/t/subscriptions/s/call?group=g');
  expect(JSON.parse(text).error).toEqual({ ...fields, message: 'no', outcome: 'stored' });
});

describe('a cancel', () => {
  const CANCEL = '/v1/topics/t/subscriptions/s/cancel?group=g';

  test.each([
    ['3', { upTo: 3, routeEpoch: 0, all: false }, 200],
    ['7:3', { upTo: 3, routeEpoch: 7, all: false }, 200],
    ['all', { upTo: 0, routeEpoch: 0, all: true }, 503],
  ])('up to %s is repeated only with a sequence', async (upTo, limit, status) => {
    const answer = vi
      .fn()
      .mockRejectedValueOnce(refusal('NOT_COMMITTED', 'unknown'))
      .mockResolvedValue({ cancelled: 2 });
    const { post } = await serve({ answer });
    expect((await post(`${CANCEL}&upTo=${upTo}`, {}, '')).status).toBe(status);
    expect(answer.mock.lastCall?.[2]).toMatchObject({ topic: 't', name: 's', group: 'g', ...limit });
  });

  test('needs a valid upTo, and is refused to the page of another site', async () => {
    const answer = vi.fn();
    const { post } = await serve({ answer });
    for (const query of ['', '&upTo=', '&upTo=0', '&upTo=-1', '&upTo=undefined', '&upTo=1e3'])
      expect((await post(CANCEL + query)).status, query).toBe(400);
    const form = { origin: 'https://other.example', 'content-type': 'text/plain' };
    expect((await post(`${CANCEL}&upTo=all`, form)).status).toBe(415);
    expect(answer).not.toHaveBeenCalled();
  });

  test('gives the call that waits the status 424', async () => {
    const answer = { code: 'CANCELLED', message: 'no', stepOutcome: 'not-committed' };
    const { post } = await serve({ answer: async () => ({ receipt: {}, answer }) });
    expect((await post('/v1/topics/t/subscriptions/s/call?group=g')).status).toBe(424);
  });
});

describe('a send', () => {
  test('with a reused key gets the first receipt, also after a retry', async () => {
    const firstReceipt = { partition: 1, offset: 9, sequence: 7, routeEpoch: 2 };
    const partitionErrors = [{ code: 'ID_REUSED', notApplied: true, firstReceipt }];
    const reused = encodeOrderedProduceResponse({ partitionErrors });
    const { send } = await serve({ produce: failing([refusal('NOT_COMMITTED', 'unknown')], reused) });
    const { text } = await send({ 'idempotency-key': 'k' });
    expect(JSON.parse(text).error.firstReceipt).toEqual({ ...firstReceipt, group: 'g', position: '2:7' });
  });

  test('without a key is repeated only while it is certainly not stored', async () => {
    const { send } = await serve({ produce: failing([refusal('NO_LEADER'), refusal('STALE_ROUTE')]) });
    expect(await send()).toMatchObject({ status: 200, text: expect.stringContaining('"position":"2:7"') });
    const produce = failing([refusal('NOT_COMMITTED', 'unknown')]);
    const { status, text } = await (await serve({ produce })).send();
    expect([status, produce.mock.calls.length]).toEqual([503, 1]);
    expect(text).toMatch(/could store it twice.*"outcome":"unknown"/);
  });

  test('with a key is repeated after an unknown outcome', async () => {
    const { send } = await serve({ produce: failing([refusal('NOT_COMMITTED', 'unknown')]) });
    expect((await send({ 'idempotency-key': 'k' })).status).toBe(200);
  });

  test('stays unknown if a later attempt is refused', async () => {
    const { send } = await serve({
      produce: failing([refusal('NOT_COMMITTED', 'unknown'), refusal('DISK_FULL')]),
    });
    const { text } = await send({ 'idempotency-key': 'k' });
    expect(text).toMatch(/DISK_FULL.*with the same Idempotency-Key.*"outcome":"unknown"/);
  });

  test('fails after 10 s without a leader', async () => {
    const { clock, send } = await serve({ produce: () => Promise.reject(refusal('NO_LEADER')) });
    expect(await send()).toMatchObject({ status: 503, text: expect.stringContaining('not-applied') });
    expect(Math.round(clock.now() / 1_000)).toBe(10);
  });
});

test('a call without a key is repeated under one id, and is no duplicate', async () => {
  const receipt = { group: 'g', partition: 0, offset: 0, sequence: 1, routeEpoch: 1 };
  const late = {
    receipt,
    duplicate: true,
    answer: { code: 'DEADLINE', message: '', reply: Buffer.alloc(0) },
  };
  const answer = failing([refusal('NOT_COMMITTED', 'unknown')], late);
  const { post } = await serve({ answer });
  const { status, text } = await post('/v1/topics/t/subscriptions/s/call?group=g&timeout=2s');
  expect([status, JSON.parse(text).receipt.duplicate]).toEqual([504, false]);
  const [first, second] = answer.mock.calls.map((given) => given[2] as { id: string; timeoutMs: number });
  expect([first?.timeoutMs, second]).toMatchObject([2_000, { id: first?.id, timeoutMs: 1_975 }]);
});

test.each(['/v1/topics/t/subscriptions/s/call?group=g', '/api/Call'])(
  '%s ends its wait when the client is gone',
  async (path) => {
    let signal: AbortSignal | undefined;
    const answer = async (...all: unknown[]): Promise<never> => {
      ({ signal } = all[4] as { signal: AbortSignal });
      await once(signal, 'abort');
      throw refusal('DEADLINE');
    };
    const { url } = await serve({ answer, answers: () => true });
    const client = new AbortController();
    const headers = { 'content-type': 'application/json' };
    const posted = fetch(url + path, { method: 'POST', body: '{}', headers, signal: client.signal });
    await expect.poll(() => signal?.aborted).toBe(false);
    client.abort();
    await expect(posted).rejects.toThrow();
    await expect.poll(() => signal?.aborted).toBe(true);
  },
);

test('a call without a key names the made-up key if its outcome is unknown', async () => {
  const answer = failing([refusal('DISK_FULL', 'unknown')]);
  const { post } = await serve({ answer });
  const { text } = await post('/v1/topics/t/subscriptions/s/call?group=g');
  const [id] = answer.mock.calls.map((given) => (given[2] as { id: string }).id);
  expect(JSON.parse(text).error.message).toContain(`Idempotency-Key: ${id}`);
});

test.each([
  { key: 'k', id: undefined, status: 200, ids: ['k'] },
  { key: '"k"', id: 'k', status: 200, ids: ['k'] },
  { key: undefined, id: 'a', status: 200, ids: ['a'] },
  { key: 'k', id: 'a', status: 400, ids: [] },
  { key: '"k', id: undefined, status: 400, ids: [] },
])('/api/Call with the key $key and the id $id gives $status', async ({ key, id, ...expected }) => {
  const answer = failing([], {});
  const { post } = await serve({ answer, answers: () => true });
  const headers = key === undefined ? {} : { 'idempotency-key': key };
  const { status } = await post('/api/Call', headers, JSON.stringify({ id }));
  const ids = answer.mock.calls.map((given) => (given[2] as { id: string }).id);
  expect({ status, ids }).toEqual(expected);
});

test.each([
  { name: 'Fetch', connectionsMax: 64 },
  { name: 'WatchOverview', connectionsMax: 8 },
])(
  '/livez answers while /api/$name has all $connectionsMax connections',
  async ({ name, connectionsMax }) => {
    async function* stream(_name: string, _caller: unknown, _request: unknown, signal: AbortSignal) {
      yield {};
      if (!signal.aborted) await once(signal, 'abort');
    }
    const { url } = await serve({ stream, streams: () => true }, { connectionsMax });
    const options = { method: 'POST', headers: { 'content-type': 'application/json' }, agent: false };
    const statuses = [];
    for (let count = 0; count <= connectionsMax; count++) {
      const [response] = await once(request(`${url}/api/${name}`, options).end('{}'), 'response');
      statuses.push(response.on('error', () => {}).resume().statusCode);
    }
    expect(statuses).toEqual([...Array(connectionsMax).fill(200), 429]);
    expect((await fetch(`${url}/livez`)).status).toBe(200);
  },
);

test.each(['UNKNOWN_SUBSCRIPTION', 'UNKNOWN_TOPIC'])('a wait that ends with %s is final', async (code) => {
  const receipt = { group: 'g', partition: 0, offset: 0, sequence: 1, routeEpoch: 1 };
  const { post } = await serve({ answer: async () => ({ receipt, answer: { code, message: 'deleted' } }) });
  const { status, text } = await post('/v1/topics/t/subscriptions/s/call?group=g');
  expect([status, JSON.parse(text)]).toMatchObject([424, { error: { code, outcome: 'stored' }, receipt }]);
});

test.each(['/api/Call', '/v1/topics/t/subscriptions/s/call?group=g'])(
  '%s counts for the bytes of the port only until its message is stored',
  async (path) => {
    const body = '{}'.padEnd(2 * 1024 * 1024 - 100);
    const calls: Required<CallControls>[] = [];
    const answer = async (...all: unknown[]) => {
      const controls = all[4] as Required<CallControls>;
      calls.push(controls);
      await once(controls.signal, 'abort');
      throw refusal('DEADLINE');
    };
    const script = { answers: () => true, answer, produce: failing([]) };
    const { url } = await serve(script, { messageBytesMax: body.length, connectionsMax: 64 });
    const init = { method: 'POST', body, headers: { 'content-type': 'application/json' } };
    const send = async () => (await fetch(`${url}/v1/topics/t/messages?group=g`, init)).status;
    /** Takes the port's 32 MiB. */
    async function fill(): Promise<() => void> {
      const clients = Array.from({ length: 16 }, () => new AbortController());
      const before = calls.length;
      for (const { signal } of clients) fetch(url + path, { ...init, signal }).catch(() => {});
      await expect.poll(() => calls.length, { timeout: 20_000 }).toBe(before + 16);
      return () => {
        for (const client of clients) client.abort();
      };
    }
    const leave = await fill();
    expect(await send()).toBe(429);
    for (const { onStored } of calls) onStored();
    expect(await send()).toBe(200);

    // The end of these calls must not release their bytes a second time.
    leave();
    await expect.poll(() => calls.every(({ signal }) => signal.aborted)).toBe(true);
    const leaveToo = await fill();
    expect(await send()).toBe(429);
    leaveToo();
  },
);

describe('/api/OrderedProduce with a key', () => {
  const key = { 'idempotency-key': 'k' };
  const messagesOf = (groups: string) => [...groups].map((messageGroup) => ({ messageGroup }));
  const messages = messagesOf('aab');

  test.each([{}, { producerId: 5, runLengths: [2, 1], runSequences: [1, 1] }])(
    'gives the key to the run of each group, with %j',
    async (fields) => {
      const produce = failing([]);
      const { post } = await serve({ produce });
      await post('/api/OrderedProduce', key, JSON.stringify({ ...fields, messages }));
      const wanted = { ...fields, messages, runLengths: [2, 1], runIds: ['k', 'k'] };
      const decoded = (bytes: unknown) => messageType('OrderedProduceRequest').decode(bytes).toJSON();
      expect(produce.mock.calls.map((given) => decoded(given[2]))).toEqual([
        decoded(requestFromJson('OrderedProduce', JSON.stringify(wanted))),
      ]);
    },
  );

  test.each([
    [key, { messages: messagesOf('aba') }, 'adjacent'],
    [key, { messages, runIds: ['a', 'b'] }, 'give only one'],
    [key, { messages, partIds: ['a'] }, 'give only one'],
    [key, { messages, timers: [{ group: 'c' }] }, 'only timers'],
    [{ 'idempotency-key': '' }, { messages }, '1 to 256'],
  ])('refuses %j for %j', async (headers, body, words) => {
    const produce = failing([]);
    const { post } = await serve({ produce });
    const answer = await post('/api/OrderedProduce', headers, JSON.stringify(body));
    expect(answer).toMatchObject({ status: 400, text: expect.stringContaining(words) });
    expect(produce).not.toHaveBeenCalled();
  });

  test('is not stored without its id at a limit', async () => {
    const produce = failing([refusal('TOO_MANY_IDS')]);
    const { post } = await serve({ produce });
    const { status } = await post('/api/OrderedProduce', key, JSON.stringify({ messages }));
    expect([status, produce.mock.calls.length]).toEqual([429, 1]);
  });
});

test.each(['Fetch', 'ListTimers', 'ListSubscriptionActions', 'PauseSubscription', 'ResumeSubscription'])(
  '/api/%s covers all groups only if the request does not mention a group',
  async (name) => {
    async function* stream() {}
    const { post } = await serve({ answers: () => true, answer: async () => ({}), stream });
    const statusOf = async (body: object, query = '') =>
      (await post(`/api/${name}${query}`, {}, JSON.stringify(body))).status;
    for (const body of [{ group: '' }, { group: null }, { groupId: 'g' }])
      expect(await statusOf(body)).toBe(400);
    expect(await statusOf({}, '?group=g')).toBe(400);
    expect([await statusOf({}), await statusOf({ group: 'g' })]).toEqual([200, 200]);
  },
);

test('/api/ListWaitingGroups lists retrying groups unless it is told not to', async () => {
  const answer = failing([], {});
  const { post } = await serve({ answers: () => true, answer });
  for (const body of [{}, { withRetrying: false }])
    await post('/api/ListWaitingGroups', {}, JSON.stringify(body));
  expect(answer.mock.calls.map((given) => given[2])).toMatchObject([
    { withRetrying: true },
    { withRetrying: false },
  ]);
});

test.each([
  [{ code: '' }, 200],
  [{ code: '', refused: true }, 422],
  [{ code: 'DEADLINE' }, 504],
  [{ code: 'GROUP_BLOCKED' }, 423],
  [{ code: 'NO_REPLY' }, 424],
])('a call that ends with %j has the status %i on both routes', async (fields, status) => {
  const answer = { reply: Buffer.from('why'), ...fields };
  const { post } = await serve({ answers: () => true, answer: async () => ({ receipt: {}, answer }) });
  const plain = await post('/v1/topics/t/subscriptions/s/call?group=g');
  expect([plain.status, plain.text === 'why']).toEqual([status, fields.code === '']);
  expect((await post('/api/Call', {}, '{}')).status).toBe(status);
});

describe('an event stream', () => {
  test('has a comment every 15 s, and leaves no timer behind', async () => {
    const { clock, open } = await serve({ stream: quiet });
    const stream = await open();
    clock.advance(44_999);
    await expect.poll(() => stream.text).toBe('retry: 1000\n:\n:\n');
    stream.response.destroy();
    await expect.poll(() => clock.timers).toBe(0);
  });

  test.each([
    ['', '"timestamp":1,"value":"v"}'],
    ['&messageIds=true', '"timestamp":1,"messageId":"a7eef6b4823f1aefb99732c121fae7c2","value":"v"}'],
    ['&messageIds=yes', 'give true or false'],
  ])('has the ids of messages only on request: %s', async (query, text) => {
    const { open } = await serve({
      async *stream(...given: Parameters<typeof quiet>) {
        yield fetched(3, 'v');
        yield* quiet(...given);
      },
    });
    const stream = await open({}, query);
    await expect.poll(() => stream.text).toContain(text);
    stream.response.destroy();
  });

  test('continues after its last event, and ends after 10 s without a leader', async () => {
    const requests: FetchRequest[] = [];
    const { clock, open } = await serve({
      async *stream(_name: string, _caller: unknown, request: FetchRequest) {
        if (requests.push(request) <= 2) yield fetched(requests.length, 'v');
        throw refusal('NO_LEADER');
      },
    });
    const stream = await open();
    await clock.pass(11_000);
    await expect.poll(() => stream.response.complete).toBe(true);
    expect(stream.text.match(/^(?:id|event): .*/gm)).toEqual(['id: 2:1:1', 'id: 2:2:1', 'event: error']);
    expect(requests.at(-1)).toMatchObject({ position: '2:2:1' });
  });

  test('reads no faster than its reader, and ends if that blocks the memory', async () => {
    let sequence = 0;
    const { clock, open, unsent } = await serve({
      async *stream() {
        while (sequence < 100) yield fetched(++sequence, Buffer.alloc(1024 * 1024, 'v'));
      },
    });
    (await open()).response.pause();
    const isStalled = async (): Promise<boolean> => {
      const before = sequence;
      await clock.pass(100);
      return sequence === before;
    };
    await expect.poll(isStalled).toBe(true);
    expect(Math.round(unsent.bytes / (1024 * 1024))).toBe(1);
    clock.advance(60_000);
    await expect.poll(() => unsent.bytes).toBe(0);
    expect(sequence).toBeLessThan(50);
  });

  test('leaves connections for sends and /livez', async () => {
    const { open, send, url } = await serve({ stream: quiet, produce: failing([]) });
    const statuses = [];
    for (let count = 0; count < 9; count++) statuses.push((await open()).response.statusCode);
    expect(statuses).toEqual([200, 200, 200, 200, 200, 200, 429, 429, 429]);
    expect([(await fetch(`${url}/livez`)).status, (await send()).status]).toEqual([200, 200]);
  });

  test('lets an EventSource return to a node that stops', async () => {
    const { api, open } = await serve({ stream: quiet });
    await api.finishCalls(0);
    expect((await open()).response.statusCode).toBe(503);
    const stream = await open({ accept: 'text/event-stream' });
    expect(stream.response.statusCode).toBe(200);
    await expect.poll(() => stream.text).toMatch(/^retry: 1000\nevent: error\ndata: .*SHUTTING_DOWN.*\n\n$/);
  });

  test('has data in each block, and continues at its last position', async () => {
    const requests: FetchRequest[] = [];
    const { clock, open } = await serve({
      async *stream(...given: Parameters<typeof quiet>) {
        if (requests.push(given[2] as FetchRequest) > 1) return yield* quiet(...given);
        yield encodeFetchResponse({ position: '2:1:1:a' }, []);
        yield encodeFetchResponse({ position: '0:0:0:a', resetReason: 'deleted' }, []);
        yield encodeFetchResponse({ position: '2:2:0:a', removedMessages: 2 }, []);
        yield fetched(3, 'v');
        throw refusal('NO_LEADER');
      },
    });
    const stream = await open({}, '&last=0');
    await clock.pass(31_000);
    await expect
      .poll(() => stream.text.split('\n\n'))
      .toEqual([
        'retry: 1000\nevent: position\nid: 2:1:1:a\ndata: {}',
        'event: reset\nid: 0:0:0:a\ndata: {"reason":"deleted"}',
        'event: gap\nid: 2:2:0:a\ndata: {"removedMessages":2}',
        'id: 2:3:1\ndata: {"sequence":3,"routeEpoch":2,"timestamp":1,"value":"v"}',
        ':\n:\n',
      ]);
    expect(requests).toMatchObject([
      { notices: true, lastMessages: 0 },
      { notices: true, position: '2:3:1' },
    ]);
  });

  test('has only one block if it is refused at its start', async () => {
    const { api, open } = await serve({ stream: quiet });
    await api.finishCalls(0);
    const stream = await open({ accept: 'text/event-stream' }, '&notices=true');
    await expect.poll(() => stream.text).toMatch(/^retry: 1000\nevent: error\ndata: .*\n\n$/);
  });
});

test('requests of one turn go on together, and a refusal or a lost client concerns only its own', async () => {
  const events: string[] = [];
  const { url } = await serve({
    async produce(_name: string, _caller: unknown, bytes: Buffer) {
      events.push('send');
      // A link to another node writes at this moment.
      process.nextTick(() => events.push('write'));
      if (bytes.includes('refused')) throw refusal('PERMISSION_DENIED');
      return STORED;
    },
  });
  const accepted = async () => {
    const socket = connect(Number(new URL(url).port), '127.0.0.1');
    socket.write('GET /livez HTTP/1.1\r\nhost: localhost\r\n\r\n');
    await once(socket, 'data');
    return socket;
  };
  const [refused, lost, stored] = await Promise.all([accepted(), accepted(), accepted()]);
  // Write between two polls, so that the next one finds all requests.
  await new Promise((resolve) => setImmediate(resolve));
  for (const [value, socket] of Object.entries({ refused, lost, stored }))
    socket.write(
      `POST ${SEND} HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${value.length}\r\n\r\n${value}`,
    );
  lost.destroy();
  const answers = await Promise.all([refused, stored].map((socket) => once(socket, 'data')));
  expect(answers.map((answer) => String(answer).split(' ')[1])).toEqual(['403', '200']);
  expect(events).toEqual(['send', 'send', 'send', 'write', 'write', 'write']);
});

describe('the memory of requests', () => {
  const PRODUCE = '/api/OrderedProduce';
  const messages = (count: number) => JSON.stringify({ topic: 't', messages: Array(count).fill({}) });
  /** A budget that refuses requests from `bytesMax` on. */
  const budget = (bytesMax: number) => ({
    requireSpace(_held: number, bytes: number) {
      if (bytes >= bytesMax) throw refusal('OVERLOADED');
    },
  });

  test.each([SEND, PRODUCE])('is reserved before the body of %s is read', async (path) => {
    const { url } = await serve({ memory: budget(50_000) }, { messageBytesMax: 100_000 });
    const headers = { ...JSON_TYPE, 'content-length': 50_000, expect: '100-continue' };
    const posted = request(url + path, { method: 'POST', headers });
    const onContinue = vi.fn();
    posted.on('continue', onContinue).on('error', () => {});
    const [response] = await once(posted, 'response');
    expect(response.statusCode).toBe(429);
    expect(onContinue).not.toHaveBeenCalled();
  });

  test('counts the values of JSON before it is parsed', async () => {
    const produce = failing([]);
    const { post } = await serve({ memory: budget(50_000), produce });
    expect((await post(PRODUCE, {}, messages(1_000))).status).toBe(200);
    expect((await post(PRODUCE, {}, messages(3_000))).status).toBe(429);
    const unlimited = await serve({ produce });
    expect((await unlimited.post(PRODUCE, {}, messages(300_000))).text).toContain('commas and opening');
    expect(produce).toHaveBeenCalledOnce();
  });
});
