/** Checks of the recordings with uncommitted tails. */
import type { Cluster } from '@seriatim/client';
import { expect, onTestFinished } from 'vitest';
import { type NodeProcess, until } from '../../../scripts/lib/node-process.mjs';
import { loadRecording, ReleaseCluster } from './release-cluster.ts';
import { messagesOf } from './scenario.ts';
import { nodesWith, TAIL_GROUP, type TailTopic, tailOf } from './tails.ts';

const ACKNOWLEDGED = {
  overruled: ['first', 'acknowledged', 'went on'],
  undecided: ['first', 'went on', 'acknowledged'],
};

/** Unpacks a recording, and finds the one node that has each tail. */
export function withTails(name: string): Record<TailTopic, NodeProcess> & { release: ReleaseCluster } {
  const release = new ReleaseCluster({});
  onTestFinished(() => release.destroy());
  loadRecording(name, release.directory);
  const holderOf = (topic: TailTopic): NodeProcess => {
    const holders = nodesWith(release.nodes, tailOf(topic), 'journal');
    expect(holders).toHaveLength(1);
    // Segments have only committed entries.
    expect(nodesWith(release.nodes, tailOf(topic), 'segments')).toEqual([]);
    return holders[0] as NodeProcess;
  };
  const [overruled, undecided] = [holderOf('overruled'), holderOf('undecided')];
  expect(overruled).not.toBe(undecided);
  return { release, overruled, undecided };
}

/** The values of a topic. Their sequences must have no gap. */
export async function valuesOf(cluster: Cluster, topic: TailTopic): Promise<string[]> {
  const messages = await messagesOf(cluster, topic);
  expect(messages.map(({ sequence }) => sequence)).toEqual(messages.map((_, at) => at + 1));
  return messages.map(({ value }) => `${value}`);
}

/** Each replica must commit what readers get, and a repeat of a tail's send must store it once. */
export async function expectSettled(release: ReleaseCluster, isKept: boolean): Promise<void> {
  const { cluster, nodes } = release;
  const kept = isKept ? [tailOf('undecided')] : [];
  expect(await valuesOf(cluster, 'overruled')).toEqual(ACKNOWLEDGED.overruled);
  expect(await valuesOf(cluster, 'undecided')).toEqual([...ACKNOWLEDGED.undecided, ...kept]);

  const producer = cluster.producer();
  for (const topic of ['overruled', 'undecided'] as const) {
    const last = `the end of ${topic}`;
    await producer.send(topic, { group: TAIL_GROUP, value: last });
    await until(`${last} in all segments`, 60_000, () => nodesWith(nodes, last, 'segments').length === 3);
    const isStored = topic === 'undecided' && isKept;
    expect(nodesWith(nodes, tailOf(topic), 'segments')).toHaveLength(isStored ? 3 : 0);
    const repeat = await producer.send(topic, { group: TAIL_GROUP, value: tailOf(topic) }, { id: 'tail' });
    expect(repeat).toMatchObject({ duplicate: isStored, sequence: isStored ? 4 : 5 });
  }
  await producer.close();
}
