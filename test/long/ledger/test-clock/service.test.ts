/** The service Testing, with the SDK and with plain Work streams as the workers. */
import { Client, credentials, status } from '@grpc/grpc-js';
import { Cluster, type Consumer } from '@seriatim/client';
import { METHODS } from '@seriatim/protocol';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { openShop, updateOf } from '../../../../examples/checkout/shop.mjs';
import { openWork, type PlainTask, type PlainWorkStream } from '../../../support/plain-worker.ts';
import { type DevProcess, startDev, TestingClient } from '../../../support/test-node.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

let node: DevProcess;
let address: string;
let testing: TestingClient;
let cluster: OwningCluster;

class OwningCluster extends Cluster {
  readonly consumers: Consumer[] = [];

  override consumer(options: Parameters<Cluster['consumer']>[0]): Consumer {
    const consumer = super.consumer(options);
    this.consumers.push(consumer);
    return consumer;
  }
}

beforeAll(async () => {
  node = startDev(['--test-clock']);
  address = await node.address();
  testing = new TestingClient(address);
});
afterAll(async () => {
  testing.close();
  expect(await node.end()).toMatchObject({ code: 0, stderr: '' });
});
beforeEach(() => {
  cluster = new OwningCluster({ endpoints: [address], quiet: true });
});
afterEach(async () => {
  await Promise.all(cluster.consumers.map((consumer) => consumer.close()));
  for (const { topic, name } of await cluster.admin.subscriptions.list())
    await cluster.admin.subscriptions.delete(topic, name);
  for (const { name } of await cluster.admin.topics.list())
    await cluster.admin.topics.delete(name, { discardEmits: true });
  cluster.close();
});

type TopicSettings = Omit<Parameters<Cluster['admin']['topics']['create']>[0], 'name'>;
type SubscriptionSettings = Partial<Parameters<Cluster['admin']['subscriptions']['create']>[0]>;
type Task = PlainTask & { readonly timestampsMs: readonly number[]; readonly attempt: number };

async function create(subscription: SubscriptionSettings = {}, topic: TopicSettings = {}): Promise<void> {
  await cluster.admin.topics.create({ name: 'jobs', ...topic });
  await cluster.admin.subscriptions.create({ topic: 'jobs', name: 'run', ...subscription });
}

const send = (group: string, value = 'v', id?: string) =>
  cluster.producer().send('jobs', { group, value }, id === undefined ? {} : { id });

async function stored(topic = 'jobs'): Promise<string[]> {
  const values = [];
  for await (const { value } of cluster.reader().read({ topic, untilEnd: true }))
    values.push(value.toString());
  return values;
}

/** Resolves when the node has accepted a plain worker. `handle` gives the fields of a result. */
async function work(handle: (task: Task) => object | undefined, open: object = {}): Promise<PlainWorkStream> {
  const stream = openWork(address, { topic: 'jobs', subscription: 'run', concurrency: 8, ...open });
  onTestFinished(() => stream.cancel());
  stream.on('data', ({ tasks }: { tasks: Task[] }) => {
    if (tasks.length === 0) stream.write({});
    for (const task of tasks) {
      void Promise.resolve(handle(task)).then((result) =>
        stream.write({ results: [{ task: task.id, outcome: 'TASK_OUTCOME_DONE', ...result }] }),
      );
    }
  });
  await new Promise((resolve) => stream.once('data', resolve));
  return stream;
}

/** A promise, and the function that resolves it. */
function latch<Value = void>(): [Promise<Value>, (value: Value) => void] {
  let open: (value: Value) => void = () => {};
  const opened = new Promise<Value>((resolve) => {
    open = resolve;
  });
  return [opened, open];
}

