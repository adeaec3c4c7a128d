import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server as NetServer } from 'node:net';
import type { Server, ServerOptions } from '@grpc/grpc-js';
import { FETCH_FROM_EARLIEST } from '@seriatim/protocol';
import { afterEach, describe, expect, it } from 'vitest';
import { Cluster } from '../../src/cluster.ts';
import { grpcTransport } from '../../src/connection/grpc-transport.ts';
import { UnreachableError } from '../../src/contracts/error.ts';
import { OrderedProducer } from '../../src/producer/producer.ts';
import { Reader } from '../../src/reader/reader.ts';
import { FakeBroker } from '../support/fake-broker.ts';
import { serveFake } from '../support/fake-server.ts';

const servers: Server[] = [];
const silent: NetServer[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.forceShutdown();
  for (const server of silent.splice(0)) server.close();
});

async function start(nodes: number, options: ServerOptions = {}): Promise<FakeBroker> {
  const broker = new FakeBroker(Array.from({ length: nodes }, (_, index) => `unbound:${index}`));
  for (let node = 0; node < nodes; node++) {
    const { port, server } = await serveFake(broker, node, undefined, options);
    broker.addresses[node] = `127.0.0.1:${port}`;
    servers.push(server);
  }
  return broker;
}

describe('the client over gRPC', () => {
  it('makes a topic, produces, reads back and looks at routes', async () => {
    const broker = await start(2);
    const cluster = new Cluster({ endpoints: [broker.addresses[0] as string] });
    const { admin } = cluster;
    await admin.topics.create({ name: 't', partitions: 4, replicas: 2 });
    expect(await admin.cluster.supports('ORDERED_PRODUCE')).toBe(true);
    const producer = new OrderedProducer({ cluster });
    const messages = Array.from({ length: 1000 }, (_, index) => ({
      group: `größe-${index % 10}`,
      value: `${index}`,
      headers: [{ name: 'n', value: 'v' }],
    }));
    const receipts = await producer.sendOrderedMessages('t', messages);
    expect(receipts.at(-1)).toMatchObject({ sequence: 100, duplicate: false });
    const read: number[] = [];
    for await (const message of new Reader({ cluster }).read({ topic: 't', untilEnd: true })) {
      expect(message.headers[0]?.name).toBe('n');
      read.push(Number(message.value.toString()));
    }
    expect(read.sort((a, b) => a - b)).toEqual(messages.map((_, index) => index));
    expect(await admin.routes.get('t', 'größe-3')).toMatchObject({ lastSequence: 100 });
    let routes = 0;
    for await (const route of admin.routes.list({ topic: 't', prefix: 'größe-' }))
      routes += route.group === '' ? 0 : 1;
    expect(routes).toBe(10);
    await producer.close();
    cluster.close();
  });

  /** Opens 30 readers of the topic `t`, and sends while they are open. */
  async function expectReadsAndSends(endpoints: readonly string[]): Promise<void> {
    const cluster = new Cluster({ endpoints });
    const producer = cluster.producer();
    await producer.send('t', { group: 'g', value: 'before' });
    const reads = Array.from({ length: 30 }, () => cluster.reader().read({ topic: 't', partition: 0 }));
    const nextValues = () => Promise.all(reads.map(async (read) => `${(await read.next()).value?.value}`));
    expect(await nextValues()).toEqual(reads.map(() => 'before'));
    await producer.send('t', { group: 'g', value: 'after' });
    expect(await nextValues()).toEqual(reads.map(() => 'after'));
    await Promise.all(reads.map((read) => read.return()));
    await producer.close();
    cluster.close();
  }

  it('has more readers than a connection allows calls, and still sends', async () => {
    const broker = await start(1, { 'grpc.max_concurrent_streams': 8 });
    broker.createTopic('t', 1);
    await expectReadsAndSends(broker.addresses);
  });

  it('puts more readers on its connection if it gets no further one', async () => {
    const broker = await start(1, { 'grpc.max_concurrent_streams': 32 });
    broker.createTopic('t', 1);
    const port = Number(broker.addresses[0]?.split(':')[1]);
    const proxy = createServer((socket) => {
      const node = connect(port, '127.0.0.1').on('error', () => {});
      socket.on('error', () => {});
      socket.pipe(node).pipe(socket);
    });
    proxy.maxConnections = 1;
    silent.push(proxy);
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    broker.addresses[0] = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    await expectReadsAndSends(broker.addresses);
  });

  it('tells a stream that waits inside HTTP/2 from one that is open and silent', async () => {
    const broker = await start(1, { 'grpc.max_concurrent_streams': 2 });
    broker.createTopic('t', 1);
    const connection = grpcTransport({}).connect(broker.addresses[0] as string);
    await connection.call('ListTopics', {}, 30_000);
    broker.stalled = true;
    const stops = [new AbortController(), new AbortController()];
    const calls = stops.map(({ signal }) => connection.call('ListTopics', {}, 60_000, signal).catch(String));
    const place = { topic: 't', partition: 0, from: FETCH_FROM_EARLIEST, offset: 0, routeEpoch: 0 };
    const request = { ...place, group: '', followGroup: false, untilEnd: false, responseBytes: 0 };
    const stream = connection.fetch(request);
    const next = stream.next().catch(String);
    await new Promise((resolve) => setImmediate(resolve));
    expect(stream.isQueued?.()).toBe(true);
    stops[0]?.abort();
    await expect.poll(() => stream.isQueued?.()).toBe(false);
    stops[1]?.abort();
    stream.cancel();
    await Promise.all([next, ...calls]);
    connection.close();
  });

  it('names a failure of TLS even when the call has no time left', async () => {
    const broker = await start(1);
    const connection = grpcTransport({ tls: true }).connect(broker.addresses[0] as string);
    const failure = (milliseconds: number) => connection.call('ListTopics', {}, milliseconds).catch(String);
    await expect.poll(() => failure(1_000)).toMatch(/SSL|TLS/);
    expect(await failure(0)).toMatch(/SSL|TLS/);
    connection.close();
  });

  it('survives the end of the node that it talks to', async () => {
    const broker = await start(2);
    broker.createTopic('t', 2);
    const producer = new OrderedProducer({ endpoints: broker.addresses });
    await producer.sendOrderedMessages('t', [
      { group: 'a', value: '1' },
      { group: 'b', value: '1' },
    ]);
    servers[1]?.forceShutdown();
    for (const partition of broker.topic('t').partitions) partition.leader = 0;
    await producer.sendOrderedMessages('t', [
      { group: 'a', value: '2' },
      { group: 'b', value: '2' },
    ]);
    expect(broker.group('t', 'a')).toEqual(['1', '2']);
    expect(broker.group('t', 'b')).toEqual(['1', '2']);
    await producer.close();
  });

  it('knows that a call was never sent when there is no connection', async () => {
    const connection = grpcTransport({}).connect('127.0.0.1:1');
    for (let attempt = 0; attempt < 2; attempt++) {
      const error = await connection.call('ListTopics', {}, 5000).catch((thrown: unknown) => thrown);
      expect(error).toBeInstanceOf(UnreachableError);
      expect(error).toMatchObject({ code: 'PEER_UNREACHABLE', outcome: 'not-applied' });
    }
    expect(connection.ready()).toBe(false);
    const reading = connection.fetch({
      topic: 't',
      partition: 0,
      offset: 0,
      from: 1,
      untilEnd: false,
      group: '',
      responseBytes: 0,
      followGroup: false,
      routeEpoch: 0,
    });
    expect(await reading.next().catch((thrown: unknown) => thrown)).toMatchObject({
      code: 'PEER_UNREACHABLE',
    });
    connection.close();
  });

  it('does not wait for a node that takes connections and says nothing, as a frozen one does', async () => {
    const server = createServer();
    silent.push(server);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = server.address();
    const port = typeof address === 'object' && address !== null ? address.port : 0;
    const connection = grpcTransport({}).connect(`127.0.0.1:${port}`);
    // The deadline is beyond the limit of the test, so a call that waits for it fails the test.
    const error = await connection.call('ListTopics', {}, 3_600_000).catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ code: 'PEER_UNREACHABLE', outcome: 'not-applied' });
    connection.close();
  });

  it('says that a call which nobody answers in time may have been done', async () => {
    const broker = await start(1);
    const connection = grpcTransport({}).connect(broker.addresses[0] as string);
    await connection.call('InitProducer', {}, 5000);
    broker.stalled = true;
    const error = await connection.call('ListTopics', {}, 200).catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ code: 'DEADLINE', outcome: 'unknown' });
    connection.close();
  });
});
