/**
 * The types of the core. Their names follow "In Search of an Understandable Consensus Algorithm"
 * (Ongaro and Ousterhout 2014, extended version; "the paper") and Ongaro's dissertation.
 */

/**
 * Position in a shard's Raft log, dense, the first entry is 1. 0 means "before the first entry".
 */
export type Index = number & { readonly brand: 'Index' };
/** Raft term, rises by one or more with each election. 0 means "no term yet". */
export type Term = number & { readonly brand: 'Term' };
/** One copy of one shard. Assigned by the meta shard, never reused; 0 is {@link NO_REPLICA}. */
export type ReplicaId = number & { readonly brand: 'ReplicaId' };

/** "Nobody": no vote cast, no leader known. */
export const NO_REPLICA: ReplicaId = 0 as ReplicaId;

/**
 * `noop` opens a term (paper 8), `configuration` changes members (paper 6), and `command` is for
 * the state machine.
 */
export type EntryType = 'noop' | 'command' | 'configuration';

/**
 * What Raft replicates. `data` is opaque to the core (except `configuration`, see
 * {@link Configuration}).
 */
export interface Entry {
  readonly index: Index;
  readonly term: Term;
  readonly type: EntryType;
  readonly data: Uint8Array;
}

/** What must survive a crash besides the log; both are saved in one step (paper figure 2). */
export interface HardState {
  readonly term: Term;
  readonly vote: ReplicaId;
}

/**
 * Members of a shard. Outside a change `outgoing` is empty. In the joint state (paper 6) a decision
 * needs a majority of `voters` and one of `outgoing`. `learnersNext` are voters of `outgoing` that
 * become learners when the change ends.
 */
export interface Configuration {
  readonly voters: readonly ReplicaId[];
  readonly outgoing: readonly ReplicaId[];
  readonly learners: readonly ReplicaId[];
  readonly learnersNext: readonly ReplicaId[];
}

/**
 * Identifies the state in an image: it includes everything up to and including `index`.
 * `configuration` has the members at that index.
 */
export interface SnapshotMeta {
  readonly index: Index;
  readonly term: Term;
  readonly configuration: Configuration;
}

/** Fields of every message between replicas of one shard. */
interface Envelope {
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  readonly term: Term;
}

/**
 * RequestVote (paper 5.2), or its pre-vote form (dissertation 9.6). In a pre-vote, `term` is the
 * term that the sender would campaign for.
 */
export interface VoteRequest extends Envelope {
  readonly type: 'voteRequest';
  readonly preVote: boolean;
  /** The sender campaigns on its leader's request: the "leader heard" rule does not apply. */
  readonly transfer: boolean;
  readonly lastIndex: Index;
  readonly lastTerm: Term;
}
/** Answer to {@link VoteRequest}. */
export interface VoteResponse extends Envelope {
  readonly type: 'voteResponse';
  readonly preVote: boolean;
  readonly granted: boolean;
}
/** AppendEntries with entries, or an empty probe (paper 5.3). */
export interface AppendRequest extends Envelope {
  readonly type: 'appendRequest';
  readonly previousIndex: Index;
  readonly previousTerm: Term;
  readonly commit: Index;
  readonly entries: readonly Entry[];
}
/** Answer to {@link AppendRequest}; sent only after what it confirms is durable. */
export interface AppendResponse extends Envelope {
  readonly type: 'appendResponse';
  readonly success: boolean;
  /** On success the last index known to match; on refusal the `previousIndex` that was refused. */
  readonly index: Index;
  /**
   * On refusal: the largest index at or below the refused one whose term could match. The leader
   * looks there next. `hintTerm` is its term.
   */
  readonly hintIndex: Index;
  readonly hintTerm: Term;
}
/** Heartbeat. Its `commit` is never above the index known to match on the follower. */
export interface HeartbeatRequest extends Envelope {
  readonly type: 'heartbeatRequest';
  readonly commit: Index;
  /** Number of the confirmation round that this heartbeat belongs to ({@link Raft.read}). */
  readonly round: number;
}
/** Answer to {@link HeartbeatRequest}, echoes its round. */
export interface HeartbeatResponse extends Envelope {
  readonly type: 'heartbeatResponse';
  readonly round: number;
  /** The sender should not become leader: it lost its state, or {@link Raft.decline} was called. */
  readonly declines: boolean;
}
/**
 * The follower has received a whole image from the leader of `term` (paper 7). Only the driver
 * makes this message: it passes it to {@link Raft.step}.
 */
