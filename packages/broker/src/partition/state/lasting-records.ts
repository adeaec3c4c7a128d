import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import { ownerOf } from '../../contracts/timers.ts';
import { invariant } from '../../runtime/invariant.ts';
import type { LastingParts, SleepingState } from './lasting-parts.ts';
import type { NewBounds } from './record-bounds.ts';
import {
  boundsOf,
  lowerBounds,
  NO_BOUNDS,
  type RecordBounds,
  readBounds,
  writeBounds,
} from './record-bounds.ts';
import type { SleepCommand, SleepRecord } from './sleep-record.ts';
import { VALUE_BYTES } from './steps/step-command.ts';
import { NEVER } from './timers/due-tree.ts';
import { isPending, timerBytes } from './timers/timer-list.ts';

/** What is still in use of one sleep command. A change replaces the object. */
export interface LastingCommand extends NewBounds {
  /** One bit for each position. A record is *live* from its group's sleep until its wake. */
  readonly live: bigint;
  /** The live records, those of former stays among them, and their pending timers. */
  readonly records: number;
  readonly former: number;
  readonly timers: number;
  /** About what the log grows by if these records wake, copy their states, and sleep again. */
  readonly copyBytes: number;
  /** When the groups went to sleep. All their messages are older. */
  readonly timestamp: number;
  /** The partitions from which its groups have come, in rising order. A wake removes none. */
  readonly earlierPartitions: readonly number[];
}

/** A record with its decoded parts. */
export interface LastingRecord {
  readonly record: SleepRecord;
  readonly parts: LastingParts;
}

interface StateSums {
  readonly count: number;
  readonly bytes: number;
}

/** The sums over all live records. */
const SUMS = ['records', 'former', 'timers', 'timerBytes', 'copyBytes'] as const;
type Sums = Record<(typeof SUMS)[number], number>;
const NO_STATES: StateSums = { count: 0, bytes: 0 };

/**
 * Says exactly which lasting records are live: a bit for each, and a few numbers for each sleep
 * command. It is replicated, so retention and timers don't depend on the index. A record that has
 * woken stays dead, whatever becomes of its group.
 */
export class LastingRecords {
  #sums: Sums = { records: 0, former: 0, timers: 0, timerBytes: 0, copyBytes: 0 };
  /** By index, in rising order. A command leaves with its last live record. */
  #commands = new Map<number, LastingCommand>();
  #states = new Map<number, StateSums>();
  /** For a subscription, the index of its last reset with `clear`, or of its deletion. */
  #clearedAt = new Map<number, number>();

  get sums(): Readonly<Sums> {
    return this.#sums;
  }

  get commands(): ReadonlyMap<number, LastingCommand> {
    return this.#commands;
  }

