import { RefusalError } from '@seriatim/protocol';
import type { AppendAnswer, AppendBatch } from '../../../contracts/cluster.ts';
import { before } from '../../../runtime/deadline.ts';
import type { Sleepers, SleepingGroups } from '../../sleep/sleeping-groups.ts';
import { encodeForget } from '../../state/command.ts';
import { nameKey } from '../../state/former-groups.ts';
import type { PartitionContext } from '../../state/partition-context.ts';
import { COMMAND_SLEEP_AGAIN, encodeSleep, encodeWake } from '../../state/sleep-command.ts';
import type { PartitionLeader } from '../append/partition-leader.ts';
import { appendRefusal } from '../append/pending-batch.ts';
import { notLeading, proposed } from '../term/proposed.ts';

/** Groups in one command. Applying it takes about 1 ms, and a look-up reads all of it. */
export const COMMAND_GROUPS_MAX = 512;
/** A batch waits this long for its sleeping groups. Then its other groups go on without them. */
const APPEND_WAIT_MILLISECONDS = 2_000;

export interface GroupSleepOptions extends Pick<PartitionContext, 'clock' | 'state'> {
  readonly leader: Pick<PartitionLeader, 'append' | 'changeGroups' | 'isClosing' | 'leads' | 'term'>;
  readonly sleeping: SleepingGroups;
  readonly onWoken: () => void;
}

/**
 * Proposes the commands that put groups to sleep and wake them. Whatever appends to a group,
 * delivers it or acts on it wakes it here first. So all that code knows only groups in memory.
 * The methods reject with a RefusalError, for example if this replica does not lead.
 */
export class GroupSleep {
  /** The groups that this replica woke, each with its last offset at that time. */
  readonly woken: Map<number, number> = new Map();
  readonly #options: GroupSleepOptions;
  /** The names that running calls work on. These groups must not go to sleep. */
  readonly #held = new Set<readonly Uint8Array[]>();
  /** The commands in flight that put groups to sleep. */
  readonly #flights = new Set<Promise<void>>();
  /** The last sleep command that this replica proposed. */
  #proposed: { readonly term: number; readonly index: number } = { term: -1, index: 0 };

  constructor(options: GroupSleepOptions) {
    this.#options = options;
    options.state.listen({
      // The group's writers may have changed without a new offset.
      timersChanged: (group) => void this.woken.delete(group),
      restored: () => this.woken.clear(),
      forgotten: (groups) => {
        for (const group of groups) this.woken.delete(group);
      },
    });
  }

  /** True if a group with stored messages is in memory, and no command in flight changes that. */
  isAwake(group: number): boolean {
    return this.#noneSleeps || (this.#options.state.names.has(group) && !this.#isLeaving(group));
  }

  /** True if this replica woke the group, and it has got no message since. */
  isUnchanged(group: number): boolean {
    return this.woken.get(group) === this.#options.state.records.lastOffset(group);
  }

