/** Sends with ids on a whole node. */
import type { ProducerSettings, Receipt, SeriatimError, StandardSchema } from '@seriatim/client';
import { expect, it, onTestFinished, vi } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const group = 'order-17';
const KINDS: readonly ProducerSettings[] = [{}, { producerName: 'p' }, { idempotent: false }];

async function setUp(settings: ProducerSettings = {}) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { topics } = broker.cluster.admin;
  await topics.create({ name: 't', partitions: 2 });
  const producer = broker.cluster.producer(settings);
  const other = broker.cluster.producer();
  return {
    broker,
    topics,
    producer,
    send: (value: string, id?: string) => producer.send('t', { group, value }, { id }),
    sendElsewhere: (value: string, id?: string) => other.send('t', { group, value }, { id }),
    stored: async () => (await broker.messages('t', group)).map(({ value }) => `${value}`),
  };
}

/** For each send: its sequence, with a mark if it is a duplicate, or the code of its error. */
const outcomes = (...sends: Promise<Receipt>[]): Promise<string[]> =>
  Promise.all(
    sends.map((send) =>
      send.then(
        ({ sequence, duplicate }) => `${sequence}${duplicate ? ' again' : ''}`,
        ({ code }: SeriatimError) => code,
      ),
    ),
  );

it.each(KINDS)('stores a payment that overlaps with two repeats of its order, with %j', async (settings) => {
  const { send, stored } = await setUp(settings);
  await send('placed', 'place');
  const sends = [send('placed', 'place'), send('placed', 'place'), send('paid')];
  expect(await outcomes(...sends)).toEqual(['1 again', '1 again', '2']);
  expect(await stored()).toEqual(['placed', 'paid']);
});

it.each(KINDS)('gives the first receipt of another producer, with %j', async (settings) => {
  const { broker, send, sendElsewhere } = await setUp(settings);
  const first = await sendElsewhere('placed', 'place');
  expect(await send('placed', 'place')).toEqual({ ...first, duplicate: true });
  const [{ routeEpoch } = { routeEpoch: -1 }] = await broker.messages('t');
  expect(first).toMatchObject({ routeEpoch, duplicate: false });
});

it.each(KINDS)('mixes groups with and without ids in a request, with %j', async (settings) => {
  const { producer } = await setUp(settings);
  const round = () =>
    outcomes(
      producer.send('t', { group: 'a', value: 'v' }),
      producer.send('t', { group: 'a', value: 'v' }),
      producer.send('t', { group: 'b', value: 'v' }, { id: 'same' }),
      producer.send('t', { group: 'c', value: 'v' }, { id: 'same', timeout: '5s' }),
    );
  expect(await round()).toEqual(['1', '2', '1', '1']);
  expect(await round()).toEqual(['3', '4', '1 again', '1 again']);
});

it('uses no sequence of a named producer for a repeat', async () => {
  const { producer, send } = await setUp({ producerName: 'p' });
  expect(await outcomes(send('a', 'a'), send('a', 'a'), send('b', 'b'))).toEqual(['1', '1 again', '2']);
  expect(await producer.positions('t', [group])).toMatchObject([{ lastProducerSequence: 2 }]);
});

it('keeps its identity after repeats', async () => {
  const { producer, send } = await setUp();
  await send('a', 'a');
  const identified = vi.fn();
  producer.events.on('identity', identified);
  expect(await outcomes(send('a', 'a'), send('b'), send('a', 'a'), send('c'))).toEqual([
    '1 again',
    '2',
    '1 again',
    '3',
  ]);
  expect(identified).not.toHaveBeenCalled();
});

it.each([
  ['as its first run', []],
  ['as a later run', ['earlier']],
])('goes on if the answer to a repeat is lost %s', async (_name, earlier) => {
  const { broker, send, sendElsewhere, stored } = await setUp();
  await sendElsewhere('placed', 'place');
  for (const value of earlier) await send(value);
  broker.loseAnswer();
  expect(await outcomes(send('placed', 'place'), send('paid'))).toEqual(['1 again', `${2 + earlier.length}`]);
  expect(await stored()).toEqual(['placed', ...earlier, 'paid']);
});

it('counts its own run if the answer to the first send is lost', async () => {
  const { broker, send, stored } = await setUp();
  broker.loseAnswer();
  const sends = [send('placed', 'place'), send('placed', 'place'), send('paid')];
  expect(await outcomes(...sends)).toEqual(['1 again', '1 again', '2']);
  expect(await stored()).toEqual(['placed', 'paid']);
});

