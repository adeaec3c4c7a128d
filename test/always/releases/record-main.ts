/** Records the data of this commit: see README.md in this folder. */
import { randomBytes } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { OrderedProducer, PartitionProducer } from '@seriatim/client';
import { FEATURE_LEVEL } from '../../../packages/broker/src/meta/levels.ts';
import { pause } from '../../../scripts/lib/node-process.mjs';
import { seriatim } from '../../support/command.ts';
import { contentsOf, type Scope } from './contents.ts';
import { goOn } from './going-on.ts';
import { fillLedger } from './ledger-scenario.ts';
import { dataFile, loadRecording, ReleaseCluster } from './release-cluster.ts';
import {
  addExtras,
  fill,
  LEVEL_WITH_EXTRAS,
  LEVEL_WITH_IDS,
  LEVEL_WITH_RETRY_FOR,
  LEVEL_WITH_STEPS,
  TOPICS,
  UNFINISHED,
} from './scenario.ts';
import { fillSleepers } from './sleep-scenario.ts';
import { fillWallets } from './wallet-scenario.ts';
import { fillWebhooks } from './webhook-scenario.ts';

const [commit, earlier] = process.argv.slice(2);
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

async function use(topic: string, level: number): Promise<void> {
  await fill(cluster, topic);
  if (level < LEVEL_WITH_EXTRAS) return;
  await addExtras(cluster, topic);
  const applications = [];
  if (level >= LEVEL_WITH_STEPS) applications.push(fillLedger, fillSleepers);
  if (level >= LEVEL_WITH_IDS) applications.push(fillWallets);
  if (level >= LEVEL_WITH_RETRY_FOR) applications.push(fillWebhooks);
  await Promise.all(applications.map((application) => application(cluster, topic)));
  await admin.identities.create({ name: topic, allow: [`consume:${topic}`, 'produce:a-*'] });
  if (level >= LEVEL_WITH_RETRY_FOR)
    await admin.identities.create({ name: `${topic}-backup`, allow: ['backup:*'] });
}

/** A compressed topic needs bytes that stay large. The other ones keep the recording small. */
const paddingFor = (topic: string): Buffer =>
  topic.endsWith('-hooks') ? randomBytes(SMALL) : Buffer.alloc(SMALL, 'x');

/** Writes enough for images of all shards so far, and for retention to remove a segment. */
async function forceImages(newTopic: string): Promise<void> {
  await admin.topics.create({ name: newTopic, partitions: 2, replicas: 3 });
  const producer = new OrderedProducer({ cluster });
  const value = 'x'.repeat(SMALL);
  for (let count = 0; count < 5; count++) await producer.send('trimmed', { group: 'only', value });
  for (const group of ['healthy', 'paused', 'rewound', 'parked'])
    await producer.send('imaged', { group, value });
  for (const { name, partitions } of await admin.topics.list()) {
    if (!/^imaged-(accounts|receipts|sleepers|wallets|hooks)$/.test(name)) continue;
    for (let partition = 0; partition < partitions; partition++)
      await new PartitionProducer({ cluster }).send(name, partition, [{ value: paddingFor(name) }]);
  }
  const groups = Array.from({ length: 300 }, (_, number) => `${number}`.padStart(250, '0'));
  await Promise.all(groups.map((group) => producer.send(newTopic, { group, value: '' })));
  await producer.close();
  await pause(UPKEEP_MILLISECONDS);
}

async function backup(...args: string[]): Promise<void> {
  const { code, stderr } = await seriatim(release.endpoints, 'backup', ...args);
  if (code !== 0) throw new Error(stderr);
}

/** Adds a backup to the history, and lets the cluster expect others at a further location. */
async function continueHistory(expected: string): Promise<void> {
  await backup('create', join(directory, 'history'), '--keep', '3650d');
  await backup('expect', join(directory, expected), '1d');
}

async function fillNewCluster(): Promise<Scope> {
  await release.start();
  await use('imaged', FEATURE_LEVEL);
  await release.wipe(nodes[1]);
  await admin.topics.create({ name: 'deleted', partitions: 1, replicas: 3 });
  await new PartitionProducer({ cluster }).send('deleted', 0, [{ value: 'only in the history' }]);
  await continueHistory('imaged');
  await admin.topics.create({ name: 'trimmed', partitions: 1, replicas: 3, retentionBytes: 2 * SMALL });
  await forceImages('many');
  // Node 3 stays behind, so the deletion still runs when the cluster stops.
  await nodes[2].kill();
  await admin.topics.delete('deleted');
  await use('logged', FEATURE_LEVEL);
  await continueHistory('logged');
  return { level: FEATURE_LEVEL, topics: TOPICS };
}

/** Works on the recording of an earlier release, and does not finish the upgrade. */
async function continueRecording(name: string): Promise<Scope> {
  loadRecording(name, directory);
  rmSync(join(directory, 'backup'), { recursive: true, force: true });
  await release.start();
  await release.operationsEnd();
  const level = (await admin.nodes.list()).featureLevel;
  await forceImages(`${UNFINISHED}-many`);
  await nodes[2].kill();
  await use(UNFINISHED, level);
  return { level, topics: [...TOPICS, UNFINISHED] };
}

try {
  const name = earlier === undefined ? commit : `${commit}-on-${earlier}`;
  const scope = await (earlier === undefined ? fillNewCluster() : continueRecording(earlier));
  const contents = await contentsOf(cluster, scope);
  await backup('create', join(directory, 'backup'));
  await nodes[0].stop();
  await nodes[1].kill();
  release.save(name);

  await release.start();
  const watchedBackups = await release.watchedBackups();
  const recorded = { ...scope, watchedBackups, contents, afterwards: await goOn(cluster, scope) };
  writeFileSync(dataFile(`${name}.json`), `${JSON.stringify(recorded, null, 2)}\n`);
} finally {
  await release.destroy();
}
