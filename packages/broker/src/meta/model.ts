/**
 * Types of the meta state: the records that it keeps, and what its commands share. See commands.ts
 * for the commands.
 */

import type { NodeId, ShardId } from '@seriatim/multiraft';
import type { ErrorCode } from '@seriatim/protocol';
import type { ReplicaId } from '@seriatim/raft';
import type {
  NodeView,
  PartitionView,
  ReplicaPlacement,
  TopicId,
  TopicView,
  WriterView,
} from '../contracts/cluster.ts';
import type {
  StartPosition,
  SubscriptionId,
  SubscriptionView,
  TimerClearing,
} from '../contracts/subscription.ts';
import type { Labels } from './placement.ts';
import type { TrafficLoads } from './route-table.ts';

/** Most partitions that one node gathers. All of them elect new leaders when that node fails. */
export const GATHERED_PARTITIONS_MAX = 32;
/** Lost nodes may have given out ids that no other node knows. New ids skip this many. */
export const LOST_IDS = 1_000_000;
/** Most partitions of one topic. */
export const PARTITIONS_MAX = 1024;
/** Partitions of a topic for which none are asked. */
export const PARTITIONS_DEFAULT = 8;
/** Most replicas of one partition. */
export const REPLICAS_MAX = 7;
/** Replicas of a topic for which none are asked, on a cluster with as many nodes. */
export const REPLICAS_DEFAULT = 3;
/** Replica ids below this are those of the meta shard's first members and equal their node's id. */
export const FIRST_REPLICA = 1_000;
/** Highest node id that can be registered. */
export const NODE_ID_MAX: number = FIRST_REPLICA - 1;
/** Shard ids of partitions begin here; 1 is the meta shard. */
export const FIRST_SHARD = 2;
/**
 * Most names of producers. More are refused, because a producer whose name was forgotten could not
 * be fenced.
 */
export const NAMED_WRITERS_MAX = 100_000;
/** Ended operations kept for operators to see. */
export const ENDED_OPERATIONS_MAX = 64;

/** A node as registered, with the feature level its program knows. */
export interface NodeRecord extends NodeView, Labels {
  readonly featureLevel: number;
}

/** A partition, with the first members of its shard. Only the control plane needs those. */
export interface PartitionRecord extends PartitionView {
  /**
   * Voters of the shard's first configuration; a replica that is not among them begins as a
   * learner.
   */
  readonly founders: readonly ReplicaId[];
  /** Set during a relocation: replicas that stay open until those of `replicas` take over. */
  readonly leaving?: readonly ReplicaPlacement[] | undefined;
}

/** All replicas of a partition, with those that are leaving. */
export const heldReplicas = ({ replicas, leaving }: PartitionRecord): readonly ReplicaPlacement[] =>
  leaving === undefined ? replicas : [...replicas, ...leaving];

/** A topic as the meta state keeps it. */
export interface TopicRecord extends TopicView {
  readonly partitions: readonly PartitionRecord[];
  /**
   * Partitions that are being added behind those of `partitions`. Clients don't see them yet, and
   * they take no groups.
   */
  readonly adding?: readonly PartitionRecord[] | undefined;
  /** The nodes on which all its partitions belong. Without them, the topic uses all nodes. */
  readonly home?: readonly NodeId[] | undefined;
  /** It was too heavy or too large for its home nodes. */
  readonly isWidened?: boolean;
  readonly groupsMax: number;
  /** Set when the traffic, and not the number of groups, decides where new groups go. */
  readonly traffic?: TrafficLoads | undefined;
  /** A subscription with steps was deleted, so the topic can have outboxes without one. */
  readonly hadSteps?: true;
  /** The deleted subscriptions whose timers a reset had cleared, the oldest first. */
  readonly clearings?: readonly TimerClearing[];
  /** An earlier release has deleted some subscription. It may have left an outbox here. */
  readonly mayHaveOldOutbox?: true;
  /** The topic is deleted, and its shards only send their outboxes. */
  readonly isSending?: true;
}

/** All partitions that are placed on nodes, with those that are being added. */
export const placedPartitions = ({ partitions, adding }: TopicRecord): readonly PartitionRecord[] =>
  adding === undefined ? partitions : [...partitions, ...adding];

/** The same topic, free to use all nodes. */
export const withoutHome = ({ home: _, ...topic }: TopicRecord): TopicRecord => topic;

/** A named producer: the same id for ever, and the epoch of its newest instance. */
export interface WriterRecord extends WriterView {
  /** The word of the newest instance. If its opening is sent again, it keeps its epoch. */
  readonly instance: string;
  /**
   * The name began at {@link KEEP_NAMED_LEVEL} or later, so each partition has its fence before its
   * first run. A group may have displaced any other name as a producer without one.
   */
  readonly isAlwaysFenced?: true | undefined;
}

