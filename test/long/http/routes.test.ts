/** The plain routes of three real nodes. Each answer must fit the OpenAPI description. */
import { connect } from 'node:net';
import { MESSAGE_STATUS_REPEAT } from '@seriatim/protocol';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { DESCRIPTION, Follower, fetchDescribed, nameOf } from './described.ts';

const BYTES = { 'content-type': 'application/octet-stream' };
const PAGE = { origin: 'http://other.example' };
let nodes: ProcessCluster;

beforeAll(async () => {
  nodes = await ProcessCluster.start();
  for (const name of ['t', 'untouched', 'calls']) await nodes.admin.topics.create({ name, partitions: 2 });
  for (const name of ['worked', 'idle', 'paused'])
    await nodes.admin.subscriptions.create({ topic: 'calls', name, steps: true });
});
afterAll(() => nodes?.destroy());

const portOf = (node: number): number => nodes.ports[node - 1]?.http ?? 0;
const url = (path: string, node = 1): string => `http://127.0.0.1:${portOf(node)}/v1/topics/${path}`;
const keyed = (key: string) => ({ ...BYTES, 'idempotency-key': key });
const post = (path: string, body: string | Buffer, headers: Record<string, string> = BYTES, node = 1) =>
  fetchDescribed(url(path, node), { method: 'POST', headers, body });
const jsonOf = async (response: Response) => ({
  status: response.status,
  ...JSON.parse(await response.text()),
});

async function send(group: string, value: string | Buffer, key?: string, node = 1) {
  const path = `t/messages?${new URLSearchParams({ group })}`;
  return jsonOf(await post(path, value, key === undefined ? BYTES : keyed(key), node));
}

function follow(query: string, headers: Record<string, string> = {}, node = 1): Follower {
  const follower = new Follower(url(`t/events?${query}`, node), headers);
  onTestFinished(() => follower.close());
  return follower;
}

async function stored(group: string) {
  const messages = [];
  for await (const message of nodes.cluster.reader().read({ topic: 't', group, untilEnd: true }))
    messages.push(message);
  return messages;
}

/** Writes a request as it is, and resolves with all that the node answers. */
async function raw(head: readonly string[], body = '', { cutOff = false } = {}): Promise<string> {
  const socket = connect({ host: '127.0.0.1', port: portOf(1) });
  socket.write(`${[...head, 'host: 127.0.0.1', 'connection: close'].join('\r\n')}\r\n\r\n${body}`);
  if (cutOff) socket.end();
  return (await socket.toArray()).join('');
}

test('the node serves the description of the repository, and takes its parameters', async () => {
  expect(await (await fetch(`http://127.0.0.1:${portOf(1)}/v1/openapi.json`)).json()).toEqual(DESCRIPTION);
  expect(Object.keys(DESCRIPTION.paths)).toHaveLength(5);
  for (const [path, item] of Object.entries(DESCRIPTION.paths)) {
    for (const [method, { parameters }] of Object.entries(item)) {
      const inQuery = parameters
        .map(({ $ref }) => DESCRIPTION.components.parameters[nameOf($ref)])
        .flatMap((parameter) => (parameter?.in === 'query' ? parameter.name : []));
      const address = `http://127.0.0.1:${portOf(1)}${path.replace(/[{}]/g, '')}?other=1`;
      const { error } = await jsonOf(await fetchDescribed(address, { method }));
      expect(error.message.split('this route has ')[1]).toBe(inQuery.join(', '));
    }
  }
});

