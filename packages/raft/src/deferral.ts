/**
 * A commit needs only a quorum. So the leader sends small entries at once only to the members that
 * answer first. The others are *spare*: they get many entries in one append, and write them to
 * disk together. For Raft, this is the same as a slow network.
 */
import type { Core, Leading } from './core.ts';
import { shift } from './position.ts';
import type { Progress } from './progress.ts';

/** Most entries that wait for a spare member. */
const DEFERRED_ENTRIES_MAX = 32;

/** True if the member's next entries may wait. */
export function isDeferred({ log, config }: Core, leading: Leading, progress: Progress): boolean {
  const { spare, state, replica, next, sendUpTo } = progress;
  if (!spare || state !== 'replicate' || replica === leading.transferee) {
    return false;
  }
  const areFew = next >= log.cacheFirst && log.last - next < DEFERRED_ENTRIES_MAX;
  return (
    next > sendUpTo && next > leading.awaited && areFew && log.bytes(next, log.last) < config.deferredBytesMax
  );
}

/** Call it when a member's match has risen, before the commit index follows. */
export function noteMatch(core: Core, leading: Leading, progress: Progress): void {
  progress.spare = progress.match >= leading.raceFrom && progress.match <= core.log.commit;
}

/**
 * The tick between two heartbeats in which a new leader's spare members get their entries. All
 * leaders of a node send their heartbeats in one tick. If they also sent these entries together,
 * the burst would delay the entries that somebody waits for.
 */
export function drawSpareTick({ config }: Core): number {
  return Math.floor(config.random() * (config.heartbeatTicks - 1));
}

/**
 * One tick of a leader. The spare members get their entries once per heartbeat. They also get them
 * if an entry is not committed, because a needed member may be stuck. Once per election timeout no
 * member is spare. The next entry then shows who answers first.
 */
export function tickDeferral(core: Core, leading: Leading): void {
  const { commit, last } = core.log;
  const races = core.now % core.config.electionTimeoutTicks === 0;
  if (races) {
    leading.raceFrom = shift(last, 1);
  } else if (commit === last && leading.heartbeatElapsed !== leading.spareTick) {
    return;
  }
  for (const progress of leading.progress.values()) {
    leading.sendDue ||= progress.spare && progress.next <= last;
    progress.sendUpTo = last;
    progress.spare &&= !races;
  }
}
