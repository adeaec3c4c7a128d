import type { Fate } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { ProposeResult } from '@seriatim/raft';

/**
 * Proposes a command with `propose`. Throws a RefusalError at once if Raft refuses it. The promise
 * resolves when the command is applied. It rejects with NOT_COMMITTED if leadership is lost before.
 */
export function proposed(propose: (settle: (fate: Fate) => void) => ProposeResult): Promise<void> {
  const settled: { resolve: () => void; reject: (error: Error) => void } = {
    resolve: () => {},
    reject: () => {},
  };
  const committed = new Promise<void>((resolve, reject) => Object.assign(settled, { resolve, reject }));
  const result = propose((fate) => {
    if (fate.type === 'applied') return settled.resolve();
    const outcome = fate.type === 'overwritten' ? 'not-applied' : 'unknown';
    const message = 'leadership was lost before it was stored; ask the new leader';
    settled.reject(new RefusalError('NOT_COMMITTED', message, { outcome }));
  });
  if (result.type === 'accepted') return committed;
  if (result.reason === 'tooMuchUncommitted') {
    throw new RefusalError('OVERLOADED', 'too much is not committed yet in this partition; try again');
  }
  throw notLeading();
}

/** Refuses a call that only the partition's leader can answer. */
export function notLeading(): RefusalError {
  return new RefusalError('NOT_LEADER', 'this replica does not lead the partition; ask its leader');
}
