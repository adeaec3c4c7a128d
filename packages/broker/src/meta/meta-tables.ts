/** Everything the meta state keeps, as plain maps. The functions in commands/ change it. */

import type { NodeId, ShardId } from '@seriatim/multiraft';
import type { ReplicaId } from '@seriatim/raft';
import type { ReplicaPlacement, TopicId } from '../contracts/cluster.ts';
import { AccessTable } from './access-table.ts';
import type { BackupRecord } from './backup-record.ts';
import { FenceTable } from './fence-table.ts';
import type { Member, Membership } from './membership.ts';
import {
  ENDED_OPERATIONS_MAX,
  FIRST_REPLICA,
  FIRST_SHARD,
  heldReplicas,
  type MissedDeletion,
  type MoveGroupsOperation,
  type NodeRecord,
  type Operation,
  type OperationBase,
  type PartitionRecord,
  placedPartitions,
  type Stamp,
  type TopicRecord,
  type WriterRecord,
} from './model.ts';
import type { RelayRecord } from './relay-record.ts';
import type { Repair } from './repair.ts';
import { ReplicaCounts } from './replica-counts.ts';
import type { RouteTable } from './route-table.ts';
import { SubscriptionTable } from './subscription-table.ts';

/** The next id of each kind. Ids are never reused. */
export interface NextIds {
  topic: number;
  shard: number;
  replica: number;
  operation: number;
  producer: number;
  subscription: number;
  repair: number;
  /** A route's epoch is a log index plus this number. A recovery raises it. */
  epochOffset: number;
}

/** The topic and partition that a shard belongs to. */
export interface ShardOwner {
  readonly topic: TopicRecord;
  readonly partition: PartitionRecord;
}

/**
 * The data of the meta state. Records are replaced, never changed, so that readers may keep them.
 */
export class MetaTables {
  clusterId = '';
  featureLevel = 0;
  metaReplicas: readonly ReplicaPlacement[] = [];
  /** Null in a new cluster until it has a feature level, and in the first release's data. */
  membership: Membership | null = null;
  /** Fencing tokens add this to their generation. Only a recovery or a restore sets it. */
  generationOffset: number | undefined;
  /** Set by a restore, until the first node has registered and raised the fencing tokens. */
  isRestored: true | undefined;
  /** The feature level of the backup that this cluster comes from, if it was above the floor. */
  restoredLevel: number | undefined;
  /**
   * The route epochs at which the terms of the meta shard began, in rising order. No route has
   * them. None expires, because a partition without a leader may ask for one at any later time.
   */
  termStarts: readonly number[] = [];
  /** The starts of terms up to this epoch were committed by a majority, and not by a recovery. */
  confirmedEpoch = 0;
  /** The term of the last entry. Absent in the data of earlier releases. */
  appliedTerm: number | undefined;
  readonly next: NextIds = {
    topic: 1,
    shard: FIRST_SHARD,
    replica: FIRST_REPLICA,
    operation: 1,
    producer: 1,
    subscription: 1,
    repair: 1,
    epochOffset: 0,
  };
  readonly nodes: Map<NodeId, NodeRecord> = new Map();
  readonly topics: Map<TopicId, TopicRecord> = new Map();
  readonly topicsByName: Map<string, TopicRecord> = new Map();
  /** Deleted topics that still send their outboxes. Their shards have owners, but no routes. */
  readonly sendingTopics: Map<TopicId, TopicRecord> = new Map();
  readonly owners: Map<ShardId, ShardOwner> = new Map();
  /** Counts the replicas of the partitions in {@link owners}. */
  readonly counts: ReplicaCounts = new ReplicaCounts();
  /** Topics with home nodes count here instead, so that they keep no heavy topic off a node. */
  readonly homeCounts: ReplicaCounts = new ReplicaCounts();
  /** Shards that were placed, moved or removed. The reader empties this set. */
  readonly changedShards: Set<ShardId> = new Set();
  readonly operations: Map<number, Operation> = new Map();
  readonly routes: Map<TopicId, RouteTable> = new Map();
  /** Named producers. */
  readonly writers: Map<string, WriterRecord> = new Map();
  /** The {@link writers} by producer id. */
  readonly writersById: Map<number, WriterRecord> = new Map();
  readonly subscriptions: SubscriptionTable = new SubscriptionTable();
  readonly repairs: Map<number, Repair> = new Map();
  /** By the index of their commands. */
  readonly missedDeletions: Map<number, MissedDeletion> = new Map();
  backups: readonly BackupRecord[] = [];
  /** One for each PostgreSQL outbox, the oldest first. */
  relays: readonly RelayRecord[] = [];
  access: AccessTable = new AccessTable();
  fences: FenceTable = new FenceTable();

  get members(): readonly Member[] {
    return this.membership?.members ?? [];
  }

  /** Replaces the members, and raises the version of the membership by `versions`. */
  putMembers(members: readonly Member[], versions = 1): void {
    const { version = 0, founders = members.map(({ id }) => id) } = this.membership ?? {};
    this.membership = { clusterId: this.clusterId, version: version + versions, founders, members };
  }

  changeMember(node: NodeId, change: Partial<Member>): void {
    this.putMembers(this.members.map((one) => (one.id === node ? { ...one, ...change } : one)));
  }

  /** Forgets nodes that have no replica of any partition. */
  dropNodes(nodes: readonly NodeId[], versions = 1): void {
    for (const node of nodes) this.nodes.delete(node);
    this.metaReplicas = this.metaReplicas.filter(({ node }) => !nodes.includes(node));
    this.putMembers(
      this.members.filter(({ id }) => !nodes.includes(id)),
      versions,
    );
  }

