import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { createServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { inspect } from 'node:util';
import { afterEach, expect, expectTypeOf, it } from 'vitest';
import { grpcTransport } from '../../src/connection/grpc-transport.ts';
import type { TokenSupplier } from '../../src/connection/token-supplier.ts';
import { type ClusterOptions, OrderedProducer, type ProducerOptions, Reader } from '../../src/index.ts';
import { FakeBroker } from '../support/fake-broker.ts';
import { FakeTransport } from '../support/fake-transport.ts';
import { TestClock } from '../support/test-clock.ts';

const GRPC = { ':status': 200, 'content-type': 'application/grpc' };
const REVOKED = {
  'grpc-status': '16',
  'seriatim-code': 'UNAUTHENTICATED',
  'seriatim-outcome': 'not-applied',
};

const ends: (() => unknown)[] = [];
afterEach(() => {
  for (const end of ends.splice(0)) end();
});

const refuse = (stream: ServerHttp2Stream): void =>
  stream.respond({ ...GRPC, ...REVOKED }, { endStream: true });

function acceptAndRevoke(stream: ServerHttp2Stream): void {
  stream.respond(GRPC, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers(REVOKED)).end();
}

/** A connection to a server that notes the token of each call. */
async function connect(token: string | TokenSupplier, answer = refuse) {
  const seen: unknown[] = [];
  const server = createServer().on('stream', (stream, { authorization }) => {
    seen.push(authorization);
    answer(stream.on('error', () => {}).resume());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const connection = grpcTransport({ token }).connect(`127.0.0.1:${(server.address() as AddressInfo).port}`);
  ends.push(
    () => connection.close(),
    () => server.close(),
  );
  await expect.poll(() => connection.ready()).toBe(true);
  const errorOf = (call: Promise<unknown>): Promise<unknown> => call.catch((error: unknown) => error);
  return {
    seen,
    call: () => errorOf(connection.call('ListTopics', {}, 60_000)),
    produce: () => errorOf(connection.orderedProduce(Buffer.alloc(1), 60_000)),
    read: () =>
      errorOf(
        connection
          .listRoutes({ topic: 't', prefix: '', partition: 0, anyPartition: true, awakeOnly: false })
          .next(),
      ),
    consume: () => new Promise((ended) => connection.consume({ response: () => {}, ended })),
  };
}

it('asks the supplier for each call and stream', async () => {
  let count = 0;
  const { seen, call, read, consume } = await connect(() =>
    ++count % 2 ? `t${count}\n` : Promise.resolve(`t${count}`),
  );
  for (const begin of [call, call, read, consume])
    expect(await begin()).toMatchObject({ code: 'UNAUTHENTICATED' });
  expect(seen).toEqual(['Bearer t1', 'Bearer t2', 'Bearer t3', 'Bearer t4']);
});

it.each([
  ['rejects', () => Promise.reject(new Error('the vault is closed')), 'the vault is closed'],
  ['gives no string', () => undefined as never, 'its result is no string'],
  ['gives an invalid token', () => 'secret words', 'token: it has spaces or characters outside ASCII'],
])('sends nothing, and allows a retry, if the supplier %s', async (_how, supplier, reason) => {
  const { seen, call, produce } = await connect(supplier);
  for (const error of [await call(), await produce()]) {
    expect(error).toMatchObject({
      code: 'PEER_UNREACHABLE',
      outcome: 'not-applied',
      message: `the token supplier failed: ${reason}`,
    });
    expect(inspect(error, { depth: 9 })).not.toContain('secret');
  }
  expect(seen).toEqual([]);
});

it('lets each client take a supplier, while the types of its options keep a string', async () => {
  const transport = new FakeTransport(new FakeBroker(['n:1']), new TestClock(1));
  const options = { endpoints: ['n:1'], transport, token: () => 't' };
  new Reader(options).close();
  await expect(new OrderedProducer(options).close()).resolves.toBeUndefined();
  expectTypeOf<ClusterOptions['token']>().toEqualTypeOf<string | undefined>();
  expectTypeOf<ConstructorParameters<typeof OrderedProducer>[0]>().toEqualTypeOf<ProducerOptions>();
});

it.each([
  ['a supplier', () => 'old', 'PEER_UNREACHABLE'],
  ['a fixed token', 'old', 'UNAUTHENTICATED'],
])('ends a stream that has outlived the token of %s', async (_whose, token, code) => {
  const { read, consume } = await connect(token, acceptAndRevoke);
  expect([await read(), await consume()]).toMatchObject([{ code }, { code }]);
});
