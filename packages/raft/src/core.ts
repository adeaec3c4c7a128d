import { isVoter } from './configuration.ts';
import { ConfigurationHistory } from './configuration-history.ts';
import { RaftLog } from './log.ts';
import { Outbox } from './outbox.ts';
import { ZERO_INDEX } from './position.ts';
import type { Progress } from './progress.ts';
import type {
  Condition,
  Configuration,
  EntriesWanted,
  Entry,
  Index,
  Message,
  RaftConfig,
  ReadOutcome,
  ReplicaId,
  Restored,
  SnapshotMeta,
  Term,
} from './types.ts';
import { NO_REPLICA } from './types.ts';
import { PendingWrites } from './writes.ts';

/** A read that waits for the confirmation of its round (dissertation 6.4). */
export interface PendingRead {
  readonly id: number;
  readonly round: number;
  readonly index: Index;
}

/** The first confirmation round that began in a tick. A round is one heartbeat to every member. */
export interface RoundStart {
  readonly round: number;
  readonly tick: number;
}

/**
 * State that exists only while a replica leads. Each term gets a new one, so that nothing from an
 * earlier term counts.
 */
export interface Leading {
  /** All other members. */
  readonly progress: Map<ReplicaId, Progress>;
  /** Index of the no-op that opened the term. */
  readonly noop: Index;
  /** Bytes proposed and not yet committed. */
  uncommittedBytes: number;
  heartbeatElapsed: number;
  /** The value of `heartbeatElapsed` at which spare members get their entries. */
  readonly spareTick: number;
  /** Something may have to be sent to members. */
  sendDue: boolean;
  /** Only the answer to this entry or a later one can make a member spare. */
  raceFrom: Index;
  /** All members wait for the entries up to this index, and for their commit. */
  awaited: Index;
  /** The condition of the entry that keeps a quorum's entries from being committed; null: none. */
  held: Exclude<Condition, 'met'> | null;
  /** The last entry that was held, and the tick at which that began. */
  heldAt: { readonly index: Index; readonly tick: number };
  /** No condition counts for the entries up to this index. */
  readonly unconditional: Index;
  /** Newest round; its heartbeats may still be in the outbox. */
  round: number;
  /** The newest round's heartbeats have not left yet, so that a new read can join it. */
  roundJoinable: boolean;
  roundStarts: RoundStart[];
  /** Highest round that a quorum answered. */
  confirmedRound: number;
  /** Tick at which `confirmedRound` began. */
  confirmedAt: number;
  readonly reads: PendingRead[];
  transferee: ReplicaId;
  transferElapsed: number;
  /**
   * The last order to campaign (see {@link TimeoutNow}), and the newest round at that time. If the
   * target answers a later round, it did not follow the order.
   */
  ordered: { readonly to: ReplicaId; readonly round: number } | null;
}

/**
 * The state that elections, replication, membership and the other concerns share. This class only
 * keeps its parts consistent. The concerns are functions that take it as an argument.
 */
export class Core {
  readonly config: RaftConfig;
  readonly id: ReplicaId;
  readonly log: RaftLog;
  readonly writes: PendingWrites;
  readonly outbox: Outbox = new Outbox();
  configurations: ConfigurationHistory;

  term: Term;
  vote: ReplicaId;
  role: 'follower' | 'preCandidate' | 'candidate' | 'leader' = 'follower';
  leader: ReplicaId = NO_REPLICA;
  /** Set exactly while `role` is leader. */
  leading: Leading | null = null;
  /** Votes of the current (pre-)campaign. */
  votes: Map<ReplicaId, boolean> = new Map();
  /**
   * Replicas whose pre-votes this candidate won, itself included. It waits for the real vote of
   * each.
   */
  promised: ReplicaId[] = [];
  /** The current campaign was ordered by the leader (leadership transfer). */
  campaignTransfer = false;

  /** Ticks since the start. */
  now = 0;
  /** Ticks since a leader was heard, a vote granted or a campaign begun. */
  electionElapsed = 0;
  /** Drawn by {@link drawElectionTimeout}. Longer after another replica's pre-vote was granted. */
  electionTimeout: number;
  /** The leader's node refused connections, and the leader has not been heard since. */
  leaderGone = false;
  /** Ticks until a campaign because a member's node refuses connections; 0: none is planned. */
  refusedCampaignIn = 0;
  /** The last replica to which this one gave way; see {@link awaitsCampaign}. */
  gaveWayTo: ReplicaId = NO_REPLICA;
  /**
   * True while this replica tries to replace a leader whose node refuses connections. A pre-vote
   * without success is then repeated sooner. Ends with a real campaign, or when a leader is heard.
   */
  hurried = false;
  /** Replicas whose nodes refuse connections. */
  readonly refused: Set<ReplicaId> = new Set();

