import type { PartitionState } from '../../state/partition-state.ts';
import type { Totals } from '../../state/subscription-command.ts';

/** The messages of a partition that a subscription has not handled. */
export interface Backlog {
  readonly unsettled: number;
  readonly lost: number;
}

/**
 * Removed messages count as lost, even if the subscription's totals don't have them yet. At least
 * `lostMin` are lost.
 */
export function backlogOf(
  { lowWatermark, nextOffset }: PartitionState,
  { done, lost }: Pick<Totals, 'done' | 'lost'>,
  lostMin = 0,
): Backlog {
  const uncounted = Math.max(0, lowWatermark - done, lostMin - lost);
  return { unsettled: Math.max(0, nextOffset - done - uncounted), lost: lost + uncounted };
}
