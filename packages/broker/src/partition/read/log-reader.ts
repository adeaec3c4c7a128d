import { RefusalError } from '@seriatim/protocol';
import type { Time } from '../../runtime/time.ts';
import { type TimeSlices, timeSlices } from '../../runtime/time-slices.ts';
import { messageEnd } from '../state/field-walk.ts';
import {
  EVERY_GROUP,
  type GroupKey,
  type GroupNumber,
  groupOfKey,
  UNGROUPED_KEY,
} from '../state/group-key.ts';
import type { EntriesFound } from '../state/memory-tail.ts';
import type { PartitionState } from '../state/partition-state.ts';
import type { RecordSource } from './record-source.ts';
import { cutBefore, cutFrom, type RecordRun, RunCursor } from './run-cursor.ts';
import type { TimerEvent } from './timer-events.ts';

/** Bytes of entries that {@link LogReader.findRun} reads at a time. */
const FIND_BYTES = 256 * 1024;
/** A read of so many bytes returns one entry. */
export const ONE_ENTRY = 1;

const DELETED = new Uint8Array(0);

type Source = Pick<RecordSource, 'offsetAtTime' | 'read'>;
type Slices = Pick<TimeSlices, 'next' | 'over'>;

/** Reads the entries for a search, like {@link LogReader.read}. */
type ReadEntries = (offset: number) => Promise<EntriesFound>;

/** The first message of a group, and its position. */
export interface Head {
  readonly offset: number;
  readonly sequence: number;
  readonly routeEpoch: number;
  readonly timestamp: number;
  /** The message's bytes, without tag and length. A deleted message has only its position. */
  readonly message: Uint8Array;
}

/**
 * Reads a partition's records: the newest from memory, older ones from segments. A group is named
 * by its key, see {@link RecordRun}.
 */
export class LogReader {
  readonly state: PartitionState;
  readonly #source: Source;
  readonly #slices: Slices;

  constructor(state: PartitionState, source: Source, clock: Time, slices: Slices = timeSlices(clock)) {
    this.state = state;
    this.#source = source;
    this.#slices = slices;
  }

  /** Like {@link read}, but synchronous. Returns null if the records are not in memory. */
  readMemory(offset: number, bytesMax: number, key: GroupKey = EVERY_GROUP): EntriesFound | null {
    const { tail, names, records, nextOffset } = this.state;
    const isPastEnd =
      offset >= nextOffset || (names.has(groupOfKey(key)) && records.lastOffset(groupOfKey(key)) < offset);
    if (isPastEnd) return { entries: [], nextOffset: Math.max(offset, nextOffset) };
    // An entry has only a small part for one group. So a read of one group gets all entries, and
    // its caller stops when it has enough.
    return tail.read(offset, key === EVERY_GROUP ? bytesMax : Number.POSITIVE_INFINITY, groupToRead(key));
  }

  /**
   * Returns the entries with records of a group at or after `offset`, in order. They have about
   * `bytesMax` bytes. The read of a named group may stop at `end`, or after a bounded search
   * without an entry: go on at `nextOffset`. Rejects with NOT_READY or RECORDS_DAMAGED if no
   * replica can provide the entries now.
   */
  async read(
    offset: number,
    bytesMax: number,
    key: GroupKey = EVERY_GROUP,
    end: number = Number.POSITIVE_INFINITY,
  ): Promise<EntriesFound> {
    const inMemory = this.readMemory(offset, bytesMax, key);
    if (inMemory !== null) return inMemory;
    const { names, records, nextOffset } = this.state;
    const group = groupToRead(key);
    const groupEnd =
      group !== null && names.has(group) ? records.lastOffset(group) + 1 : Number.POSITIVE_INFINITY;
    const found = await this.#source.read(offset, bytesMax, group, false, Math.min(end, groupEnd));
    if (found.nextOffset >= groupEnd) return { ...found, nextOffset: Math.max(found.nextOffset, nextOffset) };
    if (found.nextOffset > offset) return found;
    const message = `offset ${offset} can't be read on this replica now; read from another one, or try again`;
    throw new RefusalError('NOT_READY', message);
  }

