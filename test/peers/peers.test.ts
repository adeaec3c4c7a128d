/** The parts of `npm run bench -- peers` that start no process. */
import { describe, expect, it } from 'vitest';
import { parseOptions } from './options.ts';
import { type Figures, report } from './report.ts';
import type { Row } from './rows.ts';

const rounds = (...results: number[]): Figures[] =>
  results.map((result) => ({ result, cpuMicrosPerMessage: 8 }));

function reportOf(bySystem: Record<string, Figures[]>): string[] {
  const row: Row = { name: 'row', title: 'a row', kind: 'consume', load: { type: 'consume' }, peer: 'NATS' };
  return report(Object.keys(bySystem), new Map([[row, new Map(Object.entries(bySystem))]])).split('\n\n');
}

describe('the report', () => {
  it("gives the median of the rounds' ratios, and not the ratio of the medians", () => {
    const [speed] = reportOf({
      Seriatim: rounds(1000, 2004, 9000),
      NATS: rounds(500, 4000, 3000),
      Kafka: [],
    });
    expect(speed?.split('\n')).toEqual([
      '| Messages per second | Seriatim | NATS | Kafka |',
      '|---|---|---|---|',
      '| a row | 2,000 | 3,000 (2.00) |  |',
    ]);
  });

  it('gives the mean of written bytes and the leaders of each round, if a row has them', () => {
    const bulk = (diskBytesPerByte: number, leaders: number): Figures => ({
      result: 1,
      cpuMicrosPerMessage: 1,
      diskBytesPerByte,
      leaders,
    });
    const tables = reportOf({
      Seriatim: [bulk(2, 1), bulk(2, 3), bulk(5, 3)],
      Kafka: [bulk(1, 3), bulk(1, 3), bulk(1, 3)],
    });
    expect(tables.slice(2).map((table) => table.split('\n')[2])).toEqual([
      '| a row | 3 | 1 (3.00) |',
      '| a row | 1 3 3 | 3 3 3 |',
    ]);
    expect(reportOf({ Seriatim: rounds(1) })).toHaveLength(2);
  });
});

describe('the options', () => {
  it('select rows by whole parts of their names, in the order of the table', () => {
    const { rows } = parseOptions(['--rows', 'bulk-1k,1,1-new']);
    expect(rows.map(({ name }) => name)).toEqual(['1-new', '1-known', 'bulk-1k']);
  });

  it('leave out the peers that are named, and those that no row needs', () => {
    expect(parseOptions([]).peers).toEqual(['NATS', 'Kafka']);
    expect(parseOptions(['--without', 'kafka']).peers).toEqual(['NATS']);
    expect(parseOptions(['--rows', 'bulk']).peers).toEqual(['Kafka']);
  });

  it.each([
    ['--rounds=0', '--rounds must be a whole number from 1, not "0".'],
    ['--rounds=1.5', '--rounds must be a whole number from 1, not "1.5".'],
    ['--warm-up=', '--warm-up must be a number from 0, not "".'],
    ['--rows=bulk,bul', '--rows: there is no row "bul".'],
    ['--without=redis', '--without: there is no peer "redis".'],
    ['--round=1', "Unknown option '--round'"],
  ])('refuse %s', (argument, message) => {
    expect(() => parseOptions([argument])).toThrow(message);
  });
});
