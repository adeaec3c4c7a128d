/** One connection carries the calls of several callers, as that of a proxy does. */
import { once } from 'node:events';
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from 'node:http2';
import { CODE_TRAILER } from '@seriatim/protocol';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { TestSecurity } from '../../support/test-security.ts';

let security: TestSecurity;
let nodes: ProcessCluster;
let good: string;

beforeAll(async () => {
  security = await TestSecurity.create();
  nodes = await ProcessCluster.start({ nodes: 1, security });
  await nodes.admin.topics.create({ name: 't', partitions: 1, replicas: 1 });
  good = security.admin.token;
});
afterAll(async () => {
  const ends = nodes.unexpectedEnds;
  await nodes.destroy();
  security.destroy();
  expect(ends).toEqual([]);
});

function open(): ClientHttp2Session {
  const session = connect(`https://${nodes.endpoints[0]}`, { ca: security.read('authority.pem') });
  onTestFinished(() => void setImmediate(() => session.destroy()));
  return session.on('error', () => {});
}

function call(
  on: ClientHttp2Session,
  token: string,
  method: string,
  body: number[],
  more = {},
): ClientHttp2Stream {
  const head = {
    ':method': 'POST',
    ':path': `/seriatim.v1.Broker/${method}`,
    'content-type': 'application/grpc',
  };
  const stream = on.request({ ...head, authorization: `Bearer ${token}`, ...more });
  return stream
    .on('error', () => {})
    .end(Buffer.of(0, 0, 0, 0, body.length, ...body))
    .resume();
}

/** Resolves with OK, the code of the refusal, or the number with which the call was reset. */
function ask(on: ClientHttp2Session, token: string, more = {}): Promise<unknown> {
  const stream = call(on, token, 'ListTopics', [], more);
  return new Promise((resolve) => {
    stream.once('response', (headers) => resolve(headers[CODE_TRAILER] ?? 'OK'));
    stream.once('close', () => resolve(stream.rstCode));
  });
}

const askMany = (on: ClientHttp2Session, token: string, length: number): Promise<unknown[]> =>
  Promise.all(Array.from({ length }, () => ask(on, token)));

/** Reads the topic `t` from its end. */
async function follow(on: ClientHttp2Session, token: string): Promise<ClientHttp2Stream> {
  const stream = call(on, token, 'Fetch', [10, 1, 't'.charCodeAt(0), 32, 2]);
  await once(stream, 'data');
  return stream;
}

test('each call with a wrong token gets its refusal on a new connection, which then ends', async () => {
  const session = open();
  const closed = once(session, 'close');
  expect(await askMany(session, 'wrong', 50)).toEqual(Array(50).fill('UNAUTHENTICATED'));
  await closed;
});

test('a good call is answered behind refused ones on a new connection', async () => {
  const session = open();
  const tokens = ['wrong', 'other', good, 'wrong', good];
  const answers = await Promise.all(tokens.map((token) => ask(session, token)));
  expect(answers).toEqual(tokens.map((token) => (token === good ? 'OK' : 'UNAUTHENTICATED')));
  expect(await ask(session, good)).toBe('OK');
});

test('a new connection may try only 16 tokens', async () => {
  const session = open();
  const answers = await Promise.all(Array.from({ length: 20 }, (_, at) => ask(session, `guess-${at}`)));
  expect(answers.slice(16)).not.toContain('UNAUTHENTICATED');
  expect(answers[0]).toBe('UNAUTHENTICATED');
});

test.each([
  [12_000, 'OK'],
  [20_000, 'INVALID_REQUEST'],
])('a first call with %i bytes of baggage gets %s', async (bytes, answer) => {
  // HPACK can't shorten this character.
  expect(await ask(open(), good, { baggage: '~'.repeat(bytes) })).toBe(answer);
});

test('hundreds of refused calls leave the connection to its good callers', async () => {
  const session = open();
  const reader = await follow(session, good);
  for (let round = 0; round < 3; round++)
    expect(await askMany(session, 'wrong', 100)).toEqual(Array(100).fill('UNAUTHENTICATED'));
  expect([await ask(session, good), reader.closed, session.closed]).toEqual(['OK', false, false]);
});

test('a revocation ends only the calls of its token', async () => {
  const access = nodes.cluster.admin.identities;
  const token = await access.create({ name: 'leaver', allow: ['consume:t'] });
  const session = open();
  const [kept, revoked] = [await follow(session, good), await follow(session, token)];
  await access.delete('leaver');
  await expect.poll(() => revoked.closed, { timeout: 10_000 }).toBe(true);
  expect([await ask(session, token), await ask(session, good), kept.closed]).toEqual([
    'UNAUTHENTICATED',
    'OK',
    false,
  ]);
});

test('a client gets signs of life while its request arrives', async () => {
  const session = open();
  await ask(session, good);
  const head = {
    ':method': 'POST',
    ':path': '/seriatim.v1.Broker/OrderedProduce',
    authorization: `Bearer ${good}`,
  };
  const stream = session.request({ ...head, 'content-type': 'application/grpc' }).on('error', () => {});
  stream.write(Buffer.of(0, 0, 64, 0, 0));
  let sent = 0;
  // The window that the node has granted, apart from the few bytes before this upload.
  const granted = async (): Promise<number> => {
    const now = (session.state.remoteWindowSize ?? 0) + sent;
    await new Promise((resolve) => stream.write(Buffer.alloc(500), resolve));
    sent += 500;
    return now;
  };
  await granted();
  const before = await granted();
  await expect.poll(granted, { timeout: 10_000 }).toBeGreaterThan(before + 2);
});
