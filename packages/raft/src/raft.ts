import { advanceCommit } from './commitment.ts';
import { Core } from './core.ts';
import {
  beginPreVote,
  countOwnVote,
  handleTimeoutNow,
  handleVoteRequest,
  handleVoteResponse,
  ignoresCampaign,
  reviewCondition,
  tickElection,
} from './election.ts';
import { handleAppendRequest, handleHeartbeatRequest } from './follower.ts';
import { isIdle } from './idle.ts';
import { appendAsLeader } from './leading.ts';
import { notePause, noteRefused, tickLeader } from './liveness.ts';
import { beginMembershipChange, changeRefusal, forceVoters } from './membership.ts';
import { higher, shift, ZERO_INDEX, ZERO_TERM } from './position.ts';
import { checkConfig } from './raft-config.ts';
import { isConfirmedWithin, requestRead } from './read-index.ts';
import { ReadyMaker } from './ready.ts';
import { handleAppendResponse, handleHeartbeatResponse, sendOldEntries, wantImages } from './replication.ts';
import { becomeFollower } from './roles.ts';
import { handleSnapshotRequest, regainState } from './snapshot.ts';
import { statusOf } from './status.ts';
import { beginTransfer, transferRefusal } from './transfer.ts';
import type {
  AppendResponse,
  ConfigurationChange,
  Entry,
  HeartbeatResponse,
  Index,
  Message,
  Pace,
  ProposeResult,
  RaftConfig,
  RaftStatus,
  Ready,
  Refusal,
  ReplicaId,
  Restored,
  SnapshotMeta,
  Term,
} from './types.ts';
import { NO_REPLICA } from './types.ts';

/**
 * One replica of one shard. It only decides: inputs are method calls, and outputs wait in
 * {@link Raft.ready}. It uses no clock, disk or network: its driver reports ticks, completed writes
 * and messages.
 */
export class Raft {
  readonly #core: Core;
  readonly #ready: ReadyMaker;

  /** Throws a RangeError for a setting that makes no sense. */
  constructor(config: RaftConfig, restored: Restored) {
    checkConfig(config);
    this.#core = new Core(config, restored);
    this.#ready = new ReadyMaker(this.#core);
  }

  /** One unit of time passed. */
  tick(): void {
    const core = this.#core;
    core.now++;
    if (core.leading === null) {
      tickElection(core);
    } else {
      tickLeader(core, core.leading);
      reviewCondition(core);
    }
  }