describe('a send', () => {
  test('stores the body byte for byte, under any group, with its trace', async () => {
    const group = '../a/b ü+&=?#%';
    const value = Buffer.from([0, 255, 13, 10]);
    const traceparent = `00-${'1'.repeat(32)}-${'2'.repeat(16)}-01`;
    const path = `t/messages?group=${encodeURIComponent(group)}`;
    expect(await jsonOf(await post(path, value, { ...BYTES, traceparent }))).toMatchObject({
      group,
      sequence: 1,
    });
    expect(await send(group, '')).toMatchObject({ status: 200, sequence: 2, duplicate: false });
    expect(await stored(group)).toMatchObject([
      { value, headers: [{ name: 'traceparent', value: Buffer.from(traceparent) }] },
      { value: Buffer.alloc(0) },
    ]);
  });

  test('leaves out a trace that would make the message too large', async () => {
    const headers = { ...BYTES, traceparent: `00-${'1'.repeat(32)}-${'2'.repeat(16)}-01` };
    const answer = await post('t/messages?group=full', Buffer.alloc(1024 * 1024 - 60), headers);
    expect(answer.status).toBe(200);
    expect((await stored('full')).map((message) => message.headers)).toEqual([[]]);
  });

  test('with a key is stored once, through any node and through the SDK', async () => {
    const answers = await Promise.all([1, 2, 3].map((node) => send('once', 'paid', 'k', node)));
    expect(answers.map(({ duplicate }) => duplicate).sort()).toEqual([false, true, true]);
    expect(new Set(answers.map(({ position }) => position)).size).toBe(1);
    expect(await send('once', 'other', 'k')).toMatchObject({ status: 409, error: { code: 'ID_REUSED' } });
    const producer = nodes.cluster.producer();
    const receipt = await producer.send('t', { group: 'once', value: 'paid' }, { id: 'k' });
    await producer.close();
    expect(receipt).toMatchObject({ sequence: 1, duplicate: true });
    expect(await stored('once')).toHaveLength(1);
  });

  test('asks for its body only if the headers are right', async () => {
    const head = [
      'POST /v1/topics/t/messages?group=expect HTTP/1.1',
      'expect: 100-continue',
      'content-length: 2',
    ];
    expect(await raw([...head, `origin: ${PAGE.origin}`])).toMatch(/^HTTP\/1.1 415/);
    const socket = connect({ host: '127.0.0.1', port: portOf(1) });
    const rest = ['content-type: application/json', 'host: 127.0.0.1', 'connection: close'];
    socket.write(`${[...head, ...rest].join('\r\n')}\r\n\r\n`);
    let answer = '';
    for await (const chunk of socket) {
      if (answer === '') socket.write('{}');
      answer += chunk;
    }
    expect(answer).toMatch(/^HTTP\/1.1 100 Continue\r\n\r\nHTTP\/1.1 200/);
  });
});