describe('the shop of examples/checkout', () => {
  let shop: Awaited<ReturnType<typeof openShop>>;
  beforeEach(async () => {
    shop = await openShop(cluster, 15 * 60);
  });

  const place = (id: string) => shop.customers.of('ann').place({ item: 'mug' }, { id });
  const pay = (id: string) => shop.customers.of('ann').pay({ number: 1 }, { id });
  const state = () => shop.customers.state('ann');

  async function statuses(): Promise<string[]> {
    await testing.drain();
    const seen = [];
    for await (const message of cluster.reader().read({ topic: 'shop', group: 'ann', untilEnd: true }))
      seen.push(updateOf(message)?.status ?? []);
    return seen.flat();
  }

  it('books a repeated payment once, also across a restart', async () => {
    await place('key-1');
    const paid = { number: 1, status: 'paid' };
    expect(await pay('key-2')).toEqual(paid);
    await testing.restart();
    expect(await pay('key-2')).toEqual(paid);
    await testing.advance(HOUR);
    expect(await statuses()).toEqual(['placed', 'paid']);
    expect(await state()).toEqual({ open: [], spentCents: 1400 });
  });

  it('lets an order expire after 15 minutes', async () => {
    await place('key-1');
    await testing.advance(14 * MINUTE);
    expect(await statuses()).toEqual(['placed']);
    await testing.advance(MINUTE);
    expect(await statuses()).toEqual(['placed', 'expired']);
    await expect(pay('key-2')).rejects.toThrow('Order 1 is not open.');
    expect(await state()).toEqual({ open: [], spentCents: 0 });
  });

  it('allows 20 open orders', async () => {
    for (let count = 0; count < 20; count++) await place(`key-${count}`);
    await expect(place('key-20')).rejects.toThrow('You have 20 open orders.');
  });

  it('keeps nothing of a deleted customer', async () => {
    await place('key-1');
    await cluster.admin.groups.delete('shop', 'ann');
    await testing.advance(HOUR);
    expect(await stored('shop')).toEqual([]);
    expect(await cluster.admin.subscriptions.state('shop', 'entity', 'ann')).toBeUndefined();
  });
});

it('merges states for the workers of other languages', async () => {
  const client = new Client(address, credentials.createInsecure());
  onTestFinished(() => client.close());
  const { path, requestSerialize, responseDeserialize } = METHODS.MergeStates;
  const [stored, read] = [Buffer.from('{"cents":1,"frozen":true}'), Buffer.from('{"cents":1}')];
  const request = { merges: [{ stored, read, state: Buffer.from('{"cents":2}'), verdicts: [] }] };
  const answer = await new Promise((resolve) =>
    client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, (error, found) =>
      resolve(error ?? found),
    ),
  );
  expect(answer).toMatchObject({
    results: [{ state: Buffer.from('{"cents":2,"frozen":true}'), problem: '' }],
  });
});

