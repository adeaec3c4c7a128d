import { timeAgo } from '../../../contracts/node-time.ts';
import type { RecordSource, SegmentView } from '../../read/record-source.ts';
import { FutureStamps } from '../term/future-stamps.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { succeeds } from '../term/refusals.ts';
import { OlderRecords } from './older-records.ts';
import { decideRetention } from './retention.ts';

export interface RecordAgesOptions extends Pick<LeaderContext, 'acrossTerms' | 'clock' | 'settings'> {
  readonly source: Pick<RecordSource, 'offsetAtTime' | 'segments'>;
}

/**
 * Says which records are older than a period: the topic's retention, or a subscription's expiry.
 * Periods are milliseconds. No record is older than 0 or infinity.
 */
export class RecordAges {
  readonly #options: RecordAgesOptions;
  readonly #older = new Map<number, OlderRecords>();
  #searched: readonly number[] = [];
  #isPreview = false;

  constructor(options: RecordAgesOptions) {
    this.#options = options;
  }

  /** The present, less the jumps of the clock within the period. A preview counts them. */
  time(period: number): number {
    const { clock } = this.#options;
    return this.#isPreview ? clock.wallTime() : timeAgo(clock, period) + period;
  }

  /** The partition's segments, with all that is known of their ages for this period. */
  segments(period: number): readonly SegmentView[] {
    const segments = this.#olderThan(period).segments();
    return this.#stampsFor(period).correct(segments, period, this.#isPreview);
  }

  /** All records below this offset are older than the period. */
  endOfOlder(period: number): number {
    if (!hasEnd(period)) return 0;
    const limits = { retentionMs: period, retentionBytes: 0 };
    return decideRetention(this.segments(period), limits, this.time(period)).lowWatermark;
  }

  /** Reads the log where that makes the answers for these periods exact. Forgets other periods. */
  async search(periods: readonly number[]): Promise<void> {
    for (const known of [this.#older, this.#options.acrossTerms.expiryStamps]) {
      for (const period of known.keys()) if (!periods.includes(period)) known.delete(period);
    }
    for (const period of periods.filter(hasEnd)) {
      const older = this.#olderThan(period);
      const since = this.time(period) - period;
      if (older.needsSearch(since, period)) await succeeds(older.search(since));
      // This notes the moment from which records with a future stamp age.
      this.segments(period);
    }
    this.#searched = periods;
  }

  /** False while only the indexes tell the ages for this period. They can miss old records. */
  isExact(period: number): boolean {
    return !hasEnd(period) || this.#searched.includes(period);
  }

  /** Returns a copy that has searched for these periods. See {@link OlderRecords.forPreview}. */
  async forPreview(periods: readonly number[], bound: 'lower' | 'upper'): Promise<RecordAges> {
    const copy = new RecordAges(this.#options);
    copy.#isPreview = true;
    for (const period of new Set(periods.filter(hasEnd))) {
      const since = copy.time(period) - period;
      copy.#older.set(period, await this.#olderThan(period).forPreview(since, period, bound));
    }
    return copy;
  }

  #olderThan(period: number): OlderRecords {
    const older = this.#older.get(period) ?? new OlderRecords(this.#options.source);
    this.#older.set(period, older);
    return older;
  }

  #stampsFor(period: number): FutureStamps {
    const { acrossTerms, clock, settings } = this.#options;
    const { expiryStamps, futureStamps } = acrossTerms;
    if (period === settings().retentionMs) return futureStamps.retention;
    if (this.#isPreview) return expiryStamps.get(period) ?? futureStamps.retention;
    const stamps = expiryStamps.get(period) ?? new FutureStamps(clock);
    expiryStamps.set(period, stamps);
    return stamps;
  }
}

const hasEnd = (period: number): boolean => period > 0 && Number.isFinite(period);
