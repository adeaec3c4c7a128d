import type { WalkedMessages } from '@seriatim/protocol';
import { loadOf } from '../../contracts/traffic.ts';
import { SIZES } from '../../runtime/sizes.ts';
import { type RequestRuns, UNROUTED } from './request-runs.ts';

/** What each of these costs a node besides the messages, in the unit of `loadOf`. */
const WORK = { run: 500, newGroup: 400, timerChange: 250 };

/** Some runs of a request. */
export interface RunSlice {
  readonly runs: number[];
  /** Their work, as a multiple of that of a full slice. */
  size: number;
  /** The `loadOf` their messages. */
  load: number;
}

/**
 * Divides a request into slices of about equal work. A run stays whole. The runs of a partition
 * stay together, because each partition in a slice costs a log entry.
 */
export function slicesOf(walked: WalkedMessages, runs: RequestRuns): RunSlice[] {
  const loads = runs.partition.map((_, run) => loadOfRun(walked, runs, run));
  const sizes = loads.map((load, run) => (load + furtherWork(runs, run)) / (SIZES.sliceRuns * WORK.run));
  const total = sizes.reduce((sum, size) => sum + size, 0);
  const sizeMin = total / Math.ceil(total);
  const order = [...sizes.keys()].sort(
    (one, other) => (runs.partition[one] ?? 0) - (runs.partition[other] ?? 0),
  );
  let slice: RunSlice = { runs: [], size: 0, load: 0 };
  const slices = [slice];
  for (const run of order) {
    if (slice.size >= sizeMin) {
      slice = { runs: [], size: 0, load: 0 };
      slices.push(slice);
    }
    slice.runs.push(run);
    slice.load += loads[run] ?? 0;
    slice.size += sizes[run] ?? 0;
  }
  return slices;
}

function furtherWork(runs: RequestRuns, run: number): number {
  const work = WORK.run + WORK.timerChange * (runs.timers?.[run]?.changes.length ?? 0);
  return runs.partition[run] === UNROUTED ? work + WORK.newGroup : work;
}

function loadOfRun({ starts, ends }: WalkedMessages, runs: RequestRuns, run: number): number {
  let load = 0;
  for (let at = runs.start[run] ?? 0; at < (runs.start[run + 1] ?? 0); at++) {
    const message = runs.order[at] ?? 0;
    load += loadOf((ends[message] ?? 0) - (starts[message] ?? 0), 1);
  }
  return load;
}