describe('AdvanceClock', () => {
  it('moves the time and the timestamps, and lets the time run afterwards', async () => {
    await create();
    const before = await testing.advance(0);
    const after = await testing.advance(30 * DAY);
    expect(after - before).toBeGreaterThanOrEqual(30 * DAY);
    expect(after - before).toBeLessThan(30 * DAY + MINUTE);
    const [stamped, stamp] = latch<number | undefined>();
    await work(({ timestampsMs }) => void stamp(timestampsMs[0]));
    await cluster.producer().schedule('jobs', { group: 'a', name: 'soon', after: 50, value: 'v' });
    expect(await stamped).toBeGreaterThanOrEqual(after + 50);
  });

  it('leaves the node healthy', async () => {
    await create();
    await testing.advance(30 * DAY);
    expect((await cluster.admin.cluster.overview()).findings).toEqual([]);
  });

  it('refuses to pass the year 2099', async () => {
    const before = await testing.advance(0);
    await expect(testing.advance(100 * 365 * DAY)).rejects.toMatchObject({ code: status.INVALID_ARGUMENT });
    expect(await testing.advance(0)).toBeLessThan(before + MINUTE);
  });

  it('fires chains of timers in order, each at its due time, also for groups that sleep', async () => {
    await create({ steps: true }, { partitions: 2, groupTtl: '1h' });
    const periods: Record<string, number> = { a: 5 * DAY, b: 7 * DAY };
    const seen: [group: string, time: number][] = [];
    await work(({ group, timestampsMs: [time = 0] }) => {
      seen.push([group, time]);
      const timer = {
        name: 'next',
        atMs: time + (periods[group] ?? 0),
        message: { value: Buffer.from('v') },
      };
      return { effects: { timers: [timer] } };
    });
    await send('a');
    await testing.drain();
    await send('b');
    await testing.advance(30 * DAY);
    const starts = Object.fromEntries(seen.slice(0, 2));
    const days = seen.map(([group, time]) => `${group}${(time - (starts[group] ?? 0)) / DAY}`);
    expect(days.join(' ')).toBe('a0 b0 a5 b7 a10 b14 a15 a20 b21 a25 b28 a30');
  });

  it('stands still while a handler runs, so that relative timers do not drift', async () => {
    await create();
    const times: number[] = [];
    // A step's own timer would not show a drift: it counts from its message.
    void cluster.consumer({ topic: 'jobs', subscription: 'run' }).run(async ({ timestamp }) => {
      await cluster.producer().schedule('jobs', { group: 'a', name: 'next', after: '1h', value: 'v' });
      times.push(timestamp);
    });
    await send('a');
    await expect.poll(() => times).toHaveLength(1);
    await testing.drain();
    await testing.advance(5 * HOUR);
    expect(times.slice(2).map((time, at) => time - (times[at + 1] ?? 0))).toEqual([HOUR, HOUR, HOUR, HOUR]);
  });

  it('ends postponements and back-offs at their time, which Drain does not wait for', async () => {
    await create({ backoff: '10m', backoffMax: '10m', maxDeliveries: 3 });
    const tasks: string[] = [];
    await work(({ group }) => {
      tasks.push(group);
      return group === 'later'
        ? { outcome: 'TASK_OUTCOME_POSTPONED', postponeMs: HOUR }
        : { outcome: 'TASK_OUTCOME_FAILED', reason: 'no' };
    });
    await Promise.all([send('later'), send('failing')]);
    await testing.drain();
    expect(tasks.splice(0).sort()).toEqual(['failing', 'later']);
    await testing.advance(59 * MINUTE);
    expect(tasks.splice(0)).toEqual(['failing', 'failing']);
    await testing.advance(2 * HOUR + MINUTE);
    expect(tasks).toEqual(['later', 'later', 'later']);
    const { untilMs } = await cluster.admin.groups.get('jobs', 'run', 'later');
    expect(Math.round((untilMs - (await testing.advance(0))) / MINUTE)).toBe(60);
  });

  it('keeps an id for its window, and no longer', async () => {
    await create({ steps: true });
    await work(() => ({}));
    await send('a', 'v', 'once');
    await testing.advance(9 * MINUTE);
    expect(await send('a', 'v', 'once')).toMatchObject({ duplicate: true });
    await testing.advance(MINUTE + 2_000);
    expect(await send('a', 'v', 'once')).toMatchObject({ duplicate: false });
  });

  it('passes the default hour of retries for 100 groups in one call, and parks them', async () => {
    await create();
    await work(() => ({ outcome: 'TASK_OUTCOME_FAILED', reason: 'no' }));
    await Promise.all(Array.from({ length: 100 }, (_, at) => send(`g${at}`)));
    const parked = async (): Promise<number> => {
      const groups = [];
      for await (const one of cluster.admin.groups.listParked('jobs', 'run')) groups.push(one);
      return groups.length;
    };
    await testing.advance(59 * MINUTE, 100_000);
    expect(await parked()).toBe(0);
    await testing.advance(2 * MINUTE);
    expect(await parked()).toBe(100);
  });

  it('passes a year while a parked message holds its id', async () => {
    await create({ steps: true });
    await work(() => ({ outcome: 'TASK_OUTCOME_PARKED', reason: 'no' }));
    await send('a', 'v', 'held');
    await testing.advance(365 * DAY);
    expect(await send('a', 'v', 'held')).toMatchObject({ duplicate: true });
  });

  it('applies the retention, and ends unused groups', async () => {
    await create({}, { retention: '7d' });
    await work(() => ({}));
    const producer = cluster.producer();
    await producer.send('jobs', { group: 'a', value: 'old' });
    await testing.advance(6 * DAY);
    expect(await stored()).toEqual(['old']);
    await testing.advance(24 * DAY);
    expect(await stored()).toEqual([]);
    expect(await producer.send('jobs', { group: 'a', value: 'new' })).toMatchObject({ sequence: 1 });
  });

  it('ends no lease, heartbeat, task timeout or deadline', async () => {
    await create({ steps: true, lease: '5s' });
    await cluster.admin.subscriptions.create({ topic: 'jobs', name: 'late', steps: true });
    const attempts: number[] = [];
    const open = { taskTimeoutMs: 5_000, answersHeartbeats: true };
    const stream = await work(({ attempt }) => void attempts.push(attempt), open);
    const events: unknown[] = [];
    stream.on('status', (end) => events.push(end));
    stream.on('data', ({ lostTasks }: { lostTasks: number[] }) => events.push(...lostTasks));
    const reply = cluster
      .topic('jobs', { schema: z.string() })
      .call('late', { group: 'a', value: 'v' }, { id: 'waits', timeout: '30s' });
    await expect.poll(() => attempts).toHaveLength(1);
    await cluster.producer().schedule('jobs', { group: 'a', name: 'day', after: '1d', value: 'v' });
    await testing.advance(30 * DAY);
    await work(() => ({ effects: { replies: [{ sequence: 1, value: Buffer.from('"done"') }] } }), {
      subscription: 'late',
    });
    await expect(reply).resolves.toBeDefined();
    expect({ attempts, events }).toEqual({ attempts: [1, 1], events: [] });
  });
});

