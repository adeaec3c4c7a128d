/** The statistics of all benchmarks. None changes its input, and each gives NaN for no values. */

/** The smallest value that `percent` of the values don't exceed. 0 gives the minimum. */
export function percentile(values: ArrayLike<number>, percent: number): number {
  const rank = Math.max(1, Math.ceil((values.length * percent) / 100));
  return Float64Array.from(values).sort()[rank - 1] ?? Number.NaN;
}

/** The middle value, or the mean of the two in the middle. */
export function median(values: ArrayLike<number>): number {
  const sorted = Float64Array.from(values).sort();
  return mean([...sorted.subarray((sorted.length - 1) >> 1, (sorted.length >> 1) + 1)]);
}

export function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

/** Describes times in milliseconds. */
export function spreadOf(times: ArrayLike<number>): string {
  const at = (percent: number): string => percentile(times, percent).toFixed(1);
  return `least ${at(0)}, p50 ${at(50)}, p99 ${at(99)}, most ${at(100)} ms`;
}
