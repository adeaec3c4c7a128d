/** The benchmark's tables, in Markdown. */
import { median } from '../../packages/cli/src/bench/bench-report.ts';
import type { Row } from './rows.ts';

/** What one system did with one row in one round. */
export interface Figures {
  /** Messages per second, or for a fixed rate the p99 latency in milliseconds. */
  readonly result: number;
  readonly cpuMicrosPerMessage: number;
  /** Only for bulk, and only if the disk has counters. */
  readonly diskBytesPerByte?: number | undefined;
  /** How many nodes lead the topic. */
  readonly leaders?: number | undefined;
}

/** The rounds of a row, in their order, by the name of the system. */
export type Results = ReadonlyMap<Row, ReadonlyMap<string, readonly Figures[]>>;

type Cell = (values: readonly number[], own: readonly number[] | undefined) => string;

const TABLES: readonly (readonly [title: string, figure: keyof Figures, cell: Cell])[] = [
  ['Messages per second', 'result', withRatio(median)],
  ['CPU per message, µs', 'cpuMicrosPerMessage', withRatio(median)],
  // Journal files and images are written in large steps, and a median would drop those rounds.
  ['Bytes written per byte and replica, mean', 'diskBytesPerByte', withRatio(mean)],
  ['Leading nodes at the end, by round', 'leaders', (values) => values.join(' ')],
];

/** A ratio is the figure of the first system divided by the figure of the column's system. */
export function report(systems: readonly string[], results: Results): string {
  const tables = TABLES.flatMap(([title, figure, cell]) => {
    const lines = [...results].flatMap(([row, rounds]) => {
      const columns = systems.map((system) => (rounds.get(system) ?? []).flatMap((one) => one[figure] ?? []));
      if (columns.every((values) => values.length === 0)) return [];
      const cells = columns.map((values, index) =>
        values.length === 0 ? '' : cell(values, index === 0 ? undefined : columns[0]),
      );
      return [line([row.title, ...cells])];
    });
    if (lines.length === 0) return [];
    return [[line([title, ...systems]), `|${'---|'.repeat(systems.length + 1)}`, ...lines].join('\n')];
  });
  return tables.join('\n\n');
}

/** Three significant digits. */
export const shown = (value: number): string =>
  value.toLocaleString('en-US', { maximumSignificantDigits: 3 });

/** Each ratio compares turns of one round, so that a slow minute of the machine cancels out. */
function withRatio(average: (values: readonly number[]) => number): Cell {
  return (values, own) => {
    if (own === undefined) return shown(average(values));
    const ratios = values.map((value, round) => (own[round] ?? Number.NaN) / value);
    return `${shown(average(values))} (${average(ratios).toFixed(2)})`;
  };
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

export const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
