import type { Clock } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { MetaView } from '../contracts/cluster.ts';
import type { Waiters } from '../runtime/deadline.ts';

/**
 * Waits until every node of the cluster knows `what`, which came with `level`. A node of an earlier
 * version would stop at the first command that it does not know. Rejects with NOT_READY at
 * `deadline`. `changes` wakes when `view` has changed.
 */
export async function untilEveryNodeKnows(
  { clock, view, changes }: { readonly clock: Clock; readonly view: MetaView; readonly changes: Waiters },
  what: string,
  level: number,
  deadline: number,
): Promise<void> {
  const isKnown = (): true | undefined => view.featureLevel >= level || undefined;
  await changes.until(clock, deadline, isKnown, () => {
    const message = `the cluster is at feature level ${view.featureLevel}, ${what} need ${level}: start and upgrade every node, then finish the upgrade`;
    return new RefusalError('NOT_READY', message);
  });
}
