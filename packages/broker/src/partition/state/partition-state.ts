import { crc32 } from '@seriatim/bytes';
import type { EntryDescription, Leadership, StateMachine } from '@seriatim/multiraft';
import type { Entry } from '@seriatim/raft';
import { AppendHeader } from './append-header.ts';
import { commandKind } from './command.ts';
import { applyCommand } from './command-table.ts';
import type { CommandTarget } from './command-target.ts';
import { isAppend, isCompressed, plainLength } from './compressed-append.ts';
import { DeletedRecords } from './deleted-records.ts';
import { FormerGroups } from './former-groups.ts';
import { type GroupKey, type GroupNumber, groupOfKey, NO_GROUP, UNGROUPED_KEY } from './group-key.ts';
import { COMMAND_SEAL } from './group-move.ts';
import { GroupNames } from './group-names.ts';
import { GroupRecords } from './group-records.ts';
import { COMMAND_CHECK_IDS } from './ids/id-commands.ts';
import { IdTable } from './ids/id-table.ts';
import { readImage, writeImage } from './image-codec.ts';
import { MemoryTail } from './memory-tail.ts';
import { ReplyTable } from './replies/reply-table.ts';
import { mustHold } from './shard-fault.ts';
import { SleepSummary } from './sleep-summary.ts';
import { type StateListener, StateListeners } from './state-listeners.ts';
import { StepsState } from './steps/steps-state.ts';
import { SubscriptionsState } from './subscription-state.ts';
import type { TimerSpill } from './timers/spilled-records.ts';
import { TimerTable } from './timers/timer-table.ts';
import { TrafficMeter } from './traffic-meter.ts';
import { WriterFences } from './writer-fences.ts';

/** What a partition's state needs. */
export interface PartitionStateOptions {
  /** As in KeyTable; no result depends on it. */
  readonly seed?: number;
  readonly tailBytesMax: number;
  /** Default: all timers stay in memory. */
  readonly timerSpill?: TimerSpill | undefined;
  /**
   * Milliseconds of `delayTime`, for values that are not part of the replicated state. Default:
   * always 0.
   */
  readonly now?: () => number;
}

/**
 * A partition's replicated state: the groups' records, the producers' fences, the subscriptions,
 * and which offsets are stored. It is deterministic: it depends on no clock and never reads message
 * bytes. The leader decides who may append what before it proposes an entry.
 *
 * Only an image and the commands of command-table.ts may change the fields.
 */
export class PartitionState implements StateMachine, CommandTarget {
  /** Names of the groups by number. An image replaces this object and {@link records}. */
  names: GroupNames;
  records: GroupRecords;
  timers: TimerTable;
  ids: IdTable = new IdTable();
  steps: StepsState = new StepsState(this);
  replies: ReplyTable = new ReplyTable();
  sleep: SleepSummary = new SleepSummary();
  /** Groups that moved away. Their names are not found in {@link names}. */
  former: FormerGroups = new FormerGroups();
  deleted: DeletedRecords = new DeletedRecords();
  /** Epochs of named producers. */
  fences: WriterFences = new WriterFences();
  subscriptions: SubscriptionsState = new SubscriptionsState();
  readonly tail: MemoryTail;
  /** Not part of an image. */
  readonly traffic: TrafficMeter = new TrafficMeter();
  /** The append command that is being applied or described. */
  readonly appendHeader: AppendHeader = new AppendHeader();
  readonly listeners: StateListeners = new StateListeners();
  appliedIndex = 0;
  /** The high watermark: offset of the next record. */
  nextOffset = 0;
  lowWatermark = 0;
  /** First log index that retention keeps. */
  firstIndex = 0;
  /**
   * Highest route epoch of a group that ended or went to sleep here. A group that is not in memory
   * may append only with a higher one.
   */
  highestForgotten = 0;
  /** Time stamp of the newest record, milliseconds since 1970. */
  lastTimestamp = 0;
  readonly #options: PartitionStateOptions;

  constructor(options: PartitionStateOptions) {
    this.#options = options;
    this.names = new GroupNames(options.seed);
    this.records = new GroupRecords(this.names);
    this.timers = new TimerTable(this.names, options.timerSpill);
    this.tail = new MemoryTail(options.tailBytesMax);
  }

  /** See {@link PartitionStateOptions.now}. */
  now(): number {
    return this.#options.now?.() ?? 0;
  }

  /** The name of a key's group. It is empty for messages without a group. */
  nameOf(key: GroupKey): string {
    return key === UNGROUPED_KEY ? '' : Buffer.from(this.names.view(groupOfKey(key))).toString('utf8');
  }
  /** The sequences of messages without a group are their offsets + 1, so theirs may be too high. */
  lastSequenceOf(key: GroupKey): number {
    return key === UNGROUPED_KEY ? this.nextOffset : this.records.lastSequence(groupOfKey(key));
  }
  /** For messages without a group, the offset of the partition's last record. */
  lastOffsetOf(key: GroupKey): number {
    return key === UNGROUPED_KEY ? this.nextOffset - 1 : this.records.lastOffset(groupOfKey(key));
  }
  /** 0 for messages without a group, and for a group that is not in memory. */
  routeEpochOf(key: GroupKey): number {
    return key === UNGROUPED_KEY ? 0 : this.records.routeEpoch(groupOfKey(key));
  }
  /**
   * True if a gap in the sequences of a key shows that retention removed messages. Messages without
   * a group have no other gaps only while there are no groups.
   */
  isDense(key: GroupKey): boolean {
    return key !== UNGROUPED_KEY || this.names.size + this.sleep.count === 0;
  }

