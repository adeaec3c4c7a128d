import { releasedUpTo } from './conditions.ts';
import type { Core, Leading } from './core.ts';
import { matchOf } from './leading.ts';
import { continueMembershipChange } from './membership.ts';
import { shift } from './position.ts';
import { quorumValue } from './quorum.ts';
import { releaseReads } from './read-index.ts';
import type { Index } from './types.ts';

/**
 * Moves the commit index forward, never back. Returns true if it moved. A replica that lost its
 * state can't apply anything, so its commit index stays.
 */
export function commitTo(core: Core, index: Index): boolean {
  if (core.awaitsImage || index <= core.log.commit) {
    return false;
  }
  core.log.commit = index;
  core.configurations.committedTo(index);
  return true;
}

/**
 * Commits what a quorum has on disk, if the newest such entry is of the current term. An older
 * entry may still be overwritten, even if a majority has it (paper 5.4.2, figure 8).
 */
export function advanceCommit(core: Core, leading: Leading): void {
  const { log } = core;
  const before = log.commit;
  const stored = quorumValue(core.configuration, (replica) => matchOf(core, leading, replica)) as Index;
  const index = releasedUpTo(core, leading, stored);
  if (index <= before || log.term(index) !== core.term) {
    return;
  }
  leading.uncommittedBytes -= log.bytes(shift(before, 1), index);
  leading.sendDue = true;
  commitTo(core, index);
  releaseReads(core, leading);
  continueMembershipChange(core, leading);
}
