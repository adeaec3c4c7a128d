/** With fewer samples in a third, its median says nothing. */
const THIRD_SAMPLES_MIN = 5;

export interface Levelling {
  /** The medians of the middle third and the last third. NaN: too few samples. */
  readonly middle: number;
  readonly last: number;
  readonly isLevel: boolean;
}

/**
 * Decides whether evenly spaced samples level off. Caches may fill during the first third. From the
 * middle third to the last, the median may rise by `riseMax`. A median ignores short peaks, and
 * the phase of a saw-tooth.
 */
export function levelling(values: readonly number[], riseMax: number): Levelling {
  const third = Math.floor(values.length / 3);
  if (third < THIRD_SAMPLES_MIN || !values.every(Number.isFinite)) {
    return { middle: Number.NaN, last: Number.NaN, isLevel: false };
  }
  const middle = median(values.slice(-2 * third, -third));
  const last = median(values.slice(-third));
  return { middle, last, isLevel: last - middle <= riseMax };
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;
}
