import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { Guard } from '../../../src/access/guard.ts';
import type { TlsOptions } from '../../../src/net/tls-gate.ts';
import { CANCELS_MAX, CANCELS_PER_SECOND } from '../../../src/server/cancel-budget.ts';
import { RETIRING_STREAM_ID } from '../../../src/server/client-port.ts';
import { defaultGrpcLimits, GrpcServer } from '../../../src/server/grpc-server.ts';
import { FakeCluster } from '../../api/fakes.ts';
import { openAccess } from '../../api/open-access.ts';
import { orders } from '../../api/wrong-requests.ts';

const SOON = { timeout: 10_000 };
const UNSENT_BYTES_MAX = 64 * 1024;
const cluster = new FakeCluster(1, 1);
/**
 * Time stands still for the server: however slow the machine is, all calls of a test come at once.
 * It is a whole number, because rounding could make a step of 5 s a little shorter than a limit.
 */
let time = Math.ceil(cluster.clock.now());
const server = new GrpcServer({
  ...openAccess(cluster),
  clock: {
    now: () => time,
    wallTime: () => cluster.clock.wallTime(),
    after: (milliseconds, run) => cluster.clock.after(milliseconds, run),
    soon: (run) => cluster.clock.soon(run),
  },
  listen: { host: '127.0.0.1', port: 0 },
  limits: { ...defaultGrpcLimits, unsentBytesMax: UNSENT_BYTES_MAX },
  onFailure: () => undefined,
});
let port = 0;
beforeAll(async () => {
  port = await server.listen();
});
afterAll(() => server.close());

const READ_LATEST = Buffer.concat([orders, Buffer.from([4 * 8, 2])]);
const READ_EARLIEST = Buffer.concat([orders, Buffer.from([4 * 8, 1])]);

async function session(): Promise<ClientHttp2Session> {
  const opened = connect(`http://127.0.0.1:${port}`);
  opened.on('error', () => undefined);
  await new Promise((resolve) => opened.once('remoteSettings', resolve));
  return opened;
}

function call(on: ClientHttp2Session, method: string, message: Buffer = Buffer.alloc(0)): ClientHttp2Stream {
  const head = { ':method': 'POST', ':path': `/seriatim.v1.Broker/${method}` };
  const stream = on.request({ ...head, 'content-type': 'application/grpc', te: 'trailers' });
  stream.on('error', () => undefined);
  const length = Buffer.alloc(5);
  length.writeUInt32BE(message.length, 1);
  stream.end(Buffer.concat([length, message]));
  return stream;
}

test('lets a client send a megabyte before it hears from the server', async () => {
  const client = await session();
  expect(client.remoteSettings.initialWindowSize).toBe(1024 * 1024);
  await expect.poll(() => client.state.remoteWindowSize).toBe(8 * 1024 * 1024);
  client.destroy();
});

test('a port with TLS does not begin to listen if its check of first calls cannot be loaded', async () => {
  vi.doMock('../../../src/server/first-call.ts', () => Promise.reject(new Error('EMFILE')));
  onTestFinished(() => void vi.doUnmock('../../../src/server/first-call.ts'));
  const secure = new GrpcServer({
    ...openAccess(cluster),
    clock: cluster.clock,
    listen: { host: '127.0.0.1', port: 0 },
    limits: defaultGrpcLimits,
    tls: { clock: cluster.clock, openFilesMax: 1_024 } as unknown as TlsOptions,
    onFailure: () => undefined,
  });
  onTestFinished(() => secure.close());
  await expect(secure.listen()).rejects.toMatchObject({ cause: { message: 'EMFILE' } });
});

const statusOf = (stream: ClientHttp2Stream): Promise<unknown> =>
  new Promise((resolve) => stream.once('response', (headers) => resolve(headers[':status'])));

/** Opens readers at the end of a partition, which stay open until they are cancelled. */
async function readers(on: ClientHttp2Session, count: number): Promise<ClientHttp2Stream[]> {
  const streams = Array.from({ length: count }, () => call(on, 'Fetch', READ_LATEST));
  await Promise.all(streams.map(statusOf));
  return streams;
}

/** Opens calls and resets all of them at once. Resolves when the node has read the resets. */
async function cancel(on: ClientHttp2Session, count: number, code = constants.NGHTTP2_CANCEL): Promise<void> {
  const before = server.callsInFlight;
  for (const stream of await readers(on, count)) stream.close(code);
  await expect.poll(() => server.callsInFlight, SOON).toBeLessThanOrEqual(before);
}

