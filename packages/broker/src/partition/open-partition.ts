/** Wires a partition's replica: state, leader, reader, retention, around one shard. */
import type { Clock, Leadership, Shard, ShardId, StateMachine } from '@seriatim/multiraft';
import { RefusalError, type TopicSettings } from '@seriatim/protocol';
import type {
  AppendAnswer,
  AppendBatch,
  Offset,
  OldRoute,
  TopicId,
  WriterOpening,
  WriterPosition,
} from '../contracts/cluster.ts';
import type { DeadLetterWriter, PartitionDispatch } from '../contracts/consume.ts';
import type { PartitionMoves } from '../contracts/move.ts';
import type {
  GroupStatus,
  Partition,
  RecordStretch,
  RetentionChange,
  RetentionPreview,
  StayStatus,
} from '../contracts/partition.ts';
import type { SubscriptionDefinitions } from '../contracts/subscription.ts';
import { GroupAdministration } from './admin/group-administration.ts';
import { RetentionCheck } from './admin/retention/retention-check.ts';
import { GroupExpiry } from './append/group-expiry.ts';
import { PartitionLeader } from './append/partition-leader.ts';
import { type PartitionRoutes, UnusedRoutes } from './append/unused-routes.ts';
import { WriterOpener } from './append/writer-opener.ts';
import { defaultSubscriptionLimits, type SubscriptionLimits } from './dispatch/limits.ts';
import { PartitionSubscriptions } from './dispatch/partition-subscriptions.ts';
import { LogReader } from './read/log-reader.ts';
import { readStretch } from './read/range-reader.ts';
import type { RecordSource } from './read/record-source.ts';
import { WatermarkWaiters } from './read/watermark-waiters.ts';
import { defaultPartitionConfig, type PartitionConfig } from './state/config.ts';
import { stayOf } from './state/group-stay.ts';
import { PartitionState } from './state/partition-state.ts';

/** What a partition's replica is made of. */
export interface PartitionOptions {
  readonly shard: ShardId;
  readonly topic: TopicId;
  readonly partition: number;
  readonly clock: Clock;
  readonly source: RecordSource;
  /** The topic's current settings. */
  readonly settings: () => TopicSettings;
  /**
   * Removes these routes of the topic. A route that has a newer epoch now stays. Default: all
   * routes stay.
   */
  readonly removeRoutes?: ((routes: readonly OldRoute[]) => Promise<void>) | undefined;
  /** Epoch of a group's route, as this node knows it; 0: it has none, which is the default. */
  readonly routeEpochOf?: ((name: Uint8Array) => number) | undefined;
  /** Partition of a group's route, as this node knows it; -1: it has none, which is the default. */
  readonly routePartitionOf?: ((name: Uint8Array) => number) | undefined;
  /** The routes that lead to this partition. Default: none. */
  readonly routes?: PartitionRoutes | undefined;
  /** True when the cluster has the feature level of safeguards. Default: false. */
  readonly hasSafeguards?: (() => boolean) | undefined;
  /** Groups of the topic that have a route. Default: none. */
  readonly routeCount?: (() => number) | undefined;
  /** The leader of any partition of the topic, for groups that move. Default: none can be asked. */
  readonly movesOf?: ((partition: number) => PartitionMoves) | undefined;
  /** Called after each search for unused groups with its duration in milliseconds. */
  readonly onCleanup?: ((milliseconds: number) => void) | undefined;
  /** False while no majority of the nodes agrees on the time. Retention then ignores age. */
  readonly clockTrusted: () => boolean;
  /**
   * False while this node's disk is too full for new records. Appends are then refused with
   * DISK_FULL.
   */
  readonly diskHasRoom: () => boolean;
  /**
   * False while appends would be refused even if all nodes ran. Only then does retention give up
   * waiting messages. Default: `diskHasRoom`.
   */
  readonly majorityHasRoom?: (() => boolean) | undefined;
  /**
   * Resolves when `settings` and `definitions` are current, or rejects with a RefusalError.
   * Retention by age waits for that. Default: they always are.
   */
  readonly catchUp?: ((deadline: number) => Promise<void>) | undefined;
  /** Opens the shard around the state machine: `spec => host.open(...)`. */
  readonly openShard: (stateMachine: StateMachine) => Promise<Shard>;
  /** Default: there are no subscriptions. */
  readonly definitions?: SubscriptionDefinitions | undefined;
  /** Default: no dead letter can be written, so its group waits. */
  readonly deadLetters?: DeadLetterWriter | undefined;
  readonly config?: PartitionConfig;
  readonly subscriptionLimits?: SubscriptionLimits;
}

const NO_SUBSCRIPTIONS: SubscriptionDefinitions = {
  subscriptions: () => [],
  subscription: () => undefined,
  subscriptionById: () => undefined,
  wasDeleted: () => false,
  subscriptionActions: () => [],
  onSubscriptionChange: () => {},
};
const noMoves = (): never => {
  throw new RefusalError('NOT_READY', 'other partitions can not be asked here');
};
const NO_ROUTES: PartitionRoutes = { partition: 0, count: () => 0, list: () => [] };
const NO_DEAD_LETTERS: DeadLetterWriter = { write: () => Promise.resolve({ type: 'retry' }) };

