/** Consumers and readers agree on the id of a message, and no two messages share one. */
import { deepStrictEqual } from 'node:assert';
import { type ConsumedMessage, PartitionProducer, RejectMessage, type Step } from '@seriatim/client';
import { expect, it, onTestFinished, vi } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const group = 'g';
const idsOf = (messages: readonly Pick<ConsumedMessage, 'messageId'>[]) =>
  messages.map((one) => one.messageId);

async function setUp(settings: { steps?: boolean; timersInOrder?: boolean } = {}, topic = {}) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { admin } = cluster;
  await admin.topics.create({ name: 't', partitions: 2, ...topic });
  await admin.subscriptions.create({ topic: 't', name: 's', ...settings });
  return {
    broker,
    cluster,
    admin,
    send: (value: string, more = {}) => cluster.producer().send('t', { group, value, ...more }),
    stored: async () => idsOf(await broker.messages('t')),
    async move() {
      await admin.routes.move('t', [group], 1 - (await admin.routes.get('t', group)).partition);
      await broker.advance('5s');
    },
    work(handler: (message: ConsumedMessage, step: Step) => void = () => {}) {
      const seen: ConsumedMessage[] = [];
      const consumer = cluster.consumer({ topic: 't', subscription: 's', steps: settings.steps as true });
      for (const event of ['failed', 'parked'] as const) consumer.events.on(event, () => {});
      void consumer.run((message, step) => {
        seen.push(message);
        handler(message, step);
      });
      return seen;
    },
  };
}

it('stays through a retry, a move, a restart and a reset', async () => {
  const { admin, broker, move, send, stored, work } = await setUp();
  await send('x');
  const [first] = await stored();
  await move();
  await send('x');
  const seen = work(() => {
    if (seen.length === 1) throw new Error('once');
  });
  await broker.drain();
  await broker.restart();
  await admin.subscriptions.reset('t', 's', 'earliest');
  await broker.advance('10s');
  const [, second] = await stored();
  expect(first).toMatch(/^[0-9a-f]{32}$/);
  expect(second).not.toBe(first);
  expect(seen[2]?.partition).not.toBe(seen[0]?.partition);
  expect(idsOf(seen)).toEqual([first, first, second, first, second]);
});

it('stays when an operator replaces the message, and after a rewind', async () => {
  const { admin, broker, send, stored, work } = await setUp();
  await send('bad');
  const seen = work(({ value }) => {
    if (`${value}` === 'bad') throw new RejectMessage('no');
  });
  await broker.drain();
  await admin.groups.resolve('t', 's', group, { type: 'replace', value: 'good' });
  await broker.drain();
  await admin.groups.rewind('t', 's', group, 1);
  await broker.drain();
  const [id] = await stored();
  expect(seen.map(({ value }) => `${value}`)).toEqual(['bad', 'good', 'bad']);
  expect(idsOf(seen)).toEqual([id, id, id]);
});

it('tells equal messages without a group apart', async () => {
  const { broker, cluster, stored, work } = await setUp();
  const producer = new PartitionProducer({ cluster });
  for (const partition of [0, 1]) await producer.send('t', partition, [{ value: 'x' }, { value: 'x' }]);
  const seen = work();
  await broker.drain();
  expect(new Set(idsOf(seen)).size).toBe(4);
  expect(idsOf(seen).sort()).toEqual((await stored()).sort());
});

it('differs in another topic, and in a new topic of the same name', async () => {
  const { admin, broker, cluster } = await setUp();
  const ids = new Set<unknown>();
  for (const name of ['a', 'b', 'b', 'b']) {
    const before = broker.now;
    await admin.topics.create({ name, partitions: 1 });
    // Only the time stamp tells the messages without a group apart.
    expect(broker.now).toBeGreaterThan(before);
    await new PartitionProducer({ cluster }).send(name, 0, [{ value: 'x' }]);
    await cluster.producer().send(name, { group, value: 'x' });
    for (const id of idsOf(await broker.messages(name))) ids.add(id);
    await admin.topics.delete(name);
  }
  expect(ids.size).toBe(8);
});

