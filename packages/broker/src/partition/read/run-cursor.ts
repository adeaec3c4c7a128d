import type { Entry } from '@seriatim/raft';
import { AppendHeader } from '../state/append-header.ts';
import { skipMessages } from '../state/field-walk.ts';
import { type GroupKey, type GroupNumber, keyOfGroup, NO_GROUP, UNGROUPED_KEY } from '../state/group-key.ts';
import { readTimers } from '../state/timers/timer-list.ts';
import { type TimerEvent, timerEventsOf } from './timer-events.ts';

/** Messages of one group that lie next to each other in an entry, or a part of them. */
export interface RecordRun {
  /** UNGROUPED_KEY: the messages have no group. */
  key: GroupKey;
  routeEpoch: number;
  offset: number;
  /** Sequence of the first message. Without a group it is the message's offset + 1. */
  sequence: number;
  count: number;
  timestamp: number;
  /** The messages are `data[start, end)`. */
  data: Uint8Array;
  start: number;
  end: number;
  /** What the whole run did to timers, if the reader has asked for it. See {@link RunCursor}. */
  timerEvents?: readonly TimerEvent[] | undefined;
}

/**
 * Walks the runs of an entry: `for (runs.open(entry); runs.next(); ) …`. The cursor is also
 * the current run, so that a run needs no object. The next run overwrites it.
 */
export class RunCursor implements RecordRun {
  key: GroupKey = UNGROUPED_KEY;
  routeEpoch = 0;
  offset = 0;
  sequence = 0;
  count = 0;
  timestamp = 0;
  data: Uint8Array = new Uint8Array(0);
  start = 0;
  end = 0;
  timerEvents: readonly TimerEvent[] | undefined;
  readonly #withTimers: boolean;
  #hasTimers = false;
  readonly #header = new AppendHeader();
  #run = 0;
  #nextOffset = 0;

  /** `withTimers`: each run gets its `timerEvents`. */
  constructor(withTimers = false) {
    this.#withTimers = withTimers;
  }

  /** Starts before the first run of an entry. Throws a ShardFault for an entry without records. */
  open(entry: Entry): void {
    this.#header.read(entry.data);
    this.data = entry.data;
    this.timestamp = this.#header.timestamp;
    if (this.#withTimers) this.#hasTimers = this.#header.findTimerChanges(entry.data);
    this.#run = 0;
    this.#nextOffset = this.#header.baseOffset;
  }

  /** Offset of the first record of the entry. */
  get entryStart(): number {
    return this.#header.baseOffset;
  }

  /** Offset after the last record of the entry. */
  get entryEnd(): number {
    return this.#header.baseOffset + this.#header.records;
  }

  /** Goes to the next run; false: there is none. */
  next(): boolean {
    const header = this.#header;
    // A run without messages only changes timers.
    while (this.#run < header.runs && header.count[this.#run] === 0) this.#run++;
    const run = this.#run++;
    if (run >= header.runs) return false;
    const group = header.group[run] as GroupNumber;
    this.key = keyOfGroup(group);
    this.routeEpoch = header.routeEpoch[run] as number;
    this.offset = this.#nextOffset;
    this.sequence = group === NO_GROUP ? this.offset + 1 : (header.firstSequence[run] as number);
    this.count = header.count[run] as number;
    this.start = run === 0 ? header.bodyStart : (header.bodyEnd[run - 1] as number);
    this.end = header.bodyEnd[run] as number;
    this.#nextOffset += this.count;
    if (this.#withTimers) {
      const changes = this.#hasTimers ? header.changesOf(this.data, run) : null;
      this.timerEvents =
        changes === null ? undefined : timerEventsOf(readTimers(changes), this, header.producer[run] === 0);
    }
    return true;
  }
}

/** Removes the messages below an offset from a run. */
export function cutBefore(run: RecordRun, offset: number): void {
  if (offset <= run.offset) return;
  const skipped = Math.min(offset - run.offset, run.count);
  run.start = skipped === run.count ? run.end : skipMessages(run.data, run.start, run.end, skipped);
  run.offset += skipped;
  run.sequence += skipped;
  run.count -= skipped;
}

/** Removes the messages at or above an offset from a run. */
export function cutFrom(run: RecordRun, offset: number): void {
  const kept = Math.max(0, offset - run.offset);
  if (kept >= run.count) return;
  run.end = skipMessages(run.data, run.start, run.end, kept);
  run.count = kept;
}
