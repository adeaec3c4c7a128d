import type { Core } from './core.ts';
import { isActive } from './leading.ts';
import type { RaftStatus, Role, SoftStatus } from './types.ts';

/** The role of this replica. A follower that does not vote is a learner. */
export function roleOf(core: Core): Role {
  return core.role === 'follower' && !core.isVoter ? 'learner' : core.role;
}

/** Who leads, as this replica sees it. */
export function softStatus(core: Core): SoftStatus {
  return { role: roleOf(core), term: core.term, leader: core.leader };
}

/** Everything worth showing. */
export function statusOf(core: Core): RaftStatus {
  const { log, configuration } = core;
  const progress = [...(core.leading?.progress.values() ?? [])];
  // No spread of `softStatus`: with it, V8 takes many times as long to build this object.
  return {
    role: roleOf(core),
    term: core.term,
    leader: core.leader,
    replica: core.id,
    vote: core.vote,
    commit: log.commit,
    applied: log.applied,
    durable: log.durable,
    last: log.last,
    lastTerm: log.lastTerm,
    first: log.first,
    configuration,
    configurationIndex: core.configurations.index,
    awaitsImage: core.awaitsImage,
    progress: progress.map((member) => ({
      replica: member.replica,
      state: member.state,
      match: member.match,
      next: member.next,
      active: isActive(core, member),
      declines: member.declines,
      learner:
        !configuration.voters.includes(member.replica) && !configuration.outgoing.includes(member.replica),
    })),
  };
}
