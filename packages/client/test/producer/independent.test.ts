import { RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import type { SeriatimError } from '../../src/contracts/error.ts';
import type { GroupSendOptions } from '../../src/producer/producer.ts';
import type { Fate } from '../support/fake-transport.ts';
import { failure, setUp } from './producer-setup.ts';

const ALONE = { independent: true };

/** The broker refuses each request with the value "bad". A send resolves with "ok" or its code. */
function setUpGroup(options: Parameters<typeof setUp>[0] = {}) {
  const parts = setUp({ partitions: 1, quiet: true, messageBytesMax: 1_000, ...options });
  const { broker, transport, producer, clock } = parts;
  transport.beforeProduce = (_address, bytes) => {
    if (bytes.includes('bad')) throw new RefusalError('INVALID_MESSAGE', 'it is bad');
  };
  const halts: string[] = [];
  producer.events.on('halted', ({ group }) => halts.push(group));
  return {
    ...parts,
    halts,
    send: (value: string, given?: GroupSendOptions, group = 'g'): Promise<string> =>
      producer.send('t', { group, value }, given).then(
        () => 'ok',
        ({ code }: SeriatimError) => code,
      ),
    all: (...sends: Promise<string>[]) => clock.until(Promise.all(sends)),
    stored: () => broker.partition('t', 0).records.map(({ message }) => `${message.value}`),
  };
}

describe.each([{}, { producerName: 'p' }, { idempotent: false }])('with the settings %j', (settings) => {
  it.each<[string, string, object]>([
    ['INVALID_MESSAGE', 'bad', {}],
    ['MESSAGE_TOO_LARGE', 'x'.repeat(2_000), {}],
    ['INVALID_ARGUMENT', 'x', { id: '' }],
    ['INVALID_ARGUMENT', 'x', { delay: 1 }],
    ['DEADLINE', 'x', { timeout: 1 }],
    ['CANCELLED', 'x', { signal: AbortSignal.abort() }],
  ])('an independent send fails alone with %s', async (code, value, options) => {
    const { send, all, stored, halts, transport, broker } = setUpGroup(settings);
    transport.latency = () => 20;
    const results = await all(send('1'), send(value, { ...options, ...ALONE }), send('2', ALONE), send('3'));
    expect(results).toEqual(['ok', code, 'ok', 'ok']);
    expect(stored().sort()).toEqual(['1', '2', '3']);
    expect(halts).toEqual([]);
    expect(broker.initProducerCalls).toBeLessThanOrEqual(1);
  });

  it('its short timeout does not fail the other sends of its request', async () => {
    const { send, all, transport } = setUpGroup(settings);
    transport.latency = () => 1_000;
    const hurried = send('1', { ...ALONE, timeout: '100ms' });
    expect(await all(hurried, send('2', ALONE, 'h'))).toEqual(['DEADLINE', 'ok']);
  });
});

it('passes a halt, which stays for ordered sends', async () => {
  const { send, all, stored } = setUpGroup();
  expect(await all(send('bad'), send('1', ALONE))).toEqual(['INVALID_MESSAGE', 'ok']);
  expect(await all(send('2', ALONE), send('3'))).toEqual(['ok', 'EARLIER_FAILED']);
  expect(stored()).toEqual(['1', '2']);
});

it('does not shield an ordered send from the failure of an earlier one', async () => {
  const { send, all } = setUpGroup();
  const results = await all(send('1', { id: '' }), send('2', ALONE), send('3'));
  expect(results).toEqual(['INVALID_ARGUMENT', 'ok', 'EARLIER_FAILED']);
});

it.each([{ independent: false }, {}])('keeps the order with %j', async (options) => {
  const { send, all } = setUpGroup();
  expect(await all(send('x'.repeat(2_000), options), send('1'))).toEqual([
    'MESSAGE_TOO_LARGE',
    'EARLIER_FAILED',
  ]);
});

it.each<Fate>(['refused', 'request lost', 'answer lost'])('is cancelled alone after "%s"', async (fate) => {
  const { send, all, stored, transport, clock } = setUpGroup();
  const stop = new AbortController();
  transport.fate = () => fate;
  const sends = [send('1', { ...ALONE, signal: stop.signal }), send('2'), send('3', ALONE)];
  await clock.pass(500);
  stop.abort();
  transport.fate = () => 'ok';
  expect(await all(...sends)).toEqual(['CANCELLED', 'ok', 'ok']);
  expect(stored()).toEqual(fate === 'answer lost' ? ['1', '2', '3'] : ['2', '3']);
});

it('keeps the order within one array', async () => {
  const { producer, send, all, stored } = setUpGroup({ requestMessagesMax: 1 });
  const array = producer.sendSettled(
    't',
    ['1', 'bad', '2'].map((value) => ({ group: 'g', value })),
    ALONE,
  );
  expect(await all(send('3', ALONE))).toEqual(['ok']);
  expect((await array).failures.map(({ error }) => error.code)).toEqual([
    'INVALID_MESSAGE',
    'EARLIER_FAILED',
  ]);
  expect(stored()).toEqual(['1', '3']);
});

it('stays independent under a new identity', async () => {
  const { send, all, broker, transport } = setUpGroup();
  const stop = new AbortController();
  await all(send('1'));
  broker.topic('t').groups.delete('g');
  transport.onCall = (_address, name) => name === 'InitProducer' && stop.abort();
  expect(await all(send('2', { ...ALONE, signal: stop.signal }), send('3'))).toEqual(['CANCELLED', 'ok']);
});

it.each([{}, { producerName: 'p' }])('its delayed attempt displaces no send, with %j', async (settings) => {
  const { send, all, stored, broker, transport } = setUpGroup(settings);
  await all(send('1'));
  // So the first attempt is refused, and the run is renewed.
  broker.topic('t').groups.delete('g');
  const attempts: Buffer[] = [];
  transport.beforeProduce = (_address, bytes) => {
    const attempt = attempts.push(Buffer.from(bytes));
    if (attempt === 2) throw new RefusalError('DEADLINE', 'it is delayed', { outcome: 'unknown' });
    if (attempt === 3) throw new RefusalError('INVALID_MESSAGE', 'it is bad');
    if (attempt === 4) broker.orderedProduce(broker.partition('t', 0).leader, attempts[1] as Buffer);
  };
  expect(await all(send('2', ALONE), send('3'))).toEqual(['INVALID_MESSAGE', 'ok']);
  expect(stored()).toEqual(['1', '2', '3']);
});

it('gets the refusal itself if a named producer can not open the group', async () => {
  const { send, all, broker, halts } = setUpGroup({ producerName: 'p' });
  broker.groupsMax = 0;
  expect(await all(send('1', ALONE), send('2', ALONE))).toEqual(['TOO_MANY_GROUPS', 'TOO_MANY_GROUPS']);
  expect(halts).toEqual([]);
});

it('counts for the limits of the buffer, and for flush', async () => {
  const { producer, send, clock, stored } = setUpGroup({ pendingMessagesMax: 1, waitingMessagesMax: 2 });
  const sends = [send('1', ALONE), send('2', { ...ALONE, timeout: 0 }), send('3', ALONE), send('4', ALONE)];
  await clock.until(producer.flush());
  expect(stored()).toEqual(['1', '3']);
  expect(await Promise.all(sends)).toEqual(['ok', 'DEADLINE', 'ok', 'BUFFER_FULL']);
  expect(producer.pendingMessages).toBe(0);
});

it('ends with the producer, wherever it waits', async () => {
  const { producer, send, clock, transport } = setUpGroup({ pendingMessagesMax: 2 });
  transport.fate = () => 'refused';
  const sends = ['1', '2', '3'].map((value) => send(value, ALONE));
  const error = await clock.until(failure(producer.close({ timeout: '1s', throwIfLost: true })));
  expect(error.details).toEqual({ lost: 3 });
  expect(await Promise.all(sends)).toEqual(['CLOSED', 'CLOSED', 'CLOSED']);
});

it.each([1, 2, 3, 4, 5])('stores each valid send once while attempts are lost, seed %i', async (seed) => {
  const { send, all, stored, transport, clock, halts } = setUpGroup({ seed, timeout: '1h' });
  const fates: Fate[] = ['refused', 'request lost', 'answer lost'];
  transport.fate = () => fates[Math.floor(clock.random() * 10)] ?? 'ok';
  const kinds = {
    ordered: undefined,
    alone: ALONE,
    bad: ALONE,
    hurried: { ...ALONE, timeout: 30 },
  };
  const values: string[] = [];
  const sends: Promise<string>[] = [];
  for (let index = 0; index < 200; index++) {
    const [kind, options] = Object.entries(kinds)[Math.floor(clock.random() * 4)] ?? [];
    values.push(`${kind} ${index}`);
    sends.push(send(`${kind} ${index}`, options));
    await clock.pass(clock.random() * 40);
  }
  const results = await all(...sends);
  const only = (list: string[], kind: RegExp): string[] => list.filter((value) => kind.test(value));
  expect(
    only(
      values.filter((_, index) => results[index] !== 'ok'),
      /ordered|alone/,
    ),
  ).toEqual([]);
  expect(only(stored(), /ordered/)).toEqual(only(values, /ordered/));
  expect(only(stored(), /alone|bad/).sort()).toEqual(only(values, /alone/).sort());
  expect(new Set(stored()).size).toBe(stored().length);
  expect(halts).toEqual([]);
});

it('refuses the option for a whole producer', () => {
  expect(() => setUpGroup(ALONE)).toThrow('independent: no such option');
});
