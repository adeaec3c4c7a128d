import { ownBytes } from '@seriatim/multiraft';
import { plainLength } from '../../../state/compressed-append.ts';
import { skipMessages } from '../../../state/field-walk.ts';

/** Marks the end of a list of runs. */
export const NO_RUN = -1;

/**
 * Runs of one group in the order of their offsets. It is a class to have its own shape in V8:
 * literals share theirs with unrelated ones.
 */
export class RunList {
  first: number = NO_RUN;
  last: number = NO_RUN;
}

const SLOTS_AT_FIRST = 8;
/** A waiting run's bytes are copied after at least this many bytes of newer entries were read. */
const ENTRY_BYTES_MAX = 4 * 1024 * 1024;
const NO_BYTES = new Uint8Array(0);
/** What a slot takes in all arrays. */
const SLOT_BYTES = 60;

/** A buffer that runs keep in memory. */
interface BufferUse {
  readonly buffer: ArrayBufferLike;
  runs: number;
}

/**
 * Stores the runs that are read ahead or in flight. A run is a slot in typed arrays, so neither
 * runs nor messages need objects. Slots are linked into lists, and the owner of a list keeps its
 * {@link RunList}. Do not read a released slot, because the pool uses it again.
 */
export class RunPool {
  /** The buffer that holds the run's bytes. It is empty once the run has been delivered. */
  readonly data: Uint8Array[] = [];
  start: Int32Array = new Int32Array(SLOTS_AT_FIRST);
  end: Int32Array = new Int32Array(SLOTS_AT_FIRST);
  count: Int32Array = new Int32Array(SLOTS_AT_FIRST);
  next: Int32Array = new Int32Array(SLOTS_AT_FIRST);
  offset: Float64Array = new Float64Array(SLOTS_AT_FIRST);
  sequence: Float64Array = new Float64Array(SLOTS_AT_FIRST);
  timestamp: Float64Array = new Float64Array(SLOTS_AT_FIRST);
  /** The value of `#ages` when the run was added. `#ages` rises once per ENTRY_BYTES_MAX read. */
  #age: Int32Array = new Int32Array(SLOTS_AT_FIRST);
  #ages = 0;
  #entryBytes = 0;
  #slots = 0;
  #free = NO_RUN;
  readonly #uses: (BufferUse | null)[] = [];
  readonly #buffers = new Map<ArrayBufferLike, BufferUse>();
  #bufferBytes = 0;
  /** The run that got its bytes last. Most runs share their entry with it, and need no look-up. */
  #newest = 0;

  /** The whole size of the buffers in which runs have their bytes. */
  get bufferBytes(): number {
    return this.#bufferBytes;
  }

  /** The memory that {@link clear} frees. */
  get grownBytes(): number {
    return (this.next.length - SLOTS_AT_FIRST) * SLOT_BYTES;
  }

  /** Adds a run to the end of a list; its bytes lie in `data[start, end)`. */
  push(
    list: RunList,
    offset: number,
    sequence: number,
    count: number,
    timestamp: number,
    data: Uint8Array,
    start: number,
    end: number,
  ): void {
    const run = this.#take();
    this.#age[run] = this.#ages;
    this.offset[run] = offset;
    this.sequence[run] = sequence;
    this.count[run] = count;
    this.timestamp[run] = timestamp;
    this.#setBytes(run, data);
    this.start[run] = start;
    this.end[run] = end;
    this.append(list, run);
  }

  /** Adds an existing run to the end of a list. The run must not be in another list. */
  append(list: RunList, run: number): void {
    this.next[run] = NO_RUN;
    if (list.last === NO_RUN) list.first = run;
    else this.next[list.last] = run;
    list.last = run;
  }

  /** Takes the first run out of its list. */
  shift(list: RunList): number {
    const run = list.first;
    list.first = this.next[run] as number;
    if (list.first === NO_RUN) list.last = NO_RUN;
    return run;
  }