/** A subscription as the meta state keeps it. */
export interface SubscriptionRecord extends SubscriptionView {
  /** Where it began when it was created. `start` is that of the last reset. */
  readonly firstStart: StartPosition;
}

/** Partitions that have missed the deletion of a group, and may still have its reasons. */
export interface MissedDeletion {
  readonly group: string;
  readonly shards: readonly ShardId[];
}

/** One replica that a {@link ReplaceReplicasOperation} replaces. */
export interface Replacement {
  readonly shard: ShardId;
  readonly old: ReplicaId;
  readonly next: ReplicaId;
  readonly done: boolean;
}

/** Fields of each command that begins an operation. */
export interface Stamp {
  /** Random word of the request: the same request sent again finds its operation. */
  readonly token: string;
  /** Milliseconds since 1970, as the proposer says. */
  readonly time: number;
}

/** What every operation has. */
export interface OperationBase {
  /** Assigned by the meta shard and never reused. */
  readonly id: number;
  readonly token: string;
  readonly state: 'running' | 'done';
  /** Milliseconds since 1970, as its proposer said. */
  readonly startedAt: number;
  /** 0 while it runs. */
  readonly endedAt: number;
}
/** An operation on one topic. */
interface TopicOperation extends OperationBase {
  readonly topic: TopicId;
  /** The topic's name. */
  readonly name: string;
}
/** Waits until every partition of a new topic has a leader. */
export interface CreateTopicOperation extends TopicOperation {
  readonly kind: 'createTopic';
}
/**
 * Waits until each added partition has a leader and every subscription in its log. Then the topic
 * has `partitions` of them.
 */
export interface GrowTopicOperation extends TopicOperation {
  readonly kind: 'growTopic';
  readonly partitions: number;
}
/** Waits until the outboxes of a deleted topic are empty. A DeleteTopicOperation follows. */
export interface SendEmitsOperation extends TopicOperation {
  readonly kind: 'sendEmits';
}
/** Waits until every node has closed the replicas of a deleted topic and removed their files. */
export interface DeleteTopicOperation extends TopicOperation {
  readonly kind: 'deleteTopic';
  readonly shards: readonly ShardId[];
  readonly nodes: readonly NodeId[];
}
/**
 * Gives all replicas of a node that lost its disk new ids; ends when each has replaced the old one.
 */
export interface ReplaceReplicasOperation extends OperationBase {
  readonly kind: 'replaceReplicas';
  readonly node: NodeId;
  readonly replacements: readonly Replacement[];
}
/**
 * Waits until every partition of the topic has the subscription's generation, or has forgotten it.
 */
export interface SubscriptionOperation extends OperationBase {
  readonly kind: 'createSubscription' | 'resetSubscription' | 'deleteSubscription';
  readonly topic: TopicId;
  readonly name: string;
  readonly subscription: SubscriptionId;
  /** The generation that its jobs set in each partition. */
  readonly generation: number;
}
/** Moves groups of a topic to another partition, some at a time. */
export interface MoveGroupsOperation extends TopicOperation {
  readonly kind: 'moveGroups';
  readonly to: number;
  /** Groups that have not moved yet. */
  readonly groups: readonly string[];
  readonly moved: number;
  /** Epoch of the groups' new routes. */
  readonly routeEpoch: number;
}
/** Waits until a partition's shard has the members of its placement. */
export interface MoveReplicaOperation extends TopicOperation {
  readonly kind: 'moveReplica';
  readonly shard: ShardId;
  /** Null: the old replica is lost. */
  readonly from: NodeId | null;
  readonly to: NodeId;
}
/** Work over more than one shard, driven forward by the meta leader. */
export type Operation =
  | CreateTopicOperation
  | GrowTopicOperation
  | SendEmitsOperation
  | DeleteTopicOperation
  | ReplaceReplicasOperation
  | SubscriptionOperation
  | MoveReplicaOperation
  | MoveGroupsOperation;

/**
 * Group names of one topic, in columns; name `i` lies in `bytes` from `ends[i - 1]` (0 for the
 * first) to `ends[i]`.
 */
export interface GroupColumns {
  readonly topic: TopicId;
  readonly ends: Uint32Array;
  readonly bytes: Uint8Array;
}

/** The result of a search for sleeping groups among the names of one {@link GroupColumns}. */
export interface SleepSearch {
  /** MetaState.routeEpochMax when the groups had no route, before the search; 0: there was none. */
  readonly since: number;
  /** The groups that were found, by their position among the names. */
  readonly found: Readonly<Record<number, readonly [partition: number, epoch: number]>>;
}

/** Answer of a command that has nothing to return. */
export interface Done {
  readonly type: 'done';
}
export const DONE: Done = { type: 'done' };

/** Answer of a command that changed nothing, and why. */
export interface Refused {
  readonly type: 'refused';
  readonly code: ErrorCode;
  readonly message: string;
}
export const refused = (code: ErrorCode, message: string): Refused => ({ type: 'refused', code, message });
