import type { GetTrendResponse, TrendPoint } from '@seriatim/protocol';

/** The values of a line, one for each time. Null is a gap. */
export interface LineValues {
  readonly exact: (number | null)[];
  /** Also has the exact values, so that the two parts of the line are joined. */
  readonly atLeast: (number | null)[];
}

/** Each time from the first point to the last, also those without a point. */
export function timesOf({ intervalMs, points }: GetTrendResponse): number[] {
  const [first, last] = [points[0], points.at(-1)];
  if (first === undefined || last === undefined) return [];
  const length = (last.timeMs - first.timeMs) / intervalMs + 1;
  return Array.from({ length }, (_, at) => first.timeMs + at * intervalMs);
}

/** A lower bound of 0 says nothing, so it is a gap. */
export function lineOf(trend: GetTrendResponse, figure: (point: TrendPoint) => number): LineValues {
  const byTime = new Map(trend.points.map((point) => [point.timeMs, point]));
  const points = timesOf(trend).map((time) => byTime.get(time));
  return {
    exact: points.map((one) => (one === undefined || one.partial ? null : figure(one))),
    atLeast: points.map((one) =>
      one === undefined || (one.partial && figure(one) === 0) ? null : figure(one),
    ),
  };
}
