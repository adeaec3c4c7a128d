import { once } from 'node:events';
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2';
import { deflateSync, gzipSync } from 'node:zlib';
import { decodeProduceReply, encodeProduceCall, GRPC_MESSAGE_BYTES_MAX } from '@seriatim/protocol';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { defaultGrpcLimits, GrpcServer } from '../../src/server/grpc-server.ts';
import { FakeCluster } from '../api/fakes.ts';
import { openAccess } from '../api/open-access.ts';
import { field, group, message, request } from '../api/wrong-requests.ts';

const SOON = { timeout: 10_000 };
const cluster = new FakeCluster(1, 1);
const server = new GrpcServer({
  ...openAccess(cluster),
  clock: cluster.clock,
  listen: { host: '127.0.0.1', port: 0 },
  limits: { ...defaultGrpcLimits, requestBytesInFlightMax: 1_000_000 },
  onFailure: () => undefined,
});
let client: ClientHttp2Session;
beforeAll(async () => {
  client = connect(`http://127.0.0.1:${await server.listen()}`).on('error', () => undefined);
});
afterAll(() => server.close());

const produce = (bytes: number): Buffer => request(message(field(2, 'x'.repeat(bytes)), group('g')));

function framed(body: Buffer, compressed = 1): Buffer {
  const head = Buffer.of(compressed, 0, 0, 0, 0);
  head.writeUInt32BE(body.length, 1);
  return Buffer.concat([head, body]);
}

function open(method: string, encoding = 'gzip'): ClientHttp2Stream {
  const head = { ':method': 'POST', ':path': `/seriatim.v1.Broker/${method}`, 'grpc-encoding': encoding };
  return client.request({ ...head, 'content-type': 'application/grpc' }).on('error', () => undefined);
}

async function codeOf(body: Buffer, encoding: string): Promise<unknown> {
  const stream = open('OrderedProduce', encoding).end(framed(body)).resume();
  const trailers = new Promise<Record<string, unknown>>((resolve) => stream.once('trailers', resolve));
  const [headers] = await once(stream, 'response');
  return headers['seriatim-code'] ?? (await trailers)['grpc-status'];
}

test.each([
  ['gzip', gzipSync],
  ['deflate', deflateSync],
])('a request with %s is answered, or refused with its reason', async (encoding, compress) => {
  const bodies = [produce(10), produce(400_000), Buffer.alloc(GRPC_MESSAGE_BYTES_MAX + 1)];
  const codes = [];
  for (const body of bodies) codes.push(await codeOf(compress(body), encoding));
  codes.push(await codeOf(compress(produce(10)).subarray(0, 15), encoding));
  expect(codes).toEqual(['0', '0', 'BATCH_TOO_LARGE', 'INVALID_REQUEST']);
});

test('a stream takes more than the limit over time, compressed or not', async () => {
  const stream = open('OrderedProduceStream');
  for (let call = 1; call <= 12; call++) {
    const body = encodeProduceCall({ call, timeoutMs: 0, request: produce(call % 3 === 0 ? 10 : 400_000) });
    stream.write(call % 2 === 0 ? framed(body, 0) : framed(gzipSync(body)));
    const [reply] = await once(stream, 'data');
    expect(decodeProduceReply(reply.subarray(5))).toEqual({ call, answer: expect.any(Buffer) });
  }
  stream.close();
});

test.each([400_000, 30_000])(
  'requests that inflate to %i bytes and never end count with that size',
  async (bytes) => {
    const body = framed(gzipSync(produce(bytes)));
    const streams = Array.from({ length: 50 }, () => open('OrderedProduce'));
    for (const stream of streams) stream.write(body);
    await expect
      .poll(() => streams.filter(({ closed }) => !closed).length * bytes, SOON)
      .toBeLessThan(1_000_000);
    expect(streams[0]?.rstCode).toBe(constants.NGHTTP2_REFUSED_STREAM);
    for (const stream of streams) stream.close(constants.NGHTTP2_CANCEL);
  },
);

test('a stream whose waiting requests inflate beyond the limit is reset', async () => {
  const body = encodeProduceCall({ call: 1, timeoutMs: 0, request: produce(30_000) });
  const stream = open('OrderedProduceStream').resume();
  stream.write(Buffer.concat(Array(100).fill(framed(gzipSync(body)))));
  await expect.poll(() => stream.rstCode, SOON).toBe(constants.NGHTTP2_REFUSED_STREAM);
});