  /** Splits the first run of a list in two, after `count` messages. */
  split(list: RunList, count: number): void {
    const run = list.first;
    const data = this.data[run] as Uint8Array;
    const end = this.end[run] as number;
    const middle = skipMessages(data, this.start[run] as number, end, count);
    const rest = this.#take();
    this.#age[rest] = this.#age[run] as number;
    this.offset[rest] = (this.offset[run] as number) + count;
    this.sequence[rest] = (this.sequence[run] as number) + count;
    this.count[rest] = (this.count[run] as number) - count;
    this.timestamp[rest] = this.timestamp[run] as number;
    this.#setBytes(rest, data);
    this.start[rest] = middle;
    this.end[rest] = end;
    this.next[rest] = this.next[run] as number;
    this.count[run] = count;
    this.end[run] = middle;
    this.next[run] = rest;
    if (list.last === run) list.last = rest;
  }

  /** Drops the run's bytes, but keeps its offset, sequence and count. */
  forgetBytes(run: number): void {
    const use = this.#uses[run];
    this.data[run] = NO_BYTES;
    this.#uses[run] = null;
    if (!use || --use.runs > 0) return;
    this.#buffers.delete(use.buffer);
    this.#bufferBytes -= use.buffer.byteLength;
  }

  release(run: number): void {
    this.forgetBytes(run);
    this.next[run] = this.#free;
    this.#free = run;
  }

  releaseAll(list: RunList): void {
    while (list.first !== NO_RUN) this.release(this.shift(list));
  }

  /**
   * Call it for each entry that is read. It copies the bytes of old runs out of their entries. A
   * run can wait for a long time, and its few bytes must not keep a whole entry in memory.
   */
  passed(entry: Uint8Array): void {
    this.#entryBytes += plainLength(entry);
    if (this.#entryBytes < ENTRY_BYTES_MAX) return;
    this.#entryBytes = 0;
    for (let run = 0; run < this.#slots; run++)
      if ((this.#age[run] as number) < this.#ages) this.#leaveEntry(run);
    this.#ages++;
  }

  /** Copies the bytes of all runs that are a small part of their buffers. */
  leaveEntries(): void {
    for (let run = 0; run < this.#slots; run++) this.#leaveEntry(run);
  }

  /** Gives up the slots that the pool has added. All runs must be released. */
  clear(): void {
    if (this.grownBytes === 0) return;
    this.data.length = 0;
    this.#uses.length = 0;
    this.#slots = 0;
    this.#free = NO_RUN;
    this.#resize(SLOTS_AT_FIRST);
  }

  #setBytes(run: number, data: Uint8Array): void {
    const known = this.data[this.#newest] === data ? this.#uses[this.#newest] : null;
    const use = known ?? this.#useOf(data.buffer);
    use.runs++;
    this.data[run] = data;
    this.#uses[run] = use;
    this.#newest = run;
  }

  #useOf(buffer: ArrayBufferLike): BufferUse {
    const known = this.#buffers.get(buffer);
    if (known !== undefined) return known;
    const use = { buffer, runs: 0 };
    this.#buffers.set(buffer, use);
    this.#bufferBytes += buffer.byteLength;
    return use;
  }

  #leaveEntry(run: number): void {
    const data = this.data[run] as Uint8Array;
    if (data.length === 0) return;
    const view = data.subarray(this.start[run], this.end[run]);
    const own = ownBytes(view);
    if (own === view) return;
    this.forgetBytes(run);
    this.#setBytes(run, own);
    this.start[run] = 0;
    this.end[run] = own.length;
  }

  #take(): number {
    if (this.#free !== NO_RUN) {
      const run = this.#free;
      this.#free = this.next[run] as number;
      return run;
    }
    if (this.#slots === this.next.length) this.#resize(2 * this.#slots);
    return this.#slots++;
  }

  #resize(slots: number): void {
    const copied = <T extends Int32Array | Float64Array>(target: T, source: T): T => {
      target.set(source.subarray(0, slots));
      return target;
    };
    this.#age = copied(new Int32Array(slots), this.#age);
    this.start = copied(new Int32Array(slots), this.start);
    this.end = copied(new Int32Array(slots), this.end);
    this.count = copied(new Int32Array(slots), this.count);
    this.next = copied(new Int32Array(slots), this.next);
    this.offset = copied(new Float64Array(slots), this.offset);
    this.sequence = copied(new Float64Array(slots), this.sequence);
    this.timestamp = copied(new Float64Array(slots), this.timestamp);
  }
}
