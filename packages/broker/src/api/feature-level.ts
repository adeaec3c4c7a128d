import { RefusalError } from '@seriatim/protocol';
import type { ApiContext } from './context.ts';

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
