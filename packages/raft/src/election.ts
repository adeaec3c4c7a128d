import { advanceCommit } from './commitment.ts';
import { dropFailed } from './conditions.ts';
import { votersOf } from './configuration.ts';
import { awaitsCampaign, type Core, drawElectionTimeout, hasExtendedTimeout } from './core.ts';
import { appendAsLeader, newLeading } from './leading.ts';
import { ZERO_INDEX } from './position.ts';
import { quorumHolds, voteResult } from './quorum.ts';
import { beginRound } from './read-index.ts';
import { becomeFollower, planRefusedCampaign } from './roles.ts';
import { transferToBest } from './transfer.ts';
import type { ReplicaId, Term, TimeoutNow, VoteRequest, VoteResponse } from './types.ts';
import { NO_REPLICA } from './types.ts';

const NO_DATA = new Uint8Array(0);
/** A candidate waits at most this many election timeouts for votes that were promised. */
const CAMPAIGN_TIMEOUTS_MAX = 8;

/** One tick of a replica that does not lead. */
export function tickElection(core: Core): void {
  core.electionElapsed++;
  if (core.refusedCampaignIn > 0) {
    core.refusedCampaignIn--;
    if (core.refusedCampaignIn === 0) {
      core.hurried = true;
      beginPreVote(core);
      return;
    }
  }
  if (core.electionElapsed >= core.electionTimeout) {
    if (awaitsVotes(core)) {
      insist(core);
    } else {
      beginPreVote(core);
    }
  } else if (core.role === 'follower' && isOnlyVoter(core)) {
    beginPreVote(core);
  }
}

/**
 * Asks the voters whether this replica could win an election (dissertation 9.6). No term changes,
 * so a replica that was cut off does not disturb a working leader when it comes back.
 */
export function beginPreVote(core: Core): void {
  if (core.role === 'leader' || !core.mayCampaign) {
    return;
  }
  core.electionElapsed = 0;
  becomeFollower(core, core.term, NO_REPLICA);
  core.role = 'preCandidate';
  core.electionTimeout = drawElectionTimeout(core.config, core.hurried);
  core.votes.set(core.id, true);
  requestVotes(core, true);
  tally(core);
}

/**
 * True when this replica ignores a campaign: it heard a leader within the last election timeout,
 * and that leader is not known to be gone. A request from the leader shows that it stepped down.
 */
export function ignoresCampaign(core: Core, message: VoteRequest): boolean {
  if (message.transfer || core.leader === NO_REPLICA) {
    return false;
  }
  if (message.from === core.leader) {
    return false;
  }
  if (core.role === 'leader') {
    // A leader without a quorum steps down by itself (check-quorum).
    return true;
  }
  return core.electionElapsed < core.config.electionTimeoutTicks && !core.leaderGone;
}

/**
 * Handles RequestVote (paper 5.2, 5.4.1). The caller has already compared the terms. A granted vote
 * is answered only after it is durable.
 */
export function handleVoteRequest(core: Core, message: VoteRequest): void {
  // A vote draws a new timeout, so this must be read first.
  const waits = awaitsCampaign(core);
  answerVoteRequest(core, message);
  if (!waits) {
    planCampaignAfterRequest(core, message);
  }
}

function answerVoteRequest(core: Core, message: VoteRequest): void {
  const upToDate = core.log.isUpToDate(message.lastIndex, message.lastTerm);
  if (message.preVote) {
    const granted = message.term > core.term && upToDate;
    if (granted) {
      giveWay(core, message);
    } else if (!upToDate && core.role === 'preCandidate') {
      repeatPreVoteSoon(core);
    }
    answer(core, message, granted, granted ? message.term : core.term);
    return;
  }
  const repeated = core.vote === message.from;
  const free = core.vote === NO_REPLICA && core.leader === NO_REPLICA;
  if (!upToDate || !(free || repeated)) {
    answer(core, message, false, core.term);
    return;
  }
  if (!repeated) {
    becomeFollower(core, core.term, NO_REPLICA);
    core.vote = message.from;
    core.electionElapsed = 0;
    core.electionTimeout = drawElectionTimeout(core.config, false);
  }
  answer(core, message, true, core.term);
}

