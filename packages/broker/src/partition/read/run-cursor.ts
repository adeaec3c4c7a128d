import type { Entry } from '@seriatim/raft';
import { AppendHeader } from '../state/append-header.ts';
import { type Block, decodeBlocks, isCompressed } from '../state/compressed-append.ts';
import { skipMessages } from '../state/field-walk.ts';
import { type GroupKey, type GroupNumber, keyOfGroup, NO_GROUP, UNGROUPED_KEY } from '../state/group-key.ts';
import { mustHold } from '../state/shard-fault.ts';
import { readTimers } from '../state/timers/timer-list.ts';
import { plainBlock } from './plain-blocks.ts';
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
  readonly data: Uint8Array;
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
  start = 0;
  end = 0;
  timerEvents: readonly TimerEvent[] | undefined;
  readonly #withTimers: boolean;
  #hasTimers = false;
  readonly #header = new AppendHeader();
  #command: Uint8Array = new Uint8Array(0);
  /** Null for a plain entry. */
  #blocks: readonly Block[] | null = null;
  #block = 0;
  /** Null until somebody needs the messages of the current block. */
  #data: Uint8Array | null = null;
  #run = 0;
  #nextOffset = 0;

  /** `withTimers`: each run gets its `timerEvents`. */
  constructor(withTimers = false) {
    this.#withTimers = withTimers;
  }

  /** Starts before the first run of an entry. Throws a ShardFault for an entry without records. */
  open(entry: Entry): void {
    this.#header.read(entry.data);
    this.#command = entry.data;
    this.#blocks = isCompressed(entry.data) ? decodeBlocks(entry.data) : null;
    this.#block = 0;
    this.#data = this.#blocks === null ? entry.data : null;
    this.timestamp = this.#header.timestamp;
    if (this.#withTimers) this.#hasTimers = this.#header.findTimerChanges(entry.data);
    this.#run = 0;
    this.#nextOffset = this.#header.baseOffset;
  }

  /** In a compressed entry, this unpacks the run's block. So ask only for runs that you need. */
  get data(): Uint8Array {
    this.#data ??= plainBlock(this.#command, this.#blocks?.[this.#block] as Block);
    return this.#data;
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
    if (this.#blocks !== null) this.#enterBlock(this.#blocks);
    this.#nextOffset += this.count;
    if (this.#withTimers) {
      const changes = this.#hasTimers ? header.changesOf(this.#command, run) : null;
      this.timerEvents =
        changes === null ? undefined : timerEventsOf(readTimers(changes), this, header.producer[run] === 0);
    }
    return true;
  }

  /** Finds the block of the current run, and makes `start` and `end` relative to it. */
  #enterBlock(blocks: readonly Block[]): void {
    while ((blocks[this.#block] as Block).end < this.end) {
      this.#block++;
      this.#data = null;
    }
    const { start } = blocks[this.#block] as Block;
    mustHold(start <= this.start, 'compressed append command: a run lies in two blocks');
    this.start -= start;
    this.end -= start;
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
  run.end = kept === 0 ? run.start : skipMessages(run.data, run.start, run.end, kept);
  run.count = kept;
}
