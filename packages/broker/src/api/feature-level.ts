import { RefusalError } from '@seriatim/protocol';
import { catchUpIfPossible } from './admin/catch-up-if-possible.ts';
import type { ApiContext } from './context.ts';

/** Sends and GetCapabilities must not wait for an election. They wait at most half of this. */
const QUICK_MILLISECONDS = 400;

/** For a request that also works below `level`. Without a quorum, it uses the known level. */
export async function hasFeatureLevel(
  context: ApiContext,
  level: number,
  deadline: number,
): Promise<boolean> {
  const end = Math.min(deadline, context.clock.now() + QUICK_MILLISECONDS);
  if (context.state.featureLevel < level) await catchUpIfPossible(context, end);
  return context.state.featureLevel >= level;
}

/** Rejects with UNSUPPORTED if the cluster is below `level`. `what` names the call for people. */
export async function requireFeatureLevel(
  { catchUp, state }: ApiContext,
  level: number,
  what: string,
  deadline: number,
): Promise<void> {
  // The upgrade may have been finished through another node.
  if (state.featureLevel < level) await catchUp(deadline);
  if (state.featureLevel >= level) return;
  const message = `${what} needs feature level ${level}, and the cluster has ${state.featureLevel}; upgrade all nodes, then run: seriatim cluster upgrade --finish`;
  throw new RefusalError('UNSUPPORTED', message);
}
