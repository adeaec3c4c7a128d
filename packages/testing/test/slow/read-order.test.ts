/** A read of a whole topic gives each group in its order, wherever the group has been. */
import type { ReadOptions, StoredMessage } from '@seriatim/client';
import { expect, it, onTestFinished } from 'vitest';
import { Random } from '../../../testkit/src/simulation/random.ts';
import { TestBroker } from '../../src/index.ts';

const GROUPS = ['a', 'b', 'c', 'd', 'e'];

async function setUp(partitions: number) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  await cluster.admin.topics.create({ name: 't', partitions, groupTtl: '1m', cleanupInterval: '1m' });
  const producer = cluster.producer();
  const follow = (options: Partial<ReadOptions> = {}) => {
    const reading = { messages: [] as StoredMessage[], end: 'none' };
    const collect = async (): Promise<void> => {
      for await (const message of cluster.reader().read({ topic: 't', ...options }))
        reading.messages.push(message);
      reading.end = 'end';
    };
    collect().catch((error) => {
      reading.end = error.code;
    });
    return reading;
  };
  const sendIn = async (partition: number, group: string, value = ''): Promise<void> => {
    await cluster.admin.routes.pin('t', group, partition);
    await producer.send('t', { group, value });
    await cluster.admin.routes.pin('t', group, null);
  };
  return { broker, admin: cluster.admin, cluster, follow, sendIn };
}

const sequencesOf = (messages: readonly StoredMessage[], group: string): number[] =>
  messages.filter((one) => one.group === group).map(({ sequence }) => sequence);
const range = (after: number, last: number): number[] =>
  Array.from({ length: last - after }, (_, at) => after + at + 1);

it.each([1, 2, 3])('keeps the order while groups move, sleep and are deleted (seed %i)', async (seed) => {
  const { broker, admin, follow, sendIn } = await setUp(3);
  const random = new Random(seed);
  const state = new Map(GROUPS.map((group) => [group, { sent: 0, deleted: 0 }]));
  const live = follow();
  for (let step = 0; step < 80; step++) {
    const [group, counts] = random.pick([...state]);
    await sendIn(random.pick([0, 1, 2]), group);
    counts.sent++;
    if (random.chance(0.1)) await broker.advance('5m');
    if (!random.chance(0.05)) continue;
    await broker.advance('1s');
    await admin.groups.delete('t', group);
    counts.deleted = counts.sent;
  }
  await broker.advance('10m');
  const [late, stored] = [follow(), follow({ untilEnd: true })];
  await broker.advance('1s');
  expect([live.end, late.end, stored.end]).toEqual(['none', 'none', 'end']);
  for (const [group, { sent, deleted }] of state) {
    expect(sequencesOf(live.messages, group)).toEqual(range(0, sent));
    for (const { messages } of [late, stored])
      expect(sequencesOf(messages, group)).toEqual(range(deleted, sent));
  }
});

it('does not wait for messages before its start, or for those that retention has removed', async () => {
  const { broker, admin, follow, sendIn } = await setUp(2);
  await sendIn(0, 'a');
  await broker.advance('50m');
  await sendIn(1, 'a');
  await broker.advance('1s');
  const time = (await broker.messages('t'))[1]?.timestamp ?? 0;
  const readers = [follow({ from: { time } }), follow({ from: 'latest' })];
  await admin.topics.alter('t', { retention: '30m' });
  await broker.advance('5m');
  readers.push(follow());
  await sendIn(1, 'a');
  await broker.advance('1s');
  expect(readers.map(({ messages }) => sequencesOf(messages, 'a'))).toEqual([[2, 3], [3], [2, 3]]);
});

it('waits for an added partition through which a group has passed', async () => {
  const { broker, admin, follow, sendIn } = await setUp(1);
  const live = follow({ after: '0:0:0' });
  await sendIn(0, 'a');
  await admin.topics.alter('t', { partitions: 2 });
  await sendIn(1, 'a');
  await sendIn(0, 'a');
  await broker.advance('10s');
  expect([live.end, sequencesOf(live.messages, 'a')]).toEqual(['none', [1, 2, 3]]);
});

it('holds a moved group behind a long backlog of its earlier partition', async () => {
  const { cluster, sendIn } = await setUp(2);
  for (let left = 30; left > 0; left--) await sendIn(0, 'a', 'x'.repeat(100_000));
  await sendIn(1, 'a');
  const sequences: number[] = [];
  for await (const { sequence } of cluster.reader().read({ topic: 't', untilEnd: true }))
    sequences.push(sequence);
  expect(sequences).toEqual(range(0, 31));
});
