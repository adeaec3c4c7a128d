import { awaitsCampaign, type Core, hasExtendedTimeout, type Leading } from './core.ts';
import { tickDeferral } from './deferral.ts';
import { isActive } from './leading.ts';
import { shift } from './position.ts';
import { quorumHolds } from './quorum.ts';
import { beginRound, restartConfirmation } from './read-index.ts';
import { reviewMembers } from './replication.ts';
import { becomeFollower, planRefusedCampaign } from './roles.ts';
import { tickTransfer } from './transfer.ts';
import type { ReplicaId } from './types.ts';
import { NO_REPLICA } from './types.ts';

/** One tick of a leader: heartbeats, check-quorum, transfers. */
export function tickLeader(core: Core, leading: Leading): void {
  tickTransfer(core, leading);
  tickDeferral(core, leading);
  leading.heartbeatElapsed++;
  if (leading.heartbeatElapsed < core.config.heartbeatTicks) {
    return;
  }
  leading.heartbeatElapsed = 0;
  if (!hearsQuorum(core, leading)) {
    // Check-quorum: a leader that no longer hears a quorum steps down.
    becomeFollower(core, core.term, NO_REPLICA);
    return;
  }
  reviewMembers(core, leading);
  if (!leading.roundJoinable) {
    beginRound(core, leading);
  }
}

/** The node of `replica` refuses connections, or no longer does. */
export function noteRefused(core: Core, replica: ReplicaId, refused: boolean): void {
  if (!refused) {
    core.refused.delete(replica);
    if (replica === core.leader) {
      core.refusedCampaignIn = 0;
      core.leaderGone = false;
    } else if (countsOn(core, replica)) {
      core.refusedCampaignIn = 0;
    }
    return;
  }
  if (core.refused.has(replica)) {
    return;
  }
  core.refused.add(replica);
  if (replica === core.leader) {
    core.leaderGone = true;
    // If the leader is alive after all, its next heartbeat comes before the campaign begins.
    const { min, max } = core.config.refusedCampaignTicks;
    const first = Math.max(min, core.config.heartbeatTicks + 1 - core.electionElapsed);
    planRefusedCampaign(core, first, Math.max(first, max));
  } else if (countsOn(core, replica) && !awaitsCampaign(core)) {
    // The candidate died before it could lead, for example during a leadership transfer.
    const { min, max } = core.config.refusedCampaignTicks;
    planRefusedCampaign(core, min, max);
  }
  if (core.leading?.transferee === replica) {
    core.leading.transferee = NO_REPLICA;
  }
  const progress = core.leading?.progress.get(replica);
  if (progress?.state === 'replicate') {
    progress.becomeProbe(shift(progress.match, 1));
    progress.waiting = true;
  }
}

/** True if this replica voted for `replica`, or gave way to it after its own candidate had died. */
function countsOn(core: Core, replica: ReplicaId): boolean {
  const isNext = replica === core.gaveWayTo && hasExtendedTimeout(core) && core.refused.has(core.vote);
  return core.leader === NO_REPLICA && (replica === core.vote || isNext);
}

/**
 * The process was paused (stopped or stalled), so the time that passed says nothing about other
 * replicas. Timers start again, and a leader asks for a new confirmation.
 */
export function notePause(core: Core): void {
  core.electionElapsed = 0;
  if (core.leading !== null) {
    restartConfirmation(core, core.leading);
  }
}

function hearsQuorum(core: Core, leading: Leading): boolean {
  return quorumHolds(core.configuration, (replica) => {
    const progress = leading.progress.get(replica);
    return replica === core.id || (progress !== undefined && isActive(core, progress));
  });
}