describe('bad input', () => {
  const SEND = 'untouched/messages?group=g';
  const CALL = 'untouched/subscriptions/s/call?group=g';

  test.each<[string, Record<string, string>, number, string]>([
    ['untouched/messages', BYTES, 400, '?group='],
    ['untouched/messages?group=', BYTES, 400, '?group='],
    [`${SEND}${'g'.repeat(256)}`, BYTES, 400, '256'],
    [`${SEND}%ff`, BYTES, 400, 'percent-encode'],
    [`${SEND}%2`, BYTES, 400, 'percent-encode'],
    ['%zz/messages?group=g', BYTES, 400, 'percent-encode'],
    [`${SEND}&group=h`, BYTES, 400, 'twice'],
    [`${SEND}&token=secret`, BYTES, 400, 'unknown'],
    ['absent/messages?group=g', BYTES, 404, 'does not exist'],
    [SEND, PAGE, 415, 'without a content-type'],
    [SEND, { ...PAGE, 'content-type': 'application/x-www-form-urlencoded' }, 415, '--json'],
    [SEND, { ...PAGE, 'content-type': 'Text/Plain ; x=application/json' }, 415, 'text/plain'],
    [SEND, { 'content-type': 'multipart/form-data; boundary=x' }, 415, 'multipart'],
    [SEND, { ...BYTES, 'content-encoding': 'gzip' }, 415, 'uncompressed'],
    [SEND, keyed(''), 400, '1 to 256'],
    [SEND, keyed('k'.repeat(257)), 400, '1 to 256'],
    [SEND, keyed('"k'), 400, 'quotes'],
    [SEND, keyed('ü'), 400, 'ASCII'],
    [CALL, BYTES, 404, '"s"'],
    [`${CALL}&timeout=5`, BYTES, 400, 'unit'],
    [`${CALL}&timeout=0s`, BYTES, 400, '1ms to 60s'],
    [`${CALL}&timeout=61s`, BYTES, 400, '1ms to 60s'],
  ])('in POST %s with %j gets %i', async (path, headers, status, words) => {
    expect(await jsonOf(await post(path, Buffer.from('x'), headers))).toMatchObject({
      status,
      error: { message: expect.stringContaining(words), outcome: 'not-applied' },
    });
  });

  test.each([1024 * 1024, 1024 * 1024 + 1, 5 * 1024 * 1024])('of %i bytes is too large', async (bytes) => {
    const answer = await jsonOf(await post(SEND, Buffer.alloc(bytes)));
    expect(answer).toMatchObject({ status: 413, error: { code: 'MESSAGE_TOO_LARGE' } });
  });

  test.each<[string, string[], string, number, string]>([
    ['two keys', ['content-length: 1', 'idempotency-key: a', 'idempotency-key: b'], 'x', 400, 'twice'],
    ['no length', [], '', 411, 'content-length'],
    ['compressed chunks', ['transfer-encoding: gzip, chunked'], '1\r\nx\r\n0\r\n\r\n', 411, 'chunked'],
    [
      'chunks that are cut off',
      ['transfer-encoding: chunked'],
      '1\r\nx\r\n',
      400,
      'before the whole request',
    ],
    ['a body that is cut off', ['content-length: 9'], 'x', 400, 'before the whole request'],
    ['two lengths', ['content-length: 1', 'content-length: 2'], 'x', 400, 'not valid HTTP'],
    ['another expectation', ['content-length: 0', 'expect: more'], '', 417, '100-continue'],
  ])('with %s is refused', async (what, headers, body, status, words) => {
    const head = [`POST /v1/topics/${SEND} HTTP/1.1`, 'content-type: application/json', ...headers];
    const answer = await raw(head, body, { cutOff: what.includes('cut off') });
    expect(answer).toMatch(new RegExp(`^HTTP/1.1 ${status} .*"INVALID_REQUEST".*${words}.*not-applied`, 's'));
  });

  test('with a raw character in the URL is refused', async () => {
    expect(await raw([`POST /v1/topics/${SEND}ü HTTP/1.1`])).toMatch(/^HTTP\/1.1 400 .*percent-encode/s);
  });

  test.each([
    'after=x',
    'after=1:',
    'last=-1',
    'last=',
    'after=1&last=1',
    'notices=1',
    'notices=false',
    'grup=h',
  ])('in events?%s gets 400', async (query) => {
    expect((await fetchDescribed(url(`untouched/events?group=g&${query}`))).status).toBe(400);
  });

  test('with a wrong method or path names the right ones, and allows no other site', async () => {
    const preflight = await fetch(url(SEND), { method: 'OPTIONS', headers: { origin: 'http://localhost' } });
    expect([preflight.status, preflight.headers.get('allow')]).toEqual([405, 'POST']);
    expect([...preflight.headers.keys()].filter((name) => name.startsWith('access-control'))).toEqual([]);
    const events = await fetch(url('untouched/events?group=g'), { method: 'POST' });
    expect([events.status, events.headers.get('allow')]).toEqual([405, 'GET']);
    expect(await jsonOf(await fetch(url('untouched/message')))).toMatchObject({
      status: 404,
      error: { message: expect.stringContaining('POST /v1/topics/{topic}/messages') },
    });
  });

  test('has stored nothing', async () => {
    expect(await nodes.storedMessages('untouched')).toBe(0);
  });
});

