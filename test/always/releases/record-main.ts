/** Records the data of this commit: see README.md in this folder. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { OrderedProducer, PartitionProducer } from '@seriatim/client';
import { FEATURE_LEVEL } from '../../../packages/broker/src/meta/model.ts';
import { pause } from '../../../scripts/lib/node-process.mjs';
import { seriatim } from '../../support/command.ts';
import { pack } from './archive.ts';
import { contentsOf } from './contents.ts';
import { goOn } from './going-on.ts';
import { fillLedger } from './ledger-scenario.ts';
import { ReleaseCluster } from './release-cluster.ts';
import { addExtras, fill } from './scenario.ts';
import { fillSleepers } from './sleep-scenario.ts';
import { fillWallets } from './wallet-scenario.ts';

const [commit] = process.argv.slice(2);
if (commit === undefined) throw new Error('give the short hash of this commit');
const SMALL = 64 * 1024;
/** Nodes write images and apply retention within this time. */
const UPKEEP_MILLISECONDS = 5_000;

const release = new ReleaseCluster({
  retentionCheckMilliseconds: 200,
  storage: { segmentBytes: SMALL, imageAfterBytes: SMALL },
});
const { cluster, directory, nodes } = release;
const { admin } = cluster;

async function use(topic: string): Promise<void> {
  await fill(cluster, topic);
  await addExtras(cluster, topic);
  await Promise.all([fillLedger(cluster, topic), fillSleepers(cluster, topic), fillWallets(cluster, topic)]);
  await cluster.admin.identities.create({ name: topic, allow: [`consume:${topic}`, 'produce:a-*'] });
}

/** Writes enough for images of all shards so far, and for retention to remove a segment. */
async function forceImages(): Promise<void> {
  await admin.topics.create({ name: 'trimmed', partitions: 1, replicas: 3, retentionBytes: 2 * SMALL });
  await admin.topics.create({ name: 'many', partitions: 2, replicas: 3 });
  const producer = new OrderedProducer({ cluster });
  const value = 'x'.repeat(SMALL);
  for (let count = 0; count < 5; count++) await producer.send('trimmed', { group: 'only', value });
  for (const group of ['healthy', 'paused', 'rewound', 'parked'])
    await producer.send('imaged', { group, value });
  for (const { name, partitions } of await admin.topics.list()) {
    if (!/^imaged-(accounts|receipts|sleepers|wallets)$/.test(name)) continue;
    for (let partition = 0; partition < partitions; partition++)
      await new PartitionProducer({ cluster }).send(name, partition, [{ value }]);
  }
  const groups = Array.from({ length: 300 }, (_, number) => `${number}`.padStart(250, '0'));
  await Promise.all(groups.map((group) => producer.send('many', { group, value: '' })));
  await producer.close();
  await pause(UPKEEP_MILLISECONDS);
}

try {
  await release.start();
  await use('imaged');
  await release.wipe(nodes[1]);
  await admin.topics.create({ name: 'deleted', partitions: 1, replicas: 3 });
  await forceImages();
  // Node 3 stays behind, so the deletion still runs when the cluster stops.
  await nodes[2].kill();
  await admin.topics.delete('deleted');
  await use('logged');
  const contents = await contentsOf(cluster, FEATURE_LEVEL);
  const backup = await seriatim(release.endpoints, 'backup', 'create', join(directory, 'backup'));
  if (backup.code !== 0) throw new Error(backup.stderr);
  await nodes[0].stop();
  await nodes[1].kill();
  const data = pack(directory, /(^|\/)(node\.(json|log|pid)|cluster-secret|LOG(\.old)?)$/);

  await release.start();
  const recorded = { level: FEATURE_LEVEL, contents, afterwards: await goOn(cluster, FEATURE_LEVEL) };
  writeFileSync(join(import.meta.dirname, 'data', `${commit}.br`), data);
  writeFileSync(
    join(import.meta.dirname, 'data', `${commit}.json`),
    `${JSON.stringify(recorded, null, 2)}\n`,
  );
} finally {
  await release.destroy();
}
