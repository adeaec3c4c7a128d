// For simulations and the test broker: the parts of a node that run without gRPC, disk and process.

export { AuditLog } from './access/audit-log.ts';
export { Caller } from './access/caller.ts';
export { ANYBODY } from './access/guard.ts';
export { Quota } from './access/quota.ts';
export { createBackup } from './backup/create.ts';
export { restoreBackup } from './backup/restore.ts';
export type { BackupSource } from './backup/shard-copier.ts';
export { verifyBackup } from './backup/verify.ts';
export type { LeaderDirectory, Offset, TopicId, TopicView } from './contracts.ts';
export { REQUEST_RECORDS } from './contracts.ts';
export { LeaderAdministration, serveAdministration } from './front/administration-caller.ts';
export type { Api } from './front/api.ts';
export { FrontDoor } from './front/front-door.ts';
export { hasMembers, wantedMembers } from './membership/membership.ts';
export { MetaAdmin } from './meta/admin.ts';
export { MetaCatchUp } from './meta/catch-up.ts';
export { MetaClient } from './meta/client.ts';
export { encodeCommand } from './meta/command-codec.ts';
export type { MetaCommand } from './meta/execute.ts';
export { type FormationAnswer, formationAnswer, ownIdentity } from './meta/formation.ts';
export { formCluster } from './meta/forming.ts';
export { MetaLeader } from './meta/meta-leader.ts';
export { FEATURE_LEVEL } from './meta/model.ts';
export { OperationAdmin } from './meta/operation-admin.ts';
export { OperationDriver } from './meta/operation-driver.ts';
export { OperationSteps } from './meta/operation-steps.ts';
export { GatheringRouteAssigner } from './meta/route-assigner.ts';
export { Router } from './meta/router.ts';
export { MetaState } from './meta/state.ts';
export { MetaSubscriptionAdmin } from './meta/subscription-admin.ts';
export { loadConfig } from './node/config.ts';
export { takePart } from './node/joining.ts';
export { NodeRemoved } from './node/known-members.ts';
export { openLog } from './node/log.ts';
export { nodeHealth } from './node/node-health.ts';
export { NodeStorage } from './node/open-storage.ts';
export { defaultPeerCallLimits, FramedPeerCalls } from './node/peer-calls.ts';
export { type Links, statusFor } from './node/peers.ts';
export { serveRecords } from './node/replica-links.ts';
export { type NodeOptions, openApi, openDoor, openGround, openShards, type Shards } from './node/shards.ts';
export { StopList } from './node/stop-list.ts';
export {
  defaultPartitionConfig,
  encodePosition,
  type OpenPartition,
  openPartition,
  type RecordSource,
} from './partition/index.ts';
export { explain as explainGroup } from './partition/subscription/group-explanation.ts';
export { defaultSubscriptionLimits } from './partition/subscription/limits.ts';
export { PartitionSubscriptions } from './partition/subscription/partition-subscriptions.ts';
export type { SubscriptionDispatcher } from './partition/subscription/subscription-dispatcher.ts';
export { subscriptionLag } from './partition/subscription/subscription-lag.ts';
export type { LocalPartitions, Partition } from './partition-contract.ts';
