export { defaultStorageConfig, type StorageConfig } from './config.ts';
export { type LockDirectory, lockDirectory } from './directory-lock.ts';
export { type DumpLines, dumpImages, dumpJournal, dumpSegments } from './dump.ts';
export type { FreeSpaceStatus } from './free-space.ts';
export {
  type Columns,
  GroupTable,
  type GroupTableOptions,
} from './group-table.ts';
export {
  hasNeverJoined,
  type Identity,
  IdentityKeeper,
  type IdentityRead,
  readIdentity,
} from './identity.ts';
export type { JournalStatistics } from './journal.ts';
export type { KeySnapshot } from './key-slab.ts';
export { KeyTable } from './key-table.ts';
export { nodeFileSystem } from './node-file-system.ts';
export { NodeStore, type StorageStatistics } from './node-store.ts';
export {
  type LostNodeStore,
  type NodeStoreOptions,
  type OpenedNodeStore,
  openNodeStore,
} from './open-node-store.ts';
export type { ReplicaLinks } from './other-replicas.ts';
export * from './ports.ts';
export { decodePiece, encodePiece, type RecordPiece } from './segment-copy.ts';
export type { SegmentRecord } from './segment-format.ts';
export type { SegmentExtent, SegmentReader } from './segment-reader.ts';
export type { BelowFirst, RecordsFound } from './segment-reading.ts';
export type { RepairStatistics, Unreadable } from './segment-repairs.ts';
export { listSetAside, removeSetAside, restoreSetAside, type SetAside } from './set-aside.ts';
export { PagedMap, SharedPages } from './shared-pages.ts';
export { readSmallFile, writeSmallFile } from './small-file.ts';
