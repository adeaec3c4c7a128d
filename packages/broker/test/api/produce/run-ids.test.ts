import {
  decodeProduceReply,
  encodeProduceReply,
  fromServiceError,
  MESSAGE_STATUS_DUPLICATE,
  MESSAGE_STATUS_NOT_APPLIED,
  MESSAGE_STATUS_REPEAT,
  MESSAGE_STATUS_STORED,
  MessageWalker,
  toServiceError,
} from '@seriatim/protocol';
import { describe, expect, test } from 'vitest';
import { encodeRequest } from '../../../../protocol/test/request-bytes.ts';
import { hashId, idsOfRuns } from '../../../src/api/produce/run-ids.ts';
import { RUN_REPEAT } from '../../../src/contracts/cluster.ts';
import { decodeAppendAnswer, encodeAppendAnswer } from '../../../src/partition-calls/append-codec.ts';
import { readRefusal, writeRefusal } from '../../../src/peer/peer-calls.ts';
import { timerNodes } from '../timer-nodes.ts';

const message = (messageGroup: string, value: string, others: object = {}) => ({
  messageGroup,
  value: Buffer.from(value),
  ...others,
});
const [STORED, REPEAT] = [MESSAGE_STATUS_STORED, MESSAGE_STATUS_REPEAT];

function hashOf(id: string): Int32Array {
  const hash = new Int32Array(4);
  hashId(Buffer.from(id), 0, Buffer.byteLength(id), hash, 0);
  return hash;
}

describe('a request with ids', () => {
  test('needs no producer, and gets the first receipts from a local and a remote partition', async () => {
    const { send } = await timerNodes(9);
    const messages = [message('a', '1'), message('b', '1'), message('b', '2')];
    const head = { runLengths: [1, 2], runIds: ['x', 'ü'.repeat(128)] };
    const first = await send(messages, [], head);
    expect(first).toMatchObject({ statuses: [STORED, STORED, STORED], sequences: [1, 1, 2] });
    expect(first.routeEpochs.map((epoch) => epoch > 0)).toEqual([true, true, true]);
    const { offsets, partitions, routeEpochs, sequences } = first;
    expect(await send(messages, [], head)).toMatchObject({
      statuses: [REPEAT, REPEAT, REPEAT],
      successfulMessages: 3,
      ...{ offsets, partitions, routeEpochs, sequences },
    });
    const mixed = await send(messages, [], { ...head, runIds: ['x', ''] });
    expect(mixed).toMatchObject({ statuses: [REPEAT, STORED, STORED], sequences: [1, 3, 4] });
  });

  test('compares the values, and not the headers or time stamps', async () => {
    const { send } = await timerNodes(9);
    const head = { runLengths: [2], runIds: ['x'] };
    await send([message('b', 'ab'), message('b', '')], [], head);
    const traced = { headers: [{ name: 'traceparent', value: Buffer.from('2') }], producerTimestampMs: -1 };
    const again = await send([message('b', 'ab', traced), message('b', '', traced)], [], head);
    expect(again.statuses).toEqual([REPEAT, REPEAT]);
    for (const values of [['a', 'b'], ['', 'ab'], ['ab'], ['ab', '', '']]) {
      const messages = [...values.map((value) => message('b', value)), message('a', '1')];
      const answer = await send(messages, [], { runLengths: [values.length, 1], runIds: ['x', ''] });
      expect(answer.statuses).toEqual([...values.map(() => MESSAGE_STATUS_NOT_APPLIED), STORED]);
      expect(answer.partitionErrors).toMatchObject([{ code: 'ID_REUSED', notApplied: true }]);
    }
  });

  test('gives each reused id the receipt of the last message that it has stored', async () => {
    const { send } = await timerNodes(9);
    const head = { runLengths: [2, 2], runIds: ['x', 'y'] };
    const messages = (value: string) => [...'aabb'].map((group) => message(group, value));
    const { offsets, partitions, routeEpochs } = await send(messages('1'), [], head);
    const receipts = [1, 3].map((at) => ({
      partition: partitions[at],
      offset: offsets[at],
      sequence: 2,
      routeEpoch: routeEpochs[at],
    }));
    const producer = { producerId: 1, producerEpoch: 1, runSequences: [1, 1] };
    const withNew = { runLengths: [2, 2, 1], runIds: ['x', 'y', 'z'] };
    const { partitionErrors, sequences } = await send([...messages('2'), message('c', '1')], [], withNew);
    expect(sequences).toEqual([0, 0, 0, 0, 1]);
    expect(Object.fromEntries(partitionErrors.map((one) => [one.messageIndexes, one.firstReceipt]))).toEqual({
      '0,1': receipts[0],
      '2,3': receipts[1],
    });

    const refusal = await send(messages('2'), [], { ...head, ...producer }).catch((error) => error);
    for (const carried of [
      fromServiceError(toServiceError(refusal)),
      decodeProduceReply(encodeProduceReply({ call: 1, answer: refusal })).answer,
      readRefusal(writeRefusal(refusal), 1 as never),
    ])
      expect(carried).toMatchObject({
        code: 'ID_REUSED',
        firstReceipt: receipts[refusal.refusedRun] ?? 'no run',
      });
  });

  describe('and timer changes', () => {
    const head = { runLengths: [1], runIds: ['x'] };
    const set = (name: string, value: string, afterMs = 60_000) => ({
      name,
      afterMs,
      message: { value: Buffer.from(value) },
    });
    const cancel = { name: 't', cancel: true };
    const alone = (change: object) => [{ ...change, timersOnly: true }];

    test.each([
      ['another value', alone(set('t', '1')), alone(set('t', '2'))],
      ['another name', alone(set('t', '1')), alone(set('u', '1'))],
      ['a cancel after a set', alone(set('t', '')), alone(cancel)],
      ['an empty message after a timer', alone(set('t', '')), []],
      ['a message with the same timer', alone(set('t', '1')), [set('t', '1')]],
      ['another timer with the same message', [set('t', '1')], [set('t', '2')]],
      ['a further timer with the same message', [], [set('t', '1')]],
      ['another order of the changes of a timer', [set('t', '1'), cancel], [cancel, set('t', '1')]],
    ])('is refused for %s', async (_, first, second) => {
      const { send } = await timerNodes(9);
      await send(['a'], first, head);
      await expect(send(['a'], second, head)).rejects.toMatchObject({ code: 'ID_REUSED' });
    });

    test.each([
      ['another due time', alone(set('t', '1')), alone(set('t', '1', 90_000))],
      ['the same cancel', alone(cancel), alone(cancel)],
      ['timers in another order', [set('t', '1'), set('u', '2')], [set('u', '2'), set('t', '1')]],
    ])('is a repeat with %s', async (_, first, second) => {
      const { send } = await timerNodes(9);
      await send(['a'], first, head);
      expect((await send(['a'], second, head)).statuses).toEqual([REPEAT]);
    });
  });

  test("is a producer's retry only with the same id", async () => {
    const { send } = await timerNodes(9);
    const head = { producerId: 1, producerEpoch: 1, runLengths: [1], runSequences: [1] };
    const sendAs = (id: string) => send([message('a', '1')], [], { ...head, runIds: [id] });
    await sendAs('x');
    expect((await sendAs('x')).statuses).toEqual([MESSAGE_STATUS_DUPLICATE]);
    await expect(sendAs('y')).rejects.toMatchObject({ code: 'WRITER_UNKNOWN' });
  });

  test.each([
    [{ runIds: ['x'] }, 'run_ids has 1 values, run_lengths: 0'],
    [{ runLengths: [2], runIds: ['x', 'y'] }, 'run_ids has 2 values, run_lengths: 1'],
    [{ runLengths: [1], runIds: ['x'] }, 'the sum of run_lengths is below'],
    [{ runLengths: [2], runSequences: [1], runIds: ['x'] }, 'run_sequences need a producer_id'],
    [{ runLengths: [2], runIds: ['x'.repeat(257)] }, 'id 0 has too many bytes: 257 (limit 256)'],
    [{ runLengths: [1, 1], runIds: ['x', 'y'] }, 'runs 0 and 1 have the same message group'],
  ])('is refused with %j', async (head, text) => {
    const { send } = await timerNodes(9);
    const refusal = { code: 'INVALID_REQUEST', message: expect.stringContaining(text) };
    await expect(send([message('a', '1'), message('a', '2')], [], head)).rejects.toMatchObject(refusal);
  });

  test.each([
    [[0x42, 1, 0xff], 'id 0 is not UTF-8'],
    [[0x42, 2, 0x61], 'stops in the middle'],
    [[0x42], 'stops in the middle'],
  ])('is refused with the bytes %j', (bytes, text) => {
    expect(() => new MessageWalker().orderedProduce(Buffer.from(bytes))).toThrow(text);
  });
});

