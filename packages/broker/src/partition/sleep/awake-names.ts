import { timeSlices } from '../../runtime/time-slices.ts';
import type { PartitionContext } from '../state/partition-context.ts';
import { nameBucket, nameHash } from './index-table.ts';
import type { NameFilter, NameFilters } from './name-filter.ts';
import { keysOf } from './record-search.ts';

/** The filter is renewed when it has this many times the names in memory, and a few more. */
const SURPLUS_FACTOR = 2;
const SURPLUS_NAMES = 1_024;

export interface AwakeNamesOptions extends Pick<PartitionContext, 'clock' | 'state' | 'topic'> {
  readonly nameFilters: NameFilters;
}

/**
 * Says which names of a list are in a replica's memory. A filter spares it a look-up for each name
 * in each partition. The first question makes that filter, so a topic without sleep has none.
 */
export class AwakeNames {
  readonly #options: AwakeNamesOptions;
  #filter: NameFilter | null = null;
  /** While it is `filling`, the filter lacks names. */
  #phase: 'filling' | 'complete' | 'renewing' | 'closed' = 'filling';

  constructor(options: AwakeNamesOptions) {
    this.#options = options;
    options.state.listen({
      groupAdded: (bytes, start, end) => this.#add(bytes, start, end),
      restored: () => this.#forget(),
    });
  }

  /** The positions of the names that are in memory now. The list must not change. */
  among(names: readonly Uint8Array[]): readonly number[] {
    const { state } = this.#options;
    if (this.#filter === null && this.#phase !== 'closed' && state.sleep.hasBegun) void this.#fill();
    const filter = this.#phase === 'filling' ? null : this.#filter;
    return (filter?.candidates(keysOf(names)) ?? [...names.keys()]).filter((at) => {
      const name = names[at] as Uint8Array;
      return state.names.find(name, 0, name.length) >= 0;
    });
  }

  close(): void {
    this.#phase = 'closed';
    this.#forget();
  }

  #add(bytes: Uint8Array, start: number, end: number): void {
    const filter = this.#filter;
    if (filter === null) return;
    filter.add(nameBucket(bytes, start, end), nameHash(bytes, start, end));
    const sizeMax = SURPLUS_FACTOR * this.#options.state.names.size + SURPLUS_NAMES;
    if (this.#phase !== 'complete' || filter.size <= sizeMax) return;
    this.#phase = 'renewing';
    void this.#renew(filter);
  }

  #fill(): Promise<void> {
    this.#filter = this.#options.nameFilters.open(this.#options.topic, 'awake');
    this.#phase = 'filling';
    return this.#renew(this.#filter);
  }

  async #renew(filter: NameFilter): Promise<void> {
    const { clock, state } = this.#options;
    await filter.renew(async () => {
      if (this.#phase === 'filling') filter.expect(state.names.size);
      // A command may be half applied now.
      await timeSlices(clock).next();
      await timeSlices(clock).each(
        () => state.records.end,
        (row) => {
          const group = state.names.groupIn(row);
          if (group < 0) return;
          const name = state.names.view(group);
          filter.add(nameBucket(name, 0, name.length), nameHash(name, 0, name.length));
        },
      );
      filter.expect(0);
      return true;
    });
    if (this.#filter === filter) this.#phase = 'complete';
  }

  #forget(): void {
    this.#filter?.close();
    this.#filter = null;
  }
}
