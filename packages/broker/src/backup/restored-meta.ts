/** The meta state of a restored cluster. It is pure, so that every node computes the same one. */
import type { NodeId } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import { isExpected } from '../meta/backup-record.ts';
import { form } from '../meta/commands/nodes.ts';
import { readImage } from '../meta/image.ts';
import { FLOOR_LEVEL } from '../meta/levels.ts';
import { MetaTables } from '../meta/meta-tables.ts';
import { LOST_IDS, placedPartitions, type TopicRecord, withoutHome } from '../meta/model.ts';
import { type Labels, placeReplicas } from '../meta/placement.ts';
import { isOpen } from '../meta/repair.ts';
import { BackupError, sha256 } from './backup-directory.ts';

/**
 * The old cluster went on after the backup, and clients remember numbers from that time. So a
 * restore skips this many terms and epochs of named producers.
 */
export const EPOCHS_SKIPPED = 1_000_000;
/** The same for producer ids, and for indexes of the meta shard, which are route epochs. */
export const IDS_SKIPPED = 10_000_000_000;
/** Raise this when a restore writes another state from the same backup. */
const RESTORE_FORMAT = 4;

/** What is restored, and where. */
export interface RestoreOrder {
  /** Differs for any two backups. */
  readonly backup: string;
  /** Ascending. */
  readonly nodes: readonly NodeId[];
  /** Where the nodes run, as far as a restore can tell. */
  readonly labels: ReadonlyMap<NodeId, Labels>;
  /** Empty: all topics. */
  readonly topics: readonly string[];
  /** Sets `holdTimers` on all topics. Otherwise each keeps its setting. */
  readonly holdTimers?: boolean;
}

/** A meta state and its index. */
export interface RestoredMeta {
  readonly tables: MetaTables;
  readonly index: Index;
  /** What differs from the order or from the backup, a sentence each. */
  readonly notes: readonly string[];
}

/**
 * Keeps what belongs to the topics and to clients, and nothing about the old nodes. Like any new
 * cluster, this one gets its feature level and its membership when all nodes have registered. The
 * level is that of the backup, and at least the floor.
 */
export function restoredMeta(image: Iterable<Uint8Array>, order: RestoreOrder): RestoredMeta {
  const reading = readImage(image);
  let result = reading.next();
  while (result.done !== true) result = reading.next();
  const { tables: old, applied } = result.value;
  const { backup, nodes } = order;
  const tables = new MetaTables();
  const notes: string[] = [];
  Object.assign(tables.next, old.next, { producer: old.next.producer + IDS_SKIPPED });
  // An inbox remembers the id of its subscription.
  tables.next.subscription += LOST_IDS;
  for (const topic of chosenTopics(old, order.topics)) {
    const { id, name, replicas } = topic;
    tables.putTopic(placedAgain(tables, order.holdTimers ? { ...topic, holdTimers: 1 } : topic, order));
    for (const one of old.subscriptions.of(id))
      tables.subscriptions.restore(one, old.subscriptions.actions(one.id));
    if (replicas > nodes.length)
      notes.push(`The replicas of topic "${name}" go from ${replicas} to ${nodes.length}.`);
    if (order.topics.length > 0 && !order.topics.includes(name)) {
      notes.push(`Topic "${name}" is restored too, because it takes dead letters or emits.`);
    }
  }
  for (const [id, routes] of old.routes) if (tables.topics.has(id)) tables.routes.set(id, routes);
  for (const operation of old.operations.values()) {
    if (operation.kind === 'replaceReplicas' || operation.kind === 'moveReplica') continue;
    if (tables.topics.has(operation.topic) || tables.sendingTopics.has(operation.topic))
      tables.putOperation(operation);
  }
  for (const [id, repair] of old.repairs) {
    if (tables.subscriptions.get(repair.subscriptionId) === undefined) continue;
    // Somebody may have cancelled it after the backup, and a discard can't be undone.
    const state = isOpen(repair.progress) ? 'paused' : repair.progress.state;
    tables.repairs.set(id, { ...repair, progress: { ...repair.progress, state } });
    if (state === 'paused') notes.push(`Repair ${id} is paused. Continue it or cancel it.`);
  }
  for (const [id, missed] of old.missedDeletions) tables.missedDeletions.set(id, missed);
  for (const [name, writer] of old.writers) {
    tables.putWriter(name, { ...writer, epoch: writer.epoch + EPOCHS_SKIPPED, instance: '' });
  }
  // The new cluster may be a drill, and the old backups say nothing of its own data.
  for (const { location } of old.backups.filter(isExpected))
    notes.push(
      `The old cluster expected backups to ${location}. This one expects none until you schedule them.`,
    );
  if (old.relays.length > 0)
    notes.push('The old cluster watched PostgreSQL outboxes. This one watches each from its next report on.');
  tables.generationOffset = old.generationOffset;
  tables.isRestored = true;
  if (old.featureLevel > FLOOR_LEVEL) tables.restoredLevel = old.featureLevel;
  tables.access = old.access;
  // The new nodes count their starts from 1, so their audit events would look like repeated ones.
  tables.access.batches.clear();
  // Nodes that were restored differently get different ids, and refuse to work together.
  const restored = [RESTORE_FORMAT, backup, nodes, [...tables.topics.values()]];
  const clusterId = markedId(sha256(JSON.stringify(restored)), old.clusterId);
  form(tables, { clusterId, nodes });
  return { tables, index: (applied + IDS_SKIPPED) as Index, notes };
}

/** True if the cluster was restored from a backup of the cluster `sourceId`. */
export const isRestoredFrom = (clusterId: string, sourceId: string): boolean =>
  clusterId === markedId(clusterId, sourceId);

/** The second half of a restored cluster's id is a hash of the first half and of its source's id. */
function markedId(digits: string, sourceId: string): string {
  const half = digits.slice(0, 16);
  return half + sha256(half + sourceId).slice(0, 16);
}

/** The named topics with their dead-letter topics and emit targets, in the order of the backup. */
function chosenTopics(old: MetaTables, names: readonly string[]): readonly TopicRecord[] {
  const all = [...old.topics.values()];
  if (names.length === 0) return old.placedTopics();
  const unknown = names.find((name) => !old.topicsByName.has(name));
  if (unknown !== undefined) {
    throw new BackupError(
      `the backup has no topic "${unknown}"; \`seriatim backup verify\` lists its topics`,
    );
  }
  const chosen = new Set(all.filter(({ name }) => names.includes(name)).map(({ id }) => id));
  for (const id of chosen) {
    for (const { deadLetterTopic, emitsTo = [] } of old.subscriptions.of(id)) {
      if (deadLetterTopic !== null) chosen.add(deadLetterTopic);
      for (const target of emitsTo) chosen.add(target);
    }
  }
  return all.filter(({ id }) => chosen.has(id));
}

function placedAgain(tables: MetaTables, topic: TopicRecord, { nodes, labels }: RestoreOrder): TopicRecord {
  const count = Math.min(topic.replicas, nodes.length);
  const rows = placeReplicas(nodes, tables.counts, placedPartitions(topic).length, count, labels);
  const placed = placedPartitions(topic).map(({ partition, shard }) => {
    const replicas = (rows[partition] ?? []).map((node) => tables.newReplica(node));
    return { partition, shard, replicas, founders: replicas.map(({ replica }) => replica) };
  });
  const open = topic.partitions.length;
  return {
    ...withoutHome(topic),
    replicas: count,
    partitions: placed.slice(0, open),
    adding: topic.adding && placed.slice(open),
  };
}
