import { RefusalError } from '@seriatim/protocol';
import type { RecordSource } from '../read/record-source.ts';
import { nameKey } from '../state/former-groups.ts';
import type { GroupNumber } from '../state/group-key.ts';
import { isAsleep } from '../state/group-life.ts';
import type { PartitionContext } from '../state/partition-context.ts';
import { decodeSleep, type SleepCommand, type SleepRecord } from '../state/sleep-command.ts';
import { keysOf, RecordSearch } from './record-search.ts';
import { SleepIndex, type SleepIndexOptions } from './sleep-index.ts';

/** Sleep commands that one look-up reads at the same time. */
const READS_AT_ONCE = 8;
/** Records that are kept for the next look-up of their names. At this limit all are dropped. */
const RECENT_RECORDS_MAX = 1_024;

export interface SleepingGroupsOptions
  extends Omit<SleepIndexOptions, 'readCommand'>,
    Pick<PartitionContext, 'askOtherReplicas'> {
  readonly source: Pick<RecordSource, 'command'>;
}

/** The records of the groups that sleep, by their positions in the question. */
export type Sleepers = ReadonlyMap<number, SleepRecord>;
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
  /** A send, and each turn of a reader, looks for the same name several times. */
  readonly #recent = new Map<string, SleepRecord>();
  #index: SleepIndex | null = null;
  #closed = false;

  constructor(options: SleepingGroupsOptions) {
    this.#options = options;
    options.state.listen({
      slept: (command) => {
        this.#recent.clear();
        this.#indexUpTo(command.previous).add(command);
        for (const search of this.#searches) search.take(command);
      },
      removed: () => this.#index?.trim(),
      restored: () => this.#forget(),
    });
  }

  /** Begins to build the index if it is needed and missing. Repeats writes that have failed. */
  prepare(): void {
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
    const recent = asked.map((name) => this.#recent.get(nameKey(name)));
    if (!recent.includes(undefined)) return use(this.#asleep(positions, recent), positions);
    const search = RecordSearch.byNames(asked);
    const own = this.#indexUpTo().pointers(search.keys);
    const pointers = source === 'own' ? own : own.catch((error: unknown) => this.#askOthers(asked, error));
    return this.#run(search, pointers, () => {
      const found = this.#asleep(positions, search.records);
      for (const record of found.values()) {
        if (this.#recent.size >= RECENT_RECORDS_MAX) this.#recent.clear();
        this.#recent.set(nameKey(record.data, record.nameStart, record.nameEnd), record);
      }
      return use(found, positions);
    });
  }

  /** Looks for one group. `use` gets undefined if the group is in memory, or is not here. */
  async byName<T>(group: string, use: (record: SleepRecord | undefined) => T | Promise<T>): Promise<T> {
    const name = Buffer.from(group, 'utf8');
    if (this.#options.state.names.find(name, 0, name.length) >= 0) return use(undefined);
    return this.byNames([name], 'any', (found) => use(found.get(0)));
  }

  byNumbers<T>(groups: readonly GroupNumber[], use: (found: Sleepers) => T): Promise<T> {
    const search = RecordSearch.byNumbers(groups);
    const pointers = this.#indexUpTo().pointers(search.keys);
    return this.#run(search, pointers, () => use(this.#asleep([...groups.keys()], search.records)));
  }

  /** The positions of the names that pass the filters. Nearly all new groups do not. */
  candidates(names: readonly Uint8Array[]): readonly number[] {
    return this.#options.state.sleep.count === 0 ? [] : this.#indexUpTo().candidates(keysOf(names));
  }

  #asleep(positions: readonly number[], records: readonly (SleepRecord | undefined)[]): Sleepers {
    const found = new Map<number, SleepRecord>();
    records.forEach((record, at) => {
      if (record !== undefined && isAsleep(this.#options.state, record))
        found.set(positions[at] as number, record);
    });
    return found;
  }

  /** Gives a search the commands that it needs, and then calls `finish`. */
  async #run<T>(search: RecordSearch, coming: Promise<Pointers>, finish: () => T): Promise<T> {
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
        let left = search.missing(pointers, read);
        left.length > 0;
        left = search.missing(pointers, read)
      ) {
        while (left.length > 0) await Promise.all(left.splice(-READS_AT_ONCE).map(take));
      }
      if (!this.#searches.has(search)) throw changed();
      return finish();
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
    if (applied > state.appliedIndex || groups.some(({ index }) => index === 0)) throw changed();
    const pointers = names.map((): number[] => []);
    for (const { at, index } of groups) pointers[at]?.push(index);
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
