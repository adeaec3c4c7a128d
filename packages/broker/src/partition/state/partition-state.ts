import { crc32 } from '@seriatim/bytes';
import type { EntryDescription, Leadership, StateMachine } from '@seriatim/multiraft';
import type { Entry } from '@seriatim/raft';
import { AppendHeader } from './append-header.ts';
import {
  COMMAND_APPEND,
  COMMAND_DROP_TIMERS,
  COMMAND_END,
  COMMAND_FORGET,
  COMMAND_OPEN_WRITER,
  COMMAND_REMOVE_BEFORE,
  commandKind,
  decodeForget,
  decodeOpenWriter,
  decodeRemoveBefore,
} from './command.ts';
import { FormerGroups } from './former-groups.ts';
import { applyWake, ending, fallingAsleep } from './group-life.ts';
import {
  applyDropTimers,
  applyInstall,
  applySeal,
  COMMAND_INSTALL,
  COMMAND_SEAL,
  decodeInstall,
  decodeSeal,
} from './group-move.ts';
import { GroupNames } from './group-names.ts';
import { GroupRecords } from './group-records.ts';
import { readImage, writeImage } from './image-codec.ts';
import { MemoryTail } from './memory-tail.ts';
import { mustHold, ShardFault } from './shard-fault.ts';
import {
  COMMAND_SLEEP,
  COMMAND_SLEEP_AGAIN,
  COMMAND_WAKE,
  decodeSleep,
  type SleepCommand,
} from './sleep-command.ts';
import { SleepSummary } from './sleep-summary.ts';
import {
  COMMAND_CARRY_STATES,
  COMMAND_DROP_STATES,
  COMMAND_FORWARDED,
  COMMAND_RELEASE_MARKS,
  COMMAND_STEPS,
  decodeSteps,
} from './steps/step-command.ts';
import { StepsState } from './steps/steps-state.ts';
import {
  COMMAND_GROUP_ACTION,
  COMMAND_POSITION,
  COMMAND_PROGRESS,
  COMMAND_SESSIONS,
  decodePosition,
} from './subscription-command.ts';
import { SubscriptionsState } from './subscription-state.ts';
import { TimerTable } from './timers/timer-table.ts';
import { TrafficMeter } from './traffic-meter.ts';
import { WriterFences } from './writer-fences.ts';

/** What a partition's state needs. */
export interface PartitionStateOptions {
  /** As in KeyTable; no result depends on it. */
  readonly seed?: number;
  readonly tailBytesMax: number;
  /**
   * Monotonic milliseconds, for values that are not part of the replicated state. Default: always
   * 0.
   */
  readonly now?: () => number;
}

/** Hears what applying an entry has changed. The state itself has no side effects. */
export interface StateListener {
  /** Records up to the new high watermark can be read. */
  advanced?(): void;
  /**
   * Retention removed the records below `lowWatermark`, or an image with this low watermark was
   * restored.
   */
  removed?(lowWatermark: number, firstIndex: number): void;
  /**
   * An image replaced the state. The segments must hold the entries from `firstIndex` on, with the
   * records up to `nextOffset`.
   */
  restored?(firstIndex: number, nextOffset: number): void;
  leadership?(leadership: Leadership): void;
  /** See StateMachine.prepareTransfer. Only one listener may have this method. */
  prepareTransfer?(ready: () => void): (() => void) | undefined;
  /** A run has changed a group's timers, or a move has brought them. */
  timersChanged?(group: number): void;
  /** An entry has brought states or sends. */
  stepped?(entry: Entry): void;
  /** An outbox has become shorter. */
  forwarded?(): void;
  /** Groups moved away. */
  sealed?(): void;
  /** Retention ended sleeping groups. Numbers from this one on may be free again. */
  freed?(from: number): void;
  /** A group woke, and the subscriptions have its counts of dead letters again. */
  lettersRestored?(group: number): void;
  /** A sleep command was applied. */
  slept?(command: SleepCommand): void;
  /** These groups ended or went to sleep. New groups may get the numbers of those that ended. */
  forgotten?(groups: readonly number[]): void;
  /** A subscription was created, reset or deleted in this partition. */
  repositioned?(subscription: number): void;
}

