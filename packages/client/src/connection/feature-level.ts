import { RefusalError } from '@seriatim/protocol';
import type { BrokerConnection } from '../contracts/ports.ts';

/** A cluster with a lower level would ignore parts of requests, such as the guard of a send. */
const FEATURE_LEVEL_MIN = 10;

/**
 * Rejects with UNSUPPORTED if the node's cluster is too old for this client, and with NOT_READY if
 * the cluster is still starting.
 */
export async function requireFeatureLevel(
  connection: BrokerConnection,
  timeoutMilliseconds: number,
): Promise<void> {
  const { featureLevel } = await connection.call('GetCapabilities', {}, timeoutMilliseconds);
  if (featureLevel >= FEATURE_LEVEL_MIN) return;
  if (featureLevel === 0) throw new RefusalError('NOT_READY', 'the cluster is starting; try again');
  const problem = `the cluster has feature level ${featureLevel}, and this client needs ${FEATURE_LEVEL_MIN}`;
  throw new RefusalError('UNSUPPORTED', `${problem}; upgrade the nodes first`);
}
