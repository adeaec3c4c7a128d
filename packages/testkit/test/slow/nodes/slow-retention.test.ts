/** Retention by age in a partition that gets few messages, on three whole nodes in virtual time. */
import { Cluster } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { clientPorts } from '../../../src/nodes/cut-transport.ts';
import { SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { Random } from '../../../src/simulation/random.ts';

const IDS = [1, 2, 3] as NodeId[];

/** Sends one message every 4 s, ten times. Then `check` runs, 2.5 s after the last one. */
async function afterTenMessages(retentionMs: number, check: (cluster: Cluster) => Promise<void>) {
  const random = new Random('slow retention');
  const world = new SimulatedCluster(random.fork('world'));
  for (const id of IDS) world.start(id, IDS, ['--retention-check-milliseconds=1000']);
  const work = async (): Promise<void> => {
    await world.scheduler.sleep(5_000);
    const cluster = new Cluster({ ...clientPorts(world, IDS, random.fork('client')), quiet: true });
    await cluster.admin.topics.create({ name: 't', partitions: 1, retention: `${retentionMs}ms` });
    const producer = cluster.producer();
    for (let left = 10; left > 0; left--) {
      await producer.send('t', { group: 'g', value: 'x' });
      await world.scheduler.sleep(left > 1 ? 4_000 : 2_500);
    }
    await check(cluster);
  };
  await world.scheduler.finish(work(), 120_000);
  expect(world.faults).toEqual([]);
}

test('old messages go although newer ones keep coming', () =>
  afterTenMessages(12_500, async ({ admin }) => {
    // The last three messages are 10.5, 6.5 and 2.5 s old.
    expect((await admin.topics.get('t')).partitions).toMatchObject([{ lowWatermark: 7 }]);
  }));

test('the preview of a shorter retention counts each message that is too old', () =>
  afterTenMessages(0, async ({ admin }) => {
    expect(
      await admin.topics.previewRetention({ topic: 't', retention: '12500ms', retentionBytes: 0 }),
    ).toMatchObject({
      messages: 7,
    });
  }));