/**
 * A partition's replicated state: the groups' records, the producers' fences, the subscriptions,
 * and which offsets are stored. It is deterministic: it depends on no clock and never reads message
 * bytes. The leader decides who may append what before it proposes an entry.
 */
export class PartitionState implements StateMachine {
  /** Names of the groups by number. An image replaces this object and {@link records}. */
  names: GroupNames;
  records: GroupRecords;
  timers: TimerTable;
  steps: StepsState = new StepsState(this);
  sleep: SleepSummary = new SleepSummary();
  /** Groups that moved away. Their names are not found in {@link names}. */
  former: FormerGroups = new FormerGroups();
  /** Epochs of named producers. */
  fences: WriterFences = new WriterFences();
  subscriptions: SubscriptionsState = new SubscriptionsState();
  readonly tail: MemoryTail;
  /** Not part of an image. */
  readonly traffic: TrafficMeter = new TrafficMeter();
  readonly #options: PartitionStateOptions;
  readonly #header = new AppendHeader();
  #listeners: readonly StateListener[] = [];
  #appliedIndex = 0;
  #nextOffset = 0;
  #lowWatermark = 0;
  #firstIndex = 0;
  #highestForgotten = 0;
  #lastTimestamp = 0;

  constructor(options: PartitionStateOptions) {
    this.#options = options;
    this.names = new GroupNames(options.seed);
    this.records = new GroupRecords(this.names);
    this.timers = new TimerTable(this.names);
    this.tail = new MemoryTail(options.tailBytesMax);
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }
  /** The high watermark: offset of the next record. */
  get nextOffset(): number {
    return this.#nextOffset;
  }
  get lowWatermark(): number {
    return this.#lowWatermark;
  }
  /** First log index that retention keeps. */
  get firstIndex(): number {
    return this.#firstIndex;
  }
  /**
   * Highest route epoch of a group that ended or went to sleep here. A group that is not in memory
   * may append only with a higher one.
   */
  get highestForgotten(): number {
    return this.#highestForgotten;
  }
  /** Time stamp of the newest record, milliseconds since 1970. */
  get lastTimestamp(): number {
    return this.#lastTimestamp;
  }

  /** The name of a key's group. A key is the group's number + 1; 0: messages without a group. */
  nameOf(key: number): string {
    return key === 0 ? '' : Buffer.from(this.names.view(key - 1)).toString('utf8');
  }
  /** The sequences of messages without a group are their offsets + 1, so theirs may be too high. */
  lastSequenceOf(key: number): number {
    return key === 0 ? this.#nextOffset : this.records.lastSequence(key - 1);
  }
  /** For messages without a group, the offset of the partition's last record. */
  lastOffsetOf(key: number): number {
    return key === 0 ? this.#nextOffset - 1 : this.records.lastOffset(key - 1);
  }
  /** 0 for messages without a group, and for a group that is not in memory. */
  routeEpochOf(key: number): number {
    return key === 0 ? 0 : this.records.routeEpoch(key - 1);
  }
  /**
   * True if a gap in the sequences of a key shows that retention removed messages. Messages without
   * a group have no other gaps only while there are no groups.
   */
  isDense(key: number): boolean {
    return key !== 0 || this.names.size + this.sleep.count === 0;
  }

  /** Adds a group with an empty record. Only a command that is being applied may call this. */
  addGroup(group: number, name: Uint8Array, start: number, end: number): void {
    // The images of earlier releases have each group in the row with its number.
    const row = this.sleep.hasBegun ? this.names.firstFreeRow() : group;
    this.names.add(row, group, name, start, end);
    this.records.add(group);
  }

  listen(listener: StateListener): () => void {
    this.#listeners = [...this.#listeners, listener];
    return () => {
      this.#listeners = this.#listeners.filter((one) => one !== listener);
    };
  }

