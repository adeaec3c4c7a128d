import {
  beginChange,
  changeFault,
  EMPTY_CONFIGURATION,
  encodeConfiguration,
  endChange,
  isJoint,
} from './configuration.ts';
import type { Core, Leading } from './core.ts';
import { appendAsLeader } from './leading.ts';
import { becomeFollower } from './roles.ts';
import type { ConfigurationChange, Refusal, ReplicaId, Term } from './types.ts';
import { NO_REPLICA } from './types.ts';

/** Lost replicas may have led terms that this one never saw. A forced change skips this many. */
const LOST_TERMS = 1_000;

/**
 * Says why a change can't begin now. Returns null if it can. Only one change runs at a time, and
 * none begins before the leader has committed an entry of its own term. Otherwise an uncommitted
 * configuration of an earlier term could still win on other replicas (paper 6, and its known
 * correction).
 */
export function changeRefusal(core: Core, leading: Leading, change: ConfigurationChange): Refusal | null {
  if (changeFault(change) !== null) {
    return 'invalidChange';
  }
  if (core.log.commit < leading.noop) {
    return 'notConfirmed';
  }
  const { configurations, log } = core;
  return isJoint(configurations.current) || configurations.index > log.commit ? 'changePending' : null;
}

/** Appends the configuration that begins the change. {@link continueMembershipChange} ends it. */
export function beginMembershipChange(core: Core, leading: Leading, change: ConfigurationChange): void {
  const data = encodeConfiguration(beginChange(core.configuration, change));
  appendAsLeader(core, leading, 'configuration', data);
}

/**
 * Continues after the commit index has moved. If a joint configuration is committed, this leader
 * ends it, even if an earlier leader began it. If the committed configuration has this leader no
 * longer as a voter, the leader steps down (paper 6).
 */
export function continueMembershipChange(core: Core, leading: Leading): void {
  const { configurations, log } = core;
  if (log.commit < leading.noop || configurations.index > log.commit) {
    return;
  }
  if (isJoint(configurations.current)) {
    appendAsLeader(core, leading, 'configuration', encodeConfiguration(endChange(configurations.current)));
  } else if (!core.isVoter) {
    orderSuccessor(core, leading);
    becomeFollower(core, core.term, NO_REPLICA);
  }
}

/**
 * Makes `voters` the only members, after a majority is lost for ever. Committed entries that this
 * replica lacks are lost. The new entry has the highest term, so only this replica can win the next
 * election. It keeps its whole log, whatever the conditions of the entries are. The other replicas
 * must never return.
 */
export function forceVoters(core: Core, voters: readonly ReplicaId[]): void {
  becomeFollower(core, (core.term + LOST_TERMS) as Term, NO_REPLICA);
  const data = encodeConfiguration({ ...EMPTY_CONFIGURATION, voters });
  core.configurations.append(core.log.append(core.term, 'configuration', data));
}

/** A removed leader tells a voter with the whole log to campaign, which saves a timeout. */
function orderSuccessor(core: Core, leading: Leading): void {
  for (const voter of core.configuration.voters) {
    if (leading.progress.get(voter)?.match === core.log.last && !core.refused.has(voter)) {
      core.send({ type: 'timeoutNow', from: core.id, to: voter, term: core.term });
      return;
    }
  }
}
