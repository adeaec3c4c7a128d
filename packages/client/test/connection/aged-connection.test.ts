import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import http2, { type ClientHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';
import { Server, ServerCredentials, type ServerDuplexStream } from '@grpc/grpc-js';
import {
  brokerService,
  decodeProduceCall,
  encodeProduceReply,
  RefusalError,
  subscriptionsService,
  unaryHandler,
} from '@seriatim/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { grpcTransport } from '../../src/connection/grpc-transport.ts';
import { AGED_STREAM_ID } from '../../src/connection/node-channel.ts';
import { FakeBroker } from '../support/fake-broker.ts';
import { isCollected } from '../support/is-collected.ts';

const SOON = { timeout: 10_000 };
type Duplex = ServerDuplexStream<Buffer, Buffer>;

/** A connection to a node that never sends GOAWAY. */
async function served() {
  const node = { descriptions: 0, refusal: null as RefusalError | null, sends: [] as (() => void)[] };
  const server = new Server();
  server.addService(brokerService, {
    DescribeCluster: unaryHandler(async () => {
      if (node.refusal !== null) throw node.refusal;
      node.descriptions++;
      return new FakeBroker(['n:1']).describe();
    }),
    ListTopics: unaryHandler(async () => ({ topics: [] })),
    OrderedProduceStream: (stream: Duplex) => {
      const answers: Promise<unknown>[] = [];
      stream.on('data', (bytes: Buffer) => {
        const { call, request } = decodeProduceCall(bytes);
        const allowed = new Promise<void>((resolve) => node.sends.push(resolve));
        answers.push(allowed.then(() => stream.write(encodeProduceReply({ call, answer: request }))));
      });
      stream.on('end', () => void Promise.all(answers).then(() => stream.end()));
    },
  });
  server.addService(subscriptionsService, { Consume: (stream: Duplex) => void stream.pipe(stream) });
  const port = await new Promise((resolve) =>
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_, bound) => resolve(bound)),
  );
  const cluster = { id: '', confirmed: () => {}, refused: () => {} };
  const connection = grpcTransport({}).connect(`127.0.0.1:${port}`, cluster);
  onTestFinished(() => {
    connection.close();
    server.forceShutdown();
  });
  const call = () => connection.call('ListTopics', {}, 10_000);
  return { node, port, connection, call };
}

async function watched() {
  const connect = vi.spyOn(http2, 'connect');
  onTestFinished(() => connect.mockRestore());
  const parts = await served();
  await parts.call();
  const sessions = (): ClientHttp2Session[] =>
    connect.mock.results
      .filter((_, at) => String(connect.mock.calls[at]?.[0]).endsWith(`:${parts.port}`))
      .map(({ value }) => value);
  const age = (id = AGED_STREAM_ID + 1): void =>
    (sessions().at(-1) as unknown as { setNextStreamID(id: number): void }).setNextStreamID(id);
  const consume = async () => {
    const heard: string[] = [];
    const stream = parts.connection.consume({
      response: (bytes) => heard.push(String(bytes)),
      ended: () => heard.push('ended'),
    });
    stream.send(Buffer.from('first'));
    await expect.poll(() => heard, SOON).toEqual(['first']);
    return { stream, heard };
  };
  return { ...parts, sessions, age, consume, open: () => sessions().map(({ destroyed }) => !destroyed) };
}

it('fails no call while it replaces one aged connection after another', async () => {
  const { call, age, open } = await watched();
  for (const id of [AGED_STREAM_ID - 21, 2 ** 31 - 3]) {
    age(id);
    await Promise.all(Array.from({ length: 8 }, () => call().then(call).then(call).then(call)));
  }
  await expect.poll(open, SOON).toEqual([false, false, true]);
});

it('checks the cluster of the new connection', async () => {
  const { node, call, age } = await watched();
  age();
  await call().then(call);
  expect(node.descriptions).toBe(2);
});

it('keeps an aged connection until its last stream ends, and goes on pinging it', async () => {
  const { call, age, open, consume, sessions } = await watched();
  const { stream, heard } = await consume();
  age();
  await call();
  const ping = vi.spyOn(sessions()[0] as ClientHttp2Session, 'ping');
  await expect.poll(() => ping.mock.calls.length, SOON).toBeGreaterThan(1);
  stream.send(Buffer.from('second'));
  await expect.poll(() => heard, SOON).toEqual(['first', 'second']);
  stream.cancel();
  await expect.poll(open, SOON).toEqual([false, true]);
});

it('gets the answer to an open send, and makes later sends on the new connection', async () => {
  const { node, connection, call, age, open } = await watched();
  const before = connection.orderedProduce(Buffer.from('before'), 10_000);
  age();
  await call();
  const after = connection.orderedProduce(Buffer.from('after'), 10_000);
  await expect.poll(() => node.sends.length, SOON).toBe(2);
  for (const answer of node.sends) answer();
  expect([await before, await after].map(String)).toEqual(['before', 'after']);
  await expect.poll(open, SOON).toEqual([false, true]);
});

it('gives up an aged connection if the identity may have no further one', async () => {
  const { node, call, age, open, consume } = await watched();
  await consume();
  age();
  node.refusal = new RefusalError('LIMIT_EXCEEDED', '', {
    reached: { name: 'connections', retryAfterMs: 1 },
  });
  await expect(call()).rejects.toMatchObject({ code: 'LIMIT_EXCEEDED', outcome: 'not-applied' });
  await expect.poll(open, SOON).toEqual([false, true]);
});

it.each(['close', 'reconnect'] as const)('%s also ends an aged connection', async (method) => {
  const { connection, age, open, consume } = await watched();
  await consume();
  age();
  await consume();
  connection[method]?.();
  await expect.poll(open, SOON).toEqual([false, false]);
});

it('does not keep the sockets of all its lost connections in memory', async () => {
  const { call, port } = await served();
  const sockets: WeakRef<Socket>[] = [];
  const note = (event: unknown): void => {
    const { socket } = event as { socket: Socket };
    socket.once('connect', () => socket.remotePort === port && sockets.push(new WeakRef(socket)));
  };
  subscribe('net.client.socket', note);
  onTestFinished(() => void unsubscribe('net.client.socket', note));
  await call();
  const isFirstFreed = async (): Promise<boolean> => {
    sockets.at(-1)?.deref()?.destroy();
    await vi.waitFor(call, SOON);
    return isCollected(sockets[0] as WeakRef<Socket>);
  };
  await expect.poll(isFirstFreed, SOON).toBe(true);
});
