/** Groups of a whole node from their first route to their end, with moves and operators between. */
import { type MessageHandler, OrderedProducer, RejectMessage } from '@seriatim/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const SHORT = { retention: '1s', groupTtl: '1s', cleanupInterval: '5s' };
const LONG_ENOUGH = '3m';

/** The topic `t`, its subscription `s`, and a consumer that rejects bad messages. */
async function setUp(poisonPolicy: 'park' | 'skip' = 'park') {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { admin } = cluster;
  const producer = new OrderedProducer({ cluster });
  await admin.topics.create({ name: 't', partitions: 3 });
  await admin.topics.create({ name: 'dead', partitions: 1 });
  const letters = poisonPolicy === 'skip' ? { poisonPolicy, deadLetterTopic: 'dead' } : {};
  await admin.subscriptions.create({ topic: 't', name: 's', ...letters });
  const handled: string[] = [];
  const handler: MessageHandler = ({ value }) => {
    if (`${value}`.startsWith('bad')) throw new RejectMessage('bad');
    handled.push(`${value}`);
  };
  const consumer = cluster.consumer({ topic: 't', subscription: 's' });
  for (const name of ['connected', 'disconnected', 'failed', 'parked'] as const)
    consumer.events.on(name, () => {});
  consumer.run(handler).catch(() => {});
  return {
    broker,
    admin,
    producer,
    handled,
    send: async (...values: string[]): Promise<void> => {
      await producer.send(
        't',
        values.map((value) => ({ group: 'g', value })),
      );
      await broker.advance('2s');
    },
    /** Moves the group to the next partition. */
    move: async (): Promise<void> => {
      const { partition } = await admin.routes.get('t', 'g');
      await admin.routes.move('t', ['g'], (partition + 1) % 3);
    },
    routes: async (topic = 't'): Promise<string[]> => {
      const groups: string[] = [];
      for await (const { group } of admin.routes.list({ topic })) groups.push(group);
      return groups;
    },
    actions: async (): Promise<string[]> =>
      (await admin.subscriptions.listActions('t', 's', { group: 'g' })).map(({ action }) => action).reverse(),
  };
}

describe('a group ends', () => {
  it('although it had dead letters in two partitions, and its actions stay in the list', async () => {
    const { broker, admin, send, move, routes, actions } = await setUp('skip');
    await send('bad 1', 'bad 2', 'bad 3');
    await move();
    await send('bad 4');
    await admin.topics.alter('t', SHORT);
    await broker.advance(LONG_ENOUGH);
    expect(await routes()).toEqual([]);
    await broker.restart();
    expect(await actions()).toEqual(new Array(4).fill('dead-letter'));
    await send('bad 5');
    await broker.advance('5s');
    const letters = await broker.messages('dead');
    expect(letters.map(({ value }) => `${value}`)).toEqual(['bad 1', 'bad 2', 'bad 3', 'bad 4', 'bad 5']);
  });

  it('although its first message was refused', async () => {
    const { broker, admin, producer, routes } = await setUp();
    const refused = producer.send('t', { group: 'g', value: 'x' }, { expectedSequence: 7 });
    await expect(refused).rejects.toMatchObject({ code: 'SEQUENCE_CONFLICT' });
    await producer.send('t', { group: 'used', value: 'x' });
    expect(await routes()).toEqual(['g', 'used']);
    await admin.topics.alter('t', { cleanupInterval: '5s' });
    await broker.advance('30s');
    expect(await routes()).toEqual(['used']);
    expect(await producer.send('t', { group: 'used', value: 'x' })).toMatchObject({ sequence: 2 });
  });
});

describe('a group that moves', () => {
  it('stays paused where it has no messages, through moves and retention, until it is resumed', async () => {
    const { broker, admin, send, move, handled, routes, actions } = await setUp();
    await send('1');
    await move();
    await admin.subscriptions.pause('t', 's', { group: 'g', why: 'fraud check' });
    await admin.topics.alter('t', SHORT);
    await move();
    await broker.advance(LONG_ENOUGH);
    await admin.topics.alter('t', { retention: 0 });
    await move();
    await move();
    await send('2');
    expect(handled).toEqual(['1']);
    const explanation = await admin.groups.get('t', 's', 'g');
    expect(explanation).toMatchObject({ state: 'paused', why: 'fraud check', lastSequence: 2 });
    await admin.subscriptions.resume('t', 's', { group: 'g' });
    await broker.advance('2s');
    expect(handled).toEqual(['1', '2']);
    await admin.subscriptions.pause('t', 's', { group: 'g' });
    await admin.subscriptions.resume('t', 's', { group: 'g' });
    expect((await actions()).sort()).toEqual(['pause', 'pause', 'resume', 'resume']);
    await admin.topics.alter('t', SHORT);
    await broker.advance(LONG_ENOUGH);
    expect(await routes()).toEqual([]);
  });

  it('is counted and discarded in all of its partitions', async () => {
    const { broker, admin, send, move, handled, routes } = await setUp();
    await send('bad', '2');
    for (const values of [['3', '4'], ['5'], ['6', '7']]) {
      await move();
      await send(...values);
    }
    expect(await broker.parked()).toMatchObject([{ group: 'g', waiting: 7 }]);
    const wrongHead = admin.groups.resolve('t', 's', 'g', { type: 'discard' }, { headSequence: 2 });
    await expect(wrongHead).rejects.toMatchObject({ code: 'HEAD_CHANGED' });
    const result = await admin.groups.resolve('t', 's', 'g', { type: 'discard' });
    expect(result).toMatchObject({ settled: 7, waiting: 0 });
    await send('8');
    expect(handled).toEqual(['8']);
    const { partitions } = await admin.subscriptions.get('t', 's');
    expect(partitions.map(({ unsettled, lost }) => unsettled + lost)).toEqual([0, 0, 0]);
    await admin.topics.alter('t', SHORT);
    await broker.advance(LONG_ENOUGH);
    expect(await routes()).toEqual([]);
  });

  it('says after a skip how many messages wait in all of its partitions', async () => {
    const { broker, admin, send, move, handled } = await setUp();
    await send('bad', '2');
    await move();
    await send('3');
    const result = await admin.groups.resolve('t', 's', 'g', { type: 'skip' });
    expect(result).toMatchObject({ settled: 1, waiting: 2 });
    await broker.advance('2s');
    expect(handled).toEqual(['2', '3']);
  });
});