export interface SnapshotRequest extends Envelope {
  readonly type: 'snapshotRequest';
  readonly meta: SnapshotMeta;
}
/** "Campaign now" (dissertation 3.10, leadership transfer). */
export interface TimeoutNow extends Envelope {
  readonly type: 'timeoutNow';
}

/** Everything that replicas of a shard say to each other. */
export type Message =
  | VoteRequest
  | VoteResponse
  | AppendRequest
  | AppendResponse
  | HeartbeatRequest
  | HeartbeatResponse
  | SnapshotRequest
  | TimeoutNow;

/** What a replica is at the moment. */
export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader' | 'learner';

/**
 * A change of members, as the caller asks for it. It goes through a joint state if the voters
 * change.
 */
export interface ConfigurationChange {
  /** The voters wanted at the end. Must not be empty. */
  readonly voters: readonly ReplicaId[];
  /** The learners wanted at the end. Disjoint from `voters`. */
  readonly learners: readonly ReplicaId[];
}

/** Why the core refused a call. Nothing was applied and nothing was changed. */
export type Refusal =
  | 'notLeader'
  | 'transferring'
  | 'tooMuchUncommitted'
  | 'changePending'
  | 'invalidChange'
  | 'notConfirmed'
  | 'alreadyLeader';

/**
 * Answer to a proposal. `accepted` is not yet committed: its fate is known when its index is
 * applied or overwritten.
 */
export type ProposeResult =
  | { readonly type: 'accepted'; readonly index: Index; readonly term: Term }
  | { readonly type: 'refused'; readonly reason: Refusal; readonly leader: ReplicaId };

/** A confirmed ReadIndex (dissertation 6.4): read `id` may run once `index` is applied. */
export interface ReadConfirmed {
  readonly type: 'confirmed';
  readonly id: number;
  readonly index: Index;
}
/** A read that can't be confirmed any more: leadership was lost. */
export interface ReadDropped {
  readonly type: 'dropped';
  readonly id: number;
}
export type ReadOutcome = ReadConfirmed | ReadDropped;

/** Old entries that the core needs from the log store; answered with `entriesRead`. */
export interface EntriesWanted {
  readonly from: Index;
  readonly bytesMax: number;
  /** Set when the entries are for this learner. The driver may delay them. */
  readonly learner?: ReplicaId;
}

/**
 * What the driver has to do, in this order:
 *
 * 1. Write `hardState`, `entries` and `snapshot` as one write named `writeId`. An entry at or below
 *    the last index overwrites that entry and all later ones. Report {@link Raft.written} when this
 *    write and all earlier ones are durable.
 * 2. Send `messages` at once, and `afterWrite` when that write is durable.
 * 3. Apply `committed` in order, and report {@link Raft.applied}.
 *
 * `writeId` is 0 when there is nothing to write.
 */
export interface Ready {
  readonly writeId: number;
  readonly hardState: HardState | null;
  readonly entries: readonly Entry[];
  /**
   * Install this image, which came in as a {@link SnapshotRequest}. The log up to its index is
   * void.
   */
  readonly snapshot: SnapshotMeta | null;
  readonly messages: readonly Message[];
  readonly afterWrite: readonly Message[];
  /** Committed, durable here, not handed out before; dense and in order. */
  readonly committed: readonly Entry[];
  readonly reads: readonly ReadOutcome[];
  /**
   * Followers that need an image because the log no longer reaches back to them. Report with
   * `snapshotReport`.
   */
  readonly imagesWanted: readonly ReplicaId[];
  /**
   * At most one request is open at a time; answer with `entriesRead`. A request for voters replaces
   * an open one for a learner, which then needs no answer.
   */
  readonly entriesWanted: EntriesWanted | null;
  /** Set when term, role or leader changed since the last Ready. */
  readonly status: SoftStatus | null;
}

/** Who leads, as this replica sees it. */
export interface SoftStatus {
  readonly role: Role;
  readonly term: Term;
  readonly leader: ReplicaId;
}