test('keeps a connection that cancels hundreds of calls at once, and then some each second', async () => {
  const client = await session();
  await cancel(client, CANCELS_MAX);
  time += 2_000;
  await cancel(client, 2 * CANCELS_PER_SECOND);
  expect(await statusOf(call(client, 'ListTopics'))).toBe(200);
  expect(client.closed).toBe(false);
  client.destroy();
});

test.each([constants.NGHTTP2_CANCEL, constants.NGHTTP2_NO_ERROR, constants.NGHTTP2_REFUSED_STREAM])(
  'retires a connection that resets too many calls with code %i, and keeps its other call',
  async (code) => {
    await expect.poll(() => server.callsInFlight, SOON).toBe(0);
    const [good, hasty] = [await session(), await session()];
    const codes: number[] = [];
    hasty.on('goaway', (sent) => codes.push(sent));
    const [kept] = await readers(hasty, 1);
    // More than nghttp2 allows by itself.
    await cancel(hasty, 1_020, code);
    await expect.poll(() => codes[0], SOON).toBe(constants.NGHTTP2_NO_ERROR);
    expect(await statusOf(call(good, 'ListTopics'))).toBe(200);
    expect([kept?.closed, good.closed, codes.filter(Boolean)]).toEqual([false, false, []]);
    await expect.poll(() => server.callsInFlight, SOON).toBe(1);
    hasty.destroy();
    good.destroy();
  },
);

test('retires a connection long before its stream ids end, and keeps its open calls', async () => {
  const retired = vi.spyOn(Guard.prototype, 'retired');
  onTestFinished(() => retired.mockRestore());
  const client = await session();
  const goAway = new Promise((resolve) => client.once('goaway', (code, last) => resolve([code, last])));
  (client as unknown as { setNextStreamID(id: number): void }).setNextStreamID(RETIRING_STREAM_ID - 1);
  const [kept] = await readers(client, 1);
  expect(await statusOf(call(client, 'ListTopics'))).toBe(200);
  expect(await goAway).toEqual([constants.NGHTTP2_NO_ERROR, RETIRING_STREAM_ID + 1]);
  expect([kept?.closed, retired.mock.calls.length]).toEqual([false, 1]);
  client.destroy();
});

/** Calls that are opened and cancelled, as the bytes of one connection. */
function flood(calls: number): Buffer {
  const frame = (type: number, flags: number, stream: number, body: Buffer): Buffer => {
    const head = Buffer.alloc(9);
    head.writeUIntBE(body.length, 0, 3);
    head[3] = type;
    head[4] = flags;
    head.writeUInt32BE(stream, 5);
    return Buffer.concat([head, body]);
  };
  const path = '/seriatim.v1.Broker/ListTopics';
  const literal = (name: string, value: string): Buffer =>
    Buffer.from(`\0${String.fromCharCode(name.length)}${name}${String.fromCharCode(value.length)}${value}`);
  // :method POST and :scheme http come from the static table.
  const head = [
    Buffer.from([0x83, 0x86]),
    literal(':path', path),
    literal(':authority', 'a'),
    literal('content-type', 'application/grpc'),
  ];
  const frames = [Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), frame(4, 0, 0, Buffer.alloc(0))];
  for (let call = 0; call < calls; call++) {
    const stream = call * 2 + 1;
    frames.push(frame(1, 5, stream, Buffer.concat(head)), frame(3, 0, stream, Buffer.from([0, 0, 0, 8])));
  }
  return Buffer.concat(frames);
}

test('goes on after thousands of cancelled calls in a few packets, again and again', async () => {
  const bytes = flood(3_000);
  const good = await session();
  for (let again = 0; again < 6; again++) {
    const socket = connectTcp({ host: '127.0.0.1', port });
    socket.on('error', () => undefined);
    socket.resume();
    socket.write(bytes);
    await new Promise((resolve) => socket.once('close', resolve));
  }
  // Many more of the same address do not keep the next client waiting.
  const many = Array.from({ length: 40 }, () => connectTcp({ host: '127.0.0.1', port }));
  const late = await session();
  for (const socket of many) socket.destroy();
  for (const client of [good, late]) {
    const answer = call(client, 'ListTopics');
    const status = await new Promise((resolve) =>
      answer.once('response', (headers) => resolve(headers[':status'])),
    );
    expect(status).toBe(200);
    client.destroy();
  }
});

/** Length of the preface and the empty settings, with which each connection begins. */
const OPENING_BYTES = 24 + 9;
const PING = Buffer.from([0, 0, 8, 6, 0, 0, 0, 0, 0, ...Buffer.alloc(8)]);

