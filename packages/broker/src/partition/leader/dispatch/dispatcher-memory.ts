import { type ReadShare, SHARE_BYTES_MIN } from '../../../runtime/read-allowance.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { GroupQueues } from './group-queues.ts';
import type { KeptRuns } from './kept-runs.ts';
import type { ReadLimits } from './read-limits.ts';
import type { RecordScan } from './record-scan.ts';
import type { StateLoader } from './state-loader.ts';

/** About what an active group takes, without its runs. */
const GROUP_BYTES = 400;

export interface DispatcherMemoryOptions
  extends Pick<DispatchContext, 'isSealed' | 'pool' | 'readAllowance' | 'term' | 'window'> {
  readonly groups: GroupQueues;
  readonly kept: KeptRuns;
  readonly readLimits: ReadLimits;
  readonly scan: RecordScan;
  /** Null for a subscription without steps. */
  readonly states: StateLoader | null;
  /** Makes the dispatcher look for work. */
  readonly wake: () => void;
}

/** Keeps a dispatcher within its share of the node's ReadAllowance. */
export class DispatcherMemory {
  readonly #options: DispatcherMemoryOptions;
  readonly #share: ReadShare;
  /** The largest share since the read-ahead was last dropped. */
  #largestShare = 0;

  constructor(options: DispatcherMemoryOptions) {
    this.#options = options;
    this.#share = options.readAllowance.open(() => this.#shrink());
    options.term.onEnd(() => this.#share.close());
  }

  /** Adapts the limits to the share. Call it before the dispatcher reads. */
  limitReads(): void {
    const { groups, readLimits } = this.#options;
    const share = this.#share.bytesMax();
    this.#largestShare = Math.max(this.#largestShare, share);
    readLimits.fit(Math.max(SHARE_BYTES_MIN, share - groups.active.size * GROUP_BYTES));
  }

  /** Tells the allowance what the dispatcher holds. */
  report(): void {
    const { groups, pool } = this.#options;
    const isMostlyUnused = pool.bufferBytes > 2 * groups.readAheadBytes;
    if (isMostlyUnused && this.#bytes > this.#share.bytesMax()) pool.leaveEntries();
    this.#share.hold(this.#bytes);
  }

  /** Frees what earlier work has left behind. With `isIdle`, it also frees the read-ahead. */
  tidy(isIdle: boolean): void {
    const { groups, pool, scan, states, window } = this.#options;
    if (isIdle) scan.restart();
    scan.leaveEntry();
    groups.tidy();
    states?.dropUnused();
    window.shrink();
    if (groups.active.size === 0) pool.clear();
    this.report();
  }

  get #bytes(): number {
    const { groups, kept, pool, scan, states, window } = this.#options;
    const tables = groups.active.size * GROUP_BYTES + pool.grownBytes + window.grownBytes;
    return tables + pool.bufferBytes + kept.bytes + scan.readingBytes + (states?.bytes ?? 0);
  }

  #shrink(): void {
    const { groups, isSealed, kept, readLimits, scan, wake } = this.#options;
    if (isSealed()) return;
    this.limitReads();
    if (kept.bytes > readLimits.keptBytesMax) kept.clear();
    this.tidy(false);
    const share = this.#share.bytesMax();
    // One large entry can exceed any share. It must not be dropped and read again for ever.
    if (this.#bytes <= share || this.#largestShare < share + share / 4) return;
    this.#largestShare = share;
    if (!scan.restart()) groups.dropAllReadAhead();
    this.tidy(false);
    wake();
  }
}