  /** Wakes groups by their numbers. They can sleep again at any time, unless they are in use. */
  async wake(groups: readonly number[]): Promise<void> {
    if (groups.some((group) => this.#isLeaving(group))) await Promise.all(this.#flights);
    await this.#options.sleeping.byNumbers(groups, (found) => this.#proposeWake(found));
  }

  /** Wakes those of these groups that sleep here, and keeps all of them awake during `run`. */
  whileAwake<T>(names: readonly Uint8Array[], run: () => Promise<T>): Promise<T> {
    const { leader } = this.#options;
    const { term } = leader;
    return this.#holding(names, async () => {
      if (!this.#noneSleeps) await this.#wakeHeld(names);
      // Another leader may have put them to sleep again.
      if (leader.term !== term) throw notLeading();
      return run();
    });
  }

  /** Wakes a batch's groups, and appends it. A run whose group still sleeps gets STALE_ROUTE. */
  append(batch: AppendBatch, deadline: number): Promise<AppendAnswer> {
    const { clock, leader } = this.#options;
    const names = this.#noneSleeps ? [] : this.#sleepersIn(batch);
    if (names.length === 0) return leader.append(batch, deadline);
    return this.#holding(names, async () => {
      const late = (): RefusalError => new RefusalError('DEADLINE', 'sleeping groups did not wake in time');
      const until = clock.now() + Math.min((deadline - clock.now()) / 2, APPEND_WAIT_MILLISECONDS);
      await before(clock, until, this.#wakeHeld(names), late).catch((error: unknown) => {
        if (!(error instanceof RefusalError)) throw error;
      });
      return clock.now() < deadline
        ? leader.append(batch, deadline)
        : appendRefusal('NOT_READY', late().message);
    });
  }

  /**
   * Puts up to {@link COMMAND_GROUPS_MAX} groups to sleep, except those that a call works on. No
   * dispatcher may use them at this moment. Afterwards `state.sleep.hasBegun` is true.
   */
  async sleep(groups: readonly number[]): Promise<void> {
    const { leader, state } = this.#options;
    const held = new Set([...this.#held].flat().map((name) => state.names.find(name, 0, name.length)));
    const free = groups.filter((group) => !held.has(group));
    const isInLog = (group: number): boolean =>
      this.isUnchanged(group) && !state.subscriptions.hasLetters(group);
    const unchanged = free.filter(isInLog);
    const changed = free.filter((group) => !isInLog(group));
    const flights: Promise<void>[] = [];
    if (unchanged.length > 0) {
      const ends = unchanged.map((group) => ({ group, ...state.records.status(group) }));
      flights.push(this.#proposeSleep(encodeForget(ends, COMMAND_SLEEP_AGAIN), unchanged, false));
    }
    if (changed.length > 0 || !state.sleep.hasBegun) {
      const previous = this.#proposed.term === leader.term ? this.#proposed.index : state.sleep.lastIndex;
      flights.push(this.#proposeSleep(encodeSleep(state, previous, changed), changed, true));
    }
    await Promise.all(flights);
  }

  get #noneSleeps(): boolean {
    return this.#options.state.sleep.count === 0 && this.#flights.size === 0;
  }

  #isLeaving(group: number): boolean {
    return this.#flights.size > 0 && this.#options.leader.isClosing(group);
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
    const { leader, sleeping, state } = this.#options;
    if (!leader.leads) throw notLeading();
    const numberOf = (name: Uint8Array): number => state.names.find(name, 0, name.length);
    if (names.some((name) => this.#isLeaving(numberOf(name)))) await Promise.all(this.#flights);
    const absent = names.filter((name) => name.length > 0 && numberOf(name) < 0);
    await sleeping.byNames(absent, 'any', (found) => this.#proposeWake(found));
  }

  /** Proposes all commands at once, while the records are the newest ones. */
  async #proposeWake(found: Sleepers): Promise<void> {
    const { leader } = this.#options;
    const left = [...found.values()];
    const commands = Array.from({ length: Math.ceil(left.length / COMMAND_GROUPS_MAX) }, async () => {
      const records = left.splice(0, COMMAND_GROUPS_MAX);
      const closingNames = records.map(({ data, nameStart, nameEnd }) => nameKey(data, nameStart, nameEnd));
      const command = { data: encodeWake(records), change: { closing: [], closingNames, arriving: [] } };
      await proposed((settle) => leader.changeGroups(() => command, settle));
      for (const { group, lastOffset } of records) this.woken.set(group, lastOffset);
    });
    await Promise.all(commands);
    this.#options.onWoken();
  }

  async #proposeSleep(data: Uint8Array, closing: readonly number[], hasRecords: boolean): Promise<void> {
    const change = { closing, closingNames: [], arriving: [] };
    const flight = proposed((settle) => {
      const result = this.#options.leader.changeGroups(() => ({ data, change }), settle);
      if (hasRecords && result.type === 'accepted') this.#proposed = result;
      return result;
    });
    this.#flights.add(flight);
    await flight.finally(() => this.#flights.delete(flight));
  }
}