/** An open partition. The node that opened it closes it. */
export interface OpenPartition extends Partition {
  readonly state: PartitionState;
  readonly leader: Leadership | null;
  /** Call it when the definition of a subscription of this topic changed. */
  definitionsChanged(): void;
  /** Answers waiting appends and wakes waiting readers. Call it before you close the shard. */
  close(): void;
}

/** Opens a replica; resolves when its shard is open. Rejects with what `openShard` rejects with. */
export async function openPartition(options: PartitionOptions): Promise<OpenPartition> {
  const partition = new LocalPartition(options);
  await partition.open(options.openShard);
  return partition;
}

class LocalPartition implements OpenPartition {
  readonly topic: TopicId;
  readonly partition: number;
  readonly state: PartitionState;
  readonly administration: GroupAdministration;
  readonly #subscriptions: PartitionSubscriptions;
  readonly #options: PartitionOptions;
  readonly #config: PartitionConfig;
  readonly #waiters: WatermarkWaiters;
  readonly #log: LogReader;
  readonly #leader: PartitionLeader;
  readonly #opener: WriterOpener;
  readonly #expiry: GroupExpiry;
  readonly #retention: RetentionCheck;
  #shard: Shard | null = null;
  #leadership: Leadership | null = null;
  #cancelRetention: () => void = () => {};
  #closed = false;

  constructor(options: PartitionOptions) {
    this.#options = options;
    this.topic = options.topic;
    this.partition = options.partition;
    this.#config = options.config ?? defaultPartitionConfig;
    const { clock, source } = options;
    const config = this.#config;
    this.state = new PartitionState({
      tailBytesMax: config.tailBytesMax,
      now: () => clock.now(),
    });
    this.#waiters = new WatermarkWaiters(config.waitersMax);
    this.#log = new LogReader(this.state, source, clock);
    // The shard is opened with the state machine, so it does not exist yet. Nothing uses it before
    // this replica leads.
    const shard: Pick<Shard, 'propose' | 'read' | 'leadsForSure'> = {
      propose: (data, settle) => this.shard.propose(data, settle),
      read: (done) => this.shard.read(done),
      leadsForSure: () => this.shard.leadsForSure(),
    };
    const { diskHasRoom } = options;
    const { state } = this;
    const onOldRoutes = (routes: readonly OldRoute[]): void => this.#expiry.removeRoutes(routes);
    this.#leader = new PartitionLeader({ shard, state, clock, config, diskHasRoom, onOldRoutes });
    const { hasSafeguards = () => false, routes = NO_ROUTES } = options;
    const unusedRoutes = new UnusedRoutes({ clock, state, leader: this.#leader, routes, onOldRoutes });
    // A first message by such a route may be in the log behind the producer's fence.
    const close = (old: readonly OldRoute[]): void => void unusedRoutes.close(old);
    this.#opener = new WriterOpener({ state, leader: this.#leader, clock, onOldRoutes: close });
    this.#subscriptions = this.#subscribe(options, shard);
    this.#expiry = new GroupExpiry({
      clock,
      state: this.state,
      leader: this.#leader,
      settings: options.settings,
      clockTrusted: options.clockTrusted,
      knowsEnd: hasSafeguards,
      unusedRoutes,
      inUse: (group) => this.#subscriptions.uses(group),
      routeEpochOf: options.routeEpochOf ?? (() => 0),
      routeCount: options.routeCount ?? (() => 0),
      movesOf: options.movesOf ?? noMoves,
      removeRoutes: options.removeRoutes ?? (async () => {}),
      onRound: options.onCleanup ?? (() => {}),
    });
    this.administration = new GroupAdministration({
      clock,
      shard,
      log: this.#log,
      state: this.state,
      subscriptions: this.#subscriptions,
      leader: this.#leader,
      partition: options.partition,
      hasSafeguards,
      routePartitionOf: options.routePartitionOf ?? (() => -1),
      movesOf: options.movesOf ?? noMoves,
    });
    this.#retention = this.#retain(options, shard);
    this.#listen();
  }