  /** Adds a group with an empty record. Only a command that is being applied may call this. */
  addGroup(group: GroupNumber, name: Uint8Array, start: number, end: number): void {
    // The images of earlier releases have each group in the row with its number.
    const row = this.sleep.hasBegun ? this.names.firstFreeRow() : group;
    this.names.add(row, group, name, start, end);
    this.records.add(group);
    this.listeners.notify((listener) => listener.groupAdded?.(name, start, end));
  }

  /** Returns a function that removes the listener. Both are safe while listeners are called. */
  listen(listener: StateListener): () => void {
    return this.listeners.add(listener);
  }

  /** Tells the listeners that a command has changed a group's timers. */
  timersChanged(group: GroupNumber): void {
    this.listeners.notify((listener) => listener.timersChanged?.(group));
  }

  /**
   * Throws {@link ShardFault} for a command of an unknown version or kind, or one that does not fit
   * the state.
   */
  apply(entries: readonly Entry[]): void {
    const before = this.nextOffset;
    for (const entry of entries) {
      mustHold(
        this.appliedIndex === 0 || entry.index === this.appliedIndex + 1,
        `entry ${entry.index} does not follow applied index ${this.appliedIndex}`,
      );
      this.subscriptions.noteTerm(entry.term);
      if (entry.type === 'command') applyCommand(this, entry);
      this.appliedIndex = entry.index;
    }
    if (this.nextOffset === before) return;
    this.listeners.notify((listener) => listener.advanced?.());
  }

  /** Plain bytes count, because dispatchers and readers unpack an entry when it is applied. */
  costOf({ type, data }: Entry): number {
    if (type !== 'command') return data.length;
    // After an outage, many of these commands come together. Each can cover thousands of ids.
    const walksIds = data[1] === COMMAND_CHECK_IDS || data[1] === COMMAND_SEAL;
    return walksIds ? Number.POSITIVE_INFINITY : plainLength(data);
  }

  image(): Iterable<Uint8Array> {
    return writeImage(this);
  }

  restore(chunks: Iterable<Uint8Array>): void {
    for (const _ of this.restoreInSteps(chunks));
  }

  *restoreInSteps(chunks: Iterable<Uint8Array>): Generator<void, void> {
    const names = new GroupNames(this.#options.seed);
    const timers = new TimerTable(names, this.#options.timerSpill);
    try {
      const { numbers, tables } = yield* readImage(chunks, names, timers);
      this.timers.clear();
      Object.assign(this, numbers, tables);
    } finally {
      if (this.timers !== timers) timers.clear();
    }
    this.tail.clear();
    this.listeners.notify((listener) => {
      listener.advanced?.();
      if (this.firstIndex > 0) listener.removed?.(this.lowWatermark, this.firstIndex);
      listener.restored?.(this.firstIndex, this.nextOffset);
    });
  }

  describe(entry: Entry): EntryDescription | null {
    if (entry.type !== 'command' || !isAppend(commandKind(entry.data))) return null;
    const description = this.#describeRecords(entry);
    if (description === null || !isCompressed(entry.data)) return description;
    return { ...description, plainBytes: plainLength(entry.data) };
  }

  #describeRecords(entry: Entry): EntryDescription | null {
    const known = this.tail.byIndex(entry.index);
    if (known !== undefined) {
      return {
        offset: known.baseOffset,
        count: known.records,
        timestamp: known.timestamp,
        groups: known.groups,
      };
    }
    const header = this.appendHeader;
    header.read(entry.data);
    if (header.records === 0) return null;
    const groups = new Set<GroupNumber>();
    for (let run = 0; run < header.runs; run++)
      if (header.count[run] !== 0) groups.add(header.group[run] as GroupNumber);
    groups.delete(NO_GROUP);
    return {
      offset: header.baseOffset,
      count: header.records,
      timestamp: header.timestamp,
      groups: [...groups],
    };
  }

  release(index: number): void {
    this.tail.release(index);
  }

  onLeadership(leadership: Leadership): void {
    this.listeners.notify((listener) => listener.leadership?.(leadership));
  }

  prepareTransfer(ready: () => void): (() => void) | undefined {
    return this.listeners.find('prepareTransfer')?.prepareTransfer?.(ready);
  }

  /**
   * CRC-32 of the image: equal on all replicas at an equal applied index. For tests and checkers.
   */
  hash(): number {
    let sum = 0;
    for (const chunk of this.image()) sum = crc32(chunk, sum);
    return sum;
  }
}
