/**
 * What the broker's folders need of each other. Each need is declared here once, so a folder runs
 * the same way in a process and in a simulation.
 */
import { META_SHARD, type NodeId, type ShardId } from '@seriatim/multiraft';
import type { ErrorCode, Route, TopicSettings } from '@seriatim/protocol';
import type { ReplicaId } from '@seriatim/raft';
import type { WantedChange } from './timers.ts';

/** Assigned by the meta shard and never reused. */
export type TopicId = number & { readonly brand: 'TopicId' };
/** Dense position of a record in its partition, from 0. Never a Raft index. */
export type Offset = number & { readonly brand: 'Offset' };

/** See `guard_producer_id` of an OrderedProduceRequest. */
export type Guard = Pick<WriterView, 'producerId' | 'epoch'>;

/**
 * Messages for one partition, in columns. Each row is a run: messages of one group, next to each
 * other. `body` holds each message as protobuf field 15 (tag 0x7a, length, bytes), run after run
 * without gaps. These bytes go unchanged to disk and to consumers.
 */
export interface AppendBatch {
  readonly shard: ShardId;
  /** A safe integer; 0 if the producer is not idempotent. */
  readonly producerId: number;
  readonly producerEpoch: number;
  /** See WriterRecord. The sender says it, because the leader may not know the name yet. */
  readonly isAlwaysFenced?: true;
  /** A fence against this instance of a named producer refuses the batch too. */
  readonly guard?: Guard | undefined;
  readonly runs: number;
  /**
   * Start of the group's name in `body`, inside the run's first message. If start and end are
   * equal, the run has no group (plain Produce).
   */
  readonly groupStart: number[];
  readonly groupEnd: number[];
  /** The epoch of the group's route, as the sender knows it; 0 without group. */
  readonly routeEpoch: number[];
  /** Messages in the run. */
  readonly count: number[];
  /** Producer's sequence of the first message; 0 when not idempotent. */
  readonly producerSequence: number[];
  /**
   * Group sequence that the run's first message must get; 0 or a missing column allows any.
   */
  readonly expectedSequence?: readonly number[] | undefined;
  /** CRC-32 of the run's bytes in `body`, and of its timer changes. An id changes it too. */
  readonly checksum: number[];
  /** End of the run in `body`. The run starts where the previous one ends. */
  readonly bodyEnd: number[];
  readonly body: Uint8Array;
  /** Missing if no run changes timers. */
  readonly timers?: readonly (RunTimers | null)[] | undefined;
  /** The id of each run, see contracts/ids.ts. Missing if none has one. */
  readonly ids?: Int32Array | undefined;
  /** Missing if no run has parts. */
  readonly parts?: readonly (RunParts | null)[] | undefined;
  /** Only for runs from an outbox, which have no producer. */
  readonly forwarded?: ForwardedRuns | undefined;
}

/**
 * The positions of each run's first and last message in their outbox. If the group has a mark of
 * this source at or above `first`, the run gets SEQUENCE_CONFLICT with the mark as the sequence.
 */
export interface ForwardedRuns {
  /** See `sourceName`. */
  readonly source: string;
  readonly first: readonly number[];
  readonly last: readonly number[];
}

/** The sends that share a run. Such a run has no id of its own, and changes no timers. */
export interface RunParts {
  /** Messages in each part. */
  readonly count: readonly number[];
  /** The id of each part, see contracts/ids.ts. */
  readonly ids: Int32Array;
}

/** Why a part can't be stored. Its run is RUN_REFUSED, and has no {@link RunError}. */
export interface PartVerdict {
  readonly run: number;
  /** The place of the part's first message in its run, and the number of its messages. */
  readonly first: number;
  readonly count: number;
  /** Null: the part is a repeat. */
  readonly refusal: Pick<RunError, 'code' | 'message'> | null;
  /** As in the row of a run with this outcome, see {@link AppendReceipt}. */
  readonly offset: number;
  readonly sequence: number;
  /** Where the original is stored, if the group has moved since. */
  readonly earlierStay: { readonly partition: number; readonly routeEpoch: number } | null;
}

/** What one run of a batch does to the timers of its group. */
export interface RunTimers {
  /** The run's messages are placeholders. They count for their producer, but are not stored. */
  readonly timersOnly: boolean;
  /**
   * The partition's leader made the run, so busy producers must not keep it out. If such a run has
   * messages, each change names the timer of one message.
   */
  readonly byLeader?: true;
  readonly changes: readonly WantedChange[];
}

export const RUN_STORED = 0;
export const RUN_DUPLICATE = 1;
export const RUN_REFUSED = 2;
export const RUN_UNKNOWN = 3;
/** Another run with the same id is stored, and the receipt is that run's. */
export const RUN_REPEAT = 4;

