import { Buffer } from 'node:buffer';
import { runInNewContext } from 'node:vm';
import { describe, expect, it } from 'vitest';
import { Cluster } from '../../src/cluster.ts';
import type { OrderedMessage } from '../../src/contracts/message.ts';
import { PartitionProducer } from '../../src/producer/partition-producer.ts';
import { failure, setUp } from '../producer/producer-setup.ts';

const FITS = {
  '~standard': { version: 1, validate: async (value: unknown) => ({ value }) },
} as const;

/** Every way to send one message to the only partition. */
function setUpWays() {
  const parts = setUp({ partitions: 1 });
  const { producer, broker, transport, clock } = parts;
  const cluster = new Cluster({ endpoints: ['n:1'], transport, clock });
  const [plain, typed] = [
    new PartitionProducer({ cluster }),
    cluster.topic('t', { schema: FITS }).producer(),
  ];
  const ways = {
    single: (list: OrderedMessage[]) => producer.send('t', list[0] as OrderedMessage),
    'single with options': (list: OrderedMessage[]) => producer.send('t', list[0] as OrderedMessage, {}),
    array: (list: OrderedMessage[]) => producer.send('t', list),
    settled: (list: OrderedMessage[]) => producer.sendSettled('t', list),
    group: (list: OrderedMessage[]) => producer.sendMessageGroupBatch('t', 'g', list),
    partition: (list: OrderedMessage[]) => plain.send('t', 0, list.map(withoutGroup)),
    typed: (list: OrderedMessage[]) => typed.send(list),
  };
  const stored = () => broker.partition('t', 0).records.map(({ message }) => message);
  return { ...parts, ways, typed, plain, stored };
}

const withoutGroup = (message: OrderedMessage) => Object.assign(message, { group: undefined });

function detached(): Uint8Array {
  const bytes = new Uint8Array(4);
  structuredClone(bytes, { transfer: [bytes.buffer] });
  return bytes;
}

const WAYS = ['single', 'single with options', 'array', 'settled', 'group', 'partition', 'typed'] as const;
const WRONG_FIELDS: [field: string, fields: object][] = [
  ['key', { key: null }],
  ['key', { key: 100 }],
  ['key', { key: new Uint16Array(2) }],
  ['key', { key: detached() }],
  ['key', { key: 'a\ud83d' }],
  ['headers[0].name', { headers: [{ name: '\ud83d', value: 'y' }] }],
  ['headers[0].value', { headers: [{ name: 'x', value: '\ude00' }] }],
  ['producerTimestamp', { producerTimestamp: Number.NaN }],
  ['producerTimestamp', { producerTimestamp: 2 ** 64 }],
  ['producerTimestamp', { producerTimestamp: 5n }],
  ['headers', { headers: { name: 'value' } }],
  ['headers[0]', { headers: [['x', 'y']] }],
  ['headers[0]', { headers: new Array(1) }],
  ['headers[0].name', { headers: [{ name: 5, value: 'y' }] }],
  ['headers[0].value', { headers: [{ name: 'x', value: 5 }] }],
  ['headers[0].value', { headers: [{ name: 'x', value: ['x', 'y'] }] }],
];

describe.each(WAYS)('the send method "%s"', (way) => {
  it('stores what it was given, although the caller reuses everything', async () => {
    const { clock, ways, stored } = setUpWays();
    const bytes = Buffer.alloc(1);
    const header = { name: '', value: bytes };
    const message = { group: 'g', key: bytes, value: '', producerTimestamp: 0, headers: [header] };
    const list: OrderedMessage[] = [];
    const sent = [1, 2, 3].map((number) => {
      bytes.write(`${number}`);
      Object.assign(message, { value: way === 'typed' ? [number] : bytes, producerTimestamp: number });
      header.name = `h${number}`;
      list.push(message);
      const call = ways[way](list);
      list.length = 0;
      return call;
    });
    bytes.fill(0);
    await clock.until(Promise.all(sent));
    const texts = stored().map(
      ({ key, value, producerTimestamp, headers: [one] }) =>
        `${key} ${JSON.parse(`${value}`)} ${producerTimestamp} ${one?.name} ${one?.value}`,
    );
    expect(texts).toEqual(['1 1 1 h1 1', '2 2 2 h2 2', '3 3 3 h3 3']);
  });

  it('refuses each wrong field by its name, and disturbs no other group', async () => {
    const { clock, ways, producer, stored } = setUpWays();
    for (const [field, fields] of WRONG_FIELDS) {
      const refused = failure(ways[way]([{ group: 'g', value: 'bad', ...fields }]));
      const other = producer.send('t', { group: 'other', value: 'good' });
      expect(await clock.until(refused)).toMatchObject({
        code: 'INVALID_ARGUMENT',
        outcome: 'not-applied',
        message: expect.stringContaining(`message 0: ${field}: `),
        details: { index: 0, field },
      });
      await clock.until(other);
    }
    expect(stored().map(({ value }) => `${value}`)).toEqual(WRONG_FIELDS.map(() => 'good'));
  });

  it('refuses a missing message and a getter that throws', async () => {
    const { clock, ways } = setUpWays();
    const cause = new Error('no key');
    const throwing = {
      group: 'g',
      value: 'v',
      get key(): string {
        throw cause;
      },
    };
    expect(await clock.until(failure(ways[way]([throwing])))).toMatchObject({
      code: 'INVALID_ARGUMENT',
      cause,
    });
    expect(await clock.until(failure(ways[way](new Array(1))))).toMatchObject({ code: 'INVALID_ARGUMENT' });
  });
});

