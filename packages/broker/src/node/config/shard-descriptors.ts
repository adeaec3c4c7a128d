import { defaultPeerLimits } from '../../peer/peer-limits.ts';
import { openFilesMax, shardFilesMax } from '../../runtime/descriptors.ts';
import type { NodeConfig } from './config.ts';

/** How many file descriptors the shards of this process share. */
export function shardDescriptors({ limits }: NodeConfig): number {
  const { connectionsMax } = defaultPeerLimits.connections;
  const connections = limits.clientConnectionsMax + limits.httpConnectionsMax + connectionsMax;
  return shardFilesMax(openFilesMax(), connections);
}