describe('a call', () => {
  const call = (name: string, query: string, value: string, headers: Record<string, string> = BYTES) =>
    post(`calls/subscriptions/${name}/call?${query}`, value, headers);
  const state = (name: string, group: string) =>
    fetchDescribed(url(`calls/subscriptions/${name}/state?group=${group}`));
  const unanswered = (status: number, code: string, group: string) => ({
    status,
    error: { code, outcome: 'stored' },
    receipt: { group, sequence: 1 },
  });

  function work(subscription: string): void {
    const worker = nodes.cluster.consumer({ topic: 'calls', subscription, steps: true });
    onTestFinished(() => worker.close());
    void worker.run(({ value }, step) => {
      step.set(`${step.state ?? ''}${value}`);
      if (`${value}` !== 'silent') step.reply(`<script>${value}`, { refused: `${value}` === 'refuse' });
    });
  }

  test('gives the reply as bytes, the same one to a repeat, and leaves a state', async () => {
    work('worked');
    expect((await state('worked', 'a')).status).toBe(204);
    for (const duplicate of ['false', 'true']) {
      const response = await call('worked', 'group=a', 'x', keyed('k'));
      expect([response.status, await response.text()]).toEqual([200, '<script>x']);
      expect(Object.fromEntries(response.headers)).toMatchObject({
        'seriatim-duplicate': duplicate,
        'x-content-type-options': 'nosniff',
        'content-security-policy': expect.stringContaining('sandbox'),
      });
    }
    expect(await (await state('worked', 'a')).text()).toBe('x');
    expect((await state('absent', 'a')).status).toBe(404);
    expect(await jsonOf(await call('worked', 'group=b', 'silent'))).toMatchObject(
      unanswered(424, 'NO_REPLY', 'b'),
    );
  });

  test('that its step refuses gets 422 and the reply, also as a repeat', async () => {
    work('worked');
    for (const duplicate of ['false', 'true']) {
      const response = await call('worked', 'group=refused', 'refuse', keyed('k'));
      expect([response.status, await response.text()]).toEqual([422, '<script>refuse']);
      expect(response.headers.get('seriatim-duplicate')).toBe(duplicate);
    }
  });

  test('without a worker gets 504, and can wait again with the key that the node made up', async () => {
    const first = await call('idle', 'group=c&timeout=50ms', 'y');
    expect(await jsonOf(first)).toMatchObject(unanswered(504, 'DEADLINE', 'c'));
    work('idle');
    const second = await call('idle', 'group=c', 'y', keyed(first.headers.get('idempotency-key') ?? ''));
    expect(await second.text()).toBe('<script>y');
    expect(await (await state('idle', 'c')).text()).toBe('y');
  });

  test('with a reused key fails alone, and gets the first receipt', async () => {
    work('worked');
    const first = await jsonOf(await call('worked', 'group=crowd', 'silent', keyed('used')));
    expect(first.error.stepOutcome).toBe('committed');
    const keys = ['1', 'used', '2', '3', 'used', '4'];
    const answers = await Promise.all(keys.map((key) => call('worked', 'group=crowd', 'x', keyed(key))));
    expect(answers.map(({ status }) => status)).toEqual([200, 409, 200, 200, 409, 200]);
    const { error } = await jsonOf(await post('calls/messages?group=crowd', 'x', keyed('used')));
    expect({ ...error.firstReceipt, duplicate: false }).toEqual(first.receipt);
    expect(await answers[1]?.json()).toMatchObject({ error: { firstReceipt: error.firstReceipt } });
  });

  test('to a paused subscription gets 423', async () => {
    await nodes.admin.subscriptions.pause('calls', 'paused');
    expect(await jsonOf(await call('paused', 'group=d', 'z'))).toMatchObject(
      unanswered(423, 'GROUP_BLOCKED', 'd'),
    );
  });
});

