/** Moves an application from a BullMQ queue to a topic, while it runs. */
import { randomUUID } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import { type JobType, type Queue, Worker } from 'bullmq';
import type { Redis } from 'ioredis';
import type { Cluster, OrderedProducer } from 'seriatim';

const POLL_MILLISECONDS = 100;
/** A failed job counts too: it is older than the new messages of its group. */
const UNFINISHED: JobType[] = ['waiting', 'active', 'delayed', 'prioritized', 'waiting-children', 'failed'];

/** The old and the new side. The topic has the name of the queue. */
export interface Migration {
  readonly redis: Redis;
  readonly queue: Queue;
  readonly cluster: Cluster;
  readonly producer: OrderedProducer;
  readonly subscription: string;
}

/** Your code. It does not know which side a job comes from. */
export type Handler = (group: string, data: unknown) => Promise<void>;

/**
 * Step 1: run this in place of your worker. It handles the jobs of the old queue, and after
 * `cutOver` the messages of the topic. Resolves when `signal` has stopped it.
 */
export async function work(migration: Migration, handler: Handler, signal: AbortSignal): Promise<void> {
  const { redis, queue, cluster, subscription } = migration;
  const old = new Worker(queue.name, (job) => handler(job.name, job.data), { connection: redis });
  try {
    while (!(await redis.exists(keyOf(queue, 'drained')))) {
      if (signal.aborted) return;
      await setTimeout(POLL_MILLISECONDS);
    }
    await cluster
      .consumer({ topic: queue.name, subscription })
      .run(({ group, value }) => handler(group, JSON.parse(value.toString())), { signal });
  } finally {
    await old.close();
  }
}

/**
 * Step 1: call this in place of `queue.add`. One key in Redis switches all senders at the same
 * moment, so a group never goes back to the old queue. The job's name carries the group.
 */
export async function send(migration: Migration, group: string, data: unknown): Promise<void> {
  const { redis, queue, producer } = migration;
  const call = randomUUID();
  try {
    // The call registers before it reads the switch, so `cutOver` can wait for its job.
    const [, moved] = await Promise.all([
      redis.sadd(keyOf(queue, 'sending'), call),
      redis.exists(keyOf(queue, 'moved')),
    ]);
    if (moved) await producer.send(queue.name, { group, value: JSON.stringify(data) });
    else await queue.add(group, data);
  } finally {
    await redis.srem(keyOf(queue, 'sending'), call);
  }
}

/**
 * Step 2: call this once, when all processes run step 1. New messages wait in the topic until the
 * old queue is empty. If `signal` aborts first, this throws and they keep waiting: call it again.
 */
export async function cutOver(migration: Migration, signal: AbortSignal): Promise<void> {
  const { redis, queue } = migration;
  const pause = (): Promise<void> => setTimeout(POLL_MILLISECONDS, undefined, { signal });
  await redis.set(keyOf(queue, 'moved'), 'yes');
  // Only calls that began before the switch can still add a job.
  for (const call of await redis.smembers(keyOf(queue, 'sending'))) {
    while (await redis.sismember(keyOf(queue, 'sending'), call)) await pause();
  }
  while ((await queue.getJobCountByTypes(...UNFINISHED)) > 0) await pause();
  await redis.set(keyOf(queue, 'drained'), 'yes');
}

function keyOf(queue: Queue, fact: 'sending' | 'moved' | 'drained'): string {
  return `seriatim:${queue.name}:${fact}`;
}