it('reads each field once', async () => {
  const { clock, producer, broker } = setUp();
  const [values, groups]: unknown[][] = [
    ['first', 5],
    ['g', 5],
  ];
  const message = Object.defineProperties({} as OrderedMessage, {
    value: { get: () => values?.shift() },
    group: { get: () => groups?.shift() },
  });
  await clock.until(producer.send('t', message));
  expect(broker.group('t', 'g')).toEqual(['first']);
});

it('takes bytes of another realm, empty bytes, and times with a fraction', async () => {
  const { clock, producer, stored } = setUpWays();
  const value = runInNewContext('new Uint8Array([104, 105])') as Uint8Array;
  await clock.until(
    producer.send('t', { group: 'g', key: new Uint8Array(0), value, producerTimestamp: 127.5 }),
  );
  expect(stored()).toMatchObject([{ value: Buffer.from('hi'), producerTimestamp: 127 }]);
});

it('stores values of every size around the limits of its copy loop', async () => {
  const { clock, producer, broker } = setUp({ requestBytesTarget: 40_000 });
  const values = Array.from({ length: 300 }, (_, size) => 'abcdefg'.repeat(50).slice(0, size));
  const messages = values.map((value) => ({ group: 'g', value }));
  await clock.until(
    Promise.all([producer.send('t', messages), ...messages.map((one) => producer.send('t', one))]),
  );
  expect(broker.group('t', 'g')).toEqual([...values, ...values]);
});

it('refuses headers that no broker takes, and does not halt the group', async () => {
  const { clock, producer } = setUp();
  for (const headers of [[{ name: '', value: 'v' }], new Array(65).fill({ name: 'h', value: 'v' })]) {
    const refused = failure(producer.send('t', { group: 'g', value: 'v', headers }));
    expect(await clock.until(refused)).toMatchObject({
      code: 'INVALID_MESSAGE',
      details: { field: 'headers' },
    });
  }
  expect(await clock.until(producer.send('t', { group: 'g', value: 'v' }))).toMatchObject({ sequence: 1 });
});

it('refuses the other wrong arguments by their names', async () => {
  const { clock, producer, typed, plain, stored } = setUpWays();
  const message = { group: 'g', value: 'v' };
  const calls: [string, () => Promise<unknown>][] = [
    ['topic', () => producer.send(5 as never, message)],
    ['messages', () => producer.sendSettled('t', null as never)],
    ['options', () => producer.send('t', message, 5 as never)],
    ['timeout', () => producer.send('t', message, { timeout: Number.NaN })],
    ['signal', () => typed.send(message, { signal: new AbortController() as never })],
    ['expectedSequence', () => producer.send('t', message, { expectedSequence: null as never })],
    ['groups', () => producer.positions('t', 'g' as never)],
    ['groups[0]', () => typed.positions([5 as never])],
    ['timeout', () => producer.close({ timeout: '5' })],
    ['partition', () => plain.send('t', -1, [message])],
    ['partition', () => plain.send('t', 0.5, [message])],
  ];
  for (const [field, call] of calls) {
    expect(await clock.until(failure(call()))).toMatchObject({
      code: 'INVALID_ARGUMENT',
      details: { field },
    });
  }
  expect(() => producer.resumeGroup('t', 5 as never)).toThrow('group: 5');
  expect(stored()).toEqual([]);
  await clock.until(producer.send('t', message, { timeout: Number.POSITIVE_INFINITY }));
});

it('checks the options of a producer, and refuses unknown ones', () => {
  const wrong = [
    { timeout: '5' },
    { idempotent: 'no' },
    { producerName: 5 },
    { cluster: {} },
    { lingerMs: 5 },
  ];
  for (const options of wrong) expect(() => setUp(options as never)).toThrow(`${Object.keys(options)}: `);
});

it('refuses a group in a message that the call would store in another group, or in none', async () => {
  const { clock, producer, plain, stored } = setUpWays();
  const message = { group: 'a', value: 'v' };
  for (const send of [
    () => plain.send('t', 0, [message]),
    () => producer.sendMessageGroupBatch('t', 'b', [message]),
  ])
    expect(await clock.until(failure(send()))).toMatchObject({ details: { field: 'group' } });
  expect(stored()).toEqual([]);
});
