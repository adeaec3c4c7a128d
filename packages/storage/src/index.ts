export {
  hasNeverJoined,
  type Identity,
  IdentityKeeper,
  type IdentityRead,
  readIdentity,
} from './data-directory/identity.ts';
export { listSetAside, removeSetAside, restoreSetAside, type SetAside } from './data-directory/set-aside.ts';
export { type DumpLines, dumpImages, dumpJournal, dumpSegments } from './dump.ts';
export { type LockDirectory, lockDirectory } from './files/directory-lock.ts';
export type { FreeSpaceStatus } from './files/free-space.ts';
export { nodeFileSystem } from './files/node-file-system.ts';
export * from './files/ports.ts';
export { ScratchFile, type ScratchPlace } from './files/scratch-file.ts';
export { decodeSmallFile, encodeSmallFile, readSmallFile, writeSmallFile } from './files/small-file.ts';
export { type IndexChange, type IndexStore, MemoryIndexStore } from './index-store/index-store.ts';
export { LevelIndexStore } from './index-store/level-index-store.ts';
export type { JournalStatistics } from './journal/journal.ts';
export { NodeStore, type StorageStatistics } from './node-store.ts';
export {
  type LostNodeStore,
  type NodeStoreOptions,
  type OpenedNodeStore,
  openNodeStore,
} from './open-node-store.ts';
export { defaultStorageConfig, type StorageConfig } from './runtime/config.ts';
export type { DamageStatistics, Unreadable } from './segments/damaged-segments.ts';
export type { ReplicaLinks } from './segments/other-replicas.ts';
export type { BelowFirst, RecordsFound } from './segments/record-lookup.ts';
export { decodePiece, encodePiece, type RecordPiece } from './segments/segment-copy.ts';
export type { SegmentRecord } from './segments/segment-format.ts';
export type { SegmentExtent, SegmentReader } from './segments/segment-reader.ts';
export { hashBytes } from './tables/group-slots.ts';
export {
  type Columns,
  GroupTable,
  type GroupTableOptions,
} from './tables/group-table.ts';
export { KEY_BYTES_MAX, KeySlab, type KeySnapshot } from './tables/key-slab.ts';
export { KeyTable } from './tables/key-table.ts';
export { Column, PagedMap, SharedPages } from './tables/shared-pages.ts';
