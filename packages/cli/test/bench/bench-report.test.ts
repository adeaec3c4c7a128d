import { expect, test } from 'vitest';
import {
  percentiles,
  produceFigures,
  type Report,
  writeComparison,
  writeReport,
} from '../../src/bench/bench-report.ts';
import { roundsOf } from '../../src/bench/bench-run.ts';
import { Sink } from '../sink.ts';

function reportOf(cpu: readonly number[]): Report {
  const rounds = cpu.map((cpuMicrosPerMessage) => ({ messagesPerSecond: 500, cpuMicrosPerMessage }));
  return {
    produce: { ...produceFigures(rounds, 100), failed: 0 },
    read: { messagesPerSecond: 1 },
    orderViolations: 0,
    cpuSeconds: { client: 1, nodes: [1] },
    rssBytes: { client: 1, nodes: [1] },
  };
}

test('the warm-up and the rounds share all messages', () => {
  expect(roundsOf(100, 3)).toEqual([25, 50, 75, 100].map((end) => ({ end, isMeasured: end > 25 })));
  expect(roundsOf(2, 5).map(({ end }) => end)).toEqual([0, 1, 2]);
});

test('percentiles do not depend on the order of the latencies', () => {
  const latencies = Float64Array.from({ length: 1_000 }, (_, index) => 1_000 - index);
  expect(percentiles(latencies)).toEqual({ p50: 500, p99: 990, p999: 999 });
});

test('a report has the median and the range of the rounds', async () => {
  const stdout = new Sink();
  await writeReport({ stdout, stderr: new Sink(), env: {} }, reportOf([9, 100, 10]));
  expect(stdout.text).toContain('produce: CPU, µs/message\t10\t9\t100\n');
});

test('a comparison divides this build by the other one, also round by round', async () => {
  const stdout = new Sink();
  await writeComparison(
    { stdout, stderr: new Sink(), env: {} },
    { this: reportOf([5, 6, 4]), other: reportOf([10, 8, 16]) },
  );
  expect(stdout.text).toContain('produce: CPU, µs/message\t10\t5\t0.50\t0.25-0.75\n');
});
