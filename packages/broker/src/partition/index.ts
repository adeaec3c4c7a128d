/**
 * One replica of a partition. Every replica applies the log and serves reads. The leader also takes
 * appends and delivers messages to consumers.
 */

export { answerAdministration, remoteAdministration } from '../partition-calls/administration-codec.ts';
export {
  decodeAppendAnswer,
  decodeAppendBatch,
  encodeAppendAnswer,
  encodeAppendBatch,
} from '../partition-calls/append-codec.ts';
export {
  decodeGroupStatuses,
  decodeGroupStatusRequest,
  decodePartitionStatus,
  decodePartitionStatusRequest,
  encodeGroupStatuses,
  encodeGroupStatusRequest,
  encodePartitionStatus,
  encodePartitionStatusRequest,
  type MemberStatus,
  type PartitionStatus,
  partitionStatus,
} from '../partition-calls/status-codec.ts';
export {
  decodeWriterOpening,
  decodeWriterPositions,
  encodeWriterOpening,
  encodeWriterPositions,
} from '../partition-calls/writer-codec.ts';
export { type OpenPartition, openPartition } from './open-partition.ts';
export type { RecordSource } from './read/record-source.ts';
export { defaultPartitionConfig, type PartitionConfig } from './state/config.ts';
export { encodePosition } from './state/subscription-command.ts';
