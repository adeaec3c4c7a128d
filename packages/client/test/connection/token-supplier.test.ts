import { once } from 'node:events';
import { createServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { inspect } from 'node:util';
import { afterEach, expect, it } from 'vitest';
import { grpcTransport } from '../../src/connection/grpc-transport.ts';
import type { TokenSupplier } from '../../src/connection/token-supplier.ts';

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
  const { seen, call } = await connect(supplier);
  const error = await call();
  expect(error).toMatchObject({
    code: 'PEER_UNREACHABLE',
    outcome: 'not-applied',
    message: `the token supplier failed: ${reason}`,
  });
  expect(inspect(error, { depth: 9 })).not.toContain('secret');
  expect(seen).toEqual([]);
});

it.each([
  ['a supplier', () => 'old', 'PEER_UNREACHABLE'],
  ['a fixed token', 'old', 'UNAUTHENTICATED'],
])('ends a stream that has outlived the token of %s', async (_whose, token, code) => {
  const { read, consume } = await connect(token, acceptAndRevoke);
  expect([await read(), await consume()]).toMatchObject([{ code }, { code }]);
});
