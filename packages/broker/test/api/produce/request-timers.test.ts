import { MESSAGE_STATUS_DUPLICATE, TIMER_MILLISECONDS_MAX } from '@seriatim/protocol';
import { describe, expect, test } from 'vitest';
import { encodeRequest } from '../../../../protocol/test/request-bytes.ts';
import { ProduceHandler } from '../../../src/api/produce/produce.ts';
import { stored, tick } from '../../partition/leader/append/timing.ts';
import { timerNodes } from '../timer-nodes.ts';

const value = Buffer.from('v');
const only = { timersOnly: true, afterMs: 500, message: { value } };

describe('a request with timers', () => {
  test('brings each change to its group: local, remote, or new', async () => {
    const { send, setups } = await timerNodes();
    const groups = ['a', 'b', '\ufeffa', 'ü'.repeat(100)];
    const timers = groups.map((group, at) => ({ ...only, group, message: { value: Buffer.from(`${at}`) } }));
    const answer = await send([...groups, ...groups], timers.toReversed());
    const zeros = new Array(8).fill(0);
    expect(answer).toMatchObject({
      successfulMessages: 8,
      statuses: zeros,
      offsets: zeros,
      sequences: zeros,
    });
    for (const setup of setups) await tick(setup, 500);
    const fired = await Promise.all(setups.map((setup) => stored(setup)));
    expect(fired.flat().sort()).toEqual(groups.map((group, at) => `${group}!${at}`).sort());
  });

  test('counts its changes for the quota if they are more than its messages', async () => {
    const handler = new ProduceHandler((await timerNodes()).cluster.client.context);
    const timers = ['t', 'u', 'v'].map((name) => ({ group: 'a', name }));
    const request = encodeRequest('OrderedProduce', { messages: [{ messageGroup: 'a' }], timers });
    const answer = handler.orderedProduce(request, 0, 0, (_, count) => {
      throw new Error(`no quota for ${count}`);
    });
    await expect(answer).rejects.toThrow('no quota for 3');
  });

  test('gets the base offset of its stored messages', async () => {
    const { cluster, send } = await timerNodes();
    cluster.addRoute('c', 0);
    await send(['a'], []);
    const answer = await send(['a', 'c'], [only]);
    expect(answer).toMatchObject({
      offsets: [0, 1],
      sequences: [0, 1],
      partitionResponses: [{ baseOffset: 1 }],
    });
  });

  test.each(['a', 'b'])('is a duplicate only with the same changes (group %s)', async (group) => {
    const { send } = await timerNodes();
    const head = { producerId: 9, producerEpoch: 1, runLengths: [1], runSequences: [1] };
    const sendWith = (fields: object) => send([group], [{ ...only, group, ...fields }], head);
    await sendWith({});
    expect((await sendWith({})).statuses).toEqual([MESSAGE_STATUS_DUPLICATE]);
    for (const other of [{ afterMs: 501 }, { name: 'u' }, { timersOnly: false }, { message: null }])
      await expect(sendWith(other)).rejects.toMatchObject({ code: 'WRITER_UNKNOWN' });
  });

  test('repeats a run that first came in a request without timers', async () => {
    const { cluster, send } = await timerNodes();
    cluster.addRoute('c', 0);
    const head = (...ones: number[]) => ({
      producerId: 9,
      producerEpoch: 1,
      runLengths: ones,
      runSequences: ones,
    });
    await send(['c'], [], head(1));
    expect((await send(['a', 'c'], [only], head(1, 1))).statuses).toEqual([0, MESSAGE_STATUS_DUPLICATE]);
  });

  test.each([
    ['no message or placeholder', [], [{ group: 'c' }]],
    ['no message or placeholder', [], [{ group: '' }]],
    ['with and without timers_only', [], [only, {}]],
    ['no field but the group', [{ messageGroup: 'a', value }], [only]],
    ['no field but the group', [{ messageGroup: 'a', producerTimestampMs: 1 }], [only]],
    ['3,660 days', [], [{ atMs: Date.now() + TIMER_MILLISECONDS_MAX + 86_400_000 }]],
  ])('is refused as a whole: %s (%#)', async (words, more, timers) => {
    const { send, setups } = await timerNodes();
    const refusal = { code: 'INVALID_TIMER', message: expect.stringContaining(words) };
    await expect(send(['a', 'b', ...more], timers)).rejects.toMatchObject(refusal);
    expect(setups.map(({ shard }) => shard.proposed)).toEqual([0, 0]);
  });
});