test('keeps a client whose cancelled calls piled up while the process stood still', async () => {
  const socket = connectTcp({ host: '127.0.0.1', port });
  const closed = new Promise((resolve) => socket.once('close', () => resolve('closed')));
  const answered = () => new Promise((resolve) => socket.once('data', () => resolve('answered')));
  socket.on('error', () => undefined);
  const bytes = flood(300);
  socket.write(bytes.subarray(0, OPENING_BYTES));
  await answered();
  time += 5_000;
  socket.write(bytes.subarray(OPENING_BYTES));
  for (let ping = 0; ping < 20; ping++) {
    socket.write(PING);
    expect(await Promise.race([closed, answered()])).toBe('answered');
  }
  socket.destroy();
});

test('closes a connection that floods it with cancelled calls after its first packet', async () => {
  const socket = connectTcp({ host: '127.0.0.1', port }).on('error', () => undefined);
  const bytes = flood(3_000);
  socket.write(bytes.subarray(0, OPENING_BYTES));
  await new Promise((resolve) => socket.once('data', resolve));
  socket.write(bytes.subarray(OPENING_BYTES));
  await expect.poll(() => socket.closed, SOON).toBe(true);
});

test('survives a client that cancels calls while it leaves responses unread', async () => {
  const bytes = Buffer.alloc(1024, 1);
  cluster.partitions[0]?.records.push(
    ...Array.from({ length: 500 }, () => ({ group: '', sequence: 0, routeEpoch: 0, bytes })),
  );
  const bad = await session();
  for (let unread = 0; unread < 3; unread++) call(bad, 'Fetch', READ_EARLIEST);
  await expect.poll(() => server.unsentBytes).toBeGreaterThan(0);
  await cancel(bad, CANCELS_MAX + 1);
  await expect.poll(() => bad.closed, SOON).toBe(true);
  bad.destroy();
  const good = await session();
  await new Promise((resolve) => call(good, 'ListTopics').once('response', resolve));
  good.destroy();
  cluster.partitions[0]?.records.splice(0);
});

test('a silent connection stays while the port has space', async () => {
  const silent = connectTcp({ host: '127.0.0.1', port });
  await new Promise((resolve) => silent.once('connect', resolve));
  const client = await session();
  expect(silent.destroyed).toBe(false);
  silent.destroy();
  client.destroy();
});

test('resets a stream whose client opens it and sends no request', async () => {
  await expect.poll(() => server.callsInFlight, SOON).toBe(0);
  const client = await session();
  const head = { ':method': 'POST', ':path': '/seriatim.v1.Broker/OrderedProduceStream' };
  const silent = client.request({ ...head, 'content-type': 'application/grpc', te: 'trailers' });
  silent.on('error', () => undefined);
  await expect.poll(() => server.callsInFlight, SOON).toBe(1);
  time += 5_000;
  await new Promise((resolve) => silent.once('close', resolve));
  expect(silent.rstCode).toBe(constants.NGHTTP2_REFUSED_STREAM);
  client.destroy();
});

test('sends no more than there is memory for, and resets a stream that others wait for', async () => {
  const bytes = Buffer.alloc(1024, 1);
  const records = Array.from({ length: 2_000 }, () => ({ group: '', sequence: 0, routeEpoch: 0, bytes }));
  cluster.partitions[0]?.records.push(...records);
  const client = await session();
  const [unread, gone, late] = [
    call(client, 'Fetch', READ_EARLIEST),
    call(client, 'Fetch', READ_EARLIEST),
    call(client, 'Fetch', READ_EARLIEST),
  ];
  await expect.poll(() => server.unsentBytes).toBeGreaterThanOrEqual(UNSENT_BYTES_MAX);
  expect(server.unsentBytes).toBeLessThan(2 * UNSENT_BYTES_MAX);
  // Time jumps only once. A response that the server writes afterwards would never grow old.
  await expect.poll(() => unread.state.localWindowSize).toBe(0);
  const ended = new Promise((resolve) => unread.once('close', () => resolve(unread.rstCode)));
  gone.close();
  late.close();
  const waiting = call(client, 'Fetch', READ_EARLIEST);
  await expect.poll(() => waiting.state.localWindowSize).toBe(0);
  await expect.poll(() => server.unsentBytes).toBeGreaterThanOrEqual(UNSENT_BYTES_MAX);
  time += 20_000;
  expect(await ended).toBe(constants.NGHTTP2_REFUSED_STREAM);
  waiting.close();
  await expect.poll(() => server.unsentBytes).toBe(0);
  client.destroy();
});
