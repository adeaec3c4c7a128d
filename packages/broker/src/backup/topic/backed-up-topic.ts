/** One topic of a backup, for `seriatim backup import`. */
import { TOPIC_SETTINGS, type TopicSettings, topicSettings } from '@seriatim/protocol';
import { COMPRESSION_LEVEL, IDS_LEVEL, TIMERS_LEVEL } from '../../meta/model.ts';
import { MetaState } from '../../meta/state.ts';
import type { OpenBackup } from '../open-backup.ts';
import { readPartition } from '../partition-reading.ts';
import { StoredPartition } from './stored-partition.ts';
import { type CheckProgress, checkMessages, type TopicMessages } from './topic-messages.ts';

const SETTING_LEVELS: { readonly [Name in keyof TopicSettings]?: number } = {
  holdTimers: TIMERS_LEVEL,
  idWindowMs: IDS_LEVEL,
  compress: COMPRESSION_LEVEL,
};

/** A topic as it was at the time of a backup. */
export interface BackedUpTopic {
  readonly partitions: number;
  readonly replicas: number;
  /** The partition of each pinned group. */
  readonly pinned: Readonly<Record<string, number>>;
  readonly subscriptions: readonly string[];
  readonly settings: TopicSettings;
  /** The settings, with defaults for those that a cluster at this level does not know. */
  settingsAt(featureLevel: number): TopicSettings;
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
    settingsAt: (level) =>
      topicSettings((setting) =>
        level < (SETTING_LEVELS[setting] ?? 0) ? TOPIC_SETTINGS[setting].default : topic[setting],
      ),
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