it.each(['is deleted', 'ends'])('differs in a group that %s, and begins again', async (how) => {
  const { admin, broker, send, stored, work } = await setUp({}, { retention: '1m' });
  work();
  await send('x');
  const before = await stored();
  await (how === 'ends' ? broker.advance('3d') : admin.groups.delete('t', group));
  const { sequence } = await send('x');
  if (how === 'ends') expect(sequence).toBe(1);
  expect(new Set([...before, ...(await stored())]).size).toBe(2);
});

const setsTimer = ({ value, timestamp }: ConsumedMessage, step: Step): void => {
  if (`${value}` === 'created') step.setTimer('unpaid', { at: timestamp + 60_000, value: 'expired' });
};

it.each([false, true])('stays for a timer ahead of its place; the group has moved: %s', async (hasMoved) => {
  const { broker, move, send, work } = await setUp({ steps: true, timersInOrder: true });
  await send('created');
  await broker.advance('2m');
  await send('paid');
  if (hasMoved) await move();
  const seen = work((message, step) => {
    if (message.timer && message.attempt === 1) throw new Error('once');
    setsTimer(message, step);
  });
  await broker.advance('20s');
  const stored = await broker.messages('t');
  const [created, paid, timer] = idsOf(stored);
  expect(idsOf(seen)).toEqual([created, timer, timer, paid]);
  expect(seen[1]?.timestamp).not.toBe(stored[2]?.timestamp);
  expect(seen[1]?.routeEpoch !== stored[2]?.routeEpoch).toBe(hasMoved);
});

it.each([
  [false, [0, 1, 2, 0, 1, 2]],
  [true, [0, 1, 2, 0, 3, 2]],
])('names the stored timer that a replay gets; timersInOrder: %s', async (timersInOrder, places) => {
  const { admin, broker, send, stored, work } = await setUp({ steps: true, timersInOrder });
  const seen = work(setsTimer);
  await send('created');
  await broker.advance('2m');
  await send('paid');
  await broker.drain();
  await admin.groups.rewind('t', 's', group, 1, { state: 'clear' });
  await broker.advance('20s');
  const ids = await stored();
  expect(idsOf(seen).map((id) => ids.indexOf(id))).toEqual(places);
});

it.each([false, true])('is the same for typed readers and handlers; steps: %s', async (steps) => {
  const { broker, cluster, send, stored } = await setUp({ steps });
  const schema = {
    '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) },
  } as const;
  const topic = cluster.topic('t', { schema });
  await send('1', { timers: { later: { after: '1s', value: '{ "a": 1 }' } } });
  const [handled, read]: [string[], string[]] = [[], []];
  void topic.consumer({ subscription: 's', steps }).run(({ messageId }) => void handled.push(messageId));
  await broker.advance('2s');
  for await (const { messageId } of topic.read({ untilEnd: true })) read.push(messageId);
  const ids = await stored();
  expect(ids).toHaveLength(2);
  expect([handled, read]).toEqual([ids, ids]);
});

it('is not read when a message is copied or forwarded', async () => {
  const { broker, cluster, send } = await setUp();
  await send('x');
  const messages = await broker.messages('t');
  const read = vi.spyOn(messages[0] as { messageId: string }, 'messageId', 'get');
  onTestFinished(() => read.mockRestore());
  await cluster.producer().send('t', [...messages, ...messages.map((one) => ({ ...one }))]);
  expect(read).not.toHaveBeenCalled();
});

it("leaves a reader's message equal to a plain object", async () => {
  const { broker, send } = await setUp();
  await send('x');
  const messages = await broker.messages('t');
  const copies = messages.map((one) => ({ ...one }));
  deepStrictEqual(messages, copies);
  expect(messages).toStrictEqual(copies);
  expect(idsOf(copies)).toEqual([undefined]);
});

it("is the same through a proxy of a reader's message", async () => {
  const { broker, send, stored } = await setUp();
  await send('x', { timers: { later: { after: '1s', value: 'y' } } });
  await broker.advance('2s');
  const parsed = (await broker.messages('t')).map((one) => Object.assign(one, { value: 'parsed' }));
  expect(parsed).toHaveLength(2);
  expect(idsOf(parsed.map((one) => new Proxy(one, {})))).toEqual(await stored());
});

