/** Backs up while groups move, clients work and a leader dies. Then a restored cluster goes on. */
import { join } from 'node:path';
import { createBackup, verifyBackup } from '@seriatim/broker';
import { OrderedProducer, type StoredMessage } from '@seriatim/client';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openBackup } from '../../../packages/broker/src/backup/open-backup.ts';
import { readPartition } from '../../../packages/broker/src/backup/partition-reading.ts';
import { MetaState } from '../../../packages/broker/src/meta/state.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { watchRepeats } from '../../support/repeats.ts';
import { messagesOf, newCluster, sourceOf } from '../../support/restored-cluster.ts';
import { unsettled, untilSettled } from '../../support/subscriptions.ts';
import { TopicLoad } from '../../support/topic-load.ts';

const TOPIC = 'orders';
/** These topics get messages in turn, each one after the last was acknowledged. */
const RELAY = ['a', 'b', 'c'];
const BACKUPS_MIN = 15;
let origin: ProcessCluster;
let backup: string;
let sent: ReadonlyMap<string, readonly string[]>;

beforeAll(async () => {
  origin = await ProcessCluster.start();
  backup = join(origin.directory, 'backup');
  await origin.admin.topics.create({ name: TOPIC, partitions: 4, compress: 1 });
  for (const name of RELAY) await origin.admin.topics.create({ name, partitions: 1 });
});
afterAll(() => origin?.destroy());

/** True if a route in the backup leads to a partition that has sealed the group. */
async function isInsideMove(): Promise<boolean> {
  const { directory, manifest } = await openBackup(backup);
  const meta = new MetaState();
  meta.restore(await directory.read(manifest.meta));
  const topic = meta.topic(TOPIC) ?? expect.unreachable();
  for (const { shard, partition } of topic.partitions) {
    const { names } = (await readPartition(directory, manifest, shard)).state;
    const here = [...meta.routes(topic.id)].filter(
      (one) => one.partition === partition && one.group.startsWith('old'),
    );
    if (here.some(({ group }) => names.find(Buffer.from(group), 0, group.length) < 0)) return true;
  }
  return false;
}

it('shows one moment in each backup, under load, with moves and a killed leader', async () => {
  const load = await TopicLoad.start(origin, TOPIC);
  sent = load.sent;
  const producer = new OrderedProducer({ cluster: origin.cluster });
  let [isOver, relayed, reads] = [false, 0, 0];
  const repeat = async (step: (turn: number) => Promise<unknown>): Promise<void> => {
    for (let turn = 0; !isOver; turn++) await step(turn);
  };
  const work = Promise.all([
    repeat((turn) => origin.admin.routes.move(TOPIC, load.groups, turn % 4)),
    repeat((turn) =>
      producer.sendSingleOrderedMessage(RELAY[turn % 3] ?? '', 'g', undefined, 'x').then(() => relayed++),
    ),
  ]);
  const source = sourceOf(origin.cluster, async (name) => {
    if (name === 'ReadShardLog' && ++reads === 100) await origin.kill(await origin.metaLeader());
  });
  try {
    for (let run = 0; run < BACKUPS_MIN || !(await isInsideMove()); run++) {
      const acknowledged = relayed;
      await createBackup(source, backup);
      const { topics } = await verifyBackup(backup);
      expect(topics.flatMap(({ problems }) => problems)).toEqual([]);
      const counts = topics.slice(1).map(({ messages }) => messages);
      const total = counts.reduce((sum, count) => sum + count);
      expect(counts).toEqual(RELAY.map((_, at) => Math.floor((total + 2 - at) / 3)));
      expect(total).toBeGreaterThanOrEqual(acknowledged);
    }
    expect(origin.nodes.filter(({ running }) => running)).toHaveLength(2);
    isOver = true;
    await load.end();
  } finally {
    isOver = true;
    await work.finally(() => Promise.all([producer.close(), load.destroy()]));
  }
});

it('ends the move after a restore, and keeps each group dense and in order', async () => {
  const original = await messagesOf(origin.cluster, TOPIC);
  await origin.killAll();
  const { admin, cluster, endpoints, start } = await newCluster([4, 5, 6]);
  await start([backup]);
  const restored = await messagesOf(cluster, TOPIC);
  const ends = new Map(restored.map(({ partition, offset }) => [partition, offset]));
  const prefix = original.filter(({ partition, offset }) => offset <= (ends.get(partition) ?? -1));
  const textOf = (messages: readonly StoredMessage[]): string =>
    JSON.stringify(messages.map(({ position: _ofItsCluster, ...fields }) => fields));
  expect(textOf(restored) === textOf(prefix)).toBe(true);
  const open = (await unsettled(endpoints[0] ?? '', TOPIC, 'all')) ?? Number.NaN;
  expect(open).toBeLessThan(restored.length);

  const groups = [...sent.keys(), 'unknown so far'];
  const producer = new OrderedProducer({ cluster });
  const send = (value: string) =>
    producer.sendOrderedMessages(
      TOPIC,
      groups.map((group) => ({ group, value })),
    );
  await send('restored');
  await admin.routes.move(TOPIC, groups, 2);
  await send('moved');
  await producer.close();
  const handled: Pick<StoredMessage, 'group' | 'sequence'>[] = [];
  const consumer = cluster.consumer({ topic: TOPIC, subscription: 'all' });
  const isRepeat = watchRepeats(consumer);
  const running = consumer.run((message) => {
    if (!isRepeat(message)) handled.push(message);
  });
  await untilSettled(endpoints, TOPIC, 'all', 60_000).finally(() => consumer.stop());
  await running;
  await consumer.close();

  expect(handled).toHaveLength(open + 2 * groups.length);
  const stored = (await messagesOf(cluster, TOPIC)).sort((a, b) => a.routeEpoch - b.routeEpoch);
  for (const group of groups) {
    const own = stored.filter((message) => message.group === group);
    const values = [...(sent.get(group) ?? []).slice(0, own.length - 2), 'restored', 'moved'];
    expect(own.map(({ sequence, value }) => `${sequence} ${value}`)).toEqual(
      values.map((value, at) => `${at + 1} ${value}`),
    );
    const sequences = handled.filter((message) => message.group === group).map(({ sequence }) => sequence);
    expect(sequences).toEqual(own.slice(-sequences.length).map(({ sequence }) => sequence));
  }
});
