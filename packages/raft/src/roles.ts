import { type Core, drawElectionTimeout, hasExtendedTimeout } from './core.ts';
import { ZERO_INDEX } from './position.ts';
import type { ReplicaId, Term } from './types.ts';
import { NO_REPLICA } from './types.ts';

/**
 * Follows `leader` (or nobody yet) in `term`. A new term clears the vote, the same term keeps it
 * (paper 5.2): a replica that steps down within its term must not vote a second time.
 */
export function becomeFollower(core: Core, term: Term, leader: ReplicaId): void {
  if (term > core.term) {
    core.term = term;
    core.vote = NO_REPLICA;
    core.verified = ZERO_INDEX;
  }
  if (core.leading !== null) {
    stopLeading(core);
  }
  if (core.role !== 'follower') {
    core.role = 'follower';
    core.electionTimeout = drawElectionTimeout(core.config, core.hurried);
  }
  core.leader = leader;
  core.refusedCampaignIn = 0;
  core.votes.clear();
  core.campaignTransfer = false;
}

/** Restarts the election timer, because the leader of the current term sent a message. */
export function heardLeader(core: Core, leader: ReplicaId): void {
  core.electionElapsed = 0;
  core.leaderGone = false;
  if (core.role !== 'follower' || core.leader !== leader) {
    core.hurried = false;
    becomeFollower(core, core.term, leader);
    core.electionTimeout = drawElectionTimeout(core.config, false);
  } else if (hasExtendedTimeout(core)) {
    core.electionTimeout = drawElectionTimeout(core.config, false);
  }
  if (core.refused.has(leader)) {
    // The leader lives, though its node refuses connections. It counts as gone when more than one
    // heartbeat is missing.
    const { min, max } = core.config.refusedCampaignTicks;
    const silence = 2 * core.config.heartbeatTicks;
    planRefusedCampaign(core, silence + min, silence + max);
  }
}

/**
 * Plans a campaign because the node of the leader or of a candidate refuses connections. It begins
 * after `min` to `max` ticks, unless a leader is heard before.
 */
export function planRefusedCampaign(core: Core, min: number, max: number): void {
  if (core.role === 'follower' && core.mayCampaign) {
    core.refusedCampaignIn = min + Math.floor(core.config.random() * (max - min + 1));
  }
}

function stopLeading(core: Core): void {
  for (const read of core.leading?.reads ?? []) {
    core.readOutcomes.push({ type: 'dropped', id: read.id });
  }
  core.leading = null;
  core.imagesWanted.clear();
  core.electionElapsed = 0;
}
