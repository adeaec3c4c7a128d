import { RefusalError } from '@seriatim/protocol';
import type { AppendAnswer, AppendBatch } from '../../../contracts/cluster.ts';
import { invariant } from '../../../runtime/invariant.ts';
import { Listeners } from '../../../runtime/listeners.ts';
import { encodeForget } from '../../state/command.ts';
import { nameKey } from '../../state/former-groups.ts';
import type { GroupNumber } from '../../state/group-key.ts';
import { isAsleep } from '../../state/group-life.ts';
import { hasLastingParts } from '../../state/lasting-parts.ts';
import {
  boundsOf,
  lowerBounds,
  type NewBounds,
  NO_BOUNDS,
  type RecordBounds,
} from '../../state/record-bounds.ts';
import {
  COMMAND_SLEEP_AGAIN,
  encodeLastingSleep,
  encodeLastingWake,
  encodeSleep,
  encodeWake,
} from '../../state/sleep-command.ts';
import { isLasting, lastingPartsIn, type SleepRecord } from '../../state/sleep-record.ts';
import type { Appender } from '../append/appender.ts';
import { appendRefusal } from '../append/pending-batch.ts';
import { committed } from '../term/committed.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { forCaller, notLeading, succeeds } from '../term/refusals.ts';
import type { TermSleepers } from '../term/term-sleepers.ts';
import { reviewedBefore } from './sleep-reasons.ts';

/** Groups in one command. Applying it takes about 1 ms, and a look-up reads all of it. */
export const COMMAND_GROUPS_MAX = 512;
/** A command takes no further record when its timers and stays have this many bytes. */
const COMMAND_BYTES = 64 * 1024;
/** The same for its writers. Only groups with more than 64 writers get there early. */
const COMMAND_WRITER_BYTES = 1024 * 1024;
/** About what a writer takes in a record. */
const WRITER_BYTES = 32;
/** About what an earlier stay takes in a record. */
const STAY_BYTES = 16;
/** In {@link GroupSleep.woken}: the group's newest record does not describe it. */
const CHANGED = -2;
/** A batch waits this long for its sleeping groups. Then its other groups go on without them. */
const APPEND_WAIT_MILLISECONDS = 2_000;

export interface GroupSleepOptions
  extends Pick<LeaderContext, 'acrossTerms' | 'clock' | 'settings' | 'state' | 'term'> {
  readonly appender: Pick<Appender, 'append' | 'changeGroups' | 'commitChange' | 'isClosing'>;
  readonly sleeping: TermSleepers;
}

/**
 * Proposes the commands that put groups to sleep and wake them. Whatever appends to a group,
 * delivers it or acts on it wakes it here first. So all that code knows only groups in memory.
 * The methods reject with a RefusalError, or as the waits of the term do.
 */
export class GroupSleep {
  /** The groups that this leader woke, each with its last offset at that time, or CHANGED. */
  readonly woken: Map<GroupNumber, number> = new Map();
  /** Those of them that {@link wakeIn} woke. */
  readonly unasked: Set<GroupNumber> = new Set();
  /** Notified when groups have come into memory. */
  readonly groupsWoke: Listeners = new Listeners();
  readonly #options: GroupSleepOptions;
  /** The names that running calls work on. These groups must not go to sleep. */
  readonly #held = new Set<readonly Uint8Array[]>();
  /** The commands in flight that put groups to sleep. */
  readonly #flights = new Set<Promise<void>>();
  /** The log index of the last sleep command that this leader has proposed; null: none yet. */
  #proposedIndex: number | null = null;

  constructor(options: GroupSleepOptions) {
    this.#options = options;
    options.term.listen({
      // The group's writers may have changed without a new offset.
      timersChanged: (group) => this.#noteChanged(group),
      forgotten: (groups) => {
        for (const group of groups) this.forgetWoken(group);
      },
    });
  }

  /** Call it when a woken group has left memory, or is in use like any other. */
  forgetWoken(group: GroupNumber): void {
    this.woken.delete(group);
    this.unasked.delete(group);
  }