test('an answer between nodes has the earlier stay of a repeat', () => {
  const rows = { status: [RUN_REPEAT], firstOffset: [5], firstSequence: [2], errors: [] };
  const elsewhere = [{ run: 0, partition: 3, routeEpoch: 9 }];
  const answer = { type: 'receipt', timestamp: 1, ...rows, elsewhere } as const;
  expect(decodeAppendAnswer(encodeAppendAnswer(answer))).toEqual(answer);
});

describe('the words of an id', () => {
  test('stay as stored data has them', () => {
    const request = { messages: [message('a', 'value')], runLengths: [1], runIds: ['pay-17'] };
    const walked = new MessageWalker().orderedProduce(encodeRequest('OrderedProduce', request));
    const runs = { idBounds: walked.runIdBounds, order: [0], start: [0, 1] };
    expect([...idsOfRuns(walked, runs, [0])]).toMatchInlineSnapshot(`
      [
        1457151824,
        -2027732616,
        1382197893,
        -992471338,
        -1841844844,
      ]
    `);
  });

  test('change in about half of their bits with any bit of the id', () => {
    const id = '0123456789';
    const changed = [...id].flatMap((letter, at) =>
      [0, 1, 2, 3, 4, 5, 6].map((bit) => {
        const other =
          id.slice(0, at) + String.fromCharCode(letter.charCodeAt(0) ^ (1 << bit)) + id.slice(at + 1);
        const differences = [...hashOf(other)].map((word, place) => (word ^ hashOf(id)[place]) >>> 0);
        return differences.map((word) => word.toString(2).replaceAll('0', '')).join('').length;
      }),
    );
    expect(Math.min(...changed)).toBeGreaterThan(40);
    expect(Math.max(...changed)).toBeLessThan(88);
    expect(hashOf('a')).not.toEqual(hashOf('a\0'));
  });
});
