/** The tables of the benchmarks, in Markdown. */

import { mean, median } from '../support/statistics.ts';
import type { Row } from './rows.ts';

/** The names of the two builds of Seriatim. All other systems are peers. */
export const OWN = 'Seriatim';
export const OTHER = 'other clone';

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

/** A line of a table. Each list has the figures of the rounds, and may be empty. */
export interface Line {
  readonly title: string;
  readonly own: readonly number[];
  /** A peer's figures, or those of Seriatim under another load. */
  readonly against?: { readonly name: string; readonly values: readonly number[] } | undefined;
  readonly other: readonly number[];
}

/** One figure of each row. Of a peer's settings, those with the best result count. */
export function linesOf(results: Results, figure: keyof Figures): Line[] {
  return [...results].map(([{ title }, rounds]) => {
    const valuesOf = (system: string, wanted = figure): number[] =>
      (rounds.get(system) ?? []).flatMap((one) => one[wanted] ?? []);
    const [peer] = [...rounds.keys()]
      .filter((system) => system !== OWN && system !== OTHER)
      .sort((a, b) => median(valuesOf(b, 'result')) - median(valuesOf(a, 'result')));
    const against = peer === undefined ? undefined : { name: peer, values: valuesOf(peer) };
    return { title, own: valuesOf(OWN), against, other: valuesOf(OTHER) };
  });
}

/** Leaves out lines and columns without figures. No text if nothing is left. */
export function table(heading: string, all: readonly Line[], average: typeof mean = median): string {
  const lines = all.filter(({ own }) => own.length > 0);
  if (lines.length === 0) return '';
  const hasAgainst = lines.some(({ against }) => against !== undefined);
  const hasOther = lines.some(({ other }) => other.length > 0);
  const cell = (values: readonly number[]): string => `${shown(average(values))} (${range(values)})`;
  const head = [
    heading,
    OWN,
    ...(hasAgainst ? ['Against', 'Ratio'] : []),
    ...(hasOther ? [OTHER, 'Ratio'] : []),
  ];
  const body = lines.map(({ title, own, against, other }) => {
    const beside = (values: readonly number[] = [], prefix = ''): string[] =>
      values.length === 0 ? ['', ''] : [prefix + cell(values), ratio(average(own), average(values))];
    return line([
      title,
      cell(own),
      ...(hasAgainst ? beside(against?.values, `${against?.name}: `) : []),
      ...(hasOther ? beside(other) : []),
    ]);
  });
  return [line(head), `|${'---|'.repeat(head.length)}`, ...body].join('\n');
}

/** The tables that explain the results. */
export function costTables(results: Results): string[] {
  return [
    table('CPU per message, µs', linesOf(results, 'cpuMicrosPerMessage')),
    // Journal files and images are written in large steps, and a median would drop those rounds.
    table('Bytes written per byte and replica, mean', linesOf(results, 'diskBytesPerByte'), mean),
    table('Leading nodes at the end of a turn', linesOf(results, 'leaders')),
  ];
}

/** Three significant digits. */
export const shown = (value: number): string =>
  value.toLocaleString('en-US', { maximumSignificantDigits: 3 });

/** The quotient of two figures as {@link shown} writes them, so that a reader can check it. */
export const ratio = (own: number, other: number): string =>
  other === 0 ? '' : (Number(own.toPrecision(3)) / Number(other.toPrecision(3))).toFixed(2);

export const range = (values: readonly number[]): string =>
  `${shown(Math.min(...values))} to ${shown(Math.max(...values))}`;

export const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
