import { RefusalError } from '@seriatim/protocol';
import type { AppendAnswer, AppendBatch } from '../../../contracts/cluster.ts';
import { invariant } from '../../../runtime/invariant.ts';
import { Listeners } from '../../../runtime/listeners.ts';
import type { Sleepers, SleepingGroups } from '../../sleep/sleeping-groups.ts';
import { encodeForget } from '../../state/command.ts';
import { nameKey } from '../../state/former-groups.ts';
import type { GroupNumber } from '../../state/group-key.ts';
import { COMMAND_SLEEP_AGAIN, encodeSleep, encodeWake } from '../../state/sleep-command.ts';
import type { Appender } from '../append/appender.ts';
import { appendRefusal } from '../append/pending-batch.ts';
import { committed } from '../term/committed.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { notLeading, succeeds } from '../term/refusals.ts';

/** Groups in one command. Applying it takes about 1 ms, and a look-up reads all of it. */
export const COMMAND_GROUPS_MAX = 512;
/** A batch waits this long for its sleeping groups. Then its other groups go on without them. */
const APPEND_WAIT_MILLISECONDS = 2_000;

export interface GroupSleepOptions extends Pick<LeaderContext, 'acrossTerms' | 'clock' | 'state' | 'term'> {
  readonly appender: Pick<Appender, 'append' | 'changeGroups' | 'commitChange' | 'isClosing'>;
  readonly sleeping: SleepingGroups;
}

/**
 * Proposes the commands that put groups to sleep and wake them. Whatever appends to a group,
 * delivers it or acts on it wakes it here first. So all that code knows only groups in memory.
 * The methods reject with a RefusalError, for example if this replica does not lead.
 */
export class GroupSleep {
  /** The groups that this leader woke, each with its last offset at that time. */
  readonly woken: Map<GroupNumber, number> = new Map();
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
      timersChanged: (group) => void this.woken.delete(group),
      forgotten: (groups) => {
        for (const group of groups) this.woken.delete(group);
      },
    });
  }

  /** True if a group with stored messages is in memory, and no command in flight changes that. */
  isAwake(group: GroupNumber): boolean {
    return this.#noneSleeps || (this.#options.state.names.has(group) && !this.#isLeaving(group));
  }

  /** True if this leader woke the group, and it has got no message since. */
  isUnchanged(group: GroupNumber): boolean {
    return this.woken.get(group) === this.#options.state.records.lastOffset(group);
  }

  /** Wakes groups by their numbers. They can sleep again at any time, unless they are in use. */
  async wake(groups: readonly GroupNumber[]): Promise<void> {
    if (groups.some((group) => this.#isLeaving(group))) await Promise.all(this.#flights);
    await this.#options.sleeping.byNumbers(groups, (found) => this.#proposeWake(found));
  }

  /** Wakes those of these groups that sleep here, and keeps all of them awake during `run`. */
  whileAwake<T>(names: readonly Uint8Array[], run: () => Promise<T>): Promise<T> {
    return this.#holding(names, async () => {
      if (!this.#noneSleeps) await this.#wakeHeld(names);
      // Another leader may have put them to sleep again.
      if (this.#options.term.ended) throw notLeading();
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
      await succeeds(acrossTerms.answers.by(until, this.#wakeHeld(names), late));
      return clock.now() < deadline
        ? appender.append(batch, deadline)
        : appendRefusal('NOT_READY', late().message);
    });
  }

  /**
   * Puts up to {@link COMMAND_GROUPS_MAX} groups to sleep, except those that a call works on. No
   * dispatcher may use them at this moment. Afterwards `state.sleep.hasBegun` is true.
   */
  async sleep(groups: readonly GroupNumber[]): Promise<void> {
    const { state } = this.#options;
    invariant(groups.length <= COMMAND_GROUPS_MAX, 'a sleep command has a limited number of groups');
    const held = new Set([...this.#held].flat().map((name) => state.names.find(name, 0, name.length)));
    const free = groups.filter((group) => !held.has(group));
    const isInLog = (group: GroupNumber): boolean =>
      this.isUnchanged(group) && !state.subscriptions.hasLetters(group);
    const unchanged = free.filter(isInLog);
    const changed = free.filter((group) => !isInLog(group));
    const flights: Promise<void>[] = [];
    if (unchanged.length > 0) {
      const ends = unchanged.map((group) => ({ group, ...state.records.status(group) }));
      flights.push(this.#proposeSleep(encodeForget(ends, COMMAND_SLEEP_AGAIN), unchanged, false));
    }
    if (changed.length > 0 || !state.sleep.hasBegun) {
      const previous = this.#proposedIndex ?? state.sleep.lastIndex;
      flights.push(this.#proposeSleep(encodeSleep(state, previous, changed), changed, true));
    }
    await Promise.all(flights);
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

  async #wakeHeld(names: readonly Uint8Array[]): Promise<void> {
    const { sleeping, state, term } = this.#options;
    if (!term.isConfirmed) throw notLeading();
    const numberOf = (name: Uint8Array): GroupNumber => state.names.find(name, 0, name.length);
    if (names.some((name) => this.#isLeaving(numberOf(name)))) await Promise.all(this.#flights);
    const absent = names.filter((name) => name.length > 0 && numberOf(name) < 0);
    await sleeping.byNames(absent, 'any', (found) => this.#proposeWake(found));
  }

  /** Proposes all commands at once, while the records are the newest ones. */
  async #proposeWake(found: Sleepers): Promise<void> {
    const { appender } = this.#options;
    const left = [...found.values()];
    const commands = Array.from({ length: Math.ceil(left.length / COMMAND_GROUPS_MAX) }, async () => {
      const records = left.splice(0, COMMAND_GROUPS_MAX);
      const closingNames = records.map(({ data, nameStart, nameEnd }) => nameKey(data, nameStart, nameEnd));
      await appender.commitChange(encodeWake(records), { closing: [], closingNames, arriving: [] });
      for (const { group, lastOffset } of records) this.woken.set(group, lastOffset);
    });
    await Promise.all(commands);
    this.groupsWoke.notify();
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
