import { Buffer } from 'node:buffer';
import { expect, it } from 'vitest';
import { Cluster } from '../../src/cluster.ts';
import type { SeriatimError } from '../../src/contracts/error.ts';
import type { OrderedProducer } from '../../src/producer/producer.ts';
import type { SendResult } from '../../src/producer/send-call.ts';
import { setUp } from './producer-setup.ts';

const TOO_LARGE = Buffer.alloc(1_100_000);

/** A producer, and a list of its calls' ends in the order in which they arrive. */
function setUpWatched(options: Parameters<typeof setUp>[0] = {}) {
  const parts = setUp(options);
  const ends: string[] = [];
  const watch = (name: string, call: Promise<unknown>) =>
    call.then(
      (result) => ends.push(`${name} ${(result as SendResult).failures?.[0]?.error.code ?? 'stored'}`),
      ({ code }) => ends.push(`${name} ${code}`),
    );
  const send = (value: string, group = 'a') => watch(value, parts.producer.send('t', { group, value }));
  return { ...parts, ends, watch, send };
}

const REFUSED: [string, (producer: OrderedProducer) => Promise<unknown>][] = [
  ['MESSAGE_TOO_LARGE', (producer) => producer.send('t', { group: 'a', value: TOO_LARGE })],
  ['INVALID_ARGUMENT', (producer) => producer.sendMessageGroupBatch('t', 'a', null as never)],
  ['INVALID_ARGUMENT', (producer) => producer.send('t', { group: 'a', value: '' }, { delay: 1 } as never)],
  [
    'INVALID_GROUP',
    (producer) =>
      producer.send(
        't',
        ['', 'a'].map((group) => ({ group, value: '' })),
      ),
  ],
  ['CANCELLED', (producer) => producer.send('t', { group: 'a', value: '' }, { signal: AbortSignal.abort() })],
  ['BUFFER_FULL', (producer) => producer.sendSettled('t', new Array(20).fill({ group: 'a', value: '' }))],
];

it.each(REFUSED)('lets no send overtake one that it refuses with %s', async (code, refused) => {
  const { clock, broker, producer, ends, watch, send } = setUpWatched({
    pendingMessagesMax: 10,
    whenFull: 'refuse',
  });
  const calls = [send('created'), watch('refused', refused(producer))];
  await Promise.resolve();
  calls.push(send('shipped'), send('other', 'b'));
  await clock.until(Promise.all(calls));
  expect(ends.filter((end) => !end.endsWith('stored'))).toEqual([
    `refused ${code}`,
    'shipped EARLIER_FAILED',
  ]);
  await clock.until(send('later'));
  expect([broker.group('t', 'a'), broker.group('t', 'b')]).toEqual([['created', 'later'], ['other']]);
  expect([producer.pendingMessages, producer.pendingBytes]).toEqual([0, 0]);
});

it('takes a send from the handler of the error', async () => {
  const { clock, broker, producer, send } = setUpWatched();
  await clock.until(producer.send('t', { group: 'a', value: TOO_LARGE }).catch(() => send('smaller')));
  expect(broker.group('t', 'a')).toEqual(['smaller']);
});

it('reports the errors of a group in the order of the calls, whatever their methods', async () => {
  const { clock, broker, producer, ends, watch, send } = setUpWatched();
  const message = { group: 'a', value: '' };
  await clock.until(
    Promise.all([
      watch('1', producer.sendMessageGroupBatch('t', 'a', [message], { expectedSequence: 7 })),
      watch('2', producer.send('t', [message])),
      watch('3', producer.send('t', { group: 'a', value: TOO_LARGE })),
      watch('4', producer.sendSettled('t', [message])),
      send('5'),
    ]),
  );
  expect(ends).toEqual([
    '1 SEQUENCE_CONFLICT',
    '2 EARLIER_FAILED',
    '3 MESSAGE_TOO_LARGE',
    '4 EARLIER_FAILED',
    '5 EARLIER_FAILED',
  ]);
  expect(broker.partition('t', 0).records).toEqual([]);
});

it('reports a refused call of several groups before the sends behind it', async () => {
  const { clock, producer, ends, watch, send } = setUpWatched();
  const refused = producer.send(
    't',
    ['a', 'b'].map((group) => ({ group, value: TOO_LARGE })),
  );
  await clock.until(Promise.all([watch('1', refused), send('2', 'a')]));
  expect(ends).toEqual(['1 MESSAGE_TOO_LARGE', '2 EARLIER_FAILED']);
});

it('reports BUFFER_FULL without waiting for earlier sends, and a refusal by its timeout', async () => {
  const { clock, transport, producer, ends, watch, send } = setUpWatched({
    pendingMessagesMax: 1,
    whenFull: 'refuse',
    quiet: true,
  });
  transport.fate = () => 'refused';
  void send('1');
  await clock.pass(10);
  await clock.until(send('2'), 10);
  const large = producer.send('t', { group: 'a', value: TOO_LARGE }, { timeout: 100 });
  await clock.until(watch('3', large), 200);
  expect(ends).toEqual(['2 BUFFER_FULL', '3 MESSAGE_TOO_LARGE']);
});

