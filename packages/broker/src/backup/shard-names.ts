import { META_SHARD, type ShardId } from '@seriatim/multiraft';
import { placedPartitions, type TopicRecord } from '../meta/model.ts';

/** All shards of a cluster with these topics, and what messages call them. */
export function shardNames(topics: Iterable<TopicRecord>): ReadonlyMap<ShardId, string> {
  const names = new Map([[META_SHARD, 'the meta shard']]);
  for (const topic of topics) {
    for (const { shard, partition } of placedPartitions(topic)) {
      names.set(shard, `partition ${partition} of topic "${topic.name}"`);
    }
  }
  return names;
}