  /** An open {@link Condition} may be decided now. Without this call, the next tick finds out. */
  reviewCondition(): void {
    reviewCondition(this.#core);
  }

  /**
   * Handles a message from a peer, or a received image. Ignores wrong messages and never throws for
   * them.
   */
  step(message: Message): void {
    const core = this.#core;
    if (message.to !== core.id || message.from === core.id) {
      return;
    }
    if (message.from === NO_REPLICA && message.type !== 'snapshotRequest') {
      return;
    }
    if (message.term < core.term) {
      answerStale(core, message);
    } else if (message.term === core.term || adoptTerm(core, message)) {
      dispatch(core, message);
    }
  }

  /**
   * Asks to replicate a command. The next Ready sends all commands that were proposed until then.
   * The default of `pace` follows from `commitToldAtOnce`.
   */
  propose(data: Uint8Array, pace?: Pace): ProposeResult {
    const { leading, config } = this.#core;
    if (leading === null) {
      return this.#refused('notLeader');
    }
    if (leading.transferee !== NO_REPLICA) {
      return this.#refused('transferring');
    }
    // When nothing is uncommitted, any size is accepted: a large command would never fit otherwise.
    if (leading.uncommittedBytes > 0 && leading.uncommittedBytes + data.length > config.uncommittedBytesMax) {
      return this.#refused('tooMuchUncommitted');
    }
    const { index, term } = appendAsLeader(this.#core, leading, 'command', data, pace);
    return { type: 'accepted', index, term };
  }

  /**
   * Asks to change members. `accepted` names the entry that begins the change. A later entry ends
   * it.
   */
  proposeChange(change: ConfigurationChange): ProposeResult {
    const core = this.#core;
    const { leading } = core;
    if (leading === null) {
      return this.#refused('notLeader');
    }
    if (leading.transferee !== NO_REPLICA) {
      return this.#refused('transferring');
    }
    const refusal = changeRefusal(core, leading, change);
    if (refusal !== null) {
      return this.#refused(refusal);
    }
    beginMembershipChange(core, leading, change);
    return { type: 'accepted', index: core.log.last, term: core.term };
  }

  /** Replaces the members without a majority. This is not safe: see {@link forceVoters}. */
  force(voters: readonly ReplicaId[]): void {
    forceVoters(this.#core, voters);
  }

  /**
   * Asks for an index that a linearizable read has to wait for. A later Ready has the outcome with
   * this `id`.
   */
  read(id: number): Refusal | null {
    return requestRead(this.#core, id);
  }

  /**
   * Begins to transfer leadership to `to`. Returns null if it began. The transfer is given up after
   * an election timeout. `alreadyLeader`: `to` is this replica.
   */
  transfer(to: ReplicaId): Refusal | null {
    return beginTransfer(this.#core, to);
  }

  /** What {@link transfer} would answer now. It changes nothing. */
  checkTransfer(to: ReplicaId): Refusal | null {
    return transferRefusal(this.#core, to);
  }

  /** True while this leader transfers its leadership, and has not given up. */
  get isTransferring(): boolean {
    return (this.#core.leading?.transferee ?? NO_REPLICA) !== NO_REPLICA;
  }

  /**
   * True: leaders don't hand over to this replica, and a transfer that has begun fails. As a
   * learner it gets no old entries.
   */
  decline(declines: boolean): void {
    this.#core.declines = declines;
  }

  get declines(): boolean {
    return this.#core.declines;
  }

  /** Begins a pre-vote now, if this replica may campaign. */
  campaign(): void {
    beginPreVote(this.#core);
  }

  /** The node of `replica` refuses connections (its process is gone), or no longer does. */
  nodeRefused(replica: ReplicaId, refused: boolean): void {
    noteRefused(this.#core, replica, refused);
  }

  /** The process was paused: earlier confirmations no longer count, and timers start again. */
  paused(): void {
    notePause(this.#core);
  }

  /** This write and all before it are durable. */
  written(writeId: number): void {
    const core = this.#core;
    const durable = core.writes.complete(writeId);
    if (durable !== null) {
      core.log.durable = higher(core.log.durable, durable);
    }
    core.outbox.release(writeId);
    countOwnVote(core);
    if (core.leading !== null) {
      advanceCommit(core, core.leading);
    }
    core.log.evict();
  }

  /** The state machine has applied everything up to `index`. */
  applied(index: Index): void {
    this.#core.log.appliedTo(index);
  }

  /** Removes applied entries up to `index` from memory. The core reads them by `entriesWanted`. */
  release(index: Index): void {
    this.#core.log.evict(index);
  }

  /**
   * Answers `entriesWanted`. The entries are dense from `from` on; `previousTerm` is the term of
   * the entry before them.
   */
  entriesRead(from: Index, previousTerm: Term, entries: readonly Entry[]): void {
    const core = this.#core;
    const wanted = core.entriesWanted;
    if (wanted?.from !== from) {
      return;
    }
    core.entriesWanted = null;
    if (core.leading !== null) {
      sendOldEntries(core, core.leading, previousTerm, entries, wanted);
    }
  }

  /** Answers `entriesWanted` when the log store no longer has them: it now begins at `first`. */
  entriesCompacted(first: Index): void {
    const core = this.#core;
    core.entriesWanted = null;
    core.log.compactedTo(first);
    if (core.leading !== null) {
      wantImages(core, core.leading, first);
    }
  }

  /**
   * The driver rebuilt the lost state from the entries up to `meta.index`, where this log begins.
   * This replica continues as if it had started with that state.
   */
  stateRebuilt(meta: SnapshotMeta): void {
    regainState(this.#core, meta);
  }

  /** The transfer of an image to a follower ended. */
  snapshotReport(replica: ReplicaId, ok: boolean): void {
    const { leading, now } = this.#core;
    const progress = leading?.progress.get(replica);
    if (progress?.state !== 'snapshot') {
      return;
    }
    if (ok) {
      progress.imageSentAt = now;
    } else {
      progress.becomeProbe(shift(progress.match, 1));
      progress.waiting = true;
    }
  }

  /** The log store dropped entries below `first`. */
  compacted(first: Index): void {
    this.#core.log.compactedTo(first);
  }

  /**
   * True for a leader that has applied its no-op and that a quorum answered within the last
   * `ticks`.
   */
  confirmedWithin(ticks: number): boolean {
    return isConfirmedWithin(this.#core, ticks);
  }

  /**
   * True when only a message, a call or a timeout can change this replica. The driver may then skip
   * its ticks.
   */
  isIdle(): boolean {
    return !this.#ready.has() && isIdle(this.#core);
  }

  /** True when {@link ready} has something to say. Cheap. */
  hasReady(): boolean {
    return this.#ready.has();
  }

  /** Takes everything that is to be done now. */
  ready(): Ready {
    return this.#ready.make();
  }

  /** True while the lost state is neither replaced nor rebuilt ({@link Restored.awaitsImage}). */
  get awaitsImage(): boolean {
    return this.#core.awaitsImage;
  }

  status(): RaftStatus {
    return statusOf(this.#core);
  }

  #refused(reason: Refusal): ProposeResult {
    return { type: 'refused', reason, leader: this.#core.leader };
  }
}

/** Handles a message of the current term (or a pre-vote for the next). */
function dispatch(core: Core, message: Message): void {
  switch (message.type) {
    case 'voteRequest':
      handleVoteRequest(core, message);
      return;
    case 'voteResponse':
      handleVoteResponse(core, message);
      return;
    case 'appendResponse':
    case 'heartbeatResponse':
      dispatchResponse(core, message);
      return;
    case 'timeoutNow':
      handleTimeoutNow(core, message);
      return;
    case 'appendRequest':
    case 'heartbeatRequest':
    case 'snapshotRequest':
      dispatchFromLeader(core, message);
      return;
  }
}

type LeaderMessage = Extract<Message, { type: 'appendRequest' | 'heartbeatRequest' | 'snapshotRequest' }>;

function dispatchFromLeader(core: Core, message: LeaderMessage): void {
  if (core.role === 'leader') {
    // A term has one leader, and it is this replica.
    return;
  }
  switch (message.type) {
    case 'appendRequest':
      handleAppendRequest(core, message);
      return;
    case 'heartbeatRequest':
      handleHeartbeatRequest(core, message);
      return;
    case 'snapshotRequest':
      handleSnapshotRequest(core, message);
      return;
  }
}

function dispatchResponse(core: Core, message: AppendResponse | HeartbeatResponse): void {
  const { leading } = core;
  const progress = leading?.progress.get(message.from);
  if (leading === null || progress === undefined) {
    return;
  }
  if (message.type === 'appendResponse') {
    handleAppendResponse(core, leading, progress, message);
  } else {
    handleHeartbeatResponse(core, leading, progress, message);
  }
}

/** Handles a newer term (paper 5.1). Returns false if the message must be ignored. */
function adoptTerm(core: Core, message: Message): boolean {
  if (message.type === 'voteRequest') {
    if (ignoresCampaign(core, message)) {
      return false;
    }
    if (message.preVote) {
      return true;
    }
  }
  if (message.type === 'voteResponse' && message.preVote && message.granted) {
    return true;
  }
  becomeFollower(core, message.term, NO_REPLICA);
  return true;
}

/** Answers a sender with an old term. It learns the newer term and steps down or stops waiting. */
function answerStale(core: Core, message: Message): void {
  const envelope = { from: core.id, to: message.from, term: core.term };
  switch (message.type) {
    case 'voteRequest':
      core.send({ ...envelope, type: 'voteResponse', preVote: message.preVote, granted: false });
      return;
    case 'heartbeatRequest':
      core.send({
        ...envelope,
        type: 'heartbeatResponse',
        round: 0,
        declines: core.isDeclining,
      });
      return;
    case 'appendRequest':
    case 'snapshotRequest':
      core.send({
        ...envelope,
        type: 'appendResponse',
        success: false,
        index: ZERO_INDEX,
        hintIndex: ZERO_INDEX,
        hintTerm: ZERO_TERM,
      });
      return;
    default:
      return;
  }
}
