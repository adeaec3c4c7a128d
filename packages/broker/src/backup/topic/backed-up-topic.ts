/** One topic of a backup, for `seriatim backup import`. */
import { type TopicSettings, topicSettings } from '@seriatim/protocol';
import { MetaState } from '../../meta/state.ts';
import type { OpenBackup } from '../open-backup.ts';
import { readPartition } from '../partition-reading.ts';
import { StoredPartition } from './stored-partition.ts';
import { type CheckProgress, checkMessages, type TopicMessages } from './topic-messages.ts';

/** A topic as it was at the time of a backup. */
export interface BackedUpTopic {
  readonly partitions: number;
  readonly replicas: number;
  /** The partition of each pinned group. */
  readonly pinned: Readonly<Record<string, number>>;
  readonly subscriptions: readonly string[];
  readonly settings: TopicSettings;
  /** Reads all files of the topic. Rejects if one is damaged. */
  check(onProgress: CheckProgress): Promise<TopicMessages>;
}

/** Null: the backup has no topic of this name. */
export async function findBackedUpTopic(
  { directory, manifest }: OpenBackup,
  name: string,
): Promise<BackedUpTopic | null> {
  const meta = new MetaState();
  meta.restore(await directory.read(manifest.meta));
  const topic = meta.topic(name);
  if (topic === undefined) return null;
  return {
    partitions: topic.partitions.length,
    replicas: topic.replicas,
    pinned: topic.pinned ?? {},
    subscriptions: meta.subscriptions(topic.id).map((one) => one.name),
    settings: topicSettings((setting) => topic[setting]),
    async check(onProgress) {
      // All images come first, because the next run of `backup create` can replace them.
      const partitions: StoredPartition[] = [];
      for (const { shard } of topic.partitions) {
        const { copy, state } = await readPartition(directory, manifest, shard);
        partitions.push(new StoredPartition(directory, copy, state));
      }
      return checkMessages(partitions, onProgress);
    },
  };
}