/** A leader's view of one other member. */
export interface ProgressStatus {
  readonly replica: ReplicaId;
  readonly state: 'probe' | 'replicate' | 'snapshot';
  readonly match: Index;
  readonly next: Index;
  readonly active: boolean;
  /** See {@link Raft.decline}. */
  readonly declines: boolean;
  readonly learner: boolean;
}

/** Everything worth showing to people and to the invariants of a simulation. */
export interface RaftStatus extends SoftStatus {
  readonly replica: ReplicaId;
  readonly vote: ReplicaId;
  readonly commit: Index;
  readonly applied: Index;
  readonly durable: Index;
  readonly last: Index;
  readonly lastTerm: Term;
  readonly first: Index;
  readonly configuration: Configuration;
  /** Where the log has that configuration. It may be above `commit`. */
  readonly configurationIndex: Index;
  readonly progress: readonly ProgressStatus[];
  /** The state is lost, and no image has come to replace it. */
  readonly awaitsImage: boolean;
}

/** Limits and times of a core. Counts of ticks are whole and positive; bytes count entry data. */
export interface RaftConfig {
  readonly replica: ReplicaId;
  /** Election timeout T in ticks. Each replica draws its own timeout from [T, 2T). */
  readonly electionTimeoutTicks: number;
  /** Ticks between heartbeats, well below T. */
  readonly heartbeatTicks: number;
  /**
   * A follower waits `min` to `max` ticks after the node of its leader or candidate refused
   * connections, then starts a pre-vote.
   */
  readonly refusedCampaignTicks: { readonly min: number; readonly max: number };
  /** Most data bytes in one AppendRequest (at least one entry always goes). */
  readonly appendBytesMax: number;
  /** Most unanswered AppendRequests to one follower. */
  readonly inflightMessagesMax: number;
  /** Most unanswered bytes to one follower. */
  readonly inflightBytesMax: number;
  /** Proposals are refused above this many uncommitted bytes. */
  readonly uncommittedBytesMax: number;
  /**
   * Most bytes of entries in memory. Above it, applied and durable entries leave memory; the core
   * asks for them by `entriesWanted`.
   */
  readonly cacheBytesMax: number;
  /**
   * True if the followers' states are read: the usual {@link Pace} is then `all`, else `quorum`.
   */
  readonly commitToldAtOnce: boolean;
  /**
   * Most bytes of entries that wait for a member which the quorum does not need. It gets them in
   * one append, within `heartbeatTicks`. 0: all members get each entry at once.
   */
  readonly deferredBytesMax: number;
  /** Uniform in [0, 1), seeded by the caller. */
  readonly random: () => number;
  /** Whether an entry may be committed. Asked for each entry; must be quick. Default: `met`. */
  readonly conditionOf?: ((entry: Entry) => Condition) | undefined;
}

/**
 * The condition of an entry, as one replica knows it. A leader hands over if it stays `open`. The
 * others are final, and the same on all replicas until a forced change of the voters. An entry
 * without a condition has `met`.
 */
export type Condition = 'met' | 'open' | 'failed';

/**
 * Who waits for an entry. `all`: every member gets it at once, and is told at once that it is
 * committed. `quorum`: spare members get it later, and followers learn of the commit with the next
 * entries or heartbeat. This saves a write and several messages.
 */
export type Pace = 'all' | 'quorum';

/**
 * What a core starts from, read back from disk. `entries` are all above `snapshot.index`, dense.
 */
export interface Restored {
  readonly hardState: HardState;
  /**
   * The image that the state machine starts with. For a new shard its index is 0, and it has the
   * first configuration.
   */
  readonly snapshot: SnapshotMeta;
  readonly entries: readonly Entry[];
  /** First index that the log store can still read (at most snapshot.index + 1). */
  readonly first: Index;
  /** Highest index known to be committed in the last run; at least `snapshot.index`. */
  readonly commit: Index;
  /**
   * The state at `snapshot` is lost. The replica still votes and acknowledges entries. It applies
   * nothing and never campaigns until the state is rebuilt, or an image at or above
   * `snapshot.index` has come. `snapshot.term` is then only an upper bound, and
   * `snapshot.configuration` may be outdated.
   */
  readonly awaitsImage: boolean;
}