describe('events', () => {
  test('keep every value inside its event', async () => {
    const texts = ['a\n\nid: 9:9\ndata: forged\n\n', 'lone\rreturn', '\ufeff\0\u2028 ', ''];
    const follower = follow('group=values');
    for (const value of [...texts, Buffer.from([255, 13])]) await send('values', value);
    await expect.poll(() => follower.values).toEqual([...texts, undefined]);
    expect(follower.events[4]?.data).toMatchObject({ sequence: 5, valueBase64: '/w0=' });
  });

  test('begin where the caller says', async () => {
    const positions: string[] = [];
    for (const value of 'abc') positions.push((await send('start', value)).position);
    const resumed = follow('group=start&last=3&lastEventId=1', { 'last-event-id': positions[1] ?? '' });
    await expect.poll(() => resumed.values).toEqual(['c']);
    expect(resumed.lastEventId).toMatch(new RegExp(`^${positions[2]}:`));
    for (const query of [
      `after=${positions[0]}`,
      'after=1',
      'last=2',
      'last=2&lastEventId=',
      'last=0&lastEventId=1',
    ]) {
      const follower = follow(`group=start&${query}`);
      await expect.poll(() => follower.values).toEqual(['b', 'c']);
    }
  });

  test.each(['', 'ab'])(
    'miss nothing if the stream breaks before the first one, after "%s"',
    async (earlier) => {
      const group = `pinned-${earlier}`;
      for (const value of earlier) await send(group, value);
      const first = follow(`group=${group}&last=0`);
      await expect.poll(() => first.lastEventId).not.toBe('');
      first.close();
      await send(group, 'new');
      const second = follow(`group=${group}&last=0`, { 'last-event-id': first.lastEventId });
      await expect.poll(() => second.values).toEqual(['new']);
    },
  );

  test('report a deletion once, live and after a break', async () => {
    const query = 'group=deleted';
    const told = ({ events }: Follower) =>
      events.flatMap(({ data }) => data['reason'] ?? data['value'] ?? []);
    await send('deleted', 'a');
    const live = follow(query);
    await expect.poll(() => told(live)).toEqual(['a']);
    const before = live.lastEventId;
    await nodes.admin.groups.delete('t', 'deleted');
    await expect.poll(() => told(live)).toEqual(['a', 'deleted']);
    const later = [before, live.lastEventId].map((id) => follow(query, { 'last-event-id': id }, 2));
    await send('deleted', 'b');
    await expect
      .poll(() => [live, ...later].map(told))
      .toEqual([['a', 'deleted', 'b'], ['deleted', 'b'], ['b']]);
  });

  test('begin again after a position that is not valid', async () => {
    const { position } = await send('invalid', 'a');
    for (const id of [`${position}0`, `${position}:1:abc`, 'p0:1', 'nonsense']) {
      const follower = follow('group=invalid&notices=true', { 'last-event-id': id });
      await expect.poll(() => follower.values, { message: id }).toEqual(['a']);
      expect(follower.events[0], id).toEqual({ type: 'reset', data: { reason: 'replaced' } });
    }
  });

  test('report removed messages once', async () => {
    for (const value of 'ab') await send('gap', value);
    await nodes.admin.groups.delete('t', 'gap');
    const gap = { type: 'gap', data: { removedMessages: 2 } };
    const first = follow('group=gap');
    await expect.poll(() => first.events).toEqual([gap]);
    const second = follow('group=gap', { 'last-event-id': first.lastEventId });
    await send('gap', 'c');
    const third = follow('group=gap');
    const message = { type: 'message', data: { sequence: 3 } };
    await expect.poll(() => second.events).toMatchObject([message]);
    await expect.poll(() => third.events).toMatchObject([gap, message]);
  });
});

describe('/api/OrderedProduce', () => {
  async function produce(key: string | null, ...messages: (readonly [string, string])[]) {
    const body = { topic: 't', messages: messages.map(([messageGroup, value]) => ({ messageGroup, value })) };
    const headers = { 'content-type': 'application/json', ...(key !== null && { 'idempotency-key': key }) };
    const address = `http://127.0.0.1:${portOf(1)}/api/OrderedProduce`;
    return jsonOf(await fetch(address, { method: 'POST', headers, body: JSON.stringify(body) }));
  }

  test('stores a repeat once in each group', async () => {
    const repeat = () => produce('k', ['x', 'YQ=='], ['x', 'Yw=='], ['y', 'Yg==']);
    const first = await repeat();
    expect(first).toMatchObject({ status: 200, statuses: [0, 0, 0], sequences: [1, 2, 1] });
    const { offsets, partitions, sequences } = first;
    const statuses = Array(3).fill(MESSAGE_STATUS_REPEAT);
    expect(await repeat()).toMatchObject({ statuses, offsets, partitions, sequences });
    expect((await stored('x')).map(({ value }) => `${value}`)).toEqual(['a', 'c']);
  });

  test('shares its keys with the plain route, and refuses another value under one', async () => {
    await send('z', 'a', 'k');
    expect(await produce('k', ['z', 'YQ=='])).toMatchObject({ statuses: [MESSAGE_STATUS_REPEAT] });
    expect(await produce('k', ['z', 'Yg=='])).toMatchObject({ status: 409, error: { code: 'ID_REUSED' } });
    expect(await stored('z')).toHaveLength(1);
  });

  test('refuses text that is not Base64, and names a wrong message by its index', async () => {
    const text = await produce('k', ['w', 'order shipped!']);
    expect(text).toMatchObject({ status: 400, error: { message: expect.stringContaining('Base64') } });
    const messages = [['w', ''] as const, ['', ''] as const];
    expect(await produce('k', ...messages)).toEqual(await produce(null, ...messages));
    expect(await stored('w')).toEqual([]);
  });
});

