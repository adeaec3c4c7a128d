/**
 * What a node logs when one of its replicas has lost its state. Either another replica sends the
 * state, or people have to act.
 */
import type { ShardOwner } from '../../meta/meta-tables.ts';
import type { Logger } from '../../runtime/log.ts';

/** Logs that a partition was opened without its state. */
export function tellLostState(log: Logger, { topic, partition }: ShardOwner): void {
  const facts = { topic: topic.name, partition: partition.partition, shard: partition.shard };
  if (partition.replicas.length > 1) {
    log.warn(
      facts,
      'the state of this partition is lost here: another replica sends it, you need not do anything',
    );
    return;
  }
  log.error(
    facts,
    'the only replica of this partition has lost its state, and its log no longer begins at the first message: ' +
      'the partition takes and gives no messages, all other partitions work. ' +
      'If the disk could not read the image, fix the disk and start this node again. ' +
      `Otherwise the partition's messages are lost: "npx seriatim topic delete ${topic.name.startsWith('-') ? '-- ' : ''}${topic.name}", then create the topic anew, with more replicas`,
  );
}

/** Logs that the meta shard was opened without its state. */
export function tellLostMetaState(log: Logger): void {
  log.warn(
    'the state of the meta shard is lost here: this node waits for it from another node. ' +
      'If it is the only node and does not become ready, restore a backup',
  );
}
