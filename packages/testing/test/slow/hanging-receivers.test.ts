/** Webhooks to customers whose receivers accept a call and never answer. */
import type { ConsumedMessage } from '@seriatim/client';
import { expect, it } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const DEAD = Array.from({ length: 50 }, (_, at) => `dead-${at}`);

async function setUp(broker: TestBroker, concurrency: number) {
  const { cluster } = broker;
  await cluster.admin.topics.create({ name: 't' });
  await cluster.admin.subscriptions.create({ topic: 't', name: 's', retryFor: '3d' });
  const producer = cluster.producer();
  const down = new Set(DEAD);
  const running = new Set<string>();
  const attempts: string[] = [];
  const delivered: string[] = [];
  const call = async ({ group, signal }: ConsumedMessage): Promise<void> => {
    if (!down.has(group)) return void delivered.push(group);
    running.add(group);
    attempts.push(group);
    await new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }));
    running.delete(group);
    throw new Error('no answer');
  };
  const start = (handlers = concurrency, handlerTimeout = '10s') => {
    const worker = cluster.consumer({ topic: 't', subscription: 's' });
    worker.run(call, { concurrency: handlers, handlerTimeout }).catch(() => {});
    return worker;
  };
  const send = (groups: string[]) =>
    Promise.all(groups.map((group) => producer.send('t', { group, value: '' })));
  await send(DEAD);
  return { attempts, down, running, delivered, start, send };
}

it.each([
  ['their first attempt', '5s'],
  ['a retry', '15s'],
] as const)('a crash during %s does not make them wait for each other', async (_, crashAfter) => {
  await using broker = await TestBroker.start({ handlerWait: 1 });
  const { down, running, delivered, start } = await setUp(broker, 200);
  const first = start();
  await broker.advance(crashAfter);
  expect(running.size).toBe(DEAD.length);
  await broker.crashConsumer(first);
  const second = start();
  await broker.advance('25s');
  const recovered = DEAD.filter((_, at) => at % 5 === 0);
  for (const group of recovered) down.delete(group);
  // The running attempt takes up to 10 s, and the pause after it up to 8 s.
  await broker.advance('18s');
  expect(delivered.sort()).toEqual(recovered.sort());
  second.abort();
});

it('does not call a suspect stuck while it waits for its turn, and explains the wait', async () => {
  await using broker = await TestBroker.start({ handlerWait: 1 });
  const { running, start } = await setUp(broker, 200);
  for (let crashes = 0; crashes < 2; crashes++) {
    const worker = start();
    await broker.advance('1s');
    await broker.crashConsumer(worker);
  }
  const worker = start(200, '80s');
  await broker.advance('95s');
  const { admin } = broker.cluster;
  const { findings } = await admin.cluster.overview({ topic: 't', subscription: 's' });
  expect(findings.filter(({ problem }) => problem.includes('stuck'))).toEqual([]);
  const groups = await Promise.all(DEAD.map((group) => admin.groups.get('t', 's', group)));
  const waiting = groups.filter(({ group, state }) => state !== 'delayed' && !running.has(group));
  expect(waiting.length).toBeGreaterThan(10);
  for (const { next } of waiting)
    expect(next).toContain('A consumer crashed or hung while it had this message');
  worker.abort();
});

it('serves healthy customers while more suspects wait for their turn than it has handlers', async () => {
  await using broker = await TestBroker.start({ handlerWait: 1 });
  const { delivered, start, send } = await setUp(broker, 16);
  for (let crashes = 0; crashes < 2; crashes++) {
    const worker = start(200);
    await broker.advance('1s');
    await broker.crashConsumer(worker);
  }
  const worker = start();
  await broker.advance('45s');
  for (let second = 1; second <= 30; second++) {
    await send(Array.from({ length: 60 }, (_, at) => `healthy-${at % 3}`));
    await broker.advance('1s');
    expect(delivered.length).toBe(60 * second);
  }
  worker.abort();
});

