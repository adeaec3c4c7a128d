import { EventEmitter } from 'node:events';
import { type ClientHttp2Stream, connect, constants, type ServerHttp2Stream } from 'node:http2';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ManualClock, REAL_TURNS, settle } from '../../../testkit/test/support/manual-clock.ts';
import { ArrivingRequests, MessageBytes } from '../../src/server/arriving-requests.ts';
import { defaultGrpcLimits, GrpcServer } from '../../src/server/grpc-server.ts';
import { FakeCluster } from '../api/fakes.ts';
import { openAccess } from '../api/open-access.ts';

const KIBIBYTE = 1024;
const cluster = new FakeCluster(1, 1);
const server = new GrpcServer({
  ...openAccess(cluster),
  clock: cluster.clock,
  listen: { host: '127.0.0.1', port: 0 },
  limits: { ...defaultGrpcLimits, requestBytesInFlightMax: 100 * KIBIBYTE },
  onFailure: () => undefined,
});
let port = 0;
beforeAll(async () => {
  port = await server.listen();
});
afterAll(() => server.close());

/** Sends 40 KiB of a message of 200 KiB, and no more. */
function begun(client: ReturnType<typeof connect>, method: string): ClientHttp2Stream {
  const head = { ':method': 'POST', ':path': `/seriatim.v1.Broker/${method}` };
  const stream = client.request({ ...head, 'content-type': 'application/grpc', te: 'trailers' });
  stream.on('error', () => undefined);
  const bytes = Buffer.alloc(40 * KIBIBYTE);
  bytes.writeUInt32BE(200 * KIBIBYTE, 1);
  stream.write(bytes);
  return stream;
}

test.each(['OrderedProduce', 'OrderedProduceStream'])(
  'of %s that clients only begin are reset, the oldest first, when they take too much memory',
  async (method) => {
    const client = connect(`http://127.0.0.1:${port}`);
    client.on('error', () => undefined);
    const calls = [begun(client, method), begun(client, method)];
    const [oldest, second] = calls;
    await new Promise((resolve) => setTimeout(resolve, 100));
    expect(calls.map((call) => call.closed)).toEqual([false, false]);
    const third = begun(client, method);
    await new Promise((resolve) => oldest?.once('close', resolve));
    expect(oldest?.rstCode).toBe(constants.NGHTTP2_REFUSED_STREAM);
    expect([second?.closed, third.closed]).toEqual([false, false]);
    // Node 20 does not survive this in the turn in which a stream closed.
    setImmediate(() => client.destroy());
  },
);

/** A call whose bytes the test sends. */
class FakeStream extends EventEmitter {
  closed = false;

  close(): void {
    this.closed = true;
    this.emit('close');
  }
  send(bytes: number): void {
    this.emit('data', Buffer.alloc(bytes));
  }
}

describe('the limit of bytes that arrive', () => {
  const watched = (requests: ArrivingRequests, count: number): FakeStream[] =>
    Array.from({ length: count }, () => {
      const stream = new FakeStream();
      requests.watch(stream as unknown as ServerHttp2Stream, { heardAt: 0 });
      return stream;
    });

  test('holds beside older calls that sent nothing, which go on', async () => {
    const requests = new ArrivingRequests(new ManualClock(REAL_TURNS), 1_000);
    const empty = watched(requests, 20);
    const sending = watched(requests, 15);
    for (const stream of sending) stream.send(100);
    await settle();
    expect(empty.filter(({ closed }) => closed)).toEqual([]);
    expect(sending.filter(({ closed }) => !closed).length).toBeLessThanOrEqual(10);
    expect(sending.at(-1)?.closed).toBe(false);
  });

  test('resets as many calls as one large chunk needs', async () => {
    const requests = new ArrivingRequests(new ManualClock(REAL_TURNS), 1_000);
    const small = watched(requests, 9);
    for (const stream of small) stream.send(100);
    const [large] = watched(requests, 1);
    large?.send(600);
    await settle();
    expect(small.map(({ closed }) => closed)).toEqual([...Array(7).fill(true), false, false]);
    expect(large?.closed).toBe(false);
  });
});

describe.each(['watch', 'watchEach'] as const)('the time of a request under %s', (watch) => {
  function begin() {
    const clock = new ManualClock();
    const requests = new ArrivingRequests(clock, Number.POSITIVE_INFINITY);
    requests.start();
    const connection = { heardAt: Number.NEGATIVE_INFINITY };
    const [moving, waiting] = [new FakeStream(), new FakeStream()];
    for (const stream of [moving, waiting])
      requests[watch](stream as unknown as ServerHttp2Stream, connection);
    moving.emit('data', Buffer.of(0, 1, 0, 0, 0));
    /** 256 kbit/s. */
    const move = (seconds: number): void => {
      for (let second = 0; second < seconds; second++) {
        moving.send(32_000);
        clock.advance(1_000);
      }
    };
    return { clock, moving, waiting, move };
  }

  test('has no limit while its bytes move, and ends a minute after the last ones', () => {
    const { clock, moving, move } = begin();
    move(400);
    clock.advance(58_000);
    expect(moving.closed).toBe(false);
    clock.advance(2_000);
    expect(moving.closed).toBe(true);
  });

  test('is five minutes while it waits behind another request of its connection', () => {
    const { waiting, move } = begin();
    move(299);
    expect(waiting.closed).toBe(false);
    move(2);
    expect(waiting.closed).toBe(true);
  });
});

test('a stream is given its own patience only after a complete request', () => {
  const clock = new ManualClock();
  const requests = new ArrivingRequests(clock, 1_000);
  requests.start();
  const streams = [1, 6].map((bytes) => {
    const stream = new FakeStream();
    requests.watchEach(stream as unknown as ServerHttp2Stream, { heardAt: 0 }, 600_000);
    stream.send(bytes);
    return stream;
  });
  clock.advance(599_000);
  expect(streams.map(({ closed }) => closed)).toEqual([true, false]);
});

describe('the bytes of a message', () => {
  const message = (length: number): Buffer => {
    const bytes = Buffer.alloc(5 + length, 7);
    bytes.writeUInt32BE(length, 1);
    return bytes;
  };

  test('are counted until it is complete, however the stream is cut', () => {
    const bytes = Buffer.concat([message(300), message(0), message(70_000), message(9).subarray(0, 7)]);
    for (const size of [1, 2, 3, 5, 64, 1_000, bytes.length]) {
      const counted = new MessageBytes();
      let completed = false;
      for (let at = 0; at < bytes.length; at += size) {
        completed = counted.push(bytes.subarray(at, at + size)) || completed;
      }
      expect([counted.bytes, completed]).toEqual([7, true]);
    }
  });

  test('are none when it has arrived', () => {
    const counted = new MessageBytes();
    expect(counted.push(message(5).subarray(0, 9))).toBe(false);
    expect(counted.bytes).toBe(9);
    expect(counted.push(Buffer.of(7))).toBe(true);
    expect(counted.bytes).toBe(0);
  });
});
