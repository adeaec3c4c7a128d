import { asOptions, TOPIC_SETTINGS, type TopicInfo, type TopicSettings } from '@seriatim/protocol';
import { SeriatimError, toSeriatimError } from '../contracts/error.ts';
import type { Declared } from './ensure.ts';
import { type Direction, higher, looser, unchanged } from './safe-direction.ts';
import { NEW_TOPIC, type NewTopic, settingsIn, type TopicCalls, type TopicChanges } from './topic-calls.ts';

/** @inline */
export type TopicDeclaration = TopicChanges & {
  readonly name: string;
  readonly replicas?: number | undefined;
};

const PARTITIONS_MAX = 1_024;

const DIRECTIONS: Record<keyof TopicSettings | 'partitions' | 'replicas', Direction> = {
  partitions: higher(0),
  replicas: unchanged(0),
  retentionMs: looser,
  retentionBytes: looser,
  idWindowMs: higher(TOPIC_SETTINGS.idWindowMs.default),
  groupTtlMs: higher(TOPIC_SETTINGS.groupTtlMs.default),
  groupsMax: higher(TOPIC_SETTINGS.groupsMax.default),
  cleanupIntervalMs: unchanged(TOPIC_SETTINGS.cleanupIntervalMs.default),
  autoBalance: unchanged(0),
  holdTimers: unchanged(0),
  compress: unchanged(0),
};

/** Checks and copies the argument of `topics.ensure`. */
export function declaredTopic(topics: TopicCalls, given: unknown): Declared<TopicInfo> {
  const checked = NEW_TOPIC(given, 'topic');
  const { name, partitions = 0, replicas = 0 } = checked;
  const wanted = { ...settingsIn(checked), name, partitions, replicas };
  if (partitions > PARTITIONS_MAX) {
    const message = `topic "${name}" can't have ${partitions} partitions; allowed are 1 to ${PARTITIONS_MAX}`;
    throw new SeriatimError('INVALID_PARTITION_COUNT', message);
  }
  return {
    title: `topic "${name}"`,
    wanted: { ...wanted, partitions: partitions || undefined, replicas: replicas || undefined },
    directions: DIRECTIONS,
    // A node catches up before it answers with a list. A description could have old settings.
    find: async (call) => (await topics.list(call)).find((topic) => topic.name === name),
    create: (call) =>
      topics.create({ ...asOptions(wanted), name } as NewTopic, { ...call, onHint: () => {} }),
    alter: (changes, call) => topics.alter(name, asOptions(changes), call),
    growing: 'partitions',
    grow: (_found, call) =>
      topics.alter(name, { partitions }, call).then(
        () => true,
        (error: unknown) => {
          // With this code, another process is adding even more partitions.
          if (toSeriatimError(error).code !== 'INVALID_PARTITION_COUNT') throw error;
          return false;
        },
      ),
  };
}