  /** Up to this index the log equals that of the current leader. Heartbeats commit no further. */
  verified: Index;
  /**
   * The state is lost. Until an image replaces it, this replica commits and applies nothing and
   * never campaigns.
   */
  awaitsImage: boolean;
  /** Leaders should not transfer leadership to this replica. */
  declines = false;
  /** The last entry whose open condition held this replica as a leader for an election timeout. */
  stuckOn: Entry | null = null;
  /** An accepted image that the next Ready carries. */
  snapshot: SnapshotMeta | null = null;
  readonly readOutcomes: ReadOutcome[] = [];
  readonly imagesWanted: Set<ReplicaId> = new Set();
  /** The open request to the log store; null: none is open. */
  entriesWanted: EntriesWanted | null = null;

  constructor(config: RaftConfig, restored: Restored) {
    this.config = config;
    this.id = config.replica;
    this.term = restored.hardState.term;
    this.vote = restored.hardState.vote;
    this.log = new RaftLog(restored, config.cacheBytesMax);
    this.writes = new PendingWrites(restored.hardState);
    const { snapshot } = restored;
    this.awaitsImage = restored.awaitsImage;
    this.configurations = new ConfigurationHistory(snapshot.index, snapshot.configuration);
    for (const entry of restored.entries) {
      this.configurations.append(entry);
    }
    this.configurations.committedTo(this.log.commit);
    // Entries of the current term came from its leader, which verified everything before them.
    this.verified = this.log.lastTerm === this.term ? this.log.last : ZERO_INDEX;
    this.electionTimeout = drawElectionTimeout(config, false);
  }

  /** The configuration in effect. */
  get configuration(): Configuration {
    return this.configurations.current;
  }

  /**
   * True when this replica may campaign. It must have its state, and be a voter in the committed
   * configuration or in a later one. So a replica may campaign until its removal is committed,
   * because the others may need its log to win (dissertation 4.2.2).
   */
  get mayCampaign(): boolean {
    return !this.awaitsImage && this.configurations.some((configuration) => isVoter(configuration, this.id));
  }

  /** True when this replica counts in quorums. */
  get isVoter(): boolean {
    return isVoter(this.configurations.current, this.id);
  }

  /** True when this replica takes no leadership from a transfer. Its heartbeat answers say so. */
  get isDeclining(): boolean {
    // A learner that declines would get no old entries.
    const isStuck =
      this.stuckOn !== null && this.isVoter && this.config.conditionOf?.(this.stuckOn) === 'open';
    return this.awaitsImage || this.declines || isStuck;
  }

  /** True when the current term and vote would survive a crash. */
  get hardStateDurable(): boolean {
    return this.writes.hardState.term === this.term && this.writes.hardState.vote === this.vote;
  }

  /** Sends at once, or after the write if the current term or vote is not durable yet. */
  send(message: Message): void {
    if (this.hardStateDurable) {
      this.outbox.send(message);
    } else {
      this.outbox.sendAfterWrite(message);
    }
  }

  /** Sends when all that was changed so far is durable. */
  sendAfterWrite(message: Message): void {
    this.outbox.sendAfterWrite(message);
  }

  /** Appends a received entry; a configuration takes effect at once (paper 6). */
  appendReceived(entry: Entry): void {
    this.log.appendReceived(entry);
    this.configurations.append(entry);
  }

  /** Drops entries that contradict the leader's, and the configurations in them. */
  truncateFrom(index: Index): void {
    this.log.truncateFrom(index);
    this.writes.truncatedTo(this.log.last);
    this.configurations.truncateFrom(index);
  }
}

/**
 * Draws a timeout in [T, 2T), where T is `electionTimeoutTicks`, so that replicas seldom campaign
 * together (paper 5.2).
 *
 * `hurried`: the leader's node refuses connections, so nobody has to wait for the leader. The
 * timeout is then one to three times `refusedCampaignTicks.max`.
 */
export function drawElectionTimeout(config: RaftConfig, hurried: boolean): number {
  if (hurried) {
    const { max } = config.refusedCampaignTicks;
    return max + Math.floor(config.random() * (2 * max + 1));
  }
  return config.electionTimeoutTicks + Math.floor(config.random() * config.electionTimeoutTicks);
}

/** True if the timeout is longer than any that is drawn, because this replica gave way or insists. */
export function hasExtendedTimeout(core: Core): boolean {
  return core.electionTimeout >= 2 * core.config.electionTimeoutTicks;
}

/** True if this follower has given way to a replica that may still campaign. */
export function awaitsCampaign(core: Core): boolean {
  return hasExtendedTimeout(core) && !core.refused.has(core.gaveWayTo);
}
