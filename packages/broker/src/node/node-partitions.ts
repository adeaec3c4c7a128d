import type { Clock, NodeId, RecoveredShard, ShardHost, ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { ReplicaId } from '@seriatim/raft';
import type { MetaView, OldRoute, TopicId, TopicView } from '../contracts/cluster.ts';
import type { DeadLetterWriter } from '../contracts/consume.ts';
import type { PartitionMoves } from '../contracts/move.ts';
import type { LocalPartitions, Partition } from '../contracts/partition.ts';
import type { AdministrationCaller, SubscriptionDefinitions } from '../contracts/subscription.ts';
import { SAFEGUARDS_LEVEL } from '../meta/model.ts';
import {
  defaultPartitionConfig,
  type OpenPartition,
  openPartition,
  type PartitionConfig,
  type RecordSource,
} from '../partition/index.ts';

/** A replica that is to be opened. */
export interface WantedReplica {
  readonly topic: TopicView;
  readonly partition: { readonly partition: number; readonly shard: ShardId };
  readonly replica: ReplicaId;
  readonly initial: Parameters<ShardHost['open']>[0]['initial'];
}

/** What {@link NodePartitions} needs of its node. */
export interface NodePartitionsOptions {
  readonly clock: Clock;
  readonly host: ShardHost;
  readonly view: MetaView;
  /** Node of a replica; asked for each message. */
  readonly locate: (shard: ShardId, replica: ReplicaId) => NodeId | undefined;
  readonly sourceOf: (shard: ShardId) => RecordSource;
  /** Shards found on disk at start; each is used once. */
  readonly recovered: Map<ShardId, RecoveredShard>;
  /** Removes a closed shard's files. */
  readonly removeFiles: (shard: ShardId) => Promise<void>;
  readonly clockTrusted: () => boolean;
  /** False: appends are refused until there is more room on the disks. */
  readonly diskHasRoom: (shard: ShardId) => boolean;
  /** See PartitionOptions. */
  readonly majorityHasRoom?: ((shard: ShardId) => boolean) | undefined;
  readonly retentionMs: number;
  /** Removes routes of a topic, each if it still has its epoch. */
  readonly removeRoutes?: ((topic: TopicId, routes: readonly OldRoute[]) => Promise<void>) | undefined;
  /** Asks partitions, wherever their leaders are. */
  readonly administration?: (() => AdministrationCaller) | undefined;
  /** See PartitionOptions. */
  readonly definitions?: SubscriptionDefinitions | undefined;
  readonly deadLetters?: DeadLetterWriter | undefined;
  readonly catchUp?: ((deadline: number) => Promise<void>) | undefined;
}

/**
 * The replicas of partitions on this node: opened where the placement says, closed and forgotten
 * where it no longer does.
 */
export class NodePartitions implements LocalPartitions {
  readonly #options: NodePartitionsOptions;
  readonly #config: PartitionConfig;
  /** How long the last look for unused groups took, of any partition; 0: there was none. */
  cleanupMilliseconds = 0;
  readonly #open = new Map<ShardId, OpenPartition>();

  constructor(options: NodePartitionsOptions) {
    this.#options = options;
    this.#config = {
      ...defaultPartitionConfig,
      retentionIntervalMilliseconds: options.retentionMs,
    };
    options.definitions?.onSubscriptionChange((topic) => {
      for (const partition of this.#open.values()) {
        if (partition.topic === topic) partition.definitionsChanged();
      }
    });
  }

  get(shard: ShardId): OpenPartition | undefined {
    return this.#open.get(shard);
  }

  all(): Iterable<Partition> {
    return this.#open.values();
  }

  /** Opens a replica, with the data on disk if this replica wrote it. */
  async open(wanted: WantedReplica): Promise<void> {
    const { clock, host, view, sourceOf, recovered, clockTrusted, diskHasRoom, locate } = this.#options;
    const { shard, partition } = wanted.partition;
    const { removeRoutes = async () => {}, majorityHasRoom = diskHasRoom } = this.#options;
    const found = recovered.get(shard) ?? null;
    const opened = await openPartition({
      shard,
      partition,
      clock,
      clockTrusted,
      diskHasRoom: () => diskHasRoom(shard),
      majorityHasRoom: () => majorityHasRoom(shard),
      topic: wanted.topic.id,
      definitions: this.#options.definitions,
      deadLetters: this.#options.deadLetters,
      catchUp: this.#options.catchUp,
      source: sourceOf(shard),
      config: this.#config,
      removeRoutes: (routes) => removeRoutes(wanted.topic.id, routes),
      routeEpochOf: (name) => {
        const row = view.findRoute(wanted.topic.id, name, 0, name.length);
        return row < 0 ? 0 : view.routeEpoch(wanted.topic.id, row);
      },
      routePartitionOf: (name) => {
        const row = view.findRoute(wanted.topic.id, name, 0, name.length);
        return row < 0 ? -1 : view.routePartition(wanted.topic.id, row);
      },
      routes: {
        partition,
        count: () => view.loads(wanted.topic.id)[partition] ?? 0,
        list: () => view.routes(wanted.topic.id),
      },
      hasSafeguards: () => view.featureLevel >= SAFEGUARDS_LEVEL,
      routeCount: () => view.routeCount(wanted.topic.id),
      movesOf: (partition) => this.#movesOf(wanted.topic.id, partition),
      onCleanup: (milliseconds) => {
        this.cleanupMilliseconds = milliseconds;
      },
      settings: () => view.topicById(wanted.topic.id) ?? wanted.topic,
      openShard: (stateMachine) =>
        host.open({
          shard,
          stateMachine,
          replica: wanted.replica,
          initial: wanted.initial,
          followersRead: false,
          locate: (replica) => locate(shard, replica),
          recovered: found?.replica === wanted.replica ? found : null,
        }),
    });
    recovered.delete(shard);
    this.#open.set(shard, opened);
  }

  #movesOf(topic: TopicId, partition: number): PartitionMoves {
    const { administration, view } = this.#options;
    const shard = view.topicById(topic)?.partitions[partition]?.shard;
    if (shard !== undefined && administration !== undefined) return administration().at(shard);
    throw new RefusalError('UNKNOWN_PARTITION', `partition ${partition} of topic ${topic} is not known here`);
  }

  /** Closes a replica; nothing happens when it is not open. */
  async close(shard: ShardId): Promise<void> {
    this.#open.get(shard)?.close();
    this.#open.delete(shard);
    await this.#options.host.close(shard);
  }

  /** Forgets a closed replica and its files. */
  async remove(shard: ShardId): Promise<void> {
    this.#options.recovered.delete(shard);
    await this.#options.removeFiles(shard);
  }

  /** Ends all waits; shards are closed by their host. */
  closeAll(): void {
    for (const partition of this.#open.values()) partition.close();
    this.#open.clear();
  }
}
