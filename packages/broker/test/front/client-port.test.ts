import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { defaultGrpcLimits, GrpcServer } from '../../src/front/grpc-server.ts';
import { FakeCluster } from './fakes.ts';
import { openAccess } from './open-access.ts';
import { orders } from './wrong-requests.ts';

const UNSENT_BYTES_MAX = 64 * 1024;
const cluster = new FakeCluster(1, 1);
/**
 * Time stands still for the server: however slow the machine is, all calls of a test come at once.
 */
let time = cluster.clock.now();
/** Timers that are set while this is true end at once. */
let hurried = false;
const server = new GrpcServer({
  ...openAccess(cluster),
  clock: {
    now: () => time,
    wallTime: () => cluster.clock.wallTime(),
    after: (milliseconds, run) => cluster.clock.after(hurried ? 0 : milliseconds, run),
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

test('closes a connection that cancels hundreds of calls as soon as it has opened them, and no other', async () => {
  const [good, bad] = [await session(), await session()];
  const closed = new Promise((resolve) => bad.once('close', resolve));
  // Readers at the end of a partition stay open until they are cancelled.
  for (let opened = 0; opened < 500 && !bad.destroyed; opened++) {
    const stream = call(bad, 'Fetch', READ_LATEST);
    await new Promise((resolve) => stream.once('response', resolve).once('close', resolve));
    stream.close(constants.NGHTTP2_CANCEL);
  }
  await closed;
  const answer = call(good, 'ListTopics');
  const status = await new Promise((resolve) =>
    answer.once('response', (headers) => resolve(headers[':status'])),
  );
  expect(status).toBe(200);
  good.destroy();
});

test.each([constants.NGHTTP2_NO_ERROR, constants.NGHTTP2_REFUSED_STREAM])(
  'closes a connection that resets its calls with code %i beside one that stays open',
  async (code) => {
    const bad = await session();
    const closed = new Promise((resolve) => bad.once('close', resolve));
    call(bad, 'Fetch', READ_LATEST);
    for (let opened = 0; opened < 200 && !bad.destroyed; opened++) {
      const stream = call(bad, 'Fetch', READ_LATEST);
      await new Promise((resolve) => stream.once('response', resolve).once('close', resolve));
      stream.close(code);
    }
    await closed;
  },
);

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

test.each([
  ['keeps a client whose cancelled calls piled up while the process stood still', 5_000, 'answered'],
  ['closes a connection that sends as many cancelled calls at once', 0, 'closed'],
])('%s', async (_name, milliseconds, outcome) => {
  const socket = connectTcp({ host: '127.0.0.1', port });
  const closed = new Promise((resolve) => socket.once('close', () => resolve('closed')));
  const answered = () => new Promise((resolve) => socket.once('data', () => resolve('answered')));
  socket.on('error', () => undefined);
  const bytes = flood(300);
  socket.write(bytes.subarray(0, OPENING_BYTES));
  await answered();
  time += milliseconds;
  socket.write(bytes.subarray(OPENING_BYTES));
  let last: unknown;
  for (let ping = 0; ping < 20 && last !== 'closed'; ping++) {
    socket.write(PING);
    last = await Promise.race([closed, answered()]);
  }
  expect(last).toBe(outcome);
  socket.destroy();
});

test('survives a client that cancels calls while it leaves responses unread', async () => {
  const bytes = Buffer.alloc(1024, 1);
  cluster.partitions[0]?.records.push(
    ...Array.from({ length: 500 }, () => ({ group: '', sequence: 0, routeEpoch: 0, bytes })),
  );
  const bad = await session();
  for (let unread = 0; unread < 3; unread++) call(bad, 'Fetch', READ_EARLIEST);
  await expect.poll(() => server.unsentBytes).toBeGreaterThan(0);
  const closed = new Promise((resolve) => bad.once('close', resolve));
  for (let opened = 0; opened < 500 && !bad.destroyed; opened++) {
    const stream = call(bad, 'Fetch', READ_LATEST);
    await new Promise((resolve) => stream.once('response', resolve).once('close', resolve));
    stream.close(constants.NGHTTP2_CANCEL);
  }
  await closed;
  const good = await session();
  await new Promise((resolve) => call(good, 'ListTopics').once('response', resolve));
  good.destroy();
  cluster.partitions[0]?.records.splice(0);
});

test('a silent connection stays while the port has room', async () => {
  const silent = connectTcp({ host: '127.0.0.1', port });
  await new Promise((resolve) => silent.once('connect', resolve));
  const client = await session();
  expect(silent.destroyed).toBe(false);
  silent.destroy();
  client.destroy();
});

test('resets a stream whose client opens it and sends no request', async () => {
  const client = await session();
  const head = { ':method': 'POST', ':path': '/seriatim.v1.Broker/OrderedProduceStream' };
  hurried = true;
  const silent = client.request({ ...head, 'content-type': 'application/grpc', te: 'trailers' });
  silent.on('error', () => undefined);
  await new Promise((resolve) => silent.once('close', resolve));
  hurried = false;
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
  const ended = new Promise((resolve) => unread.once('close', () => resolve(unread.rstCode)));
  gone.close();
  late.close();
  const waiting = call(client, 'Fetch', READ_EARLIEST);
  await expect.poll(() => server.unsentBytes).toBeGreaterThanOrEqual(UNSENT_BYTES_MAX);
  time += 20_000;
  expect(await ended).toBe(constants.NGHTTP2_REFUSED_STREAM);
  waiting.close();
  await expect.poll(() => server.unsentBytes).toBe(0);
  client.destroy();
});
