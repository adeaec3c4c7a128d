/**
 * Groups move between partitions while processes produce and consume and nodes are killed: nothing
 * is lost, handled twice, or out of order in its group. A reader of one group gets all of it.
 */
import { Reader, type StoredMessage } from '@seriatim/client';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { until } from '../../../scripts/lib/node-process.mjs';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { TopicLoad } from '../../support/topic-load.ts';

const TOPIC = 'orders';
const PARTITIONS = 4;
let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.start();
  await cluster.admin.topics.create({ name: TOPIC, partitions: PARTITIONS, replicas: 3, compress: 1 });
});
afterAll(async () => {
  await cluster?.destroy();
});

/** Reads one group until `signal` aborts. */
async function follow(group: string, seen: StoredMessage[], signal: AbortSignal): Promise<void> {
  const reader = new Reader({ cluster: cluster.cluster });
  try {
    for await (const message of reader.read({ topic: TOPIC, group, signal })) seen.push(message);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

it('moves groups to each partition and back under load while nodes are killed', async () => {
  const load = await TopicLoad.start(cluster, TOPIC);
  const { groups } = load;
  const [group = ''] = groups;
  const seen: StoredMessage[] = [];
  const leaving = new AbortController();
  const following = follow(group, seen, leaving.signal);
  try {
    for (const partition of [0, 1, 2, 0, 3]) {
      const victim = await cluster.metaLeader();
      const moved = cluster.admin.routes.move(TOPIC, groups, partition);
      await cluster.kill(victim);
      expect(await moved).toBe(groups.length);
      expect(await cluster.admin.routes.get(TOPIC, group)).toMatchObject({ partition });
      await load.pass(10);
      cluster.launch(victim);
      await cluster.ready();
    }
    await load.end();
    const sent = load.sent.get(group) ?? [];
    await until('the reader has followed the group', 30_000, () => seen.length >= sent.length);
    const stored: StoredMessage[] = [];
    const reader = new Reader({ cluster: cluster.cluster });
    for await (const message of reader.read({ topic: TOPIC, group, untilEnd: true })) stored.push(message);
    for (const messages of [seen, stored]) {
      expect(messages.map(({ value }) => value.toString())).toEqual(sent);
      expect(messages.map(({ sequence }) => sequence)).toEqual(sent.map((_, index) => index + 1));
    }
  } finally {
    leaving.abort();
    await Promise.all([following, load.destroy()]);
  }
  const operations = await cluster.admin.operations.list();
  const moves = operations.filter(({ kind }) => kind === 'moveGroups');
  expect(moves.length).toBeGreaterThanOrEqual(5);
  expect(moves).toMatchObject(moves.map(() => ({ about: expect.stringContaining(TOPIC), waitsFor: [] })));
  expect(moves.every(({ endedMs }) => endedMs > 0)).toBe(true);
});