  /**
   * Throws {@link ShardFault} for a command of an unknown version or kind, or one that does not fit
   * the state.
   */
  apply(entries: readonly Entry[]): void {
    const before = this.#nextOffset;
    for (const entry of entries) {
      mustHold(
        this.#appliedIndex === 0 || entry.index === this.#appliedIndex + 1,
        `entry ${entry.index} does not follow applied index ${this.#appliedIndex}`,
      );
      this.subscriptions.noteTerm(entry.term);
      if (entry.type === 'command') this.#applyCommand(entry);
      this.#appliedIndex = entry.index;
    }
    if (this.#nextOffset === before) return;
    for (const listener of this.#listeners) listener.advanced?.();
  }

  image(): Iterable<Uint8Array> {
    // The copies share large parts until these change, so this takes no time.
    return writeImage(
      {
        appliedIndex: this.#appliedIndex,
        nextOffset: this.#nextOffset,
        lowWatermark: this.#lowWatermark,
        firstIndex: this.#firstIndex,
        highestForgotten: this.#highestForgotten,
        lastTimestamp: this.#lastTimestamp,
      },
      this.names.snapshot(),
      this.former.numbers(),
      this.records.copy(),
      this.fences.copy(),
      this.subscriptions.copy(),
      this.sleep.copy(),
      this.timers.image(),
      this.steps.image(),
    );
  }

  restore(chunks: Iterable<Uint8Array>): void {
    for (const _ of this.restoreInSteps(chunks));
  }

  *restoreInSteps(chunks: Iterable<Uint8Array>): Generator<void, void> {
    const names = new GroupNames(this.#options.seed);
    const { numbers, former, records, fences, subscriptions, sleep, timers, steps } = yield* readImage(
      chunks,
      names,
    );
    this.names = names;
    this.former = former;
    this.records = records;
    this.fences = fences;
    this.subscriptions = subscriptions;
    this.sleep = sleep;
    this.timers = timers;
    this.steps = steps;
    this.tail.clear();
    this.#appliedIndex = numbers.appliedIndex;
    this.#nextOffset = numbers.nextOffset;
    this.#lowWatermark = numbers.lowWatermark;
    this.#firstIndex = numbers.firstIndex;
    this.#highestForgotten = numbers.highestForgotten;
    this.#lastTimestamp = numbers.lastTimestamp;
    for (const listener of this.#listeners) {
      listener.advanced?.();
      if (this.#firstIndex > 0) listener.removed?.(this.#lowWatermark, this.#firstIndex);
      listener.restored?.(this.#firstIndex, this.#nextOffset);
    }
  }

  describe(entry: Entry): EntryDescription | null {
    if (entry.type !== 'command' || commandKind(entry.data) !== COMMAND_APPEND) return null;
    const known = this.tail.byIndex(entry.index);
    if (known !== undefined) {
      return {
        offset: known.baseOffset,
        count: known.records,
        timestamp: known.timestamp,
        groups: known.groups,
      };
    }
    const header = this.#header;
    header.read(entry.data);
    if (header.records === 0) return null;
    const groups = new Set<number>();
    for (let run = 0; run < header.runs; run++)
      if (header.count[run] !== 0) groups.add(header.group[run] as number);
    groups.delete(-1);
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
    for (const listener of this.#listeners) listener.leadership?.(leadership);
  }

  prepareTransfer(ready: () => void): (() => void) | undefined {
    return [...this.#listeners].find((listener) => listener.prepareTransfer)?.prepareTransfer?.(ready);
  }

  /**
   * CRC-32 of the image: equal on all replicas at an equal applied index. For tests and checkers.
   */
  hash(): number {
    let sum = 0;
    for (const chunk of this.image()) sum = crc32(chunk, sum);
    return sum;
  }

  #applyCommand(entry: Entry): void {
    const kind = commandKind(entry.data);
    switch (kind) {
      case COMMAND_APPEND:
        this.#applyAppend(entry);
        return;
      case COMMAND_REMOVE_BEFORE:
        this.#applyRemoveBefore(entry);
        return;
      case COMMAND_OPEN_WRITER: {
        const { producerId, epoch } = decodeOpenWriter(entry.data);
        this.fences.raise(producerId, epoch);
        return;
      }
      case COMMAND_FORGET:
      case COMMAND_END:
        this.#forget(ending(this, decodeForget(entry.data), kind === COMMAND_FORGET));
        return;
      case COMMAND_SLEEP:
        this.#applySleep(decodeSleep(entry.index, entry.data));
        return;
      case COMMAND_SLEEP_AGAIN:
        this.#forget(fallingAsleep(this, decodeForget(entry.data)));
        return;
      case COMMAND_WAKE:
        for (const group of applyWake(this, decodeSleep(entry.index, entry.data).records)) {
          for (const listener of this.#listeners) listener.lettersRestored?.(group);
        }
        return;
      case COMMAND_SEAL:
        this.#highestForgotten = Math.max(this.#highestForgotten, applySeal(this, decodeSeal(entry.data)));
        for (const listener of this.#listeners) listener.sealed?.();
        return;
      case COMMAND_INSTALL:
        for (const group of applyInstall(this, decodeInstall(entry.data))) this.#timersChanged(group);
        return;
      case COMMAND_DROP_TIMERS:
        applyDropTimers(this, decodeForget(entry.data));
        return;
      case COMMAND_POSITION:
      case COMMAND_PROGRESS:
      case COMMAND_GROUP_ACTION:
      case COMMAND_SESSIONS:
        this.#applySubscription(kind, entry.data);
        return;
      case COMMAND_STEPS:
        this.#applySteps(entry);
        return;
      case COMMAND_CARRY_STATES:
      case COMMAND_DROP_STATES:
      case COMMAND_FORWARDED:
      case COMMAND_RELEASE_MARKS:
        this.steps.applyUpkeep(kind, entry);
        if (kind === COMMAND_FORWARDED) for (const listener of this.#listeners) listener.forwarded?.();
        return;
      default:
        throw new ShardFault(
          `command kind ${kind} at index ${entry.index} is not known here; upgrade this node`,
        );
    }
  }

  #applyAppend(entry: Entry): void {
    const header = this.#header;
    header.read(entry.data);
    const base = header.baseOffset;
    mustHold(
      base === this.#nextOffset,
      `entry ${entry.index} has base offset ${base}, expected ${this.#nextOffset}`,
    );
    for (let at = 0; at < header.newGroups; at++) {
      const group = header.newGroup[at] as number;
      const start = header.nameStart[at] as number;
      const end = header.nameEnd[at] as number;
      mustHold(
        !this.names.has(group) && this.names.find(entry.data, start, end) < 0,
        `entry ${entry.index} declares group ${group}, which is there already`,
      );
      this.addGroup(group, entry.data, start, end);
    }
    const groups: number[] = [];
    const timers = header.timerChanges(entry.data, (...mark) => this.steps.marks.raise(...mark));
    let offset = base;
    for (let run = 0; run < header.runs; run++) {
      const group = header.group[run] as number;
      const count = header.count[run] as number;
      if (group >= 0) {
        // List each group once. If an earlier run of this entry named the group, its last offset is
        // at or above `base`.
        if (!this.names.has(group)) {
          throw new ShardFault(`entry ${entry.index} names unknown group ${group}`);
        }
        if (count > 0 && this.records.lastOffset(group) < base) groups.push(group);
        const logged = timers?.get(run);
        this.#applyRun(entry.index, group, run, offset, logged?.placeholders ?? 0);
        if (logged !== undefined) {
          this.timers.change(group, logged.changes);
          this.#timersChanged(group);
        }
      }
      offset += count;
    }
    if (offset === base) return;
    this.#nextOffset = offset;
    this.#lastTimestamp = header.timestamp;
    this.traffic.note(header);
    this.tail.push({
      entry,
      baseOffset: base,
      records: header.records,
      timestamp: header.timestamp,
      groups,
    });
  }

  #timersChanged(group: number): void {
    for (const listener of this.#listeners) listener.timersChanged?.(group);
  }

  #applyRun(index: number, group: number, run: number, offset: number, placeholders: number): void {
    const header = this.#header;
    const records = this.records;
    const routeEpoch = header.routeEpoch[run] as number;
    const count = header.count[run] as number;
    const firstSequence = header.firstSequence[run] as number;
    if (routeEpoch > records.routeEpoch(group)) records.beginEpoch(group, routeEpoch);
    if (routeEpoch !== records.routeEpoch(group) || firstSequence !== records.lastSequence(group) + 1) {
      const before = `epoch ${records.routeEpoch(group)} sequence ${records.lastSequence(group)}`;
      throw new ShardFault(
        `entry ${index}: group ${group} gets epoch ${routeEpoch} sequence ${firstSequence} after ${before}`,
      );
    }
    const lastOffset = count > 0 ? offset + count - 1 : records.lastOffset(group);
    records.advance(group, firstSequence + count - 1, lastOffset, header.timestamp);
    const producer = header.producer[run] as number;
    if (producer === 0) return;
    const fence = this.fences.epoch(producer);
    if (fence > 0 && (header.epoch[run] as number) < fence) {
      throw new ShardFault(
        `entry ${index}: producer ${producer} appends with an epoch below its fence ${fence}`,
      );
    }
    records.remember(
      group,
      producer,
      header.epoch[run] as number,
      header.producerSequence[run] as number,
      count + placeholders,
      header.checksum[run] as number,
      offset,
      firstSequence,
      header.timestamp,
      index,
    );
  }

  #applySleep(command: SleepCommand): void {
    const { index, previous, records } = command;
    mustHold(previous === this.sleep.lastIndex, `entry ${index} names ${previous} as the last sleep command`);
    this.sleep.lastIndex = index;
    this.#forget(fallingAsleep(this, records));
    for (const listener of this.#listeners) listener.slept?.(command);
  }

  /** Takes groups out of memory. No append can begin them again with their route epochs. */
  #forget(groups: readonly number[]): void {
    this.subscriptions.forget(groups, (key) => this.nameOf(key));
    for (const group of groups) {
      this.#highestForgotten = Math.max(this.#highestForgotten, this.records.routeEpoch(group));
      this.records.remove(group);
      this.names.remove(group);
      this.former.remove(group);
    }
    for (const listener of this.#listeners) listener.forgotten?.(groups);
  }

  #applySteps(entry: Entry): void {
    const command = decodeSteps(entry.data);
    if (this.subscriptions.get(command.subscription)?.generation !== command.generation) return;
    this.#applySubscription(commandKind(command.inner), command.inner);
    this.steps.applyEffects(entry, command);
    for (const listener of this.#listeners) listener.stepped?.(entry);
  }

  #applySubscription(kind: number, data: Uint8Array): void {
    const repositioned = this.subscriptions.apply(kind, data, this.#options.now?.() ?? 0, (group) =>
      this.names.has(group),
    );
    if (repositioned === 0) return;
    const { type, clearsState } = decodePosition(data);
    if (type === 'drop' || clearsState) this.steps.tables.delete(repositioned);
    for (const listener of this.#listeners) listener.repositioned?.(repositioned);
  }

  #applyRemoveBefore(entry: Entry): void {
    const command = decodeRemoveBefore(entry.data);
    mustHold(
      command.lowWatermark <= this.#nextOffset && command.firstIndex <= entry.index,
      `entry ${entry.index} removes up to offset ${command.lowWatermark}, index ${command.firstIndex}`,
    );
    this.#lowWatermark = Math.max(this.#lowWatermark, command.lowWatermark);
    this.#firstIndex = Math.max(this.#firstIndex, command.firstIndex);
    const freed = this.sleep.removeBefore(this.#lowWatermark);
    for (const listener of this.#listeners) listener.freed?.(freed);
    for (const listener of this.#listeners) listener.removed?.(this.#lowWatermark, this.#firstIndex);
  }
}
