/**
 * How many files and connections this process may have open, and how many of them clients may take.
 */
import { readFileSync } from 'node:fs';

/** One of this many descriptors is for the segments and images of all shards. */
const SHARD_FILES_PART = 8;
/** Descriptors for these files if the system does not tell its limit. */
const SHARD_FILES_DEFAULT = 1_024;
/**
 * Further descriptors that the node keeps for its journal and its peers. If the limit is small, it
 * keeps half of what is left.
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
  /** How many descriptors the shards share for their files. Connections leave that many free. */
  readonly shardFiles: number;
}

/** Divides `limit`, the most descriptors that the process may have. */
export function descriptorLimits(limit: number): DescriptorLimits {
  const shardFiles = Number.isFinite(limit) ? Math.floor(limit / SHARD_FILES_PART) : SHARD_FILES_DEFAULT;
  const left = limit - shardFiles;
  const reserve = Math.min(RESERVE_MAX, Math.floor(left / 2));
  return {
    client: left - reserve,
    http: left - Math.floor(reserve / 2),
    peer: left - Math.floor(reserve / 4),
    shardFiles,
  };
}

/** The limit that the system sets (`ulimit -n`); infinite where it does not say. */
export function openFilesMax(): number {
  try {
    const [, limit] = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8')) ?? [];
    return limit === undefined ? Number.POSITIVE_INFINITY : Number(limit);
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}
