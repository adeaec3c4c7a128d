/** `seriatim backup verify`. */
import { placedPartitions } from '../meta/model.ts';
import { BackupUnreachable } from './backup-directory.ts';
import { readMeta } from './catalog.ts';
import { adviceOnDamage, explainDamage } from './damage-advice.ts';
import type { BackupLocation } from './location.ts';
import { type BackupChoice, openBackup } from './open-backup.ts';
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

/**
 * Reads every byte of a backup. Rejects if the manifest or the meta state can't be read. Only a
 * backup with problems has `advice`.
 */
export async function verifyBackup(
  location: BackupLocation,
  choice: BackupChoice = {},
): Promise<{ readonly timeMs: number; readonly topics: readonly VerifiedTopic[]; readonly advice?: string }> {
  const backup = await openBackup(location, choice);
  const { directory, manifest } = backup;
  const meta = await readMeta(directory, manifest).catch(explainDamage(backup));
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
        if (error instanceof BackupUnreachable) throw error;
        problems.push(`partition ${partition} of topic "${name}": ${(error as Error).message}`);
      }
    }
    const subscriptions = meta.subscriptions(id).length;
    topics.push({ name, partitions: topic.partitions.length, subscriptions, messages, problems });
  }
  const { timeMs } = manifest;
  if (topics.every(({ problems }) => problems.length === 0)) return { timeMs, topics };
  return { timeMs, topics, advice: await adviceOnDamage(backup) };
}
