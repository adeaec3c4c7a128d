/**
 * One replica of a partition. Every replica applies the log and serves reads. The leader also takes
 * appends and delivers messages to consumers.
 */

export { type OpenPartition, openPartition, type PartitionOptions } from './open-partition.ts';
export type { RecordSource } from './read/record-source.ts';
export { shardPrefix } from './sleep/index-table.ts';
export { NameFilters } from './sleep/name-filter.ts';
export { awaitedRoute } from './state/await-route.ts';
export { type CompressionConfig, defaultPartitionConfig, type PartitionConfig } from './state/config.ts';
export type { TimerSpill } from './state/timers/spilled-records.ts';