it('stays if a program changes the message first, unless it sets an id of its own', async () => {
  const { broker, send, stored, work } = await setUp();
  await send('x', { timers: { later: { after: '1s', value: 'y' } } });
  const seen = work();
  await broker.advance('2s');
  const ids = await stored();
  const read = await broker.messages('t');
  for (const message of read) Object.assign(message, { topic: 'other', group: 'other' });
  for (const { headers, value } of [...seen, ...read]) {
    value.fill(0);
    (headers as unknown[]).length = 0;
  }
  expect(ids).toHaveLength(2);
  expect([idsOf(seen), idsOf(read)]).toEqual([ids, ids]);
  for (const message of [...seen, ...read])
    expect(Object.assign(message, { messageId: 'own' }).messageId).toBe('own');
});

it("differs for each copy that has a timer's headers", async () => {
  const { broker, send, stored } = await setUp();
  await send('x', { timers: { later: { after: '1s', value: 'y' } } });
  await broker.advance('2s');
  const [, fired] = await broker.messages('t');
  for (const to of [group, group, 'other', 'other']) await send('y', { group: to, headers: fired?.headers });
  expect((await broker.messages('t')).filter(({ timer }) => timer)).toHaveLength(5);
  expect(new Set(await stored()).size).toBe(6);
});

it('differs for equal timers in a new topic of the same name', async () => {
  const { admin, broker, send, stored } = await setUp();
  const timers = { later: { at: broker.now, value: 'y' } };
  const ids = new Set<unknown>();
  for (let round = 0; round < 2; round++) {
    await send('x', { timers });
    await broker.advance('2s');
    for (const id of await stored()) ids.add(id);
    await admin.topics.delete('t');
    await admin.topics.create({ name: 't', partitions: 2 });
  }
  expect(ids.size).toBe(4);
});

it.each([
  { timersInOrder: false, moves: 0 },
  { timersInOrder: true, moves: 0 },
  { timersInOrder: true, moves: 2 },
])('stays for a timer that is replaced twice: %j', async ({ timersInOrder, moves }) => {
  const { admin, broker, move, send, stored, work } = await setUp({ steps: true, timersInOrder });
  await send('created');
  await broker.advance('2m');
  await send('paid');
  if (moves > 0) await move();
  const seen = work((message, step) => {
    if (['expired', 'bad'].includes(`${message.value}`)) throw new RejectMessage('no');
    setsTimer(message, step);
  });
  await broker.advance('20s');
  if (moves > 1) {
    await move();
    await broker.restart();
  }
  for (const value of ['bad', 'good']) {
    await admin.groups.resolve('t', 's', group, { type: 'replace', value });
    await broker.advance('20s');
  }
  const id = (await broker.messages('t')).find(({ timer }) => timer)?.messageId;
  const attempts = seen.filter(({ sequence }) => sequence === 3);
  expect(attempts.map(({ value }) => `${value}`)).toEqual(['expired', 'bad', 'good']);
  expect(idsOf(attempts)).toEqual([id, id, id]);
  await send('good', { headers: attempts[2]?.headers });
  expect(new Set(await stored()).size).toBe(4);
});

it('differs for messages that a producer gives the same mark', async () => {
  const { broker, send, stored } = await setUp();
  await send('first');
  const [first] = await broker.messages('t');
  for (const sequence of [2, 3, 1]) {
    const value = `${first?.routeEpoch}:${sequence}:ab`;
    await send('x', { headers: [{ name: 'seriatim-id-mark', value }] });
  }
  expect(new Set(await stored()).size).toBe(4);
});

it("leaves a copied mark out of a step's timer", async () => {
  const { broker, send, work } = await setUp({ steps: true });
  await send('x', { headers: ['own', 'seriatim-id-mark'].map((name) => ({ name, value: '0:0:ab' })) });
  const seen = work(({ headers, timer }, step) => {
    if (!timer) step.setTimer('again', { after: '1s', value: 'y', headers });
  });
  await broker.advance('5s');
  const names = seen[1]?.headers.map(({ name }) => name);
  expect(names).toContain('own');
  expect(names).not.toContain('seriatim-id-mark');
});
