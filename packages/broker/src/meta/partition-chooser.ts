/**
 * Chooses the partition of a new group: the least loaded one. A consistent hash decides between
 * equals. The choice is pure, so that all replicas agree.
 */

import { crc32OfRange } from '@seriatim/bytes';

const UINT32 = 0x1_0000_0000;

/**
 * Jump consistent hash (Lamping and Veach 2014) over a 32-bit key: a bucket in [0, buckets). When
 * buckets are added, a key either stays or moves to a new one. The generator is a 32-bit mixer
 * instead of the paper's 64-bit one.
 */
export function jumpHash(key: number, buckets: number): number {
  let seed = key >>> 0;
  let bucket = 0;
  let next = 0;
  while (next < buckets) {
    bucket = next;
    seed = (seed + 0x9e3779b9) >>> 0;
    next = Math.floor((bucket + 1) * (UINT32 / (mix(seed) + 1)));
  }
  return bucket;
}

function mix(seed: number): number {
  let word = Math.imul(seed ^ (seed >>> 16), 0x21f0aaad);
  word = Math.imul(word ^ (word >>> 15), 0x735a2d97);
  return (word ^ (word >>> 15)) >>> 0;
}

/**
 * Loads of the partitions of one topic, and the choice for the next group. A load is a number of
 * groups. The choice depends only on the loads and the name. So a replica that was restored from an
 * image chooses like the others.
 */
export class PartitionChooser {
  readonly #loads: number[];
  /** Partitions at the lowest load, ascending; empty: to be found again. */
  #least: number[] = [];

  /** `loads`: what the partitions have before any group is counted; default: 0. */
  constructor(partitions: number, loads: readonly number[] = []) {
    this.#loads = Array.from({ length: partitions }, (_, partition) => loads[partition] ?? 0);
  }

  get loads(): readonly number[] {
    return this.#loads;
  }

  /** Chooses the partition for the new group `bytes[start, end)`, and counts it there. */
  choose(bytes: Uint8Array, start = 0, end: number = bytes.length): number {
    const at = this.#placeAmongLeast(bytes, start, end);
    const partition = this.#least[at] ?? 0;
    this.#least.splice(at, 1);
    this.#loads[partition] = (this.#loads[partition] ?? 0) + 1;
    return partition;
  }

  /** The partition that {@link choose} would give now. */
  peek(name: Uint8Array): number {
    const at = this.#placeAmongLeast(name);
    return this.#least[at] ?? 0;
  }

  /** Adds empty partitions: new groups go there until all have the same load. */
  grow(partitions: number): void {
    while (this.#loads.length < partitions) this.#loads.push(0);
    this.#least = [];
  }

  /** Counts a group that already has its place (restore). */
  add(partition: number): void {
    this.#loads[partition] = (this.#loads[partition] ?? 0) + 1;
    this.#least = [];
  }

  /** Counts a group that lost its route. */
  remove(partition: number): void {
    this.#loads[partition] = Math.max(0, (this.#loads[partition] ?? 0) - 1);
    this.#least = [];
  }

  #placeAmongLeast(bytes: Uint8Array, start = 0, end: number = bytes.length): number {
    if (this.#least.length === 0) this.#findLeast();
    return jumpHash(crc32OfRange(bytes, start, end), this.#least.length);
  }

  #findLeast(): void {
    const least = Math.min(...this.#loads);
    for (let partition = 0; partition < this.#loads.length; partition++) {
      if (this.#loads[partition] === least) this.#least.push(partition);
    }
  }
}