  /** True if a group with stored messages is in memory, and no command in flight changes that. */
  isAwake(group: GroupNumber): boolean {
    return this.#noneSleeps || (this.#options.state.names.has(group) && !this.#isLeaving(group));
  }

  /** True if this leader woke the group from a record that it can sleep with again. */
  isUnchanged(group: GroupNumber): boolean {
    return this.woken.get(group) === this.#options.state.records.lastOffset(group);
  }

  /** Wakes groups by their numbers. They can sleep again at any time, unless they are in use. */
  async wake(groups: readonly GroupNumber[]): Promise<void> {
    if (groups.some((group) => this.#isLeaving(group))) await this.#afterFlights();
    await this.#options.sleeping.byNumbers(groups, (found) => this.#proposeWake([...found.values()]));
  }

  /**
   * Wakes the wanted lasting records of one sleep command, and raises the bounds of the others. The
   * woken groups stay awake during `run`. A record with a cleared state or timer is always wanted,
   * and so is that of a group that has ended.
   */
  async wakeIn(
    index: number,
    isWanted: (bounds: RecordBounds) => boolean,
    run: (groups: readonly GroupNumber[]) => Promise<void>,
  ): Promise<void> {
    const { sleeping, state } = this.#options;
    await sleeping.inCommand(index, async (records, times) => {
      const wanted: SleepRecord[] = [];
      let rest = NO_BOUNDS;
      for (const record of records) {
        const parts = lastingPartsIn(record);
        const bounds = boundsOf(record, parts, times);
        const isCleared = state.sleep.lasting.isOutdated({ record, parts });
        if (isWanted(bounds) || isCleared || !isAsleep(state, record)) wanted.push(record);
        else rest = lowerBounds(rest, bounds);
      }
      const names = wanted.map(({ data, nameStart, nameEnd }) => data.subarray(nameStart, nameEnd));
      await this.#holding(names, async () => {
        const groups = await this.#commitWake(wanted, { ...rest, index, checkedAt: state.appliedIndex });
        for (const group of groups) this.unasked.add(group);
        this.groupsWoke.notify();
        await run(groups);
      });
    });
  }

