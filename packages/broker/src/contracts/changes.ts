/** How a node asks a partition which groups have changed. Groups are named by their hashes. */

/** Asks for the groups that changed after a log index. */
export interface ChangesQuestion {
  /** The node that asks. Its next question ends the wait of this one. */
  readonly asker: number;
  /** The `index` of the last answer. */
  readonly after: number;
  /** The groups of interest, see {@link filterOf}. The leader keeps it only during the call. */
  readonly filter: Uint8Array;
  /** How long the leader waits for a change before it answers without one. */
  readonly waitMilliseconds: number;
}

/** The groups that got a message or a seal, up to a log index. */
export interface Changes {
  readonly index: number;
  /** The high watermark at `index`. */
  readonly highWatermark: number;
  /** The changed groups that pass the filter. Null: the leader can't tell, so it may be all. */
  readonly hashes: readonly number[] | null;
  /** The changes in `hashes` have added no message below this offset. */
  readonly firstOffset: number;
}

/** With 16 bits for a group and 3 probes, about 1 of 200 other groups passes a filter. */
const FILTER_BYTES_PER_GROUP = 2;
const FILTER_PROBES = 3;
const FILTER_BYTES_MIN = 64;
const FILTER_BYTES_MAX = 256 * 1024;

/** 30 bits from the name `bytes[start, end)`. Nodes of other releases rely on these values. */
export function hashOfGroup(bytes: Uint8Array, start = 0, end: number = bytes.length): number {
  let hash = 0x811c9dc5;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ (bytes[at] as number), 0x01000193);
  return mixed(hash);
}

/** A Bloom filter of hashes. */
export function filterOf(hashes: readonly number[]): Uint8Array {
  const bytes = Math.max(FILTER_BYTES_MIN, hashes.length * FILTER_BYTES_PER_GROUP);
  const filter = new Uint8Array(Math.min(bytes, FILTER_BYTES_MAX));
  for (const hash of hashes) {
    for (let probe = 0; probe < FILTER_PROBES; probe++) {
      const bit = bitOf(filter, hash, probe);
      filter[bit >>> 3] = (filter[bit >>> 3] as number) | (1 << (bit & 7));
    }
  }
  return filter;
}

/** True for each hash that the filter was made of, and for few others. An empty filter has none. */
export function passesFilter(filter: Uint8Array, hash: number): boolean {
  if (filter.length === 0) return false;
  for (let probe = 0; probe < FILTER_PROBES; probe++) {
    const bit = bitOf(filter, hash, probe);
    if (((filter[bit >>> 3] as number) & (1 << (bit & 7))) === 0) return false;
  }
  return true;
}

const bitOf = (filter: Uint8Array, hash: number, probe: number): number =>
  mixed(hash ^ (probe << 30)) % (filter.length * 8);

function mixed(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  return Math.imul(first ^ (first >>> 13), 0xc2b2ae35) >>> 2;
}
