import { setTimeout } from 'node:timers/promises';
import { OrderedProducer } from '@seriatim/client';
import { Queue } from 'bullmq';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import {
  cutOver,
  type Handler,
  type Migration,
  send,
  work,
} from '../../../../examples/recipes/from-bullmq.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { WAIT_MILLISECONDS } from '../../../support/program.ts';
import { type Server, startRedis } from '../../../support/servers.ts';
import { eventually, type History, record, settled, sizeOf, storedIn } from './history.ts';

let server: Server;
let nodes: ProcessCluster;

beforeAll(async () => {
  server = await startRedis();
  nodes = await ProcessCluster.start();
});

afterAll(async () => {
  await nodes?.destroy();
  await server?.stop();
});

/** One instance of the application after step 1, with its own connections. */
async function startInstance(name: string, handler: Handler): Promise<Migration> {
  const { cluster } = nodes;
  await nodes.admin.topics.create({ name, partitions: 2 });
  await cluster.admin.subscriptions.create({ topic: name, name: 'billing' });
  const redis = new Redis(server.url, { maxRetriesPerRequest: null });
  const queue = new Queue(name, { connection: redis });
  // Without groups, BullMQ keeps an order only with one job at a time.
  await queue.setGlobalConcurrency(1);
  const producer = new OrderedProducer({ cluster });
  const migration = { redis, queue, cluster, producer, subscription: 'billing' };
  const stopping = new AbortController();
  const working = work(migration, handler, stopping.signal);
  onTestFinished(async () => {
    stopping.abort();
    await Promise.all([working, producer.close(), queue.close()]);
    redis.disconnect();
  });
  return migration;
}

/** Sends a newer message during a cut-over that has to wait. */
async function expectCutOverToWait(migration: Migration): Promise<void> {
  await expect(cutOver(migration, AbortSignal.timeout(500))).rejects.toThrow('aborted');
  await send(migration, 'a', 'new');
  await expect(cutOver(migration, AbortSignal.timeout(300))).rejects.toThrow('aborted');
}

it('keeps the order of each group in a cut-over under load, with two instances', async () => {
  const sent: History = {};
  const handled: History = {};
  const handler: Handler = async (group, data) => {
    await setTimeout(2);
    record(handled, group, String(data));
  };
  const [one, other] = [await startInstance('orders', handler), await startInstance('orders', handler)];
  let sending = true;
  const senders = Array.from({ length: 20 }, async (_, sender) => {
    for (let turn = 0; sending; turn++) {
      await send(turn % 2 === 0 ? one : other, `order-${sender}`, turn);
      record(sent, `order-${sender}`, String(turn));
      await setTimeout(20);
    }
  });
  try {
    await eventually('a backlog', async () => (await one.queue.getWaitingCount()) > 200);
    await cutOver(one, AbortSignal.timeout(WAIT_MILLISECONDS));
    const target = sizeOf(sent) + 200;
    await eventually('more load', () => sizeOf(sent) > target);
  } finally {
    sending = false;
    await Promise.all(senders);
  }
  await settled(nodes.cluster, 'orders', 'billing');

  expect(handled).toEqual(sent);
  const [before, after] = [
    await one.queue.getCompletedCount(),
    sizeOf(await storedIn(nodes.cluster, 'orders')),
  ];
  expect(Math.min(before, after)).toBeGreaterThan(200);
  console.log(`BullMQ: ${before} jobs, then ${after} messages, each handled once and in order`);
});

it('waits for a job that is still on its way to the old queue', async () => {
  const handled: unknown[] = [];
  const migration = await startInstance('late', async (_, data) => void handled.push(data));
  const add = migration.queue.add.bind(migration.queue);
  let arrive: (() => void) | undefined;
  vi.spyOn(migration.queue, 'add').mockImplementation(async (...job) => {
    await new Promise<void>((resolve) => {
      arrive = resolve;
    });
    return add(...job);
  });
  const late = send(migration, 'a', 'old');
  await eventually('the call of add', () => arrive !== undefined);
  await expectCutOverToWait(migration);

  arrive?.();
  await Promise.all([late, cutOver(migration, AbortSignal.timeout(WAIT_MILLISECONDS))]);
  await settled(nodes.cluster, 'late', 'billing');
  expect(handled).toEqual(['old', 'new']);
});

it('waits for a failed job until somebody has retried it', async () => {
  const handled: unknown[] = [];
  let broken = true;
  const migration = await startInstance('failed', async (_, data) => {
    if (broken && data === 'old') throw new Error('no such customer');
    handled.push(data);
  });
  await send(migration, 'a', 'old');
  await eventually('the failure', async () => (await migration.queue.getFailedCount()) === 1);
  await expectCutOverToWait(migration);

  broken = false;
  await migration.queue.retryJobs();
  await cutOver(migration, AbortSignal.timeout(WAIT_MILLISECONDS));
  await settled(nodes.cluster, 'failed', 'billing');
  expect(handled).toEqual(['old', 'new']);
});
