import { nameKey } from '../state/former-groups.ts';
import { isAsleep } from '../state/group-life.ts';
import type { PartitionContext } from '../state/partition-context.ts';
import type { SleepCommand, SleepRecord } from '../state/sleep-record.ts';

/** Above this many names, the oldest results are dropped. */
const NAMES_MAX = 2_048;
/** The results of a large search stay this long, unless their groups wake. */
const KEEP_MILLISECONDS = 10_000;

interface Result {
  readonly records: readonly SleepRecord[];
  readonly keptUntil: number;
}

/**
 * The latest results of searches by name. A send, and each turn of a reader, looks for the same
 * name several times. A large search can outlast its caller, who then asks again.
 */
export class RecentRecords {
  readonly #options: Pick<PartitionContext, 'clock' | 'state'>;
  /** The oldest first. */
  readonly #results = new Map<string, Result>();

  constructor(options: Pick<PartitionContext, 'clock' | 'state'>) {
    this.#options = options;
  }

  of(name: Uint8Array): readonly SleepRecord[] | undefined {
    return this.#results.get(nameKey(name))?.records;
  }

  add(names: readonly Uint8Array[], found: readonly (readonly SleepRecord[])[], isLarge: boolean): void {
    const keptUntil = this.#options.clock.now() + (isLarge ? KEEP_MILLISECONDS : 0);
    for (const [at, records] of found.entries()) {
      if (records.length === 0) continue;
      const key = nameKey(names[at] as Uint8Array);
      this.#results.delete(key);
      this.#results.set(key, { records, keptUntil });
    }
    this.trim();
  }

  /** Call it with each sleep command. */
  outdate({ data, records }: SleepCommand): void {
    if (this.#results.size === 0) return;
    for (const { nameStart, nameEnd } of records) this.#results.delete(nameKey(data, nameStart, nameEnd));
  }

  trim(): void {
    const { clock, state } = this.#options;
    if (this.#results.size <= NAMES_MAX) return;
    const now = clock.now();
    for (const [key, { records, keptUntil }] of this.#results) {
      const isNeeded = now < keptUntil && records.some((record) => isAsleep(state, record));
      if (isNeeded || this.#results.size <= NAMES_MAX / 2) return;
      this.#results.delete(key);
    }
  }

  clear(): void {
    this.#results.clear();
  }
}
