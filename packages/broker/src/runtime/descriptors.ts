/**
 * How many files and connections this process may have open, and how many of them clients may take.
 */
import { readFileSync } from 'node:fs';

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
  const reserve = Math.min(RESERVE_MAX, Math.floor(limit / 2));
  return {
    client: limit - reserve,
    http: limit - Math.floor(reserve / 2),
    peer: limit - Math.floor(reserve / 4),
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
