import {
  MESSAGE_STATUS_DUPLICATE as DUPLICATE,
  MESSAGE_STATUS_NOT_APPLIED as NOT_APPLIED,
  PROBE_SEQUENCE,
  MESSAGE_STATUS_REPEAT as REPEAT,
} from '@seriatim/protocol';
import { describe, expect, test } from 'vitest';
import { batchWithIds, idTopic, WINDOW } from '../../partition/leader/ids/sending.ts';
import { timerNodes } from '../timer-nodes.ts';

/** Sends a run in which each letter of `ids` is a part with one message. */
async function sender(messageGroup: string) {
  const { send } = await timerNodes();
  return (sequence: number, ids: string, values = ids, head: object = {}, timers: object[] = []) =>
    send(
      [...values].map((value) => ({ messageGroup, value: Buffer.from(value) })),
      timers,
      {
        producerId: 1,
        producerEpoch: 1,
        runSequences: [sequence],
        runLengths: [ids.length],
        runParts: [ids.length],
        partLengths: [...ids].map(() => 1),
        partIds: [...ids],
        ...head,
      },
    );
}

describe.each([
  ['local', 'a'],
  ['remote', 'b'],
])('a run with parts in a %s partition', (_, group) => {
  test('stores nothing, and names every part that it cannot store', async () => {
    const send = await sender(group);
    await send(1, 'xyz');
    expect(await send(4, 'zvxy', '1vx2')).toMatchObject({
      statuses: [NOT_APPLIED, NOT_APPLIED, REPEAT, NOT_APPLIED],
      sequences: [0, 0, 1, 0],
      partitionErrors: [
        { code: 'ID_REUSED', messageIndexes: [0], firstReceipt: { offset: 2, sequence: 3 } },
        { code: 'ID_REUSED', messageIndexes: [3], firstReceipt: { offset: 1, sequence: 2 } },
      ],
    });
    expect((await send(4, 'vx', 'v1')).partitionErrors).toMatchObject([{ messageIndexes: [1] }]);
    expect((await send(4, 'v')).sequences).toEqual([4]);
  });

  test('is a retry only with the same ids, and a probe stores nothing', async () => {
    const send = await sender(group);
    const probe = () => send(1, 'xy', 'xy', { runExpectedSequences: [PROBE_SEQUENCE] });
    expect((await probe()).partitionErrors).toMatchObject([{ code: 'SEQUENCE_CONFLICT' }]);
    await send(1, 'xy');
    expect(await probe()).toMatchObject({ statuses: [DUPLICATE, DUPLICATE], sequences: [1, 2] });
    await expect(send(1, 'xz', 'xy')).rejects.toMatchObject({ code: 'WRITER_UNKNOWN' });
  });
});

test.each([
  [{ partIds: ['x', 'x'] }, 'the same id'],
  [{ partIds: ['x'] }, 'part_ids has 1 values'],
  [{ partLengths: [2, 0] }, 'a part has no messages'],
  [{ partLengths: [1, 2] }, 'has 2 messages, its parts'],
  [{ runParts: [1] }, 'the sum of run_parts'],
  [{ runParts: [] }, 'run_parts has 0 values'],
  [{ runIds: ['z'] }, 'must be empty'],
  [{ producerId: 0, runSequences: [], runIds: [''] }, 'need a producer_id'],
])('a run with %j is refused', async (head, text) => {
  const send = await sender('a');
  const refusal = { code: 'INVALID_REQUEST', message: expect.stringContaining(text) };
  await expect(send(1, 'xy', 'xy', head)).rejects.toMatchObject(refusal);
});

test('parts need a run without timers', async () => {
  const send = await sender('a');
  await expect(send(1, 'xy', 'xy', {}, [{ cancel: true }])).rejects.toMatchObject({ code: 'INVALID_TIMER' });
});

function batchWithParts(letters: string, producer: number) {
  const ids = batchWithIds([...letters].map((id) => ({ id }))).ids as Int32Array;
  const values = [...letters].map(() => ':x');
  return {
    ...batchWithIds([{ values, sequence: 1 }], producer),
    parts: [{ ids, count: values.map(() => 1) }],
  };
}

/** Each word is a run of a new producer. The runs of one call are in flight together. */
async function limited(config: { groupIdsMax?: number; idsMax?: number; sharedIdsMax?: number }) {
  const topic = await idTopic({ config });
  const { clock, partition } = topic.at();
  let producers = 0;
  const append = (word: string) => partition.append(batchWithParts(word, ++producers), clock.time + 1_000);
  return { ...topic, append, send: (words: string) => topic.done(Promise.all(words.split(' ').map(append))) };
}

const [SHARED, ONE_BY_ONE] = [{ errors: [] }, { errors: [{ code: 'BATCH_TOO_LARGE' }] }];

test.each([{ groupIdsMax: 2 }, { idsMax: 2 }])('each part counts for %j, also in flight', async (config) => {
  const { counts, send } = await limited({ ...config, sharedIdsMax: 10 });
  expect((await send('xy a b c d e f g h i j xw')).at(-1)).toMatchObject({
    verdicts: [
      { first: 0, refusal: null, offset: 0, sequence: 1 },
      {
        first: 1,
        refusal: { code: 'TOO_MANY_IDS', message: expect.stringContaining('remembers 12 ids') },
        sequence: 0,
      },
    ],
  });
  expect(counts()).toEqual([12]);
});

test('ids come one by one after a burst, and share again before any has expired', async () => {
  const { counts, pass, send } = await limited({ sharedIdsMax: 40 });
  expect(await send('abcdefghi abcdefg hi')).toMatchObject([ONE_BY_ONE, SHARED, ONE_BY_ONE]);
  expect(await send('hi h i')).toMatchObject([ONE_BY_ONE, SHARED, SHARED]);
  await pass(WINDOW / 4);
  expect(await send('jk lm')).toMatchObject([SHARED, ONE_BY_ONE]);
  expect(counts()).toEqual([11]);
});

test('a part gets no receipt of an original that is lost', async () => {
  const { at, begin, done } = await idTopic();
  const { clock, partition, shard } = at();
  void begin([{ id: 'x' }]);
  clock.turn();
  const answer = partition.append(batchWithParts('xy', 1), clock.time + 1_000);
  clock.turn();
  shard.lose(shard.committed);
  expect(await done(answer)).toMatchObject({ type: 'refusal', code: 'NOT_LEADER' });
});

test('runs with parts keep their verdicts in a request that is stored in slices', async () => {
  const { cluster, send } = await timerNodes();
  cluster.hasQuietTopic = true;
  const value = Buffer.alloc(300_000, 'x');
  const sendIds = (sequence: number, ids: string) =>
    send(
      [...'bbaa'].map((messageGroup) => ({ messageGroup, value })),
      [],
      {
        producerId: 1,
        producerEpoch: 1,
        runSequences: [sequence, sequence],
        runLengths: [2, 2],
        runParts: [2, 2],
        partLengths: [1, 1, 1, 1],
        partIds: [...ids],
        waitMs: 2_000,
      },
    );
  expect((await sendIds(1, 'wxyz')).sequences).toEqual([1, 2, 1, 2]);
  expect((await sendIds(1, 'wxyz')).statuses).toEqual(Array(4).fill(DUPLICATE));
  const { statuses, sequences } = await sendIds(3, 'uwst');
  expect(statuses.slice(0, 2)).toEqual([NOT_APPLIED, REPEAT]);
  expect(sequences).toEqual([0, 1, 3, 4]);
});