  #listen(): void {
    const { source } = this.#options;
    this.state.listen({
      advanced: () => {
        this.#waiters.advanced(this.state.nextOffset);
        this.#subscriptions.advanced();
      },
      sealed: () => this.#waiters.wakeAll(),
      repositioned: (subscription) => this.#subscriptions.repositioned(subscription),
      forgotten: (groups) => this.#subscriptions.forgotten(groups),
      removed: (_lowWatermark, firstIndex) => source.removeBefore(firstIndex),
      restored: (firstIndex, nextOffset) => source.expect(firstIndex, nextOffset),
      leadership: (leadership) => {
        this.#leadership = leadership;
        this.#leader.onLeadership(leadership);
        this.#subscriptions.onLeadership(leadership);
      },
    });
  }

  #subscribe(
    options: PartitionOptions,
    shard: Pick<Shard, 'propose' | 'read' | 'leadsForSure'>,
  ): PartitionSubscriptions {
    const { clock, topic, partition } = options;
    return new PartitionSubscriptions({
      clock,
      shard,
      topic,
      partition,
      log: this.#log,
      definitions: options.definitions ?? NO_SUBSCRIPTIONS,
      deadLetters: options.deadLetters ?? NO_DEAD_LETTERS,
      state: this.state,
      limits: options.subscriptionLimits ?? defaultSubscriptionLimits,
      movesOf: options.movesOf ?? noMoves,
      keptFor: (subscription) => this.#retention.keptFor(subscription),
    });
  }

  #retain(options: PartitionOptions, shard: Pick<Shard, 'propose'>): RetentionCheck {
    return new RetentionCheck({
      ...options,
      shard,
      state: this.state,
      subscriptions: this.#subscriptions,
      definitions: options.definitions ?? NO_SUBSCRIPTIONS,
      majorityHasRoom: options.majorityHasRoom ?? options.diskHasRoom,
      catchUp: options.catchUp ?? (async () => {}),
      goesBack: () => this.administration.goesBack,
    });
  }

  async open(openShard: PartitionOptions['openShard']): Promise<void> {
    this.#shard = await openShard(this.state);
    this.#scheduleRetention();
    this.#expiry.start();
  }

  get shard(): Shard {
    if (this.#shard === null) throw new RefusalError('NOT_READY', 'the partition is being opened');
    return this.#shard;
  }
  get leader(): Leadership | null {
    return this.#leadership;
  }
  get dispatch(): PartitionDispatch {
    return this.#subscriptions;
  }
  definitionsChanged(): void {
    this.#subscriptions.definitionsChanged();
  }
  get appendedBytes(): number {
    return this.#leader.appendedBytes;
  }
  get highWatermark(): Offset {
    return this.state.nextOffset as Offset;
  }
  get lowWatermark(): Offset {
    return this.state.lowWatermark as Offset;
  }

  append(batch: AppendBatch, deadline: number): Promise<AppendAnswer> {
    return this.#leader.append(batch, deadline);
  }

  openWriter(opening: WriterOpening, deadline: number): Promise<readonly WriterPosition[]> {
    return this.#opener.open(opening, deadline);
  }

  confirmedHighWatermark(deadline: number): Promise<Offset> {
    const { clock } = this.#options;
    return new Promise((resolve, reject) => {
      if (this.#closed || this.#leadership?.leads !== true) {
        reject(new RefusalError('NOT_LEADER', 'this replica does not lead the partition; ask its leader'));
        return;
      }
      const cancel = clock.after(Math.max(0, deadline - clock.now()), () => {
        reject(new RefusalError('DEADLINE', 'no majority confirmed the leader before the deadline'));
      });
      this.shard.read((confirmed) => {
        cancel();
        if (confirmed) resolve(this.highWatermark);
        else
          reject(
            new RefusalError('NOT_LEADER', 'leadership was lost before it was confirmed; ask the new leader'),
          );
      });
    });
  }

  read(offset: Offset, bytesMax: number, group: string | null, routeEpoch?: number): Promise<RecordStretch> {
    return readStretch(this.#log, offset, bytesMax, group, this.#config.scanBytesMax, routeEpoch);
  }

  stay(group: string, routeEpoch: number): StayStatus {
    return stayOf(this.state, group, routeEpoch);
  }

  waitFor(offset: Offset, signal: AbortSignal): Promise<void> {
    if (this.#closed || this.state.nextOffset > offset) return Promise.resolve();
    return this.#waiters.wait(offset, signal);
  }

  group(name: string): GroupStatus | null {
    const bytes = Buffer.from(name, 'utf8');
    if (bytes.length === 0) return null;
    const group = this.state.names.find(bytes, 0, bytes.length);
    if (group < 0) return null;
    const records = this.state.records;
    return {
      routeEpoch: records.routeEpoch(group),
      lastSequence: records.lastSequence(group),
      lastOffset: records.lastOffset(group),
      lastTimestamp: records.lastTimestamp(group),
    };
  }

  groupCount(): number {
    return this.state.names.size - this.state.former.size;
  }

  previewRetention(change: RetentionChange): Promise<RetentionPreview> {
    return this.#retention.preview(change);
  }

  close(): void {
    this.#closed = true;
    this.#cancelRetention();
    this.#expiry.stop();
    this.#subscriptions.close();
    this.#leader.close();
    this.#opener.close();
    this.#waiters.wakeAll();
  }

  #scheduleRetention(): void {
    if (this.#closed) return;
    this.#cancelRetention = this.#options.clock.after(this.#config.retentionIntervalMilliseconds, () => {
      void this.#retention.run();
      this.#scheduleRetention();
    });
  }
}
