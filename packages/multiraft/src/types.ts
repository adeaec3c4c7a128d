/** What a node does with its shards: the surface of {@link MultiRaft}. */
import type {
  AppendRequest,
  Configuration,
  ConfigurationChange,
  Index,
  Pace,
  ProposeResult,
  RaftConfig,
  RaftStatus,
  Refusal,
  ReplicaId,
} from '@seriatim/raft';
import type {
  Clock,
  LogStore,
  NodeId,
  PeerTransport,
  RecoveredShard,
  ShardId,
  StateMachine,
} from './ports.ts';

/**
 * What became of an accepted proposal. `applied`: committed and applied here. `overwritten`:
 * certainly never applied. `unknown`: this replica can't know in time. It was closed, an image
 * jumped over the index, or it lost its leadership and can't follow the next leader.
 */
export type Fate =
  | { readonly type: 'applied'; readonly index: Index }
  | { readonly type: 'overwritten' }
  | { readonly type: 'unknown' };

/** One replica on this node. */
export interface Shard {
  readonly id: ShardId;
  readonly replica: ReplicaId;
  /**
   * Proposes a command in one synchronous step; a refusal leaves no trace. If the command is
   * accepted, `settle` is called exactly once, and never inside this call. `applied` comes after
   * the state machine has applied the entry.
   */
  propose(data: Uint8Array, settle: (fate: Fate) => void, pace?: Pace): ProposeResult;
  /**
   * ReadIndex: calls `done(true)` when the applied state is at least as new as this call,
   * `done(false)` when it can't be known.
   */
  read(done: (confirmed: boolean) => void): void;
  /** Changes members through a joint state; settled when the final configuration is applied. */
  change(change: ConfigurationChange, settle: (fate: Fate) => void): ProposeResult;
  /** Makes these the only voters without asking a majority. It can lose committed entries. */
  readonly force?: (voters: readonly ReplicaId[]) => void;
  /**
   * Begins to transfer leadership to a voter. The state machine prepares first: see
   * {@link StateMachine.prepareTransfer}. Returns null if the transfer began.
   */
  transfer(to: ReplicaId): Refusal | null;
  /** True: leaders on other nodes must not transfer leadership or a long log to this replica. */
  readonly decline?: (declines: boolean) => void;
  /**
   * True when this replica leads, its no-op is applied, and a quorum answered within half an
   * election timeout.
   */
  leadsForSure(): boolean;
  /**
   * True when this replica leads and its no-op is applied. It may have been replaced since. Unlike
   * {@link leadsForSure}, this also holds while a replica that was ordered to campaign is down.
   */
  leads(): boolean;
  /**
   * Campaigns (with a pre-vote) now instead of at its election timeout: for the preferred leader of
   * a new shard.
   */
  readonly campaign?: () => void;
  /** Call it when {@link ShardSpec.conditionOf} has decided about an entry, to save a tick. */
  readonly reviewCondition?: () => void;
  status(): RaftStatus;
  /**
   * How far another member is, also while it receives an image. Undefined unless this replica leads
   * and has such a member.
   */
  copied?(replica: ReplicaId): Copied | undefined;
}

/** A member has `done` of the `total` committed entries that its leader keeps. */
export interface Copied {
  readonly done: number;
  readonly total: number;
}

/** How to open a replica. */
export interface ShardSpec {
  readonly shard: ShardId;
  readonly replica: ReplicaId;
  readonly stateMachine: StateMachine;
  /**
   * First configuration, for a replica that was never opened before. An empty voters list: it waits
   * to be contacted as a learner.
   */
  readonly initial: Configuration;
  /**
   * The state is read on followers too: they are told of each commit at once, instead of with the
   * next entries or heartbeat. A proposal can give another {@link Pace}.
   */
  readonly followersRead: boolean;
  /**
   * Node of a replica; undefined: not known. Messages to it are then dropped, unless it has sent
   * one. Asked often; must be quick.
   */
  readonly locate: (replica: ReplicaId) => NodeId | undefined;
  /** See {@link RaftConfig.conditionOf}. */
  readonly conditionOf?: RaftConfig['conditionOf'];
  /** As found on disk by the log store; null for a new replica. */
  readonly recovered: RecoveredShard | null;
}

