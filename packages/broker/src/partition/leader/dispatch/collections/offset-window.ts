import { type GroupKey, NO_KEY } from '../../../state/group-key.ts';

const CAPACITY_AT_FIRST = 16;

/**
 * Tracks which records between the floor and the scan position are open, in a ring buffer by
 * offset. The floor is the offset of the first open record, or the scan position if none is open.
 */
export class OffsetWindow {
  /** For an open record, its group's key with all bits inverted, which is never 0. Otherwise 0. */
  #ring: Int32Array = new Int32Array(CAPACITY_AT_FIRST);
  #floor: number;
  #end: number;

  constructor(floor: number) {
    this.#floor = floor;
    this.#end = floor;
  }

  /** Every record below this offset is settled, or belongs to a group that is behind. */
  get floor(): number {
    return this.#floor;
  }
  /** The scan position: the scan has examined all records below this offset. */
  get end(): number {
    return this.#end;
  }

  /** The key of the group that the floor waits for, or NO_KEY if no record is open. */
  get blockingKey(): GroupKey {
    if (this.#floor >= this.#end) return NO_KEY;
    return ~(this.#ring[this.#floor & (this.#ring.length - 1)] as number) as GroupKey;
  }

  /** Advances the scan position without opening the records that it passes. */
  pass(end: number): void {
    if (end <= this.#end) return;
    // If no record is open, the floor advances too, and the ring does not need to grow.
    if (this.#floor < this.#end) this.#growTo(end);
    else this.#floor = end;
    this.#end = end;
  }

  /** Opens records. If they end after the scan position, the position advances to their end. */
  open(offset: number, count: number, key: GroupKey): void {
    const end = offset + count;
    if (offset > this.#end)
      throw new Error(
        `dispatch invariant violated: offset ${offset} opened after the scan position ${this.#end}`,
      );
    this.#growTo(Math.max(end, this.#end));
    const mask = this.#ring.length - 1;
    for (let at = offset; at < end; at++) this.#ring[at & mask] = ~key;
    if (end > this.#end) this.#end = end;
  }

  /** Closes records that are settled or whose group fell behind, and advances the floor. */
  close(offset: number, count: number): void {
    const mask = this.#ring.length - 1;
    const end = Math.min(offset + count, this.#end);
    for (let at = Math.max(offset, this.#floor); at < end; at++) this.#ring[at & mask] = 0;
    if (offset > this.#floor) return;
    let floor = this.#floor;
    while (floor < this.#end && this.#ring[floor & mask] === 0) floor++;
    this.#floor = floor;
  }

  /** The memory that {@link shrink} can free. */
  get grownBytes(): number {
    return (this.#ring.length - CAPACITY_AT_FIRST) * Int32Array.BYTES_PER_ELEMENT;
  }

  /** Sets the scan position back to the floor. No record is open afterwards. */
  rewind(): void {
    this.#ring.fill(0);
    this.#end = this.#floor;
  }

  /** Gives up a ring that has grown, if no record is open. */
  shrink(): void {
    if (this.#floor === this.#end && this.grownBytes > 0) this.#ring = new Int32Array(CAPACITY_AT_FIRST);
  }

  /** Grows the ring to cover the offsets from the floor to `end`. Unused slots hold 0. */
  #growTo(end: number): void {
    const needed = end - this.#floor;
    const old = this.#ring;
    if (needed <= old.length) return;
    let capacity = old.length;
    while (capacity < needed) capacity *= 2;
    const larger = new Int32Array(capacity);
    for (let at = this.#floor; at < this.#end; at++) {
      larger[at & (capacity - 1)] = old[at & (old.length - 1)] as number;
    }
    this.#ring = larger;
  }
}
