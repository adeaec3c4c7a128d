import type { Entry } from '@seriatim/raft';
import { type Head, ONE_ENTRY } from '../../read/log-reader.ts';
import { cutBefore, type RecordRun, RunCursor } from '../../read/run-cursor.ts';
import { type GroupKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import type { EntriesFound } from '../../state/memory-tail.ts';
import { FLAG_BEHIND } from '../../state/subscription-rows.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { ReadLimits } from './read-limits.ts';
import type { UncommittedProgress } from './uncommitted-progress.ts';

/** The memory of a kept run, without its messages. */
const RUN_BYTES = 320;
/** An eviction leaves this part of `keptBytesMax` in use, so that evictions are rare. */
const EVICTED_TO = 0.75;
/** All runs are dropped after this time in which no read has kept any. */
const IDLE_MILLISECONDS = 60_000;
/** A slow read, as of a damaged segment, holds the next read back for at most this long. */
const WAIT_MILLISECONDS = 100;
const KEYS = 2 ** 32;

/** The scan reads messages to deliver them. Operators and dead letters need only heads. */
type Purpose = 'scan' | 'head';

/** A run with its own copy of the messages. */
export interface KeptRun extends Readonly<RecordRun> {
  /** The offset after the run's entry. The group's later runs of that entry are kept too. */
  readonly entryEnd: number;
}

export interface KeptRunsOptions
  extends Pick<DispatchContext, 'clock' | 'log' | 'settings' | 'state' | 'term' | 'window'> {
  readonly readLimits: ReadLimits;
  readonly progress: UncommittedProgress;
  /** Called when {@link KeptRuns.mustWait} has become false. */
  readonly onFree: () => void;
}

/**
 * Lets the groups that are behind share one pass over the log. An entry can hold hundreds of
 * groups, and these continue at different times: when an operator retries them, their back-off
 * ends, or a consumer takes them as suspects. So a read from disk for one group keeps the unsettled
 * runs of all groups that are behind, even of the blocked ones.
 *
 * The runs are only copies of the log. Any group's runs can be dropped between two reads.
 */
export class KeptRuns {
  readonly #options: KeptRunsOptions;
  /** Each group's runs, in the order of their offsets. Runs between them can be missing. */
  readonly #groups = new Map<GroupKey, KeptRun[]>();
  #bytes = 0;
  /** False if the last read found only its own group. Reads then need not wait for each other. */
  #isShared = true;
  #reading: Promise<void> | null = null;
  /** Set after a read for a head. Heads wait for it, so that the scan can begin the next read. */
  #scanTurn: Promise<void> | null = null;
  #cancelExpiry: () => void = () => {};

  constructor(options: KeptRunsOptions) {
    this.#options = options;
    options.term.onEnd(() => this.clear());
  }

  /** The memory that the runs take. It is at most `keptBytesMax`. */
  get bytes(): number {
    return this.#bytes;
  }

  /** True while a read is in progress that probably brings what the next read would look for. */
  get mustWait(): boolean {
    return this.#reading !== null;
  }

  /** The group's first kept run that ends after `offset`. Earlier messages might not be kept. */
  after(key: GroupKey, offset: number): KeptRun | undefined {
    const runs = this.#groups.get(key);
    const run = runs?.[placeAfter(runs, offset)];
    // Another group can have the key of one whose messages retention has removed.
    return run !== undefined && run.offset >= this.#options.state.lowWatermark ? run : undefined;
  }

  /** Like LogReader.read for one group. First look at {@link mustWait}. */
  read(key: GroupKey, offset: number, bytesMax: number): Promise<EntriesFound> {
    return this.#read('scan', key, offset, bytesMax);
  }

  /** Like LogReader.head, but the head of a group that is behind shares its reads from disk. */
  async head(key: GroupKey, from: number): Promise<Head | null> {
    const { log, progress, state } = this.#options;
    if (from >= state.tail.firstOffset || this.#unsettledFrom(key) !== from) return log.head(key, from);
    const { routeEpoch, settled } = progress.rows.row(progress.rows.find(key));
    for (;;) {
      const kept = this.after(key, from);
      if (kept?.routeEpoch === routeEpoch) {
        const run = { ...kept };
        cutBefore(run, from);
        if (run.sequence === settled + 1) return log.headOf(run);
      }
      const other = this.#reading ?? this.#scanTurn;
      if (other === null) break;
      // Operators read heads too, and their calls outlast a generation.
      await this.#options.term.whole.wait(other);
    }
    return log.head(key, from, 0, (offset) => this.#read('head', key, offset, ONE_ENTRY));
  }

  async #read(purpose: Purpose, key: GroupKey, offset: number, bytesMax: number): Promise<EntriesFound> {
    const release = this.#isShared ? this.#holdOthersBack(purpose) : null;
    try {
      const found = await this.#options.log.read(offset, bytesMax, key);
      if (!this.#options.term.ended) this.#keep(key, found.entries);
      return found;
    } finally {
      release?.();
    }
  }

  /** Makes {@link mustWait} true, until the returned function is called or the time is over. */
  #holdOthersBack(purpose: Purpose): () => void {
    const { onFree, term } = this.#options;
    let resolve: () => void;
    const reading = new Promise<void>((done) => {
      resolve = done;
    });
    const release = (): void => {
      cancel();
      if (this.#reading === reading) this.#reading = null;
      resolve();
      onFree();
      // A head continues in a microtask, and the scan only with `clock.soon`. So without this, a
      // long list of heads would keep every group that is behind waiting.
      if (purpose === 'head') this.#scanTurn ??= this.#passTurn();
    };
    const cancel = term.whole.after(WAIT_MILLISECONDS, release);
    this.#reading = reading;
    return release;
  }

  async #passTurn(): Promise<void> {
    await new Promise<void>((resolve) => this.#options.clock.soon(resolve));
    this.#scanTurn = null;
  }

  /** Copies runs from the entries that were read for the group `reader`. */
  #keep(reader: GroupKey, entries: readonly Entry[]): void {
    const { readLimits, settings, term } = this.#options;
    const cursor = new RunCursor(settings().steps);
    const found = entries.flatMap((entry) => this.#wantedRuns(cursor, entry));
    if (found.length > 0) this.#isShared = found.some(({ key }) => key !== reader);
    if (found.length === 0 || !this.#isShared) return;
    for (const run of found) this.#add(run);
    if (this.#bytes > readLimits.keptBytesMax) this.#evict(reader);
    this.#cancelExpiry();
    this.#cancelExpiry = term.after(IDLE_MILLISECONDS, () => this.clear());
  }

  /** The entry's unsettled runs of groups that are behind, if the scan has passed the entry. */
  #wantedRuns(cursor: RunCursor, entry: Entry): KeptRun[] {
    const { state, window } = this.#options;
    const runs: KeptRun[] = [];
    cursor.open(entry);
    const { entryEnd } = cursor;
    while (entryEnd <= window.end && cursor.next()) {
      const { key, routeEpoch, offset, sequence, count, timestamp, start, end, timerEvents } = cursor;
      if (offset < state.lowWatermark || offset + count <= this.#unsettledFrom(key)) continue;
      runs.push({
        key,
        routeEpoch,
        offset,
        sequence,
        count,
        timestamp,
        data: cursor.data,
        start,
        end,
        timerEvents,
        entryEnd,
      });
    }
    return runs;
  }

  #add(run: KeptRun): void {
    const runs = this.#groups.get(run.key) ?? [];
    const place = placeAfter(runs, run.offset);
    if (runs[place]?.offset === run.offset) return;
    const data = new Uint8Array(run.data.subarray(run.start, run.end));
    runs.splice(place, 0, { ...run, data, start: 0, end: data.length });
    this.#groups.set(run.key, runs);
    this.#bytes += RUN_BYTES + data.length;
  }

  /**
   * Drops the settled runs, and then whole groups. Operators retry groups mostly in the order of
   * their keys, so the groups whose keys follow that of `reader` stay longest.
   */
  #evict(reader: GroupKey): void {
    const { readLimits, state } = this.#options;
    for (const [key, runs] of this.#groups)
      this.#drop(key, placeAfter(runs, Math.max(state.lowWatermark, this.#unsettledFrom(key))));
    const distance = (key: GroupKey): number => (key - reader + KEYS) % KEYS;
    for (const key of [...this.#groups.keys()].sort((a, b) => distance(b) - distance(a))) {
      if (this.#bytes <= readLimits.keptBytesMax * EVICTED_TO) return;
      this.#drop(key, Number.POSITIVE_INFINITY);
    }
  }

  /** Drops the first `count` runs of a group. */
  #drop(key: GroupKey, count: number): void {
    const runs = this.#groups.get(key) ?? [];
    for (const { end } of runs.splice(0, count)) this.#bytes -= RUN_BYTES + end;
    if (runs.length === 0) this.#groups.delete(key);
  }

  clear(): void {
    this.#cancelExpiry();
    this.#groups.clear();
    this.#bytes = 0;
  }

  /**
   * The offset after the settled messages of a group that is behind. It is infinite for all other
   * groups, and for UNGROUPED_KEY, whose sequences do not show whether a run is missing.
   */
  #unsettledFrom(key: GroupKey): number {
    const { rows } = this.#options.progress;
    const row = key === UNGROUPED_KEY ? -1 : rows.find(key);
    return row >= 0 && (rows.flags(row) & FLAG_BEHIND) !== 0 ? rows.next(row) : Number.POSITIVE_INFINITY;
  }
}

/** The place of the first run that ends after `offset`. */
function placeAfter(runs: readonly KeptRun[], offset: number): number {
  let low = 0;
  let high = runs.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const run = runs[middle] as KeptRun;
    if (run.offset + run.count <= offset) low = middle + 1;
    else high = middle;
  }
  return low;
}
