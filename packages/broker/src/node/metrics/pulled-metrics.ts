/** Declares metrics whose values are read only when Prometheus asks for them. */
import { Counter, Gauge } from 'prom-client';

export type Labels = Readonly<Record<string, string | number>>;
export type Sample = readonly [labels: Labels, value: number];
export type PulledMetric = Counter | Gauge;

/** The values of a metric with labels, one for each combination. */
export interface Series {
  readonly labelNames: readonly string[];
  readonly samples: () => readonly Sample[];
}

/** Reads one value without labels, or several with labels. Null: the value is not known. */
type Source = (() => number | null) | Series;

export const by = (labelNames: readonly string[], samples: Series['samples']): Series => ({
  labelNames,
  samples,
});

/** Values that only rise, kept by their source. */
export function counter(name: string, help: string, source: Source): PulledMetric {
  const { labelNames, samples } = seriesOf(source);
  const collect = (): void => {
    metric.reset();
    for (const [labels, value] of samples()) metric.inc(labels, value);
  };
  const metric = new Counter({ name, help, labelNames, registers: [], collect });
  return metric;
}

/** Values that rise and fall. */
export function gauge(name: string, help: string, source: Source): PulledMetric {
  const { labelNames, samples } = seriesOf(source);
  const collect = (): void => {
    metric.reset();
    // A reset gives a gauge without labels the value 0.
    metric.remove({});
    for (const [labels, value] of samples()) metric.set(labels, value);
  };
  const metric = new Gauge({ name, help, labelNames, registers: [], collect });
  return metric;
}

function seriesOf(source: Source): Series {
  if (typeof source !== 'function') return source;
  return by([], () => {
    const value = source();
    return value === null ? [] : [[{}, value]];
  });
}