  /** True if the node has a replica of any partition. */
  hasReplicas(node: NodeId): boolean {
    return [...this.owners.values()].some(({ partition }) =>
      heldReplicas(partition).some((one) => one.node === node),
    );
  }

  /** Does nothing if the partition's topic was deleted. */
  changePartition(shard: ShardId, change: Partial<PartitionRecord>): void {
    const topic = this.owners.get(shard)?.topic;
    if (topic === undefined) return;
    const changed = (one: PartitionRecord): PartitionRecord =>
      one.shard === shard ? { ...one, ...change } : one;
    this.putTopic({
      ...topic,
      partitions: topic.partitions.map(changed),
      adding: topic.adding?.map(changed),
    });
  }

  putWriter(name: string, writer: WriterRecord): void {
    this.writers.set(name, writer);
    this.writersById.set(writer.producerId, writer);
  }

  /** Adds a topic or puts its new record in place of the old one. */
  putTopic(topic: TopicRecord): void {
    (topic.isSending ? this.sendingTopics : this.topics).set(topic.id, topic);
    if (!topic.isSending) this.topicsByName.set(topic.name, topic);
    for (const partition of placedPartitions(topic)) this.#setOwner(partition.shard, { topic, partition });
  }

  countsOf({ home }: Pick<TopicRecord, 'home'>): ReplicaCounts {
    return home === undefined ? this.counts : this.homeCounts;
  }

  #setOwner(shard: ShardId, owner: ShardOwner | undefined): void {
    const before = this.owners.get(shard);
    if (owner === undefined) this.owners.delete(shard);
    else this.owners.set(shard, owner);
    if (before?.partition === owner?.partition && before?.topic.home === owner?.topic.home) return;
    if (before !== undefined) this.countsOf(before.topic).remove(before.partition.replicas);
    if (owner !== undefined) this.countsOf(owner.topic).add(owner.partition.replicas);
    this.changedShards.add(shard);
  }

  /** Forgets a topic with its routes and subscriptions; its name is free again. */
  dropTopic(topic: TopicRecord): void {
    this.topics.delete(topic.id);
    this.sendingTopics.delete(topic.id);
    this.topicsByName.delete(topic.name);
    this.routes.delete(topic.id);
    for (const partition of placedPartitions(topic)) this.#setOwner(partition.shard, undefined);
    for (const subscription of this.subscriptions.of(topic.id)) this.subscriptions.drop(subscription);
  }

  /**
   * Adds an operation or replaces its record. Forgets the oldest ended operations above the limit.
   */
  putOperation(operation: Operation): void {
    this.operations.set(operation.id, operation);
    const ended = [...this.operations.values()].filter(({ state }) => state === 'done');
    for (const { id } of ended.slice(0, Math.max(0, ended.length - ENDED_OPERATIONS_MAX))) {
      this.operations.delete(id);
    }
  }

  /** A running operation, or undefined when it ended or never was. */
  running(id: number): Operation | undefined {
    const operation = this.operations.get(id);
    return operation?.state === 'running' ? operation : undefined;
  }

  /** Running moves of groups of a topic. */
  moves(topic: TopicId): readonly MoveGroupsOperation[] {
    return [...this.operations.values()].filter(
      (one): one is MoveGroupsOperation =>
        one.kind === 'moveGroups' && one.state === 'running' && one.topic === topic,
    );
  }

  /** The topics that have replicas on nodes: also deleted ones that are still sending. */
  placedTopics(): TopicRecord[] {
    return [...this.topics.values(), ...this.sendingTopics.values()];
  }

  /**
   * Node of a meta replica. The first members have the ids of their nodes, even before the state
   * lists them.
   */
  metaNode(replica: ReplicaId): NodeId | undefined {
    const placed = this.metaReplicas.find((candidate) => candidate.replica === replica);
    if (placed !== undefined) return placed.node;
    if (replica < FIRST_REPLICA) return replica as number as NodeId;
    // A replica that was replaced while it ran must still learn of that.
    for (const operation of this.operations.values()) {
      if (operation.kind !== 'replaceReplicas') continue;
      if (operation.replacements.some(({ old }) => old === replica)) return operation.node;
    }
    return undefined;
  }

  /** The common fields of a new operation. */
  newOperation({ token, time }: Stamp): OperationBase {
    return { id: this.take('operation'), token, state: 'running', startedAt: time, endedAt: 0 };
  }

  /** Notes that an operation has ended. */
  endOperation(operation: Operation, time: number): void {
    this.putOperation({ ...operation, state: 'done', endedAt: time });
  }

  /** The operation of this kind that the same request began when it was sent before. */
  operationOf<Kind extends Operation['kind']>(
    kind: Kind,
    token: string,
  ): (Operation & { readonly kind: Kind }) | undefined {
    for (const operation of this.operations.values()) {
      if (operation.kind === kind && operation.token === token)
        return operation as Operation & { readonly kind: Kind };
    }
    return undefined;
  }

  /** A new replica for a node. */
  newReplica(node: NodeId): ReplicaPlacement {
    return { replica: this.take('replica') as ReplicaId, node };
  }

  /** The next id of a kind. */
  take(kind: keyof NextIds): number {
    const id = this.next[kind];
    this.next[kind] += 1;
    return id;
  }
}