  /** Wakes the stays that these groups have here, and keeps them awake during `run`. */
  whileAwake<T>(
    names: readonly Uint8Array[],
    run: () => Promise<T>,
    stays: 'all' | 'present' = 'all',
  ): Promise<T> {
    return this.#holding(names, async () => {
      if (!this.#noneSleeps) await (stays === 'all' ? this.#wakeStays(names) : this.#wakeHeld(names));
      this.#options.term.check();
      return run();
    });
  }

  /** Wakes a batch's groups, and appends it. A run whose group still sleeps gets STALE_ROUTE. */
  append(batch: AppendBatch, deadline: number): Promise<AppendAnswer> {
    const { acrossTerms, appender, clock } = this.#options;
    const names = this.#noneSleeps ? [] : this.#sleepersIn(batch);
    if (names.length === 0) return appender.append(batch, deadline);
    return this.#holding(names, async () => {
      const late = (): RefusalError => new RefusalError('DEADLINE', 'sleeping groups did not wake in time');
      const until = clock.now() + Math.min((deadline - clock.now()) / 2, APPEND_WAIT_MILLISECONDS);
      await succeeds(acrossTerms.answers.by(until, forCaller(this.#wakeHeld(names)), late));
      return clock.now() < deadline
        ? appender.append(batch, deadline)
        : appendRefusal('NOT_READY', late().message);
    });
  }

  /**
   * Puts up to {@link COMMAND_GROUPS_MAX} groups to sleep, except those that a call works on. No
   * dispatcher may use them at this moment. Afterwards `state.sleep.hasBegun` is true. The
   * outcome can come after the term.
   */
  async sleep(groups: readonly GroupNumber[]): Promise<void> {
    const { state } = this.#options;
    invariant(groups.length <= COMMAND_GROUPS_MAX, 'a sleep command has a limited number of groups');
    const held = new Set([...this.#held].flat().flatMap((name) => this.#numbersOf(name)));
    // A second record of a group would be dead, and would hide the live one.
    const unheld = [...new Set(groups)].filter((group) => !held.has(group));
    const lasting = unheld.filter((group) => hasLastingParts(state, group));
    const free = unheld.filter((group) => !hasLastingParts(state, group));
    const isInLog = (group: GroupNumber): boolean =>
      this.isUnchanged(group) && !state.subscriptions.hasLetters(group);
    const unchanged = free.filter(isInLog);
    const changed = free.filter((group) => !isInLog(group));
    const flights: Promise<void>[] = [];
    if (unchanged.length > 0) {
      const ends = unchanged.map((group) => ({ group, ...state.records.status(group) }));
      flights.push(this.#proposeSleep(encodeForget(ends, COMMAND_SLEEP_AGAIN), unchanged, false));
    }
    const previous = (): number => this.#proposedIndex ?? state.sleep.lastIndex;
    const writerBytesOf = (group: GroupNumber): number => WRITER_BYTES * state.records.writerCount(group);
    const onlyBegins = !state.sleep.hasBegun && changed.length === 0 && lasting.length === 0;
    for (const some of onlyBegins ? [[]] : commandsOf(changed, () => 0, writerBytesOf))
      flights.push(this.#proposeSleep(encodeSleep(state, previous(), some), some, true));
    const bytesOf = (group: GroupNumber): number =>
      state.timers.bytesOf(group) + STAY_BYTES * state.records.stays(group).length;
    for (const some of commandsOf(lasting, bytesOf, writerBytesOf)) {
      // If such a group stays awake, its newest record is a dead one.
      for (const group of some) this.#noteChanged(group);
      const times = {
        timestamp: Math.floor(this.#options.clock.wallTime()),
        reviewedBefore: reviewedBefore(this.#options),
      };
      flights.push(this.#proposeSleep(encodeLastingSleep(state, previous(), times, some), some, true));
    }
    await Promise.all(flights);
  }

  #afterFlights(): Promise<unknown> {
    return this.#options.term.wait(Promise.all(this.#flights));
  }

  #noteChanged(group: GroupNumber): void {
    if (this.woken.has(group)) this.woken.set(group, CHANGED);
  }

  /** The numbers of a group's stays in memory. The last one can be NO_GROUP. */
  #numbersOf(name: Uint8Array): GroupNumber[] {
    const { former, names } = this.#options.state;
    return [...(former.size === 0 ? [] : former.of(nameKey(name))), names.find(name, 0, name.length)];
  }

  get #noneSleeps(): boolean {
    return this.#options.state.sleep.count === 0 && this.#flights.size === 0;
  }

  #isLeaving(group: GroupNumber): boolean {
    return this.#flights.size > 0 && this.#options.appender.isClosing(group);
  }

  /** The names of the batch's groups that may sleep. */
  #sleepersIn({ body, groupEnd, groupStart, routeEpoch, runs }: AppendBatch): Uint8Array[] {
    const { highestForgotten, names } = this.#options.state;
    const sleepers: Uint8Array[] = [];
    for (let run = 0; run < runs; run++) {
      const start = groupStart[run] as number;
      const end = groupEnd[run] as number;
      const isOld = (routeEpoch[run] as number) <= highestForgotten;
      if (start === end || (!isOld && this.#flights.size === 0)) continue;
      const group = names.find(body, start, end);
      if (group < 0 ? isOld : this.#isLeaving(group)) sleepers.push(body.subarray(start, end));
    }
    return sleepers;
  }

  async #holding<T>(names: readonly Uint8Array[], run: () => Promise<T>): Promise<T> {
    this.#held.add(names);
    try {
      return await run();
    } finally {
      this.#held.delete(names);
    }
  }

  async #wakeStays(names: readonly Uint8Array[]): Promise<void> {
    const { sleeping, term } = this.#options;
    if (!term.isConfirmed) throw notLeading();
    const isLeaving = (name: Uint8Array): boolean =>
      this.#numbersOf(name).some((group) => this.#isLeaving(group));
    if (names.some(isLeaving)) await this.#afterFlights();
    const named = names.filter((name) => name.length > 0);
    await sleeping.recordsOf(named, (found) => this.#proposeWake(found.flat()));
  }

  /** Wakes only the present stays. */
  async #wakeHeld(names: readonly Uint8Array[]): Promise<void> {
    const { sleeping, state, term } = this.#options;
    if (!term.isConfirmed) throw notLeading();
    const numberOf = (name: Uint8Array): GroupNumber => state.names.find(name, 0, name.length);
    if (names.some((name) => this.#isLeaving(numberOf(name)))) await this.#afterFlights();
    const absent = names.filter((name) => name.length > 0 && numberOf(name) < 0);
    await sleeping.byNames(absent, 'any', (found) => this.#proposeWake([...found.values()]));
  }

  /** Proposes all commands at once, while the records are the newest ones. */
  async #proposeWake(records: readonly SleepRecord[]): Promise<void> {
    const bytesOf = ({ lastingStart, end }: SleepRecord): number => end - lastingStart;
    const writerBytesOf = ({ nameEnd, lastingStart }: SleepRecord): number => lastingStart - nameEnd;
    const kinds = [records.filter(isLasting), records.filter((record) => !isLasting(record))];
    const commands = kinds.flatMap((some) => commandsOf(some, bytesOf, writerBytesOf));
    await Promise.all(commands.map((some) => this.#commitWake(some, null)));
    this.groupsWoke.notify();
  }

  /** The records are all lasting, or none is. Returns the groups that are in memory then. */
  async #commitWake(records: readonly SleepRecord[], bounds: NewBounds | null): Promise<GroupNumber[]> {
    const { appender, state, term } = this.#options;
    const areLasting = bounds !== null || records.some(isLasting);
    const data = areLasting ? encodeLastingWake({ bounds, records }) : encodeWake(records);
    const closingNames = records.map(({ data, nameStart, nameEnd }) => nameKey(data, nameStart, nameEnd));
    this.#requireKept(records);
    await term.wait(appender.commitChange(data, { closing: [], closingNames, arriving: [] }));
    this.#requireKept(records);
    // Another group can have the number of one that has ended.
    const woken = records.filter(({ group, routeEpoch }) => state.records.routeEpoch(group) === routeEpoch);
    for (const { group, lastOffset } of woken) {
      const isChanged = areLasting || this.woken.get(group) === CHANGED;
      this.woken.set(group, isChanged ? CHANGED : lastOffset);
    }
    return woken.map(({ group }) => group);
  }

  /** A discarded record never wakes, even if a cache has it, or its command is readable again. */
  #requireKept(records: readonly SleepRecord[]): void {
    const lost = records.find(({ index }) => this.#options.state.sleep.lasting.isDiscarded(index));
    if (lost === undefined) return;
    const message = `an operator has given up the sleeping groups of entry ${lost.index}; they can begin again when retention has removed it`;
    throw new RefusalError('RECORDS_DAMAGED', message);
  }

  async #proposeSleep(data: Uint8Array, closing: readonly GroupNumber[], hasRecords: boolean): Promise<void> {
    const change = { closing, closingNames: [], arriving: [] };
    const flight = committed((settle) => {
      const result = this.#options.appender.changeGroups(() => ({ data, change }), settle);
      if (hasRecords && result.type === 'accepted') this.#proposedIndex = result.index;
      return result;
    });
    this.#flights.add(flight);
    await flight.finally(() => this.#flights.delete(flight));
  }
}

/** Splits groups or records into the portions of commands. */
function commandsOf<T>(
  items: readonly T[],
  bytesOf: (item: T) => number,
  writerBytesOf: (item: T) => number,
): T[][] {
  const commands: T[][] = [];
  let bytes = 0;
  let writerBytes = 0;
  for (const item of items) {
    const last = commands.at(-1);
    const fits = bytes < COMMAND_BYTES && writerBytes < COMMAND_WRITER_BYTES;
    if (last !== undefined && last.length < COMMAND_GROUPS_MAX && fits) last.push(item);
    else {
      commands.push([item]);
      bytes = 0;
      writerBytes = 0;
    }
    bytes += bytesOf(item);
    writerBytes += writerBytesOf(item);
  }
  return commands;
}