test.each([
  ['CreateTopic', { name: 'declared', retentionMs: 3_600_000 }, { retentionMs: 86_400_000 }],
  ['CreateSubscription', { topic: 'declared', name: 's' }, { steps: true }],
])('/api/%s fails if what exists puts data at risk', async (name, first, change) => {
  const headers = { 'content-type': 'application/json' };
  const statusOf = async (body: object) =>
    (
      await fetch(`http://127.0.0.1:${portOf(1)}/api/${name}`, {
        method: 'POST',
        headers,
        body: JSON.stringify(body),
      })
    ).status;
  expect([await statusOf(first), await statusOf(first), await statusOf({ ...first, ...change })]).toEqual([
    200, 200, 409,
  ]);
});

test.each([
  [{}, { retainUnread: true, retryForMs: 3_600_000 }],
  [
    { retainUnread: false, retryForMs: 0 },
    { retainUnread: false, retryForMs: 0 },
  ],
  [
    { steps: true, timersInOrder: false },
    { retainUnread: true, timersInOrder: false },
  ],
  [{ expireAfterMs: 60_000 }, { retainUnread: false, expireAfterMs: 60_000 }],
])('/api creates a subscription with %j as %j', async (settings, subscription) => {
  const post = async (name: string, body: object): Promise<unknown> => {
    const request = {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    };
    return (await fetch(`http://127.0.0.1:${portOf(1)}/api/${name}`, request)).json();
  };
  const named = (call: string) => ({
    topic: 'safe',
    name: [call, ...Object.keys(settings)].join('-'),
    ...settings,
  });
  await post('CreateTopic', { name: 'safe', partitions: 1 });
  expect(await post('CreateSubscription', named('create'))).toMatchObject({ subscription, hint: '' });
  expect(await post('DeclareSubscription', { subscription: named('declare') })).toMatchObject({
    subscription,
  });
});

test('sends with a key and a stream go on through a move and the kill of a leader', async () => {
  const { partition } = await send('lasting', '0', '0');
  const leader = await nodes.leaderOf('t', 1 - partition);
  const node = (leader.id % 3) + 1;
  const follower = follow('group=lasting', {}, node);
  const values = ['0'];
  const sendUntil = async (trouble: Promise<unknown>): Promise<void> => {
    let isOver = false;
    const over = trouble.finally(() => {
      isOver = true;
    });
    for (let left = 3; left > 0; left -= isOver ? 1 : 0) {
      const value = `${values.length}`;
      expect(await send('lasting', value, value, node)).toMatchObject({
        status: 200,
        sequence: values.length + 1,
      });
      values.push(value);
    }
    await over;
  };
  await sendUntil(nodes.admin.routes.move('t', ['lasting'], 1 - partition));
  await sendUntil(nodes.kill(leader));
  await expect.poll(() => follower.values).toEqual(values);
  expect(follower.events).toHaveLength(values.length);
  await nodes.startAll();
});

test('a node that stops ends its streams and answers its callers, and another node continues', async () => {
  await nodes.admin.subscriptions.create({ topic: 't', name: 'unworked', steps: true });
  const first = follow('group=stop', {}, 3);
  const waiting = post('t/subscriptions/unworked/call?group=stop', 'a', BYTES, 3);
  await expect.poll(() => first.values).toEqual(['a']);
  expect(await nodes.stop(nodes.node(3))).toBe(true);
  await first.ended;
  expect(first.events.at(-1)).toMatchObject({ type: 'error', data: { error: { code: 'SHUTTING_DOWN' } } });
  expect(await jsonOf(await waiting)).toMatchObject({ status: 504, receipt: { sequence: 1 } });
  await send('stop', 'b', 'b');
  const second = follow('group=stop', { 'last-event-id': first.lastEventId });
  await expect.poll(() => second.values).toEqual(['b']);
  expect(nodes.unexpectedEnds).toEqual([]);
});

test('a key in quotes is the same id as without them', async () => {
  expect(await send('quoted', 'x', '"k"')).toMatchObject({ sequence: 1, duplicate: false });
  expect(await send('quoted', 'x', 'k')).toMatchObject({ sequence: 1, duplicate: true });
});
