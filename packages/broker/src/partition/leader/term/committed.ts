import type { Fate } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { ProposeResult } from '@seriatim/raft';
import { notLeading } from './refusals.ts';

/**
 * Proposes a command with `propose`. Throws a RefusalError at once if Raft refuses it. The promise
 * resolves when the command is applied. It rejects with NOT_COMMITTED if leadership is lost before.
 */
export function committed(propose: (settle: (fate: Fate) => void) => ProposeResult): Promise<void> {
  let settle = (_fate: Fate): void => {};
  const applied = new Promise<void>((resolve, reject) => {
    settle = (fate) => (fate.type === 'applied' ? resolve() : reject(notCommitted(fate)));
  });
  const result = propose(settle);
  if (result.type === 'accepted') return applied;
  if (result.reason === 'tooMuchUncommitted') {
    throw new RefusalError('OVERLOADED', 'too much is not committed yet in this partition; try again');
  }
  throw notLeading();
}

function notCommitted({ type }: Fate): RefusalError {
  const outcome = type === 'overwritten' ? 'not-applied' : 'unknown';
  const message = 'leadership was lost before it was stored; ask the new leader';
  return new RefusalError('NOT_COMMITTED', message, { outcome });
}