/**
 * Plans a campaign if an answered request suggests that the target of a transfer has died during
 * its campaign. Other requests plan nothing, because two slow replicas could then interrupt each
 * other's campaigns.
 */
function planCampaignAfterRequest(core: Core, message: VoteRequest): void {
  if (core.leader !== NO_REPLICA || core.refusedCampaignIn > 0) {
    return;
  }
  if (isFromDeadTarget(core, message) || isFromStrandedVoter(core, message)) {
    const { min, max } = core.config.refusedCampaignTicks;
    planRefusedCampaign(core, min, max);
  }
}

/** The target's request has arrived after its node began to refuse connections. */
function isFromDeadTarget({ refused, vote }: Core, { transfer, from }: VoteRequest): boolean {
  return transfer && refused.has(from) && (vote === NO_REPLICA || vote === from);
}

/**
 * The sender can't win without this replica's vote, and its log is too old for that vote. If the
 * target reached only the sender, this replica has the target's term without a vote.
 */
function isFromStrandedVoter(core: Core, message: VoteRequest): boolean {
  const isOtherLiveVoter = (voter: ReplicaId): boolean => voter !== core.id && !core.refused.has(voter);
  return (
    message.preVote &&
    !core.log.isUpToDate(message.lastIndex, message.lastTerm) &&
    core.vote === NO_REPLICA &&
    !quorumHolds(core.configuration, isOtherLiveVoter)
  );
}

/** Counts a vote for the current campaign. Late votes are ignored. */
export function handleVoteResponse(core: Core, message: VoteResponse): void {
  const awaited = message.preVote ? 'preCandidate' : 'candidate';
  if (core.role !== awaited) {
    return;
  }
  if (message.preVote && message.granted && message.term !== core.term + 1) {
    return;
  }
  if (!core.votes.has(message.from)) {
    core.votes.set(message.from, message.granted);
  }
  tally(core);
}

/**
 * Campaigns because the leader ordered it (dissertation 3.10). There is no pre-vote, and voters
 * answer even if they have just heard the leader. A replica that declines ignores the order, which
 * can have been on its way since before that.
 */
export function handleTimeoutNow(core: Core, message: TimeoutNow): void {
  const mayLead = core.isVoter && !core.isDeclining;
  if (core.role === 'follower' && mayLead && core.leader === message.from) {
    beginCampaign(core, true);
  }
}

/**
 * Asks again for the condition that holds a leader's commits back. If it has failed, the leader
 * campaigns as in a transfer, so that voters don't wait for a timeout. If it has been open for an
 * election timeout, the leader hands over.
 */
export function reviewCondition(core: Core): void {
  if (core.leading === null || core.leading.held === null) {
    return;
  }
  advanceCommit(core, core.leading);
  const { leading, config, now } = core;
  if (leading?.held === 'failed') {
    beginCampaign(core, true);
  } else if (leading?.held === 'open' && now - leading.heldAt.tick >= config.electionTimeoutTicks) {
    core.stuckOn = core.log.entry(leading.heldAt.index);
    transferToBest(core, leading);
  }
}

/** Counts a candidate's own vote as soon as it is durable. */
export function countOwnVote(core: Core): void {
  if (core.role === 'candidate' && core.hardStateDurable && !core.votes.has(core.id)) {
    core.votes.set(core.id, true);
    tally(core);
  }
}

/**
 * True while some replica that promised its vote has not answered, or this replica's own vote is
 * not durable. On a slow disk a vote may take longer than an election timeout. A candidate that
 * began a new term at each timeout would never be elected.
 */
function awaitsVotes(core: Core): boolean {
  return (
    core.role === 'candidate' &&
    core.electionElapsed < CAMPAIGN_TIMEOUTS_MAX * core.config.electionTimeoutTicks &&
    core.promised.some((replica) => !core.votes.has(replica))
  );
}