  /**
   * Passes a group's runs in `[from, to)` to `take`, until `take` returns a value. Resolves with
   * that value, or with null. A run is cut to the range, and valid only during the call. Rejects
   * like {@link read}.
   */
  async findRun<T>(
    key: GroupKey,
    from: number,
    to: number,
    take: (run: RecordRun) => T | undefined,
    read: ReadEntries = (offset) => this.read(offset, FIND_BYTES, key),
    run: RunCursor = new RunCursor(),
  ): Promise<T | null> {
    const slices = this.#slices;
    const end = Math.min(to, this.state.nextOffset);
    for (let next = Math.max(from, this.state.lowWatermark); next < end; ) {
      const { entries, nextOffset } = await read(next);
      for (const entry of entries) {
        for (run.open(entry); run.next(); ) {
          if (key !== EVERY_GROUP && run.key !== key) continue;
          cutBefore(run, next);
          cutFrom(run, end);
          const result = run.count > 0 ? take(run) : undefined;
          if (result !== undefined) return result;
        }
      }
      next = nextOffset;
      if (next < end && slices.over) await slices.next();
    }
    return null;
  }

  /**
   * Passes the timer events of a named group's messages in `[from, to)`. After an entry that no
   * replica has, it continues at the next one that is intact here. Rejects with NOT_READY like
   * {@link read}.
   */
  async timerEvents(
    key: GroupKey,
    from: number,
    to: number,
    take: (event: TimerEvent) => void,
  ): Promise<void> {
    const takeRun = ({ timerEvents = [], sequence, count }: RecordRun): undefined => {
      for (const event of timerEvents) {
        if (event.sequence >= sequence && event.sequence < sequence + count) take(event);
      }
    };
    await this.findRun(
      key,
      from,
      to,
      takeRun,
      (offset) => this.#readIntact(offset, key),
      new RunCursor(true),
    );
  }

  /**
   * Returns a group's first message at or after `offset` with a sequence of at least `minSequence`,
   * or null if there is none. Rejects like {@link read}.
   */
  head(key: GroupKey, offset: number, minSequence = 0, read?: ReadEntries): Promise<Head | null> {
    const take = (run: RecordRun): Head | undefined => {
      cutBefore(run, run.offset + minSequence - run.sequence);
      return run.count === 0 ? undefined : this.headOf(run);
    };
    // The group's index finds the entry of its next message. A search needs more entries.
    const isNext = key !== UNGROUPED_KEY && minSequence === 0;
    const readEntries: ReadEntries = (from) => this.read(from, isNext ? ONE_ENTRY : FIND_BYTES, key);
    return this.findRun(key, offset, Number.POSITIVE_INFINITY, take, read ?? readEntries);
  }

  /** The first message of a run that is not empty. */
  headOf(run: RecordRun): Head {
    const head = firstMessage(run);
    return this.state.deleted.covers(run) ? { ...head, message: DELETED } : head;
  }

  /**
   * Returns the first offset whose record has a time stamp at or above `time` (milliseconds since
   * 1970), or the high watermark if there is none. Rejects like {@link read}.
   */
  async offsetAtTime(time: number): Promise<number> {
    // The search does not see records that come in while it runs, and they must not be passed over.
    const end = this.state.nextOffset;
    const offset = await this.#source.offsetAtTime(time);
    return Math.max(offset < 0 ? end : offset, this.state.lowWatermark);
  }

  /**
   * Like {@link offsetAtTime}, but also among the removed records. All records below the result are
   * older than `time`. It is 0 if no record that old is left on disk.
   */
  async endOfOlder(time: number): Promise<number> {
    const { lastTimestamp, nextOffset } = this.state;
    if (lastTimestamp < time) return nextOffset;
    const found = await this.#source.offsetAtTime(time);
    const offset = found < 0 ? nextOffset : found;
    if (offset > this.state.lowWatermark) return offset;
    const first = await this.#source.offsetAtTime(0);
    return first >= 0 && first < offset ? offset : 0;
  }

  /** Like {@link read} for a named group, but continues behind entries that no replica has. */
  async #readIntact(offset: number, key: GroupKey): Promise<EntriesFound> {
    try {
      return await this.read(offset, FIND_BYTES, key);
    } catch (error) {
      if (!(error instanceof RefusalError) || error.code !== 'RECORDS_DAMAGED') throw error;
    }
    // Only one entry, because another replica may have those that are damaged here after it.
    const found = await this.#source.read(offset, 1, groupOfKey(key), true);
    return found.nextOffset > offset ? found : { entries: [], nextOffset: this.state.nextOffset };
  }
}

/** The group's number. Null means all entries: for all groups, and for messages without a group. */
function groupToRead(key: GroupKey): GroupNumber | null {
  return key > UNGROUPED_KEY ? groupOfKey(key) : null;
}

/** The first message of a run that is not empty. */
function firstMessage({ offset, sequence, routeEpoch, timestamp, data, start, end }: RecordRun): Head {
  let at = start + 1;
  while ((data[at] as number) >= 0x80) at++;
  const message = data.subarray(at + 1, messageEnd(data, start, end));
  return { offset, sequence, routeEpoch, timestamp, message };
}
