/** Records the uncommitted tails of two cut-off leaders: see README.md in this folder. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@seriatim/client';
import { pause, until } from '../../../scripts/lib/node-process.mjs';
import { loadRecording, ReleaseCluster } from './release-cluster.ts';
import { THOUSAND_YEARS } from './scenario.ts';
import { nodesWith, TAIL_GROUP, type TailTopic, tailOf } from './tails.ts';

const [commit, earlier] = process.argv.slice(2);
if (commit === undefined) throw new Error('give the short hash of this commit');
/** The journal ends its write within this time. */
const WRITE_MILLISECONDS = 300;

const release = new ReleaseCluster({});
const { cluster, directory, endpoints, nodes } = release;

/** Freezes the followers, lets the leader write a message, and kills all nodes. */
async function cutOff(topic: TailTopic): Promise<number> {
  const { partitions } = await cluster.admin.topics.get(topic);
  const leader = nodes.find(({ id }) => id === partitions[0]?.leader);
  if (leader === undefined) throw new Error(`${topic} has no leader`);
  const direct = new Cluster({ endpoints: endpoints.slice(leader.id - 1, leader.id), quiet: true });
  const producer = direct.producer();
  await producer.send(topic, { group: TAIL_GROUP, value: 'acknowledged' }, { id: 'acknowledged' });
  for (const node of nodes) if (node !== leader) node.signal('SIGSTOP');
  const sent = producer.send(topic, { group: TAIL_GROUP, value: tailOf(topic) }, { id: 'tail' });
  const isAcknowledged = sent.then(Boolean, () => false);
  await until(
    'the write of the tail',
    10_000,
    () => nodesWith([leader], tailOf(topic), 'journal').length > 0,
  );
  await pause(WRITE_MILLISECONDS);
  await Promise.all(nodes.map((node) => node.kill()));
  direct.close();
  if (await isAcknowledged) throw new Error(`the tail of ${topic} was acknowledged`);
  return leader.id;
}

async function send(topic: TailTopic, value: string): Promise<void> {
  const producer = cluster.producer();
  await producer.send(topic, { group: TAIL_GROUP, value });
  await producer.close();
}

try {
  if (earlier !== undefined) loadRecording(earlier, directory);
  rmSync(join(directory, 'backup'), { recursive: true, force: true });
  await release.start();
  await release.operationsEnd();
  const times = { idWindow: `${THOUSAND_YEARS}ms`, groupTtl: `${THOUSAND_YEARS}ms` };
  for (const name of ['overruled', 'undecided'] as const) {
    await cluster.admin.topics.create({ name, partitions: 1, replicas: 3, ...times });
    await send(name, 'first');
  }
  await release.start();
  const cutOffId = await cutOff('overruled');
  for (const node of nodes) if (node.id !== cutOffId) node.start();
  await send('overruled', 'went on');
  await send('undecided', 'went on');
  await cutOff('undecided');
  release.save(`${commit}-tails${earlier === undefined ? '' : `-on-${earlier}`}`);
} finally {
  await release.destroy();
}
