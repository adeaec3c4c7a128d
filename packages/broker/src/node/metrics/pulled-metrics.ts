/**
 * Declares metrics whose values are read only when Prometheus asks for them. They write their text
 * themselves: prom-client reads and formats all values of a metric in one turn of the event loop.
 */
export type Labels = Readonly<Record<string, string | number>>;
export type Sample = readonly [labels: Labels, value: number];

/** The values of a metric with labels, one for each combination. */
export interface Series {
  readonly labelNames: readonly string[];
  /** The scrape can pause after each item. So a long walk yields null where it has no sample. */
  readonly samples: () => Iterable<Sample | null>;
}

export interface PulledMetric extends Series {
  readonly type: 'counter' | 'gauge';
  readonly name: string;
  readonly help: string;
}

/** Reads one value without labels, or several with labels. Null: the value is not known. */
type Source = (() => number | null) | Series;

export const by = (labelNames: readonly string[], samples: Series['samples']): Series => ({
  labelNames,
  samples,
});

/** Like {@link by}, for many items. It reads each item only when the scrape gets there. */
export const byEach = <Item>(
  labelNames: readonly string[],
  items: () => Iterable<Item>,
  samplesOf: (item: Item) => readonly Sample[],
): Series =>
  by(labelNames, function* () {
    for (const item of [...items()]) {
      const samples = samplesOf(item);
      if (samples.length === 0) yield null;
      for (const sample of samples) yield sample;
    }
  });

/** Values that only rise, kept by their source. */
export function counter(name: string, help: string, source: Source): PulledMetric {
  return { type: 'counter', name, help, ...seriesOf(source) };
}

/** Values that rise and fall. */
export function gauge(name: string, help: string, source: Source): PulledMetric {
  return { type: 'gauge', name, help, ...seriesOf(source) };
}

/** Reads a metric, with one step for each sample. Returns it in the text format of Prometheus. */
export function* textInSteps({
  help,
  labelNames,
  name,
  samples,
  type,
}: PulledMetric): Generator<void, string> {
  const lines = [`# HELP ${name} ${escaped(help)}`, `# TYPE ${name} ${type}`];
  for (const sample of samples()) {
    if (sample !== null) lines.push(`${name}${labelText(labelNames, sample[0])} ${valueText(sample[1])}`);
    yield;
  }
  return lines.join('\n');
}

function labelText(names: readonly string[], labels: Labels): string {
  let text = '';
  for (const name of names) {
    const value = labels[name] ?? '';
    const quoted = typeof value === 'string' ? escaped(value).replaceAll('"', '\\"') : value;
    text += `${text === '' ? '{' : ','}${name}="${quoted}"`;
  }
  return text === '' ? '' : `${text}}`;
}

const escaped = (text: string): string => text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n');

function valueText(value: number): string {
  if (Math.abs(value) !== Number.POSITIVE_INFINITY) return String(value);
  return value > 0 ? '+Inf' : '-Inf';
}

function seriesOf(source: Source): Series {
  if (typeof source !== 'function') return source;
  return by([], () => {
    const value = source();
    return value === null ? [] : [[{}, value]];
  });
}
