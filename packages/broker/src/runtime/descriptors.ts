/**
 * How many files and connections this process may have open, and how many of them clients may take.
 */
import { readFileSync } from 'node:fs';

/** At most one of this many descriptors is for the segments and images of all shards. */
const SHARD_FILES_PART = 8;
/** Descriptors for these files if the system does not tell its limit. */
const SHARD_FILES_DEFAULT = 1_024;
/**
 * Descriptors that the node keeps for its journal, segments, images and peers. If the limit is
 * small, it keeps half of it.
 */
const RESERVE_MAX = 1_024;

/**
 * Highest file descriptor for connections of each port. The other two ports may use higher ones
 * than clients, because they must answer even when clients have used up theirs.
 */
export interface DescriptorLimits {
  readonly client: number;
  readonly http: number;
  readonly peer: number;
}

/** Divides `limit`, the most descriptors that the process may have. */
export function descriptorLimits(limit: number): DescriptorLimits {
  const client = limit - reserveOf(limit);
  const left = reserveOf(limit) - reservedShardFiles(limit);
  return { client, http: client + Math.ceil(left / 2), peer: client + Math.ceil((left * 3) / 4) };
}

/**
 * How many descriptors the shards share for their files. They come from the reserve, and from those
 * that the ports leave free because they take at most `connectionsMax` connections together.
 */
export function shardFilesMax(limit: number, connectionsMax: number): number {
  if (!Number.isFinite(limit)) return SHARD_FILES_DEFAULT;
  const unused = Math.max(0, descriptorLimits(limit).client - connectionsMax);
  return Math.min(Math.floor(limit / SHARD_FILES_PART), reservedShardFiles(limit) + unused);
}

const reserveOf = (limit: number): number => Math.min(RESERVE_MAX, Math.floor(limit / 2));
const reservedShardFiles = (limit: number): number =>
  Math.min(Math.floor(limit / SHARD_FILES_PART), RESERVE_MAX / 2);

/** The limit that the system sets (`ulimit -n`); infinite where it does not say. */
export function openFilesMax(): number {
  try {
    const [, limit] = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8')) ?? [];
    return limit === undefined ? Number.POSITIVE_INFINITY : Number(limit);
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}
