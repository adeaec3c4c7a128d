// For programs that run a node in their own process: tests and tools.

export { loadConfig, type NodeConfig } from './node/config/config.ts';
export { ConfigError } from './node/config/config-error.ts';
export { machineNodes } from './node/config/machine-nodes.ts';
export { settingNames } from './node/config/setting-names.ts';
export { main as runNode, serveNode } from './node/program/main.ts';
export { plainOutput } from './node/program/output.ts';
export { serveTestNode } from './node/program/test-program.ts';
export { type RunningNode, startNode } from './node/start.ts';
export { keptData, temporaryData } from './node/testing/test-data.ts';
export type { NodeOptions } from './node/wiring.ts';
export type { ClusterSecret, ClusterSecrets } from './peer/cluster-secret.ts';
export { defaultPeerLimits, type PeerLimits } from './peer/peer-limits.ts';
export { PeerLinks, type PeerLinksOptions } from './peer/peer-links.ts';
export { type Logger, openLog } from './runtime/log.ts';
export { RealClock } from './runtime/real-clock.ts';

// For `seriatim backup`.

export { createBackup } from './backup/create.ts';
export { openStore } from './backup/location.ts';
export { listBackups, type OpenBackup, openBackup } from './backup/open-backup.ts';
export type { BackupSource } from './backup/shard-copier.ts';
export { type BackedUpTopic, findBackedUpTopic } from './backup/topic/backed-up-topic.ts';
export { findLastCopy } from './backup/topic/last-copy.ts';
export type { BackedUpMessage, TopicMessages } from './backup/topic/topic-messages.ts';
export { verifyBackup } from './backup/verify.ts';
export { restoreBackup } from './node/restore-backup.ts';

// The contracts of subscriptions. `export type *` would declare their constants without the values.

export * from './contracts/consume.ts';
export * from './contracts/subscription.ts';
