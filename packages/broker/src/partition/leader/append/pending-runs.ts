import type { GroupNumber } from '../../state/group-key.ts';

const GROUP = 0;
const ROUTE_EPOCH = 1;
const LAST_SEQUENCE = 2;
const PRODUCER = 3;
const EPOCH = 4;
const SEQUENCE = 5;
const COUNT = 6;
const CHECKSUM = 7;
const FIRST_OFFSET = 8;
const TIMESTAMP = 9;
const PREVIOUS = 10;
/** The newest earlier run of another group in the same slot. */
const OTHER = 11;
const STRIDE = 12;
const CAPACITY_AT_FIRST = 8;
const NONE = -1;

/**
 * The runs that a leader has proposed but not yet applied, and the group names that they add. The
 * leader checks new runs against these and against the applied state.
 *
 * Each run links to the previous run of its group. So the newest run of a group, or of one of its
 * writers, is found without a search through other groups.
 *
 * Runs leave in three ways:
 * - from the front, when their entry is applied
 * - from the end, when Raft refuses their entry
 * - all at once, when leadership changes
 */
export class PendingRuns {
  /** A ring buffer of rows. Run `id` is in row `id & mask`. Ids only grow. */
  #rows: Float64Array = new Float64Array(CAPACITY_AT_FIRST * STRIDE);
  #mask = CAPACITY_AT_FIRST - 1;
  #first = 0;
  #next = 0;
  /**
   * A hash table by the low bits of the group number: the id of each slot's newest run. An id below
   * `#first` means none. A table by number would take 8 bytes for each sleeping group.
   */
  #slots: Float64Array = new Float64Array(CAPACITY_AT_FIRST).fill(NONE);
  readonly #names = new Map<string, GroupNumber>();

  get count(): number {
    return this.#next - this.#first;
  }

  /** Id that the next run will get. {@link rollBack} and {@link release} take such an id. */
  get next(): number {
    return this.#next;
  }

  /** The group's newest run in flight, or -1. */
  newest(group: GroupNumber): number {
    let id = this.#slots[group & this.#mask] as number;
    while (id >= this.#first && this.#field(id, GROUP) !== group) id = this.#field(id, OTHER);
    return id < this.#first ? NONE : id;
  }

  /**
   * Searches the group's chain from run `id` backwards for a run of `producer` in the same route
   * epoch. Returns -1 if there is none.
   */
  ofProducer(id: number, producer: number): number {
    const routeEpoch = id === NONE ? 0 : this.routeEpoch(id);
    for (
      let at = id;
      at >= this.#first && this.routeEpoch(at) === routeEpoch;
      at = this.#field(at, PREVIOUS)
    ) {
      if (this.#field(at, PRODUCER) === producer) return at;
    }
    return NONE;
  }

  routeEpoch(id: number): number {
    return this.#field(id, ROUTE_EPOCH);
  }
  lastSequence(id: number): number {
    return this.#field(id, LAST_SEQUENCE);
  }
  epoch(id: number): number {
    return this.#field(id, EPOCH);
  }
  sequence(id: number): number {
    return this.#field(id, SEQUENCE);
  }
  runLength(id: number): number {
    return this.#field(id, COUNT);
  }
  checksum(id: number): number {
    return this.#field(id, CHECKSUM);
  }
  firstOffset(id: number): number {
    return this.#field(id, FIRST_OFFSET);
  }
  timestamp(id: number): number {
    return this.#field(id, TIMESTAMP);
  }

  push(
    group: GroupNumber,
    routeEpoch: number,
    lastSequence: number,
    producer: number,
    epoch: number,
    sequence: number,
    count: number,
    checksum: number,
    firstOffset: number,
    timestamp: number,
  ): void {
    if (this.count > this.#mask) this.#growRows();
    const id = this.#next++;
    const rows = this.#rows;
    const at = (id & this.#mask) * STRIDE;
    rows[at + GROUP] = group;
    rows[at + ROUTE_EPOCH] = routeEpoch;
    rows[at + LAST_SEQUENCE] = lastSequence;
    rows[at + PRODUCER] = producer;
    rows[at + EPOCH] = epoch;
    rows[at + SEQUENCE] = sequence;
    rows[at + COUNT] = count;
    rows[at + CHECKSUM] = checksum;
    rows[at + FIRST_OFFSET] = firstOffset;
    rows[at + TIMESTAMP] = timestamp;
    rows[at + PREVIOUS] = this.newest(group);
    this.#link(id);
  }

  /** Number of a name that a run in flight adds, or undefined. */
  name(key: string): GroupNumber | undefined {
    return this.#names.get(key);
  }
  addName(key: string, group: GroupNumber): void {
    this.#names.set(key, group);
  }
  dropNames(keys: readonly string[]): void {
    for (const key of keys) this.#names.delete(key);
  }

  /** Removes the runs from `runId` on, because Raft refused their entry. */
  rollBack(runId: number): void {
    while (this.#next > runId) {
      const id = --this.#next;
      const before = Math.max(this.#field(id, PREVIOUS), this.#field(id, OTHER));
      this.#slots[this.#field(id, GROUP) & this.#mask] = before;
    }
  }

  /** Removes the runs before `runId`, because their entry is applied. */
  release(runId: number): void {
    if (runId > this.#first) this.#first = runId;
  }

  #field(id: number, field: number): number {
    return this.#rows[(id & this.#mask) * STRIDE + field] as number;
  }

  /** Makes a run the newest of its slot. */
  #link(id: number): void {
    const group = this.#field(id, GROUP);
    const before = this.#slots[group & this.#mask] as number;
    const isSameGroup = before >= this.#first && this.#field(before, GROUP) === group;
    this.#rows[(id & this.#mask) * STRIDE + OTHER] = isSameGroup ? this.#field(before, OTHER) : before;
    this.#slots[group & this.#mask] = id;
  }

  #growRows(): void {
    const capacity = (this.#mask + 1) * 2;
    const larger = new Float64Array(capacity * STRIDE);
    for (let id = this.#first; id < this.#next; id++) {
      const from = (id & this.#mask) * STRIDE;
      larger.set(this.#rows.subarray(from, from + STRIDE), (id & (capacity - 1)) * STRIDE);
    }
    this.#rows = larger;
    this.#mask = capacity - 1;
    this.#slots = new Float64Array(capacity).fill(NONE);
    for (let id = this.#first; id < this.#next; id++) this.#link(id);
  }
}