it('lets the caller repeat an unknown outcome without an idempotent producer', async () => {
  const { broker, send } = await setUp({ idempotent: false });
  broker.loseAnswer();
  await expect(send('placed', 'place')).rejects.toMatchObject({ outcome: 'unknown' });
  expect(await outcomes(send('placed', 'place'))).toEqual(['1 again']);
});

it.each([0, 1])('halts no group for a reused id, after %d lost answers', async (losses) => {
  const { broker, producer, send, stored } = await setUp();
  const halted = vi.fn();
  producer.events.on('halted', halted);
  await send('placed', 'place');
  if (losses > 0) broker.loseAnswer();
  // The waiting send must not overtake the one that fails.
  expect(await outcomes(send('paid', 'place'), send('shipped'))).toEqual(['ID_REUSED', 'EARLIER_FAILED']);
  expect(await outcomes(send('paid', 'pay'), send('shipped'))).toEqual(['2', '3']);
  expect(await stored()).toEqual(['placed', 'paid', 'shipped']);
  expect(halted).not.toHaveBeenCalled();
});

it('halts no group for too many ids', async () => {
  const { broker, send } = await setUp();
  broker.failNext('TOO_MANY_IDS');
  expect(await outcomes(send('placed', 'place'))).toEqual(['TOO_MANY_IDS']);
  expect(await outcomes(send('placed', 'place'))).toEqual(['1']);
});

it('answers a repeat before it checks the expected sequence', async () => {
  const { producer } = await setUp();
  const book = (id: string) => producer.send('t', { group, value: 'booked' }, { id, expectedSequence: 0 });
  expect(await outcomes(book('ann'), book('ann'), book('bob'))).toEqual([
    '1',
    '1 again',
    'SEQUENCE_CONFLICT',
  ]);
});

it('gives each message of a repeated list its first receipt', async () => {
  const { producer, stored } = await setUp();
  const messages = ['a', 'b', 'c'].map((value) => ({ group, value }));
  const first = await producer.send('t', messages, { id: 17 });
  const again = first.map((receipt) => ({ ...receipt, duplicate: true }));
  expect(await producer.sendMessageGroupBatch('t', group, messages, { id: '17' })).toEqual(again);
  expect(await producer.sendSettled('t', messages, { id: ['17'] })).toMatchObject({
    stored: 3,
    duplicates: 3,
  });
  expect(await stored()).toEqual(['a', 'b', 'c']);
});

it('takes an id on a typed topic', async () => {
  const { broker } = await setUp();
  const schema: StandardSchema = { '~standard': { version: 1, validate: async (value) => ({ value }) } };
  const producer = broker.cluster.topic('t', { schema }).producer();
  const pay = () => producer.send({ group, value: { cents: 5 } }, { id: 'pay' });
  expect(await outcomes(pay(), pay())).toEqual(['1', '1 again']);
});

it('does not set a cancelled timer again for a repeat', async () => {
  const { broker, producer, stored } = await setUp();
  const timers = { unpaid: { after: '10s', value: 'expired' } };
  const place = () => producer.send('t', { group, value: 'placed', timers }, { id: 'place' });
  await place();
  await producer.send('t', { group, value: 'paid', timers: { unpaid: null } }, { id: 'pay' });
  await place();
  await broker.advance('11s');
  expect(await stored()).toEqual(['placed', 'paid']);
});

it('names the first timer when schedule is repeated', async () => {
  const { broker, producer, stored } = await setUp();
  const remind = () => producer.schedule('t', { group, after: '10s', value: 'reminder' }, { id: 'remind' });
  const first = await remind();
  expect(await remind()).toEqual({ ...first, duplicate: true });
  await broker.advance('11s');
  expect(await stored()).toEqual(['reminder']);
});

it("stores a repeat again after the topic's window", async () => {
  const { broker, topics, send } = await setUp();
  expect(await topics.create({ name: 'long', idWindow: '24h' })).toMatchObject({ idWindowMs: 86_400_000 });
  await expect(topics.alter('t', { idWindow: 60 } as never)).rejects.toThrow('idWindow: 60 has no unit');
  expect(await topics.alter('t', { idWindow: '1m' })).toMatchObject({ idWindowMs: 60_000 });
  await send('placed', 'place');
  await broker.advance('50s');
  expect(await outcomes(send('placed', 'place'))).toEqual(['1 again']);
  await broker.advance('3m');
  expect(await outcomes(send('placed', 'place'))).toEqual(['2']);
});
