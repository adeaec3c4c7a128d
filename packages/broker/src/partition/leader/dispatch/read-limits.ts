import type { SubscriptionLimits } from './limits.ts';

/** Each read from disk opens and closes a file, so the scan reads for several deliveries. */
const DELIVERIES_PER_SCAN_READ = 4;
/** A dispatcher that gives way divides its reads and deliveries by this. */
const SMALL_STEP_PARTS = 4;

/** The {@link SubscriptionLimits} that fall when the node is short of memory, or of time. */
export class ReadLimits {
  /** See BacklogRest.isNeeded. {@link fit} then makes the steps small. */
  givesWay = false;
  deliveryBytesMax = 0;
  readAheadBytesMax = 0;
  searchBytesMax = 0;
  keptBytesMax = 0;
  /** Bytes of one read of the scan from disk. */
  scanBytesMax = 0;
  /** Bytes of one read of a group that is behind. */
  groupBytesMax = 0;
  readonly #limits: SubscriptionLimits;

  constructor(limits: SubscriptionLimits) {
    this.#limits = limits;
    this.fit(Number.POSITIVE_INFINITY);
  }

  /** Divides a dispatcher's share. The search includes the ordinary read-ahead. */
  fit(shareBytes: number): void {
    const { catchUpReadsMax, keptBytesMax, readAheadBytesMax, searchBytesMax } = this.#limits;
    const deliveryBytesMax = Math.ceil(
      this.#limits.deliveryBytesMax / (this.givesWay ? SMALL_STEP_PARTS : 1),
    );
    this.deliveryBytesMax = deliveryBytesMax;
    const quarter = Math.floor(shareBytes / 4);
    this.readAheadBytesMax = Math.min(readAheadBytesMax, quarter);
    this.searchBytesMax = Math.min(searchBytesMax, 3 * quarter);
    this.keptBytesMax = Math.min(keptBytesMax, quarter);
    this.scanBytesMax = Math.min(DELIVERIES_PER_SCAN_READ * deliveryBytesMax, quarter);
    this.groupBytesMax = Math.min(deliveryBytesMax, Math.floor(quarter / catchUpReadsMax));
  }
}