/** Why a run was refused, or why its outcome is unknown. */
export interface RunError {
  readonly run: number;
  readonly code: ErrorCode;
  readonly message: string;
  /** Only with SEQUENCE_CONFLICT: the group's last sequence. */
  readonly currentSequence?: number | undefined;
}

/** A duplicate or repeat whose original another partition stored, before the group moved. */
export interface StoredElsewhere {
  readonly run: number;
  readonly partition: number;
  /** Of that stay. Missing in an answer of version 2 or 3, see append-codec.ts. */
  readonly routeEpoch?: number;
}

/** A stored run without messages in which a producer cancels timers. */
export interface CancellingRun {
  readonly run: number;
  /** For each of its changes: true if it has cancelled a pending timer. */
  readonly cancelled: readonly boolean[];
}

/**
 * Answer to an {@link AppendBatch}, one row per run. With ID_REUSED, the row and `elsewhere` name
 * the last message of the first run with that id.
 */
export interface AppendReceipt {
  readonly type: 'receipt';
  readonly timestamp: number;
  readonly status: number[];
  readonly firstOffset: number[];
  readonly firstSequence: number[];
  /** Set for RUN_REFUSED and RUN_UNKNOWN. */
  readonly errors: readonly RunError[];
  readonly elsewhere?: readonly StoredElsewhere[];
  readonly cancels?: readonly CancellingRun[];
  readonly verdicts?: readonly PartVerdict[];
}
/** The whole batch was refused (`notApplied`), or its outcome is unknown. */
export interface AppendRefusal {
  readonly type: 'refusal';
  readonly code: ErrorCode;
  readonly message: string;
  readonly notApplied: boolean;
}
export type AppendAnswer = AppendReceipt | AppendRefusal;

/** Opens an instance of a named producer in one partition, or continues one. */
export interface WriterOpening {
  readonly shard: ShardId;
  readonly producerId: number;
  /** The partition refuses lower epochs from then on. */
  readonly epoch: number;
  /** Groups asked for, by UTF-8 name, with the epochs of their routes. */
  readonly groups: readonly { readonly name: Uint8Array; readonly routeEpoch: number }[];
}

/**
 * Last sequences of a named producer in a group. `known` is false if later producers have displaced
 * it there.
 */
export interface WriterPosition {
  readonly known: boolean;
  /** 0: none. */
  readonly lastProducerSequence: number;
  readonly lastGroupSequence: number;
}

/** A replica of a partition, as placed by the meta shard. */
export interface ReplicaPlacement {
  readonly replica: ReplicaId;
  readonly node: NodeId;
}
export interface PartitionView {
  readonly partition: number;
  readonly shard: ShardId;
  readonly replicas: readonly ReplicaPlacement[];
}
export interface TopicView extends TopicSettings {
  readonly id: TopicId;
  readonly name: string;
  readonly partitions: readonly PartitionView[];
  readonly replicas: number;
  /** False while it is being created or deleted: produce is refused. */
  readonly ready: boolean;
  /** Partitions of groups that stay where they are, by the groups' names. */
  readonly pinned?: Readonly<Record<string, number>> | undefined;
  /** Missing until one of these settings is changed. Earlier releases noted no such change. */
  readonly formerMemory?: FormerMemory | undefined;
}

/** The settings that say for how long a group recognises the retry of a run. */
export type MemorySettings = Pick<
  TopicSettings,
  'retentionMs' | 'retentionBytes' | 'groupTtlMs' | 'idWindowMs'
>;

/** Of the values that a topic had before, those that let a group forget a run soonest. */
export interface FormerMemory extends MemorySettings {
  /** The time of the last change, in milliseconds since 1970. */
  readonly untilMs: number;
}

/** The partition that a group is pinned to; undefined: it may be anywhere. */
export const pinOf = ({ pinned }: Pick<TopicView, 'pinned'>, group: string): number | undefined =>
  pinned !== undefined && Object.hasOwn(pinned, group) ? pinned[group] : undefined;

export interface NodeView {
  readonly id: NodeId;
  /** Advertised addresses, host:port. */
  readonly clientAddress: string;
  readonly peerAddress: string;
  readonly pid: number;
  readonly bootNumber: number;
  readonly version?: string | undefined;
  /** No command reads it. */
  readonly commit?: string | undefined;
}

/** How a node reaches the peer `node`: over their own link, through `via`, or not at all. */
export type PathReport =
  | { readonly node: NodeId; readonly type: 'direct' | 'none' }
  | { readonly node: NodeId; readonly type: 'detour'; readonly via: NodeId };

/** A route that no partition takes any more, because its group ended. */
export interface OldRoute {
  /** The group's name, UTF-8. */
  readonly name: Uint8Array;
  readonly epoch: number;
}

/** A named producer, as its newest instance was opened. */
export interface WriterView {
  readonly producerId: number;
  readonly epoch: number;
  /** The topic in which the name was opened first. */
  readonly topic?: string | undefined;
}

