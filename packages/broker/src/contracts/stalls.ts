import type { WorkKind } from '@seriatim/multiraft';

/** What held the event loop. `no-cpu`: the process was stopped, or did not get a core. */
export type StallKind = WorkKind | 'garbage-collection' | 'no-cpu';

/** A node reports its long stalls for this long. */
export const RECENT_STALLS_MILLISECONDS: number = 5 * 60_000;

/** A node's recent long stalls of one kind. */
export interface RecentStalls {
  /** A {@link StallKind}, or a kind of a later release. */
  readonly kind: string;
  readonly count: number;
  readonly milliseconds: number;
  readonly longestMilliseconds: number;
}
