import { RefusalError } from '@seriatim/protocol';
import { SIZES } from '../../runtime/sizes.ts';
import type { RecordSource } from '../read/record-source.ts';
import { groupNumbers, nameKey } from '../state/former-groups.ts';
import type { GroupNumber } from '../state/group-key.ts';
import { isAsleep } from '../state/group-life.ts';
import type { PartitionContext } from '../state/partition-context.ts';
import type { SleepTimes } from '../state/record-bounds.ts';
import { decodeSleep } from '../state/sleep-command.ts';
import { isFormer, isLasting, type SleepCommand, type SleepRecord } from '../state/sleep-record.ts';
import { type StayView, viewOfGroup, viewOfRecord } from '../state/stay-view.ts';
import type { IndexKey } from './index-table.ts';
import { RecentRecords } from './recent-records.ts';
import { keysOf, RecordSearch } from './record-search.ts';
import { SleepIndex, type SleepIndexOptions } from './sleep-index.ts';

/** Searches for at least this many names take turns. */
const LARGE_SEARCH_NAMES = 16;
/** Large searches that run or wait for their turn. A further one is refused. */
const LARGE_SEARCHES_MAX = 256;
/** A search for this many names tries a few first. It goes on so while that finds this many. */
const PROBE_GAIN_MIN = 16;

export interface SleepingGroupsOptions
  extends Omit<SleepIndexOptions, 'readCommand'>,
    Pick<PartitionContext, 'askOtherReplicas' | 'partition'> {
  readonly source: Pick<RecordSource, 'command'>;
}

/** The records of the groups that sleep, by their positions in the question. */
export type Sleepers = ReadonlyMap<number, SleepRecord>;
/** For each name or number that was asked for, the records that may be valid. */
type Records = readonly (readonly SleepRecord[])[];
type Pointers = readonly (readonly number[])[];

/**
 * Finds the records of a replica's sleeping groups. A group can wake and change at any `await`. So
 * each look-up passes its result to a function `use`, and the result is exact during that call.
 * Look-ups reject with NOT_READY or RECORDS_DAMAGED if they can't give an exact result.
 */
export class SleepingGroups {
  readonly #options: SleepingGroupsOptions;
  /** Running searches. They also get the sleep commands that are applied meanwhile. */
  readonly #searches = new Set<RecordSearch>();
  readonly #recent: RecentRecords;
  /** The ends of the large searches that have no result yet, the oldest first. */
  readonly #turns = new Set<Promise<void>>();
  #index: SleepIndex | null = null;
  #closed = false;

