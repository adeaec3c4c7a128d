/** Which sends share a run, and its failures. `packages/testing` tests the verdicts of a node. */
import { RefusalError } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import type { SeriatimError } from '../../src/contracts/error.ts';
import type { SendOptions } from '../../src/producer/send-intake.ts';
import { sharingSends } from '../../src/producer/shared-run.ts';
import { setUp } from './producer-setup.ts';

function sharing(options = {}) {
  const setup = setUp({ partitions: 1, ...options });
  const { broker, clock, producer } = setup;
  const send = (value: string, options: SendOptions = {}) =>
    producer.send('t', { group: 'g', value }, { id: value, ...options }).then(
      ({ sequence }) => sequence,
      ({ code, outcome }: SeriatimError) => `${code} ${outcome}`,
    );
  return {
    ...setup,
    send,
    sendAll: (values: string[], options?: SendOptions) =>
      clock.until(Promise.all(values.map((value) => send(value, options)))),
    sizes: () => broker.requests.map(({ walked }) => walked.count),
  };
}

it('gives a run at most 1,024 parts', async () => {
  const { sendAll, sizes } = sharing();
  await sendAll(Array.from({ length: 1030 }, (_, at) => `${at}`));
  expect(sizes()).toEqual([1024, 6]);
});

it('gives a producer without an id no parts, which a node would refuse', async () => {
  const { sendAll, sizes, transport } = sharing({ idempotent: false });
  let requests = 0;
  transport.beforeProduce = () => void requests++;
  expect(await sendAll(['a', 'b', 'c'])).toEqual([1, 2, 3]);
  expect([requests, sizes()]).toEqual([3, [1, 1, 1]]);
});

it('keeps a send with an expected sequence or a timer out of a shared run', async () => {
  const { clock, producer, send, sizes } = sharing();
  const timed = { group: 'g', value: 'f', timers: { t: null } };
  const first = [send('a'), send('b'), send('c', { expectedSequence: 2 }), send('d'), send('e')];
  await clock.until(Promise.all([...first, producer.send('t', timed, { id: 'f' }), send('g')]));
  expect(sizes()).toEqual([2, 1, 2, 1, 1]);
});

it.each([
  [true, 0, 2],
  [true, 1, 2],
  [false, 0, 'EARLIER_FAILED not-applied'],
  [false, 1, 'EARLIER_FAILED not-applied'],
])('finds the send that is too large; independent: %s, losses: %i', async (independent, losses, last) => {
  const { sendAll, transport } = sharing();
  let attempts = 0;
  transport.beforeProduce = (_address, bytes) => {
    if (attempts++ < losses) throw new RefusalError('NOT_COMMITTED', 'lost', { outcome: 'unknown' });
    if (bytes.includes('large')) throw new RefusalError('MESSAGE_TOO_LARGE', 'too many bytes');
  };
  expect(await sendAll(['a', 'large', 'b'], { independent })).toEqual([
    1,
    'MESSAGE_TOO_LARGE not-applied',
    last,
  ]);
});

it.each([
  [true, 2, ['a', 'c']],
  [false, 'EARLIER_FAILED not-applied', ['a']],
])('never stores a refused send that was given up; independent: %s', async (independent, last, stored) => {
  const { broker, clock, send, transport } = sharing();
  let isFull = true;
  transport.beforeProduce = () => {
    if (isFull) throw new RefusalError('OVERLOADED', 'later');
  };
  const sends = [
    send('a', { independent }),
    send('b', { independent, timeout: '1s' }),
    send('c', { independent }),
  ];
  await clock.pass(2_000);
  isFull = false;
  expect(await clock.until(Promise.all(sends))).toEqual([1, 'OVERLOADED not-applied', last]);
  expect(broker.group('t', 'g')).toEqual(stored);
});

it('stores nothing twice if a node refuses the retry of a stored run', async () => {
  const { broker, sendAll, transport } = sharing();
  let attempts = 0;
  transport.fate = () => (broker.requests.length === 0 ? 'answer lost' : 'ok');
  transport.beforeProduce = () => {
    if (++attempts === 2) throw new RefusalError('BATCH_TOO_LARGE', 'this node has a lower limit');
  };
  const outcomes = await sendAll(['a', 'b'], { id: undefined, independent: true });
  expect(outcomes).toEqual(['SEQUENCE_GAP unknown', 'SEQUENCE_GAP unknown']);
  expect(broker.group('t', 'g')).toEqual(['a', 'b']);
});

it('does not make two parts of an independent send, whose rest must fail with its start', () => {
  const callOf = () => ({ independent: true, order: { messages: { size: () => 1 } }, next: () => 0 });
  const lengths = (...calls) => {
    const first = calls.reduceRight((behind, call) => ({ call, behind, count: 2, head: 0 }), null);
    return sharingSends({ identity: { producerId: 1 }, nextQueue: { first } }, 1000, 1000);
  };
  // A run that was put back leaves its send in two segments.
  const split = callOf();
  expect(lengths(callOf(), callOf())).toEqual([2, 2]);
  expect(lengths(split, split, callOf())).toBeNull();
});
