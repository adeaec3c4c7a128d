import { Cluster, OrderedProducer } from '@seriatim/client';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';

let proxy: TcpProxy;
let nodes: ProcessCluster;

beforeAll(async () => {
  let target = 0;
  proxy = await TcpProxy.open(() => target);
  const ports = ([port = 0]: readonly number[]): void => {
    target = port;
  };
  nodes = await ProcessCluster.start({ nodes: 1, advertised: [proxy.port], ports });
});
afterAll(async () => {
  await nodes?.destroy();
  proxy?.close();
});

/** A producer and a worker of a new topic, and everything that disturbs them. */
async function setUp(endpoint: string, topic: string) {
  const cluster = new Cluster({ endpoints: [endpoint] });
  onTestFinished(() => cluster.close());
  await cluster.admin.topics.create({ name: topic, partitions: 2 });
  await cluster.admin.subscriptions.create({ topic, name: 's' });
  const producer = new OrderedProducer({ cluster });
  const worker = cluster.consumer({ topic, subscription: 's' });
  const troubles: unknown[] = [];
  producer.events.on('retry', (event) => troubles.push(event));
  worker.events.on('streamError', (event) => troubles.push(event));
  worker.events.on('leaseLost', (event) => troubles.push(event));
  return { producer, worker, troubles };
}

it('sends and receives 900 kB over 2 Mbit/s without breaking its connection', async () => {
  const { producer, worker, troubles } = await setUp(`127.0.0.1:${proxy.port}`, 'large');
  proxy.bytesPerSecond = 250_000;
  onTestFinished(() => {
    proxy.bytesPerSecond = Number.POSITIVE_INFINITY;
  });
  const lengths: number[] = [];
  const running = worker.run(({ value }) => {
    lengths.push(value.length);
    worker.stop();
  });
  await producer.send('large', { group: 'g', value: Buffer.alloc(900_000) });
  await running;
  expect({ lengths, troubles }).toEqual({ lengths: [900_000], troubles: [] });
});

it('runs handlers that block for 1.5 s, 5 s and 20 s once, under a lease of 30 s', async () => {
  const { producer, worker, troubles } = await setUp(nodes.endpoints[0] as string, 'blocking');
  const times = [1_500, 1_500, 5_000, 5_000, 20_000];
  await producer.send(
    'blocking',
    times.map((milliseconds, index) => ({ group: `g${index % 2}`, value: `${milliseconds}` })),
  );
  const handled: number[] = [];
  await worker.run(async ({ value }) => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(value));
    if (handled.push(Number(value)) === times.length) worker.stop();
  });
  expect({ handled: handled.sort((a, b) => a - b), troubles }).toEqual({ handled: times, troubles: [] });
  const { partitions } = await nodes.cluster.admin.subscriptions.get('blocking', 's');
  expect(partitions.map(({ unsettled }) => unsettled)).toEqual([0, 0]);
});
