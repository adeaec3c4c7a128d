import type { Time } from '../../../runtime/time.ts';
import type { PartitionContext } from '../../state/partition-context.ts';
import type { AcrossTerms } from './across-terms.ts';
import type { Term } from './term.ts';

/** What the parts of a leader share. Each part picks the fields that it uses. */
export interface LeaderContext extends Omit<PartitionContext, 'clock' | 'movesOf'> {
  /** Timers come from the term. */
  readonly clock: Time;
  readonly term: Term;
  readonly acrossTerms: AcrossTerms;
  readonly movesOf: (partition: number) => OtherPartition;
}

/** What a leader asks of the leader of another partition. */
export type OtherPartition = Pick<
  ReturnType<PartitionContext['movesOf']>,
  'blockages' | 'discardStay' | 'keepsMovedIds' | 'offsetAt' | 'remainders' | 'stayState' | 'stays'
>;