/** Limits and times; whole numbers. Defaults in `defaultHostConfig`. */
export interface HostConfig {
  /** Milliseconds per tick of all cores (25). */
  readonly tickMilliseconds: number;
  /** Election timeout in milliseconds (1,000). */
  readonly electionTimeoutMilliseconds: number;
  /** Milliseconds between heartbeats (100). */
  readonly heartbeatMilliseconds: number;
  /**
   * Milliseconds after which an idle shard becomes quiescent: it costs nothing until something
   * reaches it (500).
   */
  readonly quiescenceMilliseconds: number;
  /** A tick that is this many milliseconds late means that the process was paused (250). */
  readonly pauseMilliseconds: number;
  /** Most unhandled raft messages of one shard; above it the oldest appends are dropped (4,096). */
  readonly inboxMessagesMax: number;
  /** Most unhandled bytes of one shard's inbox (64 MiB). */
  readonly inboxBytesMax: number;
  readonly appendBytesMax: number;
  readonly inflightMessagesMax: number;
  readonly inflightBytesMax: number;
  readonly uncommittedBytesMax: number;
  /**
   * Most bytes of applied entries that all shards of the node together keep in memory (128 MiB).
   */
  readonly cacheBytesMax: number;
  /**
   * Most bytes per second that the node sends from its disk to all learners together: old entries,
   * and images with their records (32 MiB).
   */
  readonly catchUpBytesPerSecondMax: number;
}

/** Decides what a node stores of the entries that other nodes send. Senders try again later. */
export interface Intake {
  /** False: the request is dropped. */
  takesAppend(shard: Shard, request: AppendRequest): boolean;
  /** Asked for each piece of the records that come with an image. False: the transfer ends. */
  takesRecords(shard: ShardId, bytes: number): boolean;
}

/** The other nodes of the cluster. */
export interface WatchedPeers {
  all(): Iterable<NodeId>;
  /** True while the links to the node are up, unless its frames are known not to arrive. */
  isUp(node: NodeId): boolean;
}

/** Shares the event loop between the background work of a node and its clients. */
export interface BackgroundSlices {
  /** True while background work rests between its slices, so that clients do not wait for it. */
  readonly isPaced: boolean;
  /** True when the work has to wait for {@link next}. */
  readonly over: boolean;
  next(): Promise<void>;
  /** Adds the time of work outside the event loop, which needs a rest too. */
  charge(milliseconds: number): void;
}

export interface HostOptions {
  readonly node: NodeId;
  readonly clock: Clock;
  readonly transport: PeerTransport;
  readonly store: LogStore;
  /** Default: the node takes everything. */
  readonly intake?: Intake | undefined;
  /** For the writing of images. Default: it never rests. */
  readonly background?: BackgroundSlices | undefined;
  /** The host notices which of these nodes are silent. Default: it watches none. */
  readonly peers?: WatchedPeers | undefined;
  /** Uniform in [0, 1), seeded by the caller. */
  readonly random: () => number;
  readonly config: HostConfig;
  /**
   * Called when a shard failed, for example because of an unknown version or an invariant. The
   * shard is closed; the others continue.
   */
  readonly onShardFault: (shard: ShardId, error: Error) => void;
}

/** Drives all replicas of one node: one timer, one flush, one heartbeat frame per node pair. */
export interface ShardHost {
  open(spec: ShardSpec): Promise<Shard>;
  close(shard: ShardId): Promise<void>;
  get(shard: ShardId): Shard | undefined;
  shards(): Iterable<Shard>;
  /** Stops the timer and all shards; pending proposals settle as `unknown`. */
  stop(): Promise<void>;
  /** Bytes of applied entries in memory, of all shards. */
  cachedBytes(): number;
  /** How many pauses there were, and how long the last one took. */
  pauses(): { readonly count: number; readonly lastMilliseconds: number };
}
