/**
 * Clients that are far away: how often a transfer waits for the other side, not how fast the
 * machine is.
 */
import { OrderedProducer, Reader } from '@seriatim/client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { bytesField, RawClient } from '../../support/raw-client.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';

const ONE_WAY_MILLISECONDS = 50;
const MEBIBYTE = 1024 * 1024;
/** What HTTP/2 lets a side send before it has heard from the other, unless that one says more. */
const DEFAULT_WINDOW_BYTES = 65_535;

let target = 0;
let proxy: TcpProxy;
let cluster: ProcessCluster;

beforeAll(async () => {
  proxy = await TcpProxy.open(() => target, { delayMilliseconds: ONE_WAY_MILLISECONDS });
  cluster = await ProcessCluster.start({
    nodes: 1,
    advertised: [proxy.port],
    ports: ([port]) => {
      target = port ?? 0;
    },
  });
  await cluster.admin.topics.create({ name: 'far', partitions: 1, replicas: 1 });
});
afterAll(async () => {
  await cluster?.destroy();
  proxy?.close();
});

/**
 * With the default window `bytes` take at least this many round trips; half of them allow for a
 * slow machine.
 */
const halfOfDefault = (bytes: number): number => bytes / DEFAULT_WINDOW_BYTES / 2;

async function roundTrips(work: () => Promise<unknown>): Promise<number> {
  const started = performance.now();
  await work();
  return (performance.now() - started) / (2 * ONE_WAY_MILLISECONDS);
}

describe('over a slow round trip', () => {
  it('a request of 4 MiB arrives in a few round trips', async () => {
    const client = new RawClient(`127.0.0.1:${proxy.port}`);
    const message = Buffer.concat([bytesField(2, Buffer.alloc(MEBIBYTE / 4)), bytesField(3, 'g')]);
    const request = Buffer.concat([
      bytesField(1, 'none'),
      ...Array.from({ length: 15 }, () => bytesField(15, message)),
    ]);
    await client.unary('ListTopics', Buffer.alloc(0));
    const trips = await roundTrips(async () => {
      expect((await client.unary('OrderedProduce', request)).code).toBe('UNKNOWN_TOPIC');
    });
    client.close();
    expect(trips).toBeLessThan(halfOfDefault(request.length));
  });

  it('so do the messages of a producer, and what a reader is sent', async () => {
    const producer = new OrderedProducer({ cluster: cluster.cluster });
    const value = Buffer.alloc(MEBIBYTE / 4);
    const messages = Array.from({ length: 32 }, (_, index) => ({ group: `g${index}`, value }));
    const bytes = messages.length * value.length;
    await producer.sendSingleOrderedMessage('far', 'g0', undefined, 'first');
    const written = await roundTrips(() => producer.sendOrderedMessages('far', messages));
    await producer.close();
    const reader = new Reader({ cluster: cluster.cluster });
    const read = await roundTrips(async () => {
      for await (const _ of reader.readBatches({ topic: 'far', untilEnd: true }));
    });
    expect(written).toBeLessThan(halfOfDefault(bytes));
    expect(read).toBeLessThan(halfOfDefault(bytes));
  });
});