  constructor(options: SleepingGroupsOptions) {
    this.#options = options;
    this.#recent = new RecentRecords(options);
    options.state.listen({
      slept: (command) => {
        this.#recent.outdate(command);
        this.#indexUpTo(command.previous).add(command);
        for (const search of this.#searches) search.take(command);
      },
      removed: () => this.#index?.trim(),
      restored: () => this.#forget(),
    });
  }

  /** Begins to build the index if it is needed and missing. Repeats writes that have failed. */
  prepare(): void {
    this.#recent.trim();
    if (this.#options.state.sleep.hasBegun) void this.#indexUpTo().store();
  }

  close(): void {
    this.#closed = true;
    this.#forget();
  }

  /**
   * Looks for groups that are not in memory at this call. With the `source` `any`, another replica
   * answers while this one builds its index. `candidates` has the positions of all groups that
   * may have slept at this call.
   */
  async byNames<T>(
    names: readonly Uint8Array[],
    source: 'own' | 'any',
    use: (found: Sleepers, candidates: readonly number[]) => T,
  ): Promise<T> {
    const positions = this.candidates(names);
    const asked = positions.map((at) => names[at] as Uint8Array);
    const isPresent = (record: SleepRecord): boolean => !isFormer(record);
    return this.#search(asked, source, (records) =>
      use(this.#asleep(positions, records, isPresent), positions),
    );
  }

  /** Gives `use` the records of all sleeping stays of each name, the former ones included. */
  async recordsOf<T>(names: readonly Uint8Array[], use: (records: Records) => T): Promise<T> {
    const { state } = this.#options;
    const hasFormer = state.sleep.lasting.sums.former > 0;
    const unknown = hasFormer ? names : names.filter((name) => state.names.find(name, 0, name.length) < 0);
    if (this.candidates(unknown).length === 0) return use(names.map(() => []));
    // Other replicas can't be asked for former stays.
    return this.#search(names, hasFormer ? 'own' : 'any', (found) =>
      use(found.map((records) => records.filter((record) => isAsleep(state, record)))),
    );
  }

  /** Gives `use` each group's stays in this partition, in memory or asleep, the oldest first. */
  staysOf<T>(groups: readonly string[], use: (stays: readonly (readonly StayView[])[]) => T): Promise<T> {
    const { state } = this.#options;
    const viewsOf = (records: readonly SleepRecord[], at: number): StayView[] =>
      [
        ...groupNumbers(state, groups[at] as string).map((group) => viewOfGroup(state, group)),
        ...records.map((record) => viewOfRecord(state, record)),
      ].sort((a, b) => Number(b.isFormer) - Number(a.isFormer) || a.routeEpoch - b.routeEpoch);
    const names = groups.map((group) => Buffer.from(group, 'utf8'));
    return this.recordsOf(names, (found) => use(found.map(viewsOf)));
  }

  /** Like {@link staysOf} for one group. */
  async stays<T>(group: string, use: (stays: readonly StayView[]) => T | Promise<T>): Promise<T> {
    return this.staysOf([group], ([stays = []]) => use(stays));
  }

  /**
   * Like {@link stays}, for a caller that needs only the stay with this route epoch, the `present`
   * one, or all that have `messages`. If the present stay is in memory and is enough, the answer
   * does not depend on the index.
   */
  async staysFor<T>(
    group: string,
    wanted: number | 'present' | 'messages',
    use: (stays: readonly StayView[]) => T | Promise<T>,
  ): Promise<T> {
    const { partition, state } = this.#options;
    const name = Buffer.from(group, 'utf8');
    const number = state.names.find(name, 0, name.length);
    if (number < 0) return this.stays(group, use);
    const present = viewOfGroup(state, number);
    const isEnough =
      wanted === 'messages'
        ? !present.earlier.some((stay) => stay.partition === partition) &&
          state.former.of(nameKey(name)).length === 0
        : wanted === 'present' || wanted === present.routeEpoch;
    return isEnough ? use([present]) : this.stays(group, use);
  }

  /** Finds former stays too. */
  byNumbers<T>(groups: readonly GroupNumber[], use: (found: Sleepers) => T): Promise<T> {
    const search = RecordSearch.byNumbers(groups);
    const pointers = this.#indexUpTo().pointers(search.keys);
    return this.#run(search, pointers, (records) => use(this.#asleep([...groups.keys()], records)));
  }

  /** Gives `use` the live lasting records of one command, if it has any. It needs no index. */
  async inCommand<T>(
    index: number,
    use: (records: readonly SleepRecord[], times: SleepTimes) => T,
  ): Promise<T | undefined> {
    const { state } = this.#options;
    const command = state.sleep.lasting.commands.has(index) ? await this.#readCommand(index) : null;
    const records = command?.records.filter((record) => state.sleep.lasting.isLive(record)) ?? [];
    if (records.length !== (state.sleep.lasting.commands.get(index)?.records ?? 0)) throw changed();
    return command === null || records.length === 0 ? undefined : use(records, command);
  }

  async #search<T>(
    names: readonly Uint8Array[],
    source: 'own' | 'any',
    use: (found: Records) => T,
  ): Promise<T> {
    const recent = names.map((name) => this.#recent.of(name));
    const unknown = recent.filter((records) => records === undefined).length;
    if (unknown === 0) return use(recent as Records);
    const search = RecordSearch.byNames(names);
    const begin = (): Promise<Pointers> => this.#ownPointers(search, this.#takeRecent(search, names));
    // In turns, a repeat gets the results of its first try, and does not slow that try down.
    const isLarge = unknown >= LARGE_SEARCH_NAMES;
    const turn = isLarge ? this.#queueTurn() : null;
    const own = turn?.begins.then(begin) ?? begin();
    let isWhole = true;
    const askOthers = (error: unknown): Promise<Pointers> => {
      isWhole = false;
      return this.#askOthers(names, error);
    };
    try {
      return await this.#run(search, source === 'own' ? own : own.catch(askOthers), (found) => {
        if (isWhole) this.#recent.add(names, found, isLarge);
        turn?.end();
        return use(found);
      });
    } finally {
      turn?.end();
    }
  }

  #queueTurn(): { readonly begins: Promise<void>; end(): void } {
    if (this.#turns.size >= LARGE_SEARCHES_MAX) {
      const message = `${LARGE_SEARCHES_MAX} large searches for sleeping groups wait, which is the limit`;
      throw new RefusalError('NOT_READY', `${message}; try again`);
    }
    const begins = [...this.#turns].at(-1) ?? Promise.resolve();
    let resolveEnd = (): void => {};
    const ended = new Promise<void>((resolve) => {
      resolveEnd = resolve;
    });
    this.#turns.add(ended);
    const end = (): void => {
      this.#turns.delete(ended);
      resolveEnd();
    };
    return { begins, end };
  }

  /** Gives a search the recent results. Returns the positions of the other names. */
  #takeRecent(search: RecordSearch, names: readonly Uint8Array[]): number[] {
    return [...names.keys()].filter((at) => {
      const records = this.#recent.of(names[at] as Uint8Array);
      if (records !== undefined) search.know(at, records);
      return records === undefined;
    });
  }

  /**
   * The pointers of the keys at these positions. Each key costs a read of the index. But groups
   * that slept together often wake together. A lasting record whose group sleeps needs no pointer,
   * because it is the newest one. So the commands of a few keys can answer for many.
   */
  async #ownPointers(search: RecordSearch, positions: readonly number[]): Promise<Pointers> {
    const { state } = this.#options;
    const { lasting } = state.sleep;
    const index = this.#indexUpTo();
    const pointers = search.keys.map((): readonly number[] => []);
    const lookUp = async (some: readonly number[]): Promise<void> => {
      const found = await index.pointers(some.map((at) => search.keys[at] as IndexKey));
      for (const [place, at] of some.entries()) pointers[at] = found[place] ?? [];
    };
    const isFound = (at: number): boolean =>
      search.recordsAt(at).some((one) => isLasting(one) && !isFormer(one) && isAsleep(state, one));
    // Only the pointers lead to all former stays of a name.
    let pays = lasting.sums.records > 0 && lasting.sums.former === 0;
    let left = positions;
    while (pays && left.length >= PROBE_GAIN_MIN) {
      const probes = [left[0], left[left.length >> 1], left.at(-1)] as number[];
      await lookUp(probes);
      const newest = new Set(probes.map((at) => (pointers[at] ?? []).reduce((a, b) => Math.max(a, b), 0)));
      for (const command of await Promise.all(
        [...newest].filter((one) => one > 0).map((one) => this.#readCommand(one)),
      ))
        if (command !== null) search.take(command);
      const rest = left.filter((at) => !probes.includes(at) && !isFound(at));
      pays = left.length - rest.length >= PROBE_GAIN_MIN;
      left = rest;
    }
    await lookUp(left);
    return pointers;
  }

  /** The positions of the names that pass the filters. Nearly all new groups do not. */
  candidates(names: readonly Uint8Array[]): readonly number[] {
    return this.#options.state.sleep.count === 0 ? [] : this.#indexUpTo().candidates(keysOf(names));
  }

  #asleep(
    positions: readonly number[],
    records: Records,
    isWanted: (record: SleepRecord) => boolean = () => true,
  ): Sleepers {
    const found = new Map<number, SleepRecord>();
    records.forEach((some, at) => {
      const record = some.at(-1);
      if (record !== undefined && isWanted(record) && isAsleep(this.#options.state, record))
        found.set(positions[at] as number, record);
    });
    return found;
  }

  /** Gives a search the commands that it needs, and then calls `finish`. */
  async #run<T>(search: RecordSearch, coming: Promise<Pointers>, finish: (found: Records) => T): Promise<T> {
    const { state } = this.#options;
    const hasFormer = (index: number): boolean => (state.sleep.lasting.commands.get(index)?.former ?? 0) > 0;
    this.#searches.add(search);
    try {
      const pointers = await coming;
      const read = new Set<number>();
      const take = async (index: number): Promise<void> => {
        const command = await this.#readCommand(index);
        if (command !== null) search.take(command);
        read.add(index);
      };
      for (
        let left = search.missing(pointers, read, hasFormer);
        left.length > 0;
        left = search.missing(pointers, read, hasFormer)
      ) {
        while (left.length > 0) await Promise.all(left.splice(-SIZES.sleepCommandReads).map(take));
      }
      if (!this.#searches.has(search)) throw changed();
      return finish(search.keys.map((_, at) => search.recordsAt(at)));
    } finally {
      this.#searches.delete(search);
    }
  }

  /** The answer counts only if it is from a state that this replica had during the search. */
  async #askOthers(names: readonly Uint8Array[], failure: unknown): Promise<Pointers> {
    const { askOtherReplicas, state } = this.#options;
    if (!(failure instanceof RefusalError)) throw failure;
    const { applied, groups } = await askOtherReplicas(names, state.appliedIndex).catch((error: unknown) => {
      throw error instanceof RefusalError ? failure : error;
    });
    const isAwakeHere = (name: Uint8Array): boolean => state.names.find(name, 0, name.length) >= 0;
    const hasWoken = groups.some(({ at, index }) => index === 0 && !isAwakeHere(names[at] as Uint8Array));
    if (applied > state.appliedIndex || hasWoken) throw changed();
    const pointers = names.map((): number[] => []);
    for (const { at, index } of groups) if (index > 0) pointers[at]?.push(index);
    return pointers;
  }

  async #readCommand(index: number): Promise<SleepCommand | null> {
    const { source, state } = this.#options;
    const data = index < state.firstIndex ? null : await source.command(index);
    if (data !== null) return decodeSleep(index, data);
    if (index < state.firstIndex) return null;
    throw new RefusalError('NOT_READY', `entry ${index} can't be read on this replica now; try again`);
  }

  /** The index. If a new one is needed, it covers the sleep commands up to `last`. */
  #indexUpTo(last: number = this.#options.state.sleep.lastIndex): SleepIndex {
    if (this.#index?.hasEnded !== false) {
      this.#index?.end();
      this.#index = new SleepIndex(
        { ...this.#options, readCommand: (index) => this.#readCommand(index) },
        last,
      );
    }
    if (this.#closed) this.#index.end();
    return this.#index;
  }

  #forget(): void {
    this.#index?.end();
    this.#searches.clear();
    this.#recent.clear();
  }
}

const changed = (): RefusalError =>
  new RefusalError('NOT_READY', 'the partition changed during the search for sleeping groups; try again');