/** Asks again in the same term: a request may be lost, or its receiver may have restarted. */
function insist(core: Core): void {
  core.electionTimeout = core.electionElapsed + drawElectionTimeout(core.config, false);
  if (core.hardStateDurable) {
    requestVotes(core, false);
  }
}

/**
 * Gives the replica whose pre-vote was granted time to campaign. Without this, slow disks would
 * make all voters candidates of the same term. The timeout is extended only once, so a replica that
 * asks again and again and never wins delays nobody.
 *
 * If two replicas ask each other at the same time, the one with the newer log continues. If the
 * logs are equal, the one with the higher id continues.
 */
function giveWay(core: Core, message: VoteRequest): void {
  if (core.role === 'preCandidate') {
    const sameLog = message.lastIndex === core.log.last && message.lastTerm === core.log.lastTerm;
    if (sameLog && message.from < core.id) {
      return;
    }
    becomeFollower(core, core.term, NO_REPLICA);
  }
  core.refusedCampaignIn = 0;
  core.gaveWayTo = message.from;
  if (!hasExtendedTimeout(core)) {
    core.electionTimeout = core.config.electionTimeoutTicks + drawElectionTimeout(core.config, false);
  }
}

/**
 * The sender has an older log and no longer trusts the leader. It may have ignored this replica's
 * pre-vote earlier, so this replica asks again. The delay of one heartbeat gives the sender time to
 * win with other votes.
 */
function repeatPreVoteSoon(core: Core): void {
  core.electionTimeout = Math.min(core.electionTimeout, core.electionElapsed + core.config.heartbeatTicks);
}

function beginCampaign(core: Core, transfer: boolean): void {
  core.promised = [...core.votes].filter(([, granted]) => granted).map(([replica]) => replica);
  becomeFollower(core, core.term, NO_REPLICA);
  core.role = 'candidate';
  core.term = (core.term + 1) as Term;
  core.vote = core.id;
  core.verified = ZERO_INDEX;
  core.campaignTransfer = transfer;
  core.hurried = false;
  core.electionElapsed = 0;
  core.electionTimeout = drawElectionTimeout(core.config, false);
  requestVotes(core, false);
}

function becomeLeader(core: Core): void {
  core.role = 'leader';
  core.leader = core.id;
  core.votes.clear();
  dropFailed(core);
  const leading = newLeading(core);
  core.leading = leading;
  appendAsLeader(core, leading, 'noop', NO_DATA);
  beginRound(core, leading);
}

function tally(core: Core): void {
  switch (voteResult(core.configuration, core.votes)) {
    case 'won':
      if (core.role === 'preCandidate') {
        beginCampaign(core, false);
      } else {
        becomeLeader(core);
      }
      return;
    case 'lost':
      becomeFollower(core, core.term, NO_REPLICA);
      return;
    case 'pending':
      return;
  }
}

/**
 * Asks all other voters. A request for a real vote leaves after this replica's own vote is durable:
 * otherwise a crash could make it vote twice in the term.
 */
function requestVotes(core: Core, preVote: boolean): void {
  for (const to of votersOf(core.configuration)) {
    if (to === core.id) {
      continue;
    }
    const request: VoteRequest = {
      type: 'voteRequest',
      from: core.id,
      to,
      term: preVote ? ((core.term + 1) as Term) : core.term,
      preVote,
      transfer: core.campaignTransfer,
      lastIndex: core.log.last,
      lastTerm: core.log.lastTerm,
    };
    if (preVote) {
      core.send(request);
    } else {
      core.sendAfterWrite(request);
    }
  }
}

function answer(core: Core, request: VoteRequest, granted: boolean, term: Term): void {
  const response: VoteResponse = {
    type: 'voteResponse',
    from: core.id,
    to: request.from,
    term,
    preVote: request.preVote,
    granted,
  };
  if (granted && !request.preVote) {
    core.sendAfterWrite(response);
  } else {
    core.send(response);
  }
}

function isOnlyVoter(core: Core): boolean {
  const { voters, outgoing } = core.configuration;
  return voters.length === 1 && outgoing.length === 0 && voters[0] === core.id;
}
