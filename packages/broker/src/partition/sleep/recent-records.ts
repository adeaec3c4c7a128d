import { nameKey } from '../state/former-groups.ts';
import { isAsleep } from '../state/group-life.ts';
import type { PartitionContext } from '../state/partition-context.ts';
import type { SleepCommand, SleepRecord } from '../state/sleep-record.ts';

/** Above this many names, the oldest results are dropped. */
const NAMES_MAX = 2_048;
/** The same for the bytes of their records, which include states and timers. */
const BYTES_MAX = 1024 * 1024;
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
  #bytes = 0;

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
      this.#drop(key);
      this.#results.set(key, { records, keptUntil });
      this.#bytes += bytesOf(records);
    }
    this.trim();
  }

  /** Call it with each sleep command. */
  outdate({ data, records }: SleepCommand): void {
    if (this.#results.size === 0) return;
    for (const { nameStart, nameEnd } of records) this.#drop(nameKey(data, nameStart, nameEnd));
  }

  trim(): void {
    const { clock, state } = this.#options;
    if (this.#fill <= 1) return;
    const now = clock.now();
    for (const [key, { records, keptUntil }] of this.#results) {
      const isNeeded = now < keptUntil && records.some((record) => isAsleep(state, record));
      if (isNeeded || this.#fill <= 1 / 2 || this.#results.size === 1) return;
      this.#drop(key);
    }
  }

  clear(): void {
    this.#results.clear();
    this.#bytes = 0;
  }

  /** The part of the nearer limit that is in use. */
  get #fill(): number {
    return Math.max(this.#results.size / NAMES_MAX, this.#bytes / BYTES_MAX);
  }

  #drop(key: string): void {
    const result = this.#results.get(key);
    if (result === undefined) return;
    this.#bytes -= bytesOf(result.records);
    this.#results.delete(key);
  }
}

const bytesOf = (records: readonly SleepRecord[]): number =>
  records.reduce((sum, { start, end }) => sum + end - start, 0);
