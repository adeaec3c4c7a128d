/** The parts of `npm run bench -- peers` that start no process. */
import { describe, expect, it } from 'vitest';
import { parseOptions } from '../../../bench/peers/options.ts';
import { p99During } from '../../../bench/peers/own/bystander.ts';
import { costTables, type Figures, linesOf, type Results, table } from '../../../bench/peers/report.ts';
import type { Row } from '../../../bench/peers/rows.ts';

const rounds = (...results: number[]): Figures[] =>
  results.map((result) => ({ result, cpuMicrosPerMessage: 8 }));

function resultsOf(bySystem: Record<string, Figures[]>): Results {
  const row: Row = { name: 'row', title: 'a row', kind: 'consume', load: { type: 'consume' }, peer: 'NATS' };
  return new Map([[row, new Map(Object.entries(bySystem))]]);
}

const speedOf = (bySystem: Record<string, Figures[]>): string[] =>
  table('Speed', linesOf(resultsOf(bySystem), 'result')).split('\n');

describe('the report', () => {
  it('gives each median with its range, and the quotient of the medians that it shows', () => {
    const bySystem = {
      Seriatim: rounds(1000, 2004, 9000),
      'other clone': rounds(100.4, 50, 200),
      NATS: rounds(500, 4000, 3000),
    };
    expect(speedOf(bySystem)).toEqual([
      '| Speed | Seriatim | Against | Ratio | other clone | Ratio |',
      '|---|---|---|---|---|---|',
      '| a row | 2,000 (1,000 to 9,000) | NATS: 3,000 (500 to 4,000) | 0.67 | 100 (50 to 200) | 20.00 |',
    ]);
    expect(speedOf({ Seriatim: rounds(0.348) })[2]).toBe('| a row | 0.348 (0.348 to 0.348) |');
  });

  it("takes the peer's settings with the best median, and not the best of each round", () => {
    const bySystem = { Seriatim: rounds(2, 2, 2), small: rounds(1, 9, 1), large: rounds(4, 3, 5) };
    expect(speedOf(bySystem)[2]).toBe('| a row | 2 (2 to 2) | large: 4 (3 to 5) | 0.50 |');
  });

  it("takes the peer's fastest codec for the rate, and its smallest for the stored bytes", () => {
    const json = (result: number, storedBytesPerMessage: number): Figures[] => [
      { result, storedBytesPerMessage, cpuMicrosPerMessage: 1 },
    ];
    const results = resultsOf({ Seriatim: json(1, 60), lz4: json(3, 80), zstd: json(2, 50) });
    expect(linesOf(results, 'result')[0]?.against).toEqual({ name: 'lz4', values: [3] });
    expect(linesOf(results, 'storedBytesPerMessage')[0]?.against).toEqual({ name: 'zstd', values: [50] });
  });

  it('gives no ratio to zero', () => {
    expect(speedOf({ Seriatim: rounds(0), 'other clone': rounds(0) })[2]).toBe(
      '| a row | 0 (0 to 0) | 0 (0 to 0) |  |',
    );
  });

  it('gives the mean of written bytes and the leading nodes, if a row has them', () => {
    const bulk = (diskBytesPerByte: number, leaders: number): Figures => ({
      result: 1,
      cpuMicrosPerMessage: 1,
      diskBytesPerByte,
      leaders,
    });
    const results = resultsOf({
      Seriatim: [bulk(2, 1), bulk(2, 3), bulk(5, 3)],
      Kafka: [bulk(1, 3), bulk(1, 3), bulk(1, 3)],
    });
    expect(costTables(results).map((text) => text.split('\n')[2])).toEqual([
      '| a row | 1 (1 to 1) | Kafka: 1 (1 to 1) | 1.00 |',
      '| a row | 3 (2 to 5) | Kafka: 1 (1 to 1) | 3.00 |',
      '| a row | 3 (1 to 3) | Kafka: 3 (3 to 3) | 1.00 |',
    ]);
    expect(costTables(resultsOf({ Seriatim: rounds(1) })).slice(1)).toEqual(['', '']);
  });
});

describe("another topic's p99", () => {
  // A send each 5 ms for 20 s. Those that are planned between 10 and 10.1 s are slow.
  const latencies = Array.from(
    { length: 4_000 },
    (_, n) => [5 * n, n >= 2_000 && n < 2_020 ? 90 : 2] as const,
  );

  it('counts the sends that were planned in a phase', () => {
    expect([p99During([4_000, 10_000], latencies), p99During([10_000, 16_000], latencies)]).toEqual([2, 90]);
  });

  it('measures a short phase for 4 s', () => {
    expect([p99During([6_000, 6_100], latencies), p99During([7_000, 7_100], latencies)]).toEqual([2, 90]);
  });
});

describe('the options', () => {
  it('select rows by whole parts of their names, in the order of the table', () => {
    const { rows, ownRows } = parseOptions(['--rows', 'steps,bulk-1k,1,1-new']);
    expect(ownRows.map(({ name }) => name)).toEqual(['steps']);
    expect(rows.map(({ name }) => name)).toEqual(['1-new', '1-known', 'bulk-1k']);
  });

  it('leave out the peers that are named, and those that no row needs', () => {
    expect(parseOptions([]).peers).toEqual(['NATS', 'Kafka']);
    expect(parseOptions(['--without', 'kafka']).peers).toEqual(['NATS']);
    expect(parseOptions(['--rows', 'bulk']).peers).toEqual(['Kafka']);
    expect(parseOptions(['--rows', 'bulk']).callPeers).toEqual([]);
    expect(parseOptions(['--rows', 'calls-http']).callPeers).toEqual(['Restate']);
    expect(parseOptions(['--without', 'restate']).callPeers).toEqual(['PostgreSQL']);
  });

  it.each([
    ['--rounds=0', '--rounds must be a whole number from 1, not "0".'],
    ['--rounds=1.5', '--rounds must be a whole number from 1, not "1.5".'],
    ['--warm-up=', '--warm-up must be a number from 0, not "".'],
    ['--scale=0', '--scale must be a number from 0.01, not "0".'],
    ['--rows=bulk,bul', '--rows: there is no row "bul".'],
    ['--without=redis', '--without: there is no peer "redis".'],
    ['--round=1', "Unknown option '--round'"],
  ])('refuse %s', (argument, message) => {
    expect(() => parseOptions([argument])).toThrow(message);
  });
});