it('tries all healthy suspects of a crash before the next one that hangs alone', async () => {
  await using broker = await TestBroker.start({ handlerWait: 1 });
  const { delivered, down, start, send } = await setUp(broker, 16);
  const healthy = Array.from({ length: 140 }, (_, at) => `healthy-${at}`);
  for (const group of healthy) down.add(group);
  for (let crashes = 0; crashes < 3; crashes++) {
    if (crashes === 2) await send(healthy);
    const worker = start(200);
    await broker.advance('1s');
    await broker.crashConsumer(worker);
  }
  for (const group of healthy) down.delete(group);
  const worker = start();
  await broker.advance('35s');
  expect(delivered.sort()).toEqual(healthy.sort());
  worker.abort();
});

it('shares the suspects that wait for room with workers that come later', async () => {
  await using broker = await TestBroker.start({ handlerWait: 1 });
  const { running, start } = await setUp(broker, 16);
  for (let crashes = 0; crashes < 2; crashes++) {
    const worker = start(200);
    await broker.advance('1s');
    await broker.crashConsumer(worker);
  }
  running.clear();
  const workers = [start(200, '10m')];
  await broker.advance('45s');
  expect(running.size).toBe(16);
  workers.push(start(200, '10m'), start(200, '10m'));
  await broker.advance('1m');
  expect(running.size).toBe(3 * 16);
  for (const worker of workers) worker.abort();
});

it('does not add up rare crashes until they park a group that hangs', async () => {
  await using broker = await TestBroker.start({ handlerWait: 1 });
  const { down, running, delivered, start } = await setUp(broker, 16);
  for (const group of DEAD.slice(1)) down.delete(group);
  for (let crashes = 0; crashes < 12; crashes++) {
    const worker = start();
    await broker.advance('8m');
    while (running.size === 0) await broker.advance('5s');
    await broker.crashConsumer(worker);
    running.clear();
    expect((await broker.cluster.admin.groups.get('t', 's', DEAD[0])).state).not.toBe('parked');
  }
  down.clear();
  const worker = start();
  await broker.advance('1m');
  expect(delivered).toContain(DEAD[0]);
  worker.abort();
});

it('keeps a quarter of the handlers for healthy customers, and retries each dead one', async () => {
  await using broker = await TestBroker.start({ handlerWait: 1 });
  const { attempts, down, running, delivered, start, send } = await setUp(broker, 16);
  const worker = start();
  // Nothing shows that a first attempt will hang. They take turns with the first retries.
  await broker.advance('55s');
  attempts.length = 0;
  for (let second = 1; second <= 90; second++) {
    await send(['ann', 'ann', 'ann', 'ann', 'ann', 'bob']);
    await broker.advance('1s');
    expect([delivered.length, running.size]).toEqual([6 * second, 12]);
  }
  expect(new Set(attempts).size).toBe(DEAD.length);
  down.clear();
  // A running attempt takes up to 10 s, and the pause after it up to 30 s.
  await broker.advance('41s');
  expect(delivered.filter((group) => DEAD.includes(group))).toHaveLength(DEAD.length);
  worker.abort();
});

it.each([
  ['always kills', () => true, 'killer'],
  ['fails once and then kills', (attempt) => attempt > 1, 'killer'],
  // The slow job has six deaths in a row, and the killer never has two.
  ['kills and fails in turn', (attempt) => attempt % 2 === 1, 'slow'],
])('parks only for six deaths in a row: a message that %s', async (_, killsAt, parked) => {
  await using broker = await TestBroker.start({ handlerWait: 1 });
  const { cluster } = broker;
  const { subscriptions, topics } = cluster.admin;
  await topics.create({ name: 't' });
  await subscriptions.create({ topic: 't', name: 's', backoffMax: '2s' });
  for (const group of ['killer', 'slow']) await cluster.producer().send('t', { group, value: '' });
  let kills = false;
  const handle = async ({ group, attempt }: ConsumedMessage): Promise<void> => {
    if (group === 'killer' && !killsAt(attempt)) throw new Error('not yet');
    kills ||= group === 'killer';
    await new Promise(() => {});
  };
  for (let deaths = 0; deaths < 6; deaths++) {
    const worker = cluster.consumer({ topic: 't', subscription: 's' });
    worker.run(handle, { handlerTimeout: '10s' }).catch(() => {});
    for (kills = false; !kills; ) await broker.advance('500ms');
    await broker.crashConsumer(worker);
  }
  await broker.advance('5s');
  expect(await broker.parked()).toMatchObject([{ group: parked }]);
});
