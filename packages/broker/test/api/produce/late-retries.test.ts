import {
  decodeOrderedProduceResponse,
  PROBE_SEQUENCE,
  RefusalError,
  requestFromJson,
  type TopicSettings,
} from '@seriatim/protocol';
import { expect, test, vi } from 'vitest';
import { RUN_REFUSED, RUN_STORED } from '../../../src/contracts/cluster.ts';
import { FakeCluster } from '../fakes.ts';

/** A group stays for 100 s by its idle time, and for 1,000 s by its messages. */
const SETTINGS = { groupTtlMs: 100_000, retentionMs: 1_000_000, retentionBytes: 0, idWindowMs: 4_000_000 };
const ONLY_ID = { producerId: 0, runSequences: [], runIds: ['', 'id'] };
const PLACEHOLDER = { timers: [{ group: 'b', name: 't', cancel: true, timersOnly: true }] };

/** Sends a first attempt to group a and a retry to group b. The partition has neither. */
function sceneOf(settings: Partial<TopicSettings> = {}) {
  const cluster = new FakeCluster(1, 1);
  cluster.topic = { ...cluster.topic, ...SETTINGS, ...settings };
  for (const group of ['a', 'b']) cluster.addRoute(group, 0);
  const { client } = cluster;
  for (const partition of cluster.partitions) {
    partition.answer = ({ expectedSequence = [] }) => {
      const conflicts = (expectedSequence[1] ?? 0) > 1;
      const conflict = { run: 1, code: 'SEQUENCE_CONFLICT', message: '', currentSequence: 0 } as const;
      const rows = { status: [RUN_STORED, conflicts ? RUN_REFUSED : RUN_STORED], firstOffset: [0, 1] };
      return {
        type: 'receipt',
        timestamp: 1,
        ...rows,
        firstSequence: [1, 1],
        errors: conflicts ? [conflict] : [],
      };
    };
  }
  const errorsAt = async (age: number, head: object = {}) => {
    const runs = { producerId: 7, producerEpoch: 1, runLengths: [1, 1], runSequences: [1, 1] };
    const messages = [{ messageGroup: 'a' }, { messageGroup: 'b' }];
    const json = JSON.stringify({ topic: 'orders', ...runs, runAgesMs: [0, age], ...head, messages });
    const bytes = await client.orderedProduce(
      requestFromJson('OrderedProduce', json) as Buffer,
      cluster.deadline(),
    );
    return decodeOrderedProduceResponse(bytes).partitionErrors;
  };
  return { cluster, errorsAt };
}

test.each<[string, number, object, Partial<TopicSettings>]>([
  ['the retention', 500_000, {}, {}],
  ['the idle time, with a limit of bytes', 50_000, {}, { retentionBytes: 1 }],
  ['10 minutes, with a long idle time', 300_000, {}, { retentionBytes: 1, groupTtlMs: 9_000_000 }],
  ['the idle time, for a placeholder', 50_000, PLACEHOLDER, {}],
  ['a longer id window', 2_000_000, { runIds: ['', 'id'] }, {}],
  ['the retention, with a shorter id window', 500_000, { runIds: ['', 'id'] }, { idWindowMs: 1_000 }],
  ['the id window, without a producer', 50_000, ONLY_ID, { idWindowMs: 100_000 }],
])('a retry is stored until half of %s', async (_what, limit, head, settings) => {
  const { errorsAt } = sceneOf(settings);
  expect(await errorsAt(0.8 * limit, head)).toEqual([]);
  expect(await errorsAt(limit, head)).toMatchObject([
    { code: 'WRITER_UNKNOWN', messageIndexes: [1], notApplied: true, retryable: false },
  ]);
});

test('a retry is stored at any age in a topic that keeps its messages for ever', async () => {
  expect(await sceneOf({ retentionMs: 0 }).errorsAt(Number.MAX_SAFE_INTEGER)).toEqual([]);
});

test.each<[string, Partial<TopicSettings>, Partial<TopicSettings>, object]>([
  ['retention', { retentionMs: 60_000 }, { retentionMs: 604_800_000 }, {}],
  ['retention without a limit of bytes', { retentionBytes: 1 }, { retentionMs: 604_800_000 }, {}],
  ['id window', { retentionMs: 60_000, idWindowMs: 60_000 }, { retentionMs: 60_000 }, { runIds: ['', 'id'] }],
])('a longer %s does not count if the former one may have ended', async (_what, former, settings, head) => {
  const { cluster, errorsAt } = sceneOf({ groupTtlMs: 600_000, ...settings });
  const changedAgo = (milliseconds: number): void => {
    const untilMs = cluster.client.context.clock.wallTime() - milliseconds;
    cluster.topic = {
      ...cluster.topic,
      formerMemory: { ...SETTINGS, groupTtlMs: 600_000, ...former, untilMs },
    };
  };
  changedAgo(600_000);
  expect(await errorsAt(720_000, head)).toMatchObject([{ code: 'WRITER_UNKNOWN' }]);
  expect(await errorsAt(580_000, head)).toEqual([]);
  // The idle time alone still protects a younger retry.
  changedAgo(100_000);
  expect(await errorsAt(220_000, head)).toEqual([]);
});

test('a young retry and a probe of the caller keep their conflicts', async () => {
  const { errorsAt } = sceneOf();
  const conflict = [{ code: 'SEQUENCE_CONFLICT' }];
  expect(await errorsAt(1, { runExpectedSequences: [0, 5] })).toMatchObject(conflict);
  expect(await errorsAt(900_000, { runExpectedSequences: [0, PROBE_SEQUENCE] })).toMatchObject(conflict);
});

// The outbox's relay takes a conflict as proof that the group has not forgotten its send.
test('an old retry is refused for its age, not for its expected sequence', async () => {
  const { errorsAt } = sceneOf();
  const impossible = { runExpectedSequences: [0, PROBE_SEQUENCE - 1] };
  expect(await errorsAt(1, impossible)).toMatchObject([{ code: 'SEQUENCE_CONFLICT' }]);
  expect(await errorsAt(900_000, impossible)).toMatchObject([{ code: 'WRITER_UNKNOWN' }]);
});

test('first attempts and later sequences do not wait for the meta shard', async () => {
  const { cluster, errorsAt } = sceneOf();
  cluster.catchUp = vi.fn(async () => {});
  expect(await errorsAt(0)).toEqual([]);
  expect(await errorsAt(900_000, { runSequences: [1, 2] })).toEqual([]);
  expect(cluster.catchUp).not.toHaveBeenCalled();
});

test('a node that is behind decides by the newest settings', async () => {
  const { cluster, errorsAt } = sceneOf();
  cluster.catchUp = async () => {
    cluster.topic = { ...cluster.topic, retentionMs: 1_000 };
  };
  expect(await errorsAt(60_000)).toMatchObject([{ code: 'WRITER_UNKNOWN' }]);
});

test('a node that cannot confirm the settings puts off only the retry', async () => {
  const { cluster, errorsAt } = sceneOf();
  cluster.catchUp = () => Promise.reject(new RefusalError('NOT_READY', 'no quorum'));
  expect(await errorsAt(1)).toMatchObject([{ code: 'NOT_READY', messageIndexes: [1], retryable: true }]);
});

test('a request has an age for each run, or none', async () => {
  const { errorsAt } = sceneOf();
  await expect(errorsAt(0, { runAgesMs: [1] })).rejects.toThrow('run_ages_ms has 1 values, run_lengths: 2');
});
