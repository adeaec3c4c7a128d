import { Buffer } from 'node:buffer';
import { expect, it } from 'vitest';
import type { OrderedProducer } from '../src/producer.ts';
import type { SendResult } from '../src/send-call.ts';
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
  const large = producer.send('t', { group: 'a', value: TOO_LARGE }, { timeoutMilliseconds: 100 });
  await clock.until(watch('3', large), 200);
  expect(ends).toEqual(['2 BUFFER_FULL', '3 MESSAGE_TOO_LARGE']);
});

it.each([
  ['lingers', { lingerMilliseconds: 5_000 }],
  ['waits for room', { pendingMessagesMax: 1 }],
])('fails a send that %s when the one before it times out', async (_name, options) => {
  const { clock, transport, producer, ends, watch, send } = setUpWatched({ ...options, quiet: true });
  transport.fate = () => (ends.length === 0 ? 'refused' : 'ok');
  const first = producer.send('t', { group: 'a', value: '1' }, { timeoutMilliseconds: 500 });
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