describe('Drain', () => {
  it('ignores subscriptions without a worker, and paused ones', async () => {
    await create();
    await send('a');
    await testing.drain();
    await cluster.admin.subscriptions.pause('jobs', 'run');
    const tasks: string[] = [];
    await work(({ group }) => void tasks.push(group));
    await testing.drain();
    expect(tasks).toEqual([]);
    await cluster.admin.subscriptions.resume('jobs', 'run');
    await testing.drain();
    expect(tasks).toEqual(['a']);
  });

  it('waits for a send, and for each emit that follows from it', async () => {
    await create({ steps: true, emitsTo: ['jobs'] }, { partitions: 4 });
    let handled = 0;
    await work(({ group }) => {
      handled++;
      const message = { messageGroup: `${group}x`, value: Buffer.from('v') };
      return group.length < 4 ? { effects: { emits: [{ topic: 'jobs', message }] } } : {};
    });
    for (let round = 1; round <= 5; round++) {
      await send(`${round}`);
      await testing.drain();
      expect(handled).toBe(4 * round);
    }
  });

  it('says at its deadline which group is open, and so does AdvanceClock', async () => {
    await create();
    const [released, release] = latch<object>();
    await work(() => released);
    await send('slow');
    const details = expect.stringContaining('a worker has not finished group "slow" of subscription run');
    const late = { code: status.DEADLINE_EXCEEDED, details };
    await expect(testing.drain(1_500)).rejects.toMatchObject(late);
    await expect(testing.advance(DAY, 1_500)).rejects.toMatchObject(late);
    release({});
    await testing.advance(DAY);
  });

  it('waits for a send that its target refuses, while AdvanceClock goes on', async () => {
    await cluster.admin.topics.create({ name: 'full', groupsMax: 1 });
    await cluster.producer().send('full', { group: 'first', value: 'first' });
    await create({ steps: true, emitsTo: ['full'] });
    const emit = { topic: 'full', message: { messageGroup: 'second', value: Buffer.from('second') } };
    await work(() => ({ effects: { emits: [emit] } }));
    await send('a');
    await testing.advance(2 * DAY);
    await testing.drain();
    expect((await stored('full')).sort()).toEqual(['first', 'second']);
  });

  it('waits after a restart until the workers are back', async () => {
    await create();
    await work(() => ({}));
    const before = await testing.advance(DAY);
    await testing.restart();
    expect(await testing.advance(0)).toBeGreaterThanOrEqual(before);
    await send('a');
    await expect(testing.drain(1_500)).rejects.toThrow('a worker of subscription run has not reconnected');
    const drained = testing.drain();
    const tasks: string[] = [];
    void work(({ group }) => void tasks.push(group));
    await drained;
    expect(tasks).toEqual(['a']);
  });
});
