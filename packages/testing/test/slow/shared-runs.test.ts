/** Sends to one group that share a run, on a whole node. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { ProducerSettings, SeriatimError } from '@seriatim/client';
import { expect, it, onTestFinished } from 'vitest';
import { requestChannel } from '../../../client/src/producer/producer-events.ts';
import { TestBroker } from '../../src/index.ts';

const group = 'g';

async function setUp(independent = false, settings: ProducerSettings = {}) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  await broker.cluster.admin.topics.create({ name: 't', partitions: 2, compress: 1 });
  const producer = broker.cluster.producer(settings);
  /** The number of messages in each request of the last `send`. */
  const requests: number[] = [];
  const count = (event: unknown): void => void requests.push((event as { messages: number }).messages);
  subscribe(requestChannel.name, count);
  onTestFinished(() => void unsubscribe(requestChannel.name, count));
  /** Sends each word at once: `id` or `id=value`. Gives their sequences, with * for a duplicate. */
  async function send(words: string): Promise<string> {
    requests.length = 0;
    const sends = words.split(' ').map((word) => {
      const [id = '', value = id] = word.split('=');
      return producer.send('t', { group, value }, { id: id || undefined, independent }).then(
        ({ sequence, duplicate }) => `${sequence}${duplicate ? '*' : ''}`,
        ({ code }: SeriatimError) => code,
      );
    });
    return (await Promise.all(sends)).join(' ');
  }
  const stored = async () => (await broker.messages('t', group)).map(({ value }) => value).join(' ');
  return { broker, producer, requests, send, stored };
}

it.each([false, true])('stores sends with and without ids together; independent: %s', async (independent) => {
  const { requests, send } = await setUp(independent);
  expect([await send('a b =x c'), requests]).toEqual(['1 2 3 4', [4]]);
  expect([await send('b'), await send('a=other'), await send('c a')]).toEqual(['2*', 'ID_REUSED', '4* 1*']);
  expect(await send('d d e d')).toBe('5 5* 6 5*');
});

it.each([{}, { producerName: 'p' }])('needs one more request for all repeats, with %j', async (settings) => {
  const { requests, send, stored } = await setUp(false, settings);
  const old = Array.from({ length: 200 }, (_, at) => `${at + 1}`);
  await send(old.join(' '));
  const outcomes = await send(old.map((id) => `${id} new${id}`).join(' '));
  expect(outcomes).toBe(old.map((id) => `${id}* ${200 + Number(id)}`).join(' '));
  expect(requests).toEqual([400, 200]);
  expect(await stored()).toBe([...old, ...old.map((id) => `new${id}`)].join(' '));
  expect([await send('last'), requests]).toEqual(['401', [1]]);
});

it.each([
  [false, '3 ID_REUSED EARLIER_FAILED EARLIER_FAILED EARLIER_FAILED', 'a b c e'],
  [true, '3 ID_REUSED 2* 4 4*', 'a b c d e'],
])('refuses a reused id in the middle; independent: %s', async (independent, outcomes, values) => {
  const { send, stored } = await setUp(independent);
  await send('a b');
  expect(await send('c a=other b d d')).toBe(outcomes);
  await send('e');
  expect(await stored()).toBe(values);
});

it('resolves a repeat only after the sends before it', async () => {
  const { send } = await setUp();
  await send('a');
  const ends: string[] = [];
  await Promise.all(['b', 'a'].map(async (id) => ends.push(await send(id))));
  expect(ends).toEqual(['2', '1*']);
});

it('stores each send once if answers get lost', async () => {
  const { broker, send, stored } = await setUp(true);
  broker.loseAnswer();
  expect(await send('a =x b')).toBe('1* 2* 3*');
  broker.loseAnswer();
  expect(await send('=y a b=other c')).toBe('4 1* ID_REUSED 5');
  expect(await stored()).toBe('a x b y c');
});

it('goes on one by one when the group has many ids, also after a lost answer', async () => {
  const { broker, producer, requests, send } = await setUp();
  await broker.cluster.admin.topics.alter('t', { idWindow: '7d' });
  const fill = (id: string) => producer.send('t', { group, value: '' }, { id });
  for (let round = 0; round < 40; round++)
    await Promise.all(Array.from({ length: 10_000 }, (_, at) => fill(`${round}-${at}`)));
  expect([await send('a b c'), requests]).toEqual(['400001 400002 400003', [3, 1, 1, 1]]);
  broker.loseAnswer();
  expect((await send('d a e')).replaceAll('*', '')).toBe('400004 400001 400005');
});

it('knows the parts of an entry that is worth compressing after a restart', async () => {
  const { broker, send, stored } = await setUp();
  const values = [...'abc'].map((letter) => letter.repeat(20_000));
  const words = values.map((value) => `${value[0]}=${value}`).join(' ');
  expect(await send(words)).toBe('1 2 3');
  await broker.restart();
  expect([await send(words), await stored()]).toEqual(['1* 2* 3*', values.join(' ')]);
});

it('gives each list its first receipts after a restart and a move', async () => {
  const { broker, producer } = await setUp();
  const list = (id: string, value = id) =>
    producer.send(
      't',
      [
        { group, value },
        { group, value },
      ],
      { id },
    );
  const [a, b] = await Promise.all([list('a'), list('b'), list('c')]);
  await broker.restart();
  await broker.cluster.admin.routes.move('t', [group], a[0]?.partition === 0 ? 1 : 0);
  const { duplicate: _, ...receipt } = b[1] ?? {};
  expect(await Promise.all([list('d'), list('a'), list('b', 'other').catch((error) => error)])).toMatchObject(
    [
      [{ sequence: 7 }, { sequence: 8 }],
      a.map((one) => ({ ...one, duplicate: true })),
      { code: 'ID_REUSED', details: { receipt } },
    ],
  );
});

it.each([
  [false, 'TOO_MANY_IDS EARLIER_FAILED EARLIER_FAILED'],
  [true, 'TOO_MANY_IDS 1 2'],
])('gives an injected fault to the first send; independent: %s', async (independent, outcomes) => {
  const { broker, send } = await setUp(independent);
  broker.failNext('TOO_MANY_IDS');
  expect(await send('a b c')).toBe(outcomes);
});
