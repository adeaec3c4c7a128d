// For programs that run a node in their own process: tests and tools.

export type { ClusterSecret } from './node/cluster-secret.ts';
export { ConfigError, loadConfig, type NodeConfig, settingNames } from './node/config.ts';
export { type Logger, openLog } from './node/log.ts';
export { machineNodes } from './node/machine-nodes.ts';
export { main as runNode } from './node/main.ts';
export { defaultPeerLimits, type PeerLimits } from './node/peer-limits.ts';
export { PeerLinks, type PeerLinksOptions } from './node/peer-links.ts';
export { RealClock } from './node/real-clock.ts';
export type { NodeOptions } from './node/shards.ts';
export { type RunningNode, startNode } from './node/start.ts';

// For `seriatim backup`.

export { createBackup } from './backup/create.ts';
export { restoreBackup } from './backup/restore.ts';
export type { BackupSource } from './backup/shard-copier.ts';
export { verifyBackup } from './backup/verify.ts';

// What the rooms need of each other for subscriptions.

export type * from './consume-contracts.ts';
export type * from './subscription-contracts.ts';