it.each([
  ['lingers', { linger: 5_000 }],
  ['waits for space', { pendingMessagesMax: 1 }],
])('fails a send that %s when the one before it times out', async (_name, options) => {
  const { clock, transport, producer, ends, watch, send } = setUpWatched({ ...options, quiet: true });
  transport.fate = () => (ends.length === 0 ? 'refused' : 'ok');
  const first = producer.send('t', { group: 'a', value: '1' }, { timeout: 500 });
  await clock.until(Promise.all([watch('1', first), send('2')]));
  expect(ends).toEqual(['1 PEER_UNREACHABLE', '2 EARLIER_FAILED']);
});

it('fails the sends behind one that was cancelled in flight and then turns out not to be stored', async () => {
  const { clock, broker, transport, producer, ends, watch, send } = setUpWatched({ partitions: 1 });
  await clock.until(send('0'));
  broker.partition('t', 0).leader = -1;
  transport.latency = () => 100;
  const cancel = new AbortController();
  const first = watch('1', producer.send('t', { group: 'a', value: '1' }, { signal: cancel.signal }));
  await clock.pass(20);
  const second = send('2');
  cancel.abort();
  await clock.pass(200);
  broker.partition('t', 0).leader = 0;
  await clock.until(Promise.all([first, second]));
  expect(ends).toEqual(['0 stored', '1 CANCELLED', '2 EARLIER_FAILED']);
});

/** A call of the seeded test. `seenAt` is the number of calls that were made before its end. */
interface Made {
  readonly group: string;
  error?: SeriatimError;
  seenAt?: number;
}

it.each([1, 2, 3, 4, 5, 6, 7, 8])(
  'lets no send overtake a failed one, whatever fails (seed %i)',
  async (seed) => {
    const { clock, broker, transport } = setUp({ seed });
    const pick = <T>(...all: T[]): T => all[Math.floor(clock.random() * all.length)] as T;
    const validate = (value: unknown) => {
      const result = clock.random() < 0.03 ? { issues: [{ message: 'no' }] } : { value };
      return clock.random() < 0.3 ? clock.sleep(pick(0, 5, 50)).then(() => result) : result;
    };
    const producer = new Cluster({ endpoints: ['n:1'], transport, clock, quiet: true })
      .topic('t', { schema: { '~standard': { version: 1, validate } } })
      .producer({
        pendingMessagesMax: 8,
        waitingMessagesMax: 8,
        linger: pick(0, 10),
        attemptTimeout: 300,
      });
    transport.fate = () => (clock.random() < 0.8 ? 'ok' : pick('refused', 'request lost', 'answer lost'));
    const made: Made[] = [];
    const ends: Promise<unknown>[] = [];
    for (let value = 0; value < 300; value++) {
      const call: Made = { group: pick('a', 'b', 'c', `new${value >> 3}`) };
      made.push(call);
      const cancel = new AbortController();
      if (clock.random() < 0.1) clock.schedule(pick(0, 1, 20), () => cancel.abort());
      const options = pick(undefined, undefined, {
        signal: cancel.signal,
        timeout: pick(30, 5_000),
      });
      const message = { group: call.group, value, key: (clock.random() < 0.03 ? 5 : 'k') as string };
      const sent = clock.random() < 0.2 ? producer.send([message], options) : producer.send(message, options);
      ends.push(sent.catch((error) => Object.assign(call, { error, seenAt: made.length })));
      if (clock.random() < 0.4) await clock.pass(pick(0, 2, 40));
    }
    await clock.until(Promise.all(ends));
    await clock.pass(5_000);
    for (const [value, { group, error, seenAt = 0 }] of made.entries()) {
      const stored = broker.topic('t').groups.has(group) ? broker.group('t', group).map(Number) : [];
      expect(stored).toEqual([...new Set(stored)].sort((a, b) => a - b));
      if (error?.outcome !== 'unknown') expect(stored.includes(value)).toBe(error === undefined);
      if (!stored.includes(value)) expect(stored.filter((one) => one > value && one < seenAt)).toEqual([]);
    }
    expect(made.filter(({ error }) => error === undefined).length).toBeGreaterThan(10);
  },
);

it('names the nodes if a send times out without an attempt, because all of them are down', async () => {
  const { clock, broker, transport } = setUp();
  const cluster = new Cluster({ endpoints: broker.addresses, clock, transport });
  const producer = cluster.producer();
  await clock.until(producer.send('t', { group: 'a', value: '1' }));
  for (const address of broker.addresses) transport.down.add(address);
  // Another request finds the outage first.
  await expect(clock.until(cluster.admin.topics.list({ timeout: '5s' }))).rejects.toThrow();
  const late = producer.send('t', { group: 'a', value: '2' }, { timeout: 500 });
  await expect(clock.until(late)).rejects.toMatchObject({
    code: 'DEADLINE',
    outcome: 'not-applied',
    message: 'n:1 is down; n:2 is down; n:3 is down (not settled within 500 ms)',
  });
  transport.down.clear();
  await clock.until(producer.send('t', { group: 'b', value: '3' }));
  expect(cluster.describeLinkFailures()).toBeNull();
});
