/** `seriatim backup verify`. */
import { placedPartitions } from '../meta/model.ts';
import { MetaState } from '../meta/state.ts';
import { BackupDirectory } from './backup-directory.ts';
import { readPartition } from './partition-reading.ts';

/** A topic in a backup. */
export interface VerifiedTopic {
  readonly name: string;
  readonly partitions: number;
  readonly subscriptions: number;
  /** Messages in the partitions that are sound. */
  readonly messages: number;
  /** The first problem of each damaged partition. With none, the topic can be restored. */
  readonly problems: readonly string[];
}

/** Reads every byte of a backup. Rejects if the manifest or the meta state can't be read. */
export async function verifyBackup(
  path: string,
): Promise<{ readonly timeMs: number; readonly topics: readonly VerifiedTopic[] }> {
  const directory = new BackupDirectory(path);
  const manifest = await directory.manifest();
  const meta = new MetaState();
  meta.restore(await directory.read(manifest.meta));
  const topics: VerifiedTopic[] = [];
  for (const topic of meta.placedTopics()) {
    const { id, name } = topic;
    const problems: string[] = [];
    let messages = 0;
    for (const { shard, partition } of placedPartitions(topic)) {
      try {
        const { state, pieces } = await readPartition(directory, manifest, shard);
        for await (const _ of pieces);
        messages += state.nextOffset - state.lowWatermark;
      } catch (error) {
        problems.push(`partition ${partition} of topic "${name}": ${(error as Error).message}`);
      }
    }
    const subscriptions = meta.subscriptions(id).length;
    topics.push({ name, partitions: topic.partitions.length, subscriptions, messages, problems });
  }
  return { timeMs: manifest.timeMs, topics };
}
