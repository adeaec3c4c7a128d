import type { Core, Leading } from './core.ts';
import { isActive, noteCommitTold, tellableCommit } from './leading.ts';
import { higher } from './position.ts';
import { quorumValue } from './quorum.ts';
import type { Refusal } from './types.ts';
import { NO_REPLICA } from './types.ts';

/**
 * Begins a linearizable read without a log entry (dissertation 6.4). The read waits for two things:
 *
 * - A quorum answers a round of heartbeats that began after the read.
 * - The no-op of the term is committed. Before that, an earlier leader may have acknowledged
 *   entries above the commit index.
 *
 * Round numbers rise while the replica leads and are never reused.
 */
export function requestRead(core: Core, id: number): Refusal | null {
  const { leading } = core;
  if (leading === null) {
    return 'notLeader';
  }
  if (!leading.roundJoinable) {
    beginRound(core, leading);
  }
  leading.reads.push({ id, round: leading.round, index: higher(core.log.commit, leading.noop) });
  releaseReads(core, leading);
  return null;
}

/** Sends a heartbeat to every member and asks for the confirmation of a new round. */
export function beginRound(core: Core, leading: Leading): void {
  leading.round++;
  // Sending the heartbeats ends this. A leader without other members sends none.
  leading.roundJoinable = leading.progress.size > 0;
  if (leading.roundStarts.at(-1)?.tick !== core.now) {
    leading.roundStarts.push({ round: leading.round, tick: core.now });
  }
  for (const progress of leading.progress.values()) {
    const commit = tellableCommit(core, progress);
    noteCommitTold(progress, commit);
    core.send({
      type: 'heartbeatRequest',
      from: core.id,
      to: progress.replica,
      term: core.term,
      commit,
      round: leading.round,
    });
  }
  confirmRounds(core, leading);
}

/** Checks whether a quorum has now answered a newer round. */
export function confirmRounds(core: Core, leading: Leading): void {
  const round = quorumValue(core.configuration, (replica) =>
    replica === core.id ? leading.round : (leading.progress.get(replica)?.round ?? 0),
  );
  if (round <= leading.confirmedRound) {
    return;
  }
  leading.confirmedRound = round;
  let count = 0;
  for (const start of leading.roundStarts) {
    if (start.round > round) {
      break;
    }
    leading.confirmedAt = start.tick;
    count++;
  }
  leading.roundStarts.splice(0, count);
  releaseReads(core, leading);
}

/** Gives out the reads whose round is confirmed and whose index is committed. */
export function releaseReads(core: Core, leading: Leading): void {
  let count = 0;
  for (const read of leading.reads) {
    if (read.round > leading.confirmedRound || read.index > core.log.commit) {
      break;
    }
    core.readOutcomes.push({ type: 'confirmed', id: read.id, index: read.index });
    count++;
  }
  if (count > 0) {
    leading.reads.splice(0, count);
    if (core.config.commitToldAtOnce) {
      // The reader may be a follower, which then waits for all that the leader has applied.
      leading.awaited = core.log.last;
      leading.sendDue = true;
    }
  }
}

/**
 * True when this leader has applied its no-op and a quorum answered a round that began at most
 * `ticks` ago. During a leadership transfer that proves nothing, so the result is false: voters
 * elect the target even if they have just heard this leader.
 */
export function isConfirmedWithin(core: Core, ticks: number): boolean {
  const { leading } = core;
  return (
    leading !== null &&
    core.log.applied >= leading.noop &&
    leading.transferee === NO_REPLICA &&
    !mayFollowOrder(leading) &&
    core.now - leading.confirmedAt <= ticks
  );
}

/** True when a replica may still follow an order to campaign, even if the transfer was given up. */
function mayFollowOrder({ ordered, progress }: Leading): boolean {
  return ordered !== null && (progress.get(ordered.to)?.round ?? 0) <= ordered.round;
}

/**
 * The process was paused, so earlier confirmations no longer count. Members that were active get a
 * new election timeout to answer, because nobody could be heard meanwhile.
 */
export function restartConfirmation(core: Core, leading: Leading): void {
  leading.confirmedAt = Number.NEGATIVE_INFINITY;
  leading.roundStarts = [];
  leading.roundJoinable = false;
  for (const progress of leading.progress.values()) {
    if (isActive(core, progress)) {
      progress.heardAt = core.now;
    }
  }
  beginRound(core, leading);
}
