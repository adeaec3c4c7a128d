import type { NodeId } from '@seriatim/multiraft';
import {
  DEFAULT_LIMITS,
  encodeProduceReply,
  RefusalError,
  readOrderedProduceReply,
  requestFromJson,
  toRefusal,
  toServiceError,
  WireReader,
} from '@seriatim/protocol';
import { expect, test } from 'vitest';
import { readRefusal, writeRefusal } from '../../../src/peer/peer-calls.ts';
import { FakeCluster } from '../fakes.ts';

const [A, B, C] = ['a', 'b', 'c'].map((messageGroup) => ({ messageGroup, value: 'eA==' }));
const TIMER = { group: 'c', name: 't', afterMs: 1 };
const OTHER_TIMER = { ...TIMER, group: 'a' };
const LARGE = { ...C, value: 'AAAA'.repeat(100) };
const NO_RUNS = { producerId: 0, runLengths: [], runSequences: [] };

/** Sends runs of 2, 1 and 1 messages. As in the SDK's requests, the runs follow the messages. */
async function refusalOf(fields: object): Promise<RefusalError> {
  const cluster = new FakeCluster(1, 1, { ...DEFAULT_LIMITS, messageBytesMax: 200 });
  const head = { topic: 'orders', producerId: 7, producerEpoch: 1, runSequences: [1, 1, 1] };
  const { runLengths, ...rest } = { ...head, runLengths: [2, 1, 1], messages: [A, A, B, C], ...fields };
  const parts = [rest, { runLengths }].map(
    (one) => requestFromJson('OrderedProduce', JSON.stringify(one)) as Buffer,
  );
  return cluster.client.orderedProduce(Buffer.concat(parts), cluster.deadline()).then(toRefusal, toRefusal);
}

test.each<[string, object, string, number | undefined]>([
  ['a large message', { messages: [A, A, B, LARGE] }, 'MESSAGE_TOO_LARGE', 2],
  ['a header without a name', { messages: [A, { ...A, headers: [{}] }, B, C] }, 'INVALID_MESSAGE', 0],
  ['an empty group', { messages: [A, A, {}, C] }, 'INVALID_GROUP', 1],
  ['two groups in a run', { messages: [A, B, B, C] }, 'INVALID_REQUEST', 0],
  ['a second run of a group', { messages: [A, A, B, A] }, 'INVALID_REQUEST', 2],
  ['sequence 0', { runSequences: [1, 0, 1] }, 'INVALID_REQUEST', 1],
  ['a long id', { runIds: ['', 'x'.repeat(257), ''] }, 'INVALID_REQUEST', 1],
  ['a timer without a name', { timers: [OTHER_TIMER, { ...TIMER, name: '' }] }, 'INVALID_TIMER', 2],
  ['a timer too far ahead', { timers: [{ ...TIMER, afterMs: 0, atMs: 2 ** 50 }] }, 'INVALID_TIMER', 2],
  ['a placeholder with a value', { timers: [{ ...TIMER, timersOnly: true }] }, 'INVALID_TIMER', 2],
  ['a timer of no run', { timers: [{ ...TIMER, group: 'd' }] }, 'INVALID_TIMER', undefined],
  ['a wrong timer of no run', { timers: [{ group: 'd' }] }, 'INVALID_TIMER', undefined],
  ['a message after the runs', { messages: [A, A, B, C, LARGE] }, 'MESSAGE_TOO_LARGE', undefined],
  ['an id after the runs', { runIds: ['', '', '', 'x'.repeat(257)] }, 'INVALID_REQUEST', undefined],
  ['a large message without runs', { ...NO_RUNS, messages: [LARGE] }, 'MESSAGE_TOO_LARGE', undefined],
  [
    'a wrong timer without runs',
    { ...NO_RUNS, timers: [{ ...TIMER, timersOnly: true }] },
    'INVALID_TIMER',
    undefined,
  ],
  ['a wrong epoch after ids', { producerEpoch: 0, runIds: ['', 'x', ''] }, 'INVALID_REQUEST', undefined],
  ['an unknown topic', { topic: 'other' }, 'UNKNOWN_TOPIC', undefined],
])('the refusal of %s names the run that is at fault, if any', async (_what, fields, code, run) => {
  const refusal = await refusalOf(fields);
  expect([refusal.code, refusal.refusedRun]).toEqual([code, run]);
});

test.each([
  { code: 'INVALID_TIMER', runs: [0], retry: 'no' },
  { code: 'NO_LEADER', runs: [], retry: 'yes' },
] as const)(
  'the trailers and a stream tell the run and the retry of a forwarded $code',
  ({ code, runs, retry }) => {
    const answer = readRefusal(
      writeRefusal(new RefusalError(code, '', { refusedRun: runs[0] })),
      2 as NodeId,
    );
    const { metadata } = toServiceError(answer);
    expect([metadata.get('seriatim-retry'), metadata.get('seriatim-run')]).toEqual([
      [retry],
      runs.map(String),
    ]);
    const { error } = readOrderedProduceReply(new WireReader(encodeProduceReply({ call: 1, answer })));
    expect(error).toMatchObject({ retryable: retry === 'yes', refusedRuns: runs });
  },
);