  /** The lowest value of a bound in all commands. */
  first(bound: keyof RecordBounds): number {
    let first = NEVER;
    for (const command of this.#commands.values()) first = Math.min(first, command[bound]);
    return first;
  }

  /** The commands with a bound below `end`, the lowest first. */
  before(bound: keyof RecordBounds, end: number): LastingCommand[] {
    const found: LastingCommand[] = [];
    for (const command of this.#commands.values()) if (command[bound] < end) found.push(command);
    return found.sort((a, b) => a[bound] - b[bound]);
  }

  /** The sleeping states of a subscription. */
  statesOf(subscription: number): StateSums {
    return this.#states.get(subscription) ?? NO_STATES;
  }

  /** The commands that may have live records with cleared states or timers. */
  unchecked(): LastingCommand[] {
    const cleared = Math.max(0, ...this.#clearedAt.values());
    return cleared === 0 ? [] : [...this.#commands.values()].filter(({ checkedAt }) => checkedAt < cleared);
  }

  isLive({ index, position }: SleepRecord): boolean {
    return ((this.#commands.get(index)?.live ?? 0n) & bitOf(position)) !== 0n;
  }

  /**
   * True if an operator has given up the live records of this command. They never wake, and they
   * end when retention removes the command. The mark is a `firstIndex` that keeps no entry.
   */
  isDiscarded(index: number): boolean {
    return this.#commands.get(index)?.firstIndex === NEVER;
  }

  /** The commands that are {@link isDiscarded}, in rising order. */
  discarded(): LastingCommand[] {
    return [...this.#commands.values()].filter(({ firstIndex }) => firstIndex === NEVER);
  }

  /** The states of a live record that no reset or deletion has cleared since. */
  validStates({ record, parts }: LastingRecord): readonly SleepingState[] {
    if (this.#clearedAt.size === 0) return parts.states;
    return parts.states.filter(({ subscription }) => record.index > (this.#clearedAt.get(subscription) ?? 0));
  }

  /** True if the owner of a state or a timer in a live record was cleared or deleted since. */
  isOutdated({ record, parts }: LastingRecord): boolean {
    if (this.#clearedAt.size === 0) return false;
    const owners = [...parts.states.map(({ subscription }) => subscription), ...parts.timers.map(ownerOf)];
    return owners.some((owner) => record.index <= (this.#clearedAt.get(owner) ?? 0));
  }

  /** Makes these records of one new sleep command live. */
  add(sleep: SleepCommand, records: readonly LastingRecord[]): void {
    const { index } = sleep;
    if (records.length === 0) return;
    const bounds = records
      .map(({ record, parts }) => boundsOf(record, parts, sleep))
      .reduce(lowerBounds, NO_BOUNDS);
    const earlier = records.flatMap(({ parts }) => (parts.isFormer ? [] : parts.earlier));
    let command: LastingCommand = {
      ...bounds,
      index,
      checkedAt: index,
      live: 0n,
      records: 0,
      former: 0,
      timers: 0,
      copyBytes: 0,
      timestamp: sleep.timestamp,
      earlierPartitions: [...new Set(earlier.map(({ partition }) => partition))].sort((a, b) => a - b),
    };
    for (const record of records) command = this.#count(command, record, 1);
    this.#commands.set(index, command);
  }

  /** Call it with a live record. */
  remove(record: LastingRecord): void {
    const { index } = record.record;
    invariant(this.isLive(record.record), 'a record wakes once');
    const command = this.#count(this.#commands.get(index) as LastingCommand, record, -1);
    if (command.records === 0) this.#commands.delete(index);
    else this.#commands.set(index, command.timers === 0 ? { ...command, firstDue: NEVER } : command);
    if (this.#commands.size === 0) this.#startAfresh();
  }

  /**
   * Drops the discarded commands that retention has removed. Only their records knew their states
   * and the bytes of their timers, so these sums stay too high until no command is left.
   */
  removeBefore(firstIndex: number): void {
    for (const command of this.#commands.values()) {
      if (command.index >= firstIndex) return;
      if (!this.isDiscarded(command.index)) continue;
      for (const sum of ['records', 'former', 'timers', 'copyBytes'] as const)
        this.#sums[sum] -= command[sum];
      this.#commands.delete(command.index);
      if (this.#commands.size === 0) this.#startAfresh();
    }
  }

  /** Raises the bounds of a command. They only rise, because its live records only get fewer. */
  raise({ index, checkedAt, firstIndex, firstDue, firstMoved }: NewBounds): void {
    const command = this.#commands.get(index);
    if (command === undefined) return;
    this.#commands.set(index, {
      ...command,
      checkedAt: Math.max(command.checkedAt, checkedAt),
      firstIndex: Math.max(command.firstIndex, firstIndex),
      firstDue: Math.max(command.firstDue, firstDue),
      firstMoved: Math.max(command.firstMoved, firstMoved),
    });
  }

  /** The entry at `index` has removed all states of a subscription. A reset ends its timers too. */
  clearStates(subscription: number, index: number, by: 'reset' | 'deletion'): void {
    const mayEndTimers = by === 'reset' && this.#sums.timers > 0;
    if (this.#states.delete(subscription) || mayEndTimers) this.#clearedAt.set(subscription, index);
  }

  copy(): LastingRecords {
    const copy = new LastingRecords();
    copy.#sums = { ...this.#sums };
    copy.#commands = new Map(this.#commands);
    copy.#states = new Map(this.#states);
    copy.#clearedAt = new Map(this.#clearedAt);
    return copy;
  }

  /**
   * The layout, where `v` is a varint: the sums; v subscriptions, each (v id, v states, v bytes);
   * v subscriptions, each (v id, v index of the clearing); v commands, each (v index, v
   * checkedAt, bounds, v records, v former, v timers, v copy bytes, the live bits as hexadecimal
   * text, v time stamp, v earlier partitions, each v).
   */
  *write(writer: ByteWriter): Generator<void> {
    for (const sum of SUMS) writer.varint(this.#sums[sum]);
    writer.varint(this.#states.size);
    for (const [id, { count, bytes }] of this.#states) writer.varint(id).varint(count).varint(bytes);
    writer.varint(this.#clearedAt.size);
    for (const [id, index] of this.#clearedAt) writer.varint(id).varint(index);
    writer.varint(this.#commands.size);
    for (const command of this.#commands.values()) {
      const { index, checkedAt, records, former, timers, copyBytes, live } = command;
      writeBounds(writer.varint(index).varint(checkedAt), command);
      writer.varint(records).varint(former).varint(timers).varint(copyBytes).string(live.toString(16));
      writer.varint(command.timestamp).varint(command.earlierPartitions.length);
      for (const partition of command.earlierPartitions) writer.varint(partition);
      yield;
    }
  }

  /** Reads what {@link write} wrote into an empty table. */
  *read(reader: ByteReader): Generator<void> {
    const next = (): number => reader.varint();
    for (const sum of SUMS) this.#sums[sum] = next();
    for (let left = next(); left > 0; left--) this.#states.set(next(), { count: next(), bytes: next() });
    for (let left = next(); left > 0; left--) this.#clearedAt.set(next(), next());
    for (let left = next(); left > 0; left--) {
      const [index, checkedAt] = [next(), next()];
      const bounds = readBounds(reader);
      const [records, former, timers, copyBytes] = [next(), next(), next(), next()];
      const live = BigInt(`0x${reader.string()}`);
      const timestamp = next();
      const earlierPartitions = Array.from({ length: reader.count() }, next);
      const counts = { records, former, timers, copyBytes };
      this.#commands.set(index, {
        ...bounds,
        ...counts,
        index,
        checkedAt,
        live,
        timestamp,
        earlierPartitions,
      });
      yield;
    }
  }

  /** An image leaves out a table without commands, so such a table must equal a new one. */
  #startAfresh(): void {
    this.#sums.timerBytes = 0;
    this.#states.clear();
    this.#clearedAt.clear();
  }

  /** Adds a record to the sums or takes it away, and returns its changed command. */
  #count(command: LastingCommand, lasting: LastingRecord, sign: 1 | -1): LastingCommand {
    const { record, parts } = lasting;
    const pending = parts.timers.filter(isPending);
    const stateBytes = parts.states.reduce((sum, { length }) => sum + length + VALUE_BYTES, 0);
    const copyBytes = 2 * (record.end - record.start) + stateBytes;
    const sums = this.#sums;
    sums.records += sign;
    sums.former += sign * Number(parts.isFormer);
    sums.timers += sign * pending.length;
    sums.timerBytes += sign * timerBytes(pending);
    sums.copyBytes += sign * copyBytes;
    for (const { subscription, length } of this.validStates(lasting)) {
      const { count, bytes } = this.statesOf(subscription);
      if (count + sign === 0) this.#states.delete(subscription);
      else this.#states.set(subscription, { count: count + sign, bytes: bytes + sign * length });
    }
    return {
      firstIndex: command.firstIndex,
      firstDue: command.firstDue,
      firstMoved: command.firstMoved,
      index: command.index,
      checkedAt: command.checkedAt,
      live: command.live ^ bitOf(record.position),
      records: command.records + sign,
      former: command.former + sign * Number(parts.isFormer),
      timers: command.timers + sign * pending.length,
      copyBytes: command.copyBytes + sign * copyBytes,
      timestamp: command.timestamp,
      earlierPartitions: command.earlierPartitions,
    };
  }
}

const bitOf = (position: number): bigint => 1n << BigInt(position);
