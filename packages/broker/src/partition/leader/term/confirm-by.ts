import { RefusalError } from '@seriatim/protocol';
import type { LeaderContext } from './leader-context.ts';
import { notLeading } from './refusals.ts';

/**
 * Resolves with the result of `read` at the moment when a quorum has confirmed the leader. It
 * always asks the quorum, and also waits for a leader that is only elected. Rejects with NOT_LEADER
 * or DEADLINE.
 */
export function confirmBy<T>(
  { acrossTerms, term }: Pick<LeaderContext, 'acrossTerms' | 'term'>,
  deadline: number,
  read: () => T,
): Promise<T> {
  if (term.ended) return Promise.reject(notLeading());
  const confirmed = new Promise<T>((resolve, reject) => {
    const lost = 'leadership was lost before it was confirmed; ask the new leader';
    term.askQuorum((leads) => (leads ? resolve(read()) : reject(new RefusalError('NOT_LEADER', lost))));
  });
  const late = (): Error =>
    new RefusalError('DEADLINE', 'no majority confirmed the leader before the deadline');
  return acrossTerms.answers.by(deadline, confirmed, late);
}
