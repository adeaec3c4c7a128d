/** A crash can come between the arrival of an image and the reset of the log to that image. */
import type { ShardId } from '@seriatim/multiraft';
import type { Entry, Index, Term } from '@seriatim/raft';
import type { ReplayedShard } from './journal-replay.ts';

/** A reset that the journal writes at its start. */
export interface MissedReset {
  readonly shard: ShardId;
  readonly index: Index;
  readonly term: Term;
  /** The entries after the image. They are written again, in the same frame as the reset. */
  readonly entries: readonly Entry[];
  readonly commit: Index;
}

/**
 * Returns a reset if the log ends before the image or contradicts it. Without the reset, the
 * replaced entries would count as committed after a loss of the image.
 */
export function missedReset(
  { shard, last, commit, skipped, entries }: ReplayedShard,
  { index, term }: Pick<Entry, 'index' | 'term'>,
): MissedReset | null {
  const contradicts = skipped?.index === index && skipped.term !== term;
  const [next] = entries;
  // Terms never fall along a log. And a leader whose entry is replaced has no valid later entries.
  const isNextReplaced =
    next?.index === index + 1 && (next.term < term || (contradicts && next.term === skipped.term));
  if (last < index || isNextReplaced) return { shard, index, term, entries: [], commit: index };
  // Earlier releases went on without the reset, so the replica may have confirmed later entries.
  return contradicts ? { shard, index, term, entries, commit } : null;
}
