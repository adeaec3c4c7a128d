/** About what the objects around a state's bytes take. */
const STATE_BYTES = 320;
/** Those objects are in the JavaScript heap, and each one makes a full collection longer. */
const STATES_MAX = 262_144;
/** Buffers have a multiple of this size, so that a state can grow a little in its place. */
const GRAIN_BYTES = 32;

/** Where a state lies in its partition's log. The bytes at one place never change. */
export interface StatePlace {
  readonly index: number;
  readonly start: number;
}

/** The cached states of one subscription in one partition, by group number. */
export interface CachedStates {
  /** A copy of the group's state, if the cache has the one from this place. */
  get(group: number, place: StatePlace): Uint8Array | undefined;
  /** Copies a state. It replaces the group's earlier one. */
  set(group: number, place: StatePlace, stored: Uint8Array): void;
  delete(group: number): void;
  clear(): void;
}

type Table = Map<number, Slot>;

interface Slot {
  readonly table: Table;
  readonly group: number;
  readonly buffer: Uint8Array;
  length: number;
  index: number;
  start: number;
  older: Slot | null;
  newer: Slot | null;
}

/** Keeps copies of the most recently used states, for all leaders of a node. */
export class StateCache {
  #bytesMax: number;
  #bytes = 0;
  #count = 0;
  #oldest: Slot | null = null;
  #newest: Slot | null = null;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get usedBytes(): number {
    return this.#bytes;
  }

  resize(bytesMax: number): void {
    this.#bytesMax = bytesMax;
    this.#evict();
  }

  /** The caller clears its states when it ends. */
  open(): CachedStates {
    const table: Table = new Map();
    return {
      get: (group, place) => this.#get(table.get(group), place),
      set: (group, place, stored) => this.#set(table, group, place, stored),
      delete: (group) => this.#remove(table.get(group)),
      clear: () => {
        for (const slot of table.values()) this.#remove(slot);
      },
    };
  }

  #get(slot: Slot | undefined, { index, start }: StatePlace): Uint8Array | undefined {
    if (slot?.index !== index || slot.start !== start) return undefined;
    this.#unlink(slot);
    this.#linkAsNewest(slot);
    const copy = Buffer.allocUnsafe(slot.buffer.length);
    copy.set(slot.buffer);
    return copy.subarray(0, slot.length);
  }

  /** Overwrites the earlier state if it can: only a full collection would free its buffer. */
  #set(table: Table, group: number, { index, start }: StatePlace, stored: Uint8Array): void {
    const { length } = stored;
    const capacity = Math.ceil(length / GRAIN_BYTES) * GRAIN_BYTES;
    let slot = table.get(group);
    if (slot !== undefined && capacity <= slot.buffer.length && slot.buffer.length <= 2 * capacity) {
      this.#unlink(slot);
      slot.length = length;
      slot.index = index;
      slot.start = start;
    } else {
      this.#remove(slot);
      if (capacity + STATE_BYTES > this.#bytesMax) return;
      slot = {
        table,
        group,
        buffer: new Uint8Array(capacity),
        length,
        index,
        start,
        older: null,
        newer: null,
      };
      table.set(group, slot);
      this.#bytes += capacity + STATE_BYTES;
      this.#count++;
    }
    slot.buffer.set(stored);
    this.#linkAsNewest(slot);
    this.#evict();
  }

  #evict(): void {
    while (this.#oldest !== null && (this.#bytes > this.#bytesMax || this.#count > STATES_MAX))
      this.#remove(this.#oldest);
  }

  #remove(slot: Slot | undefined): void {
    if (slot === undefined) return;
    this.#unlink(slot);
    slot.table.delete(slot.group);
    this.#bytes -= slot.buffer.length + STATE_BYTES;
    this.#count--;
  }

  #unlink({ older, newer }: Slot): void {
    if (older === null) this.#oldest = newer;
    else older.newer = newer;
    if (newer === null) this.#newest = older;
    else newer.older = older;
  }

  #linkAsNewest(slot: Slot): void {
    slot.older = this.#newest;
    slot.newer = null;
    if (this.#newest === null) this.#oldest = slot;
    else this.#newest.newer = slot;
    this.#newest = slot;
  }
}