/** Asks for the next instance of a named producer. */
export interface WriterRequest {
  readonly name: string;
  readonly instance: string;
  readonly previousEpoch: number;
  /** Earlier releases wrote commands without it. */
  readonly topic?: string;
}

/** Result of opening a named producer. */
export interface OpenedWriter extends WriterView {
  /** False if another instance is the newest one; `epoch` is then its epoch. */
  readonly opened: boolean;
}

/** The local replica of the meta state, read only. */
export interface MetaView {
  readonly clusterId: string;
  /** The last entry of the meta shard that this view shows. */
  readonly appliedIndex: number;
  /** The feature level that all nodes of the cluster support. */
  readonly featureLevel: number;
  /** All producer ids that this replica knows to be given out are below this one. */
  readonly producersEnd: number;
  /** Added to the generation in each fencing token. A recovery and a restore raise it. */
  readonly generationOffset?: number;
  nodes(): readonly NodeView[];
  node(id: NodeId): NodeView | undefined;
  topics(): readonly TopicView[];
  topic(name: string): TopicView | undefined;
  topicById(id: TopicId): TopicView | undefined;
  shardOwner(shard: ShardId): { readonly topic: TopicView; readonly partition: PartitionView } | undefined;
  /**
   * Looks a group up by its UTF-8 bytes in `bytes[start, end)`. Returns a row number of the topic's
   * route table or -1; {@link routePartition} and {@link routeEpoch} read the row. Does not
   * allocate.
   */
  findRoute(topic: TopicId, bytes: Uint8Array, start: number, end: number): number;
  routePartition(topic: TopicId, row: number): number;
  routeEpoch(topic: TopicId, row: number): number;
  /** A topic's routes, read lazily. */
  routes(topic: TopicId): Iterable<Pick<Route, 'group' | 'partition' | 'epoch'>>;
  routeCount(topic: TopicId): number;
  /** Is undefined until a group of the topic has slept. Each change gives a new object. */
  sleepProgress(topic: TopicId): SleepProgress | undefined;
  /** Groups per partition of a topic. */
  loads(topic: TopicId): readonly number[];
  /** The newest instance of a named producer that this replica knows of. */
  writer(name: string): WriterView | undefined;
  writerById(producerId: number): WriterView | undefined;
  /** Calls `listener` after applied entries have changed nodes, topics or placement. */
  onChange(listener: () => void): void;
}

/** What the meta shard keeps about the routes that a topic's partitions have given up. */
export interface SleepProgress {
  /** The highest epoch of these routes. */
  readonly epoch: number;
  /**
   * For each partition, the log index from which it knows their groups; 0: it has no such group.
   */
  readonly indexes: readonly number[];
}

/** The route of a group by its name; undefined: it has none. */
export function routeOf(
  view: MetaView,
  topic: TopicId,
  group: string,
): Pick<Route, 'partition' | 'epoch'> | undefined {
  const name = Buffer.from(group, 'utf8');
  const row = view.findRoute(topic, name, 0, name.length);
  if (row < 0) return undefined;
  return { partition: view.routePartition(topic, row), epoch: view.routeEpoch(topic, row) };
}

/**
 * Says which node leads a shard, as far as this node knows. It looks at this node's own replica
 * first, then at what the other nodes have announced.
 */
export interface LeaderDirectory {
  /** The node that leads, with its term; undefined: none known. */
  leader(shard: ShardId): { readonly node: NodeId; readonly term: number } | undefined;
  /** Calls `listener` when a shard may have another leader. The returned function removes it. */
  onChange(listener: (shard: ShardId) => void): () => void;
}

/**
 * Carries the bytes of calls over the peer links. Each is answered or refused once, by its
 * deadline. Use it through `callPeer` and `servePeer` of peer/call.ts, which know the types.
 */
export interface PeerCalls {
  /**
   * Rejects with a {@link RefusalError}: PEER_UNREACHABLE (not applied when it was never sent, else
   * unknown) or DEADLINE.
   */
  call(to: NodeId, kind: number, parts: readonly Uint8Array[], deadline: number): Promise<Uint8Array>;
  /**
   * Registers the handler for one kind of request. It may reject only with a RefusalError, whose
   * code reaches the caller. A handler that may wait long for new messages calls `beginWait` first.
   * That moves the call to a separate limit, and throws OVERLOADED if that limit is reached.
   */
  handle(
    kind: number,
    handler: (
      from: NodeId,
      body: Uint8Array,
      deadline: number,
      beginWait?: () => void,
    ) => Promise<readonly Uint8Array[]>,
  ): void;
}

/** The leader of the meta shard, if it also leads all partitions of the topic. */
export function gatheringNode(leaders: LeaderDirectory, { partitions }: TopicView): NodeId | undefined {
  const node = leaders.leader(META_SHARD)?.node;
  return partitions.every(({ shard }) => leaders.leader(shard)?.node === node) ? node : undefined;
}
