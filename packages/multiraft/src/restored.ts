/** Turns what the log store found into what a core starts with. */
import { type Entry, type Index, initialRestored, type Restored, type SnapshotMeta } from '@seriatim/raft';
import type { ShardSpec } from './types.ts';

/** What the core of this replica starts from. */
export function restoredFrom(spec: ShardSpec): Restored {
  const initial = initialRestored(spec.initial);
  const { recovered } = spec;
  if (recovered === null) return initial;
  const { hardState, entries, first, commit, lostTo } = recovered;
  if (lostTo !== null) {
    const snapshot = { ...initial.snapshot, ...lostTo };
    return { hardState, snapshot, entries, first, commit, awaitsImage: true };
  }
  const snapshot = recovered.image ?? initial.snapshot;
  return {
    hardState,
    snapshot,
    entries: follows(entries, snapshot) ? entries : [],
    first,
    commit: Math.max(commit, snapshot.index) as Index,
    awaitsImage: false,
  };
}

/**
 * True when the entries belong after the image. A crash between "the image is complete" and "the
 * log was reset to it" may leave entries of leaders that did not have the image's last entry. Those
 * with lower terms must go, because terms never fall along a log (paper 5.3). Others are like any
 * uncommitted entries: the next leader replaces them.
 */
function follows(entries: readonly Entry[], image: SnapshotMeta): boolean {
  const [first] = entries;
  return first === undefined || first.term >= image.term;
}
