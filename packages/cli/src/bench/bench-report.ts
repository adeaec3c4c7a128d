/** The figures of a benchmark, and their tables. */
import { writeSummary, writeTable } from '../output/table.ts';
import type { Terminal } from '../output/terminal.ts';

/** Latencies in milliseconds. */
export interface Percentiles {
  readonly p50: number;
  readonly p99: number;
  readonly p999: number;
}

/** The figures of one round. */
export interface Round {
  readonly messagesPerSecond: number;
  /** Of the client and of every node on this machine. */
  readonly cpuMicrosPerMessage: number;
  readonly latencyMs?: Percentiles;
}

interface ProduceFigures extends Required<Round> {
  readonly megabytesPerSecond: number;
  readonly rounds: readonly Round[];
}

/** If the consumer followed the producer, the CPU time of both is in the producer's figure. */
interface ConsumeFigures {
  readonly messagesPerSecond: number;
  readonly cpuMicrosPerMessage?: number;
  readonly endToEndMs?: Percentiles;
  readonly rounds: readonly Round[];
}

/** What `bench --json` prints. Each figure beside `rounds` is the median of the rounds. */
export interface Report {
  readonly produce: ProduceFigures & { readonly failed: number };
  readonly read: { readonly messagesPerSecond: number };
  readonly orderViolations: number;
  readonly cpuSeconds: { readonly client: number; readonly nodes: readonly (number | null)[] };
  readonly rssBytes: { readonly client: number; readonly nodes: readonly (number | null)[] };
  readonly consume?: ConsumeFigures & {
    readonly orderViolations: number;
    readonly repeats: number;
    readonly missing: number;
  };
}

/** What `bench --compare --json` prints. */
export interface Comparison {
  readonly this: Report;
  readonly other: Report;
}

/** True if everything was acknowledged and came back in order. */
export function isSound({ produce, orderViolations, consume }: Report): boolean {
  return produce.failed + orderViolations + (consume?.orderViolations ?? 0) + (consume?.missing ?? 0) === 0;
}

/** The medians of rounds in which messages of `size` bytes were produced. */
export function produceFigures(rounds: readonly Round[], size: number): ProduceFigures {
  const medians = mediansOf(rounds);
  return { ...medians, megabytesPerSecond: rounded((medians.messagesPerSecond * size) / 1e6), rounds };
}

/** The medians of rounds in which messages were consumed. */
export function consumeFigures(rounds: readonly Round[], followed: boolean): ConsumeFigures {
  const { messagesPerSecond, cpuMicrosPerMessage, latencyMs } = mediansOf(rounds);
  return { messagesPerSecond, ...(followed ? { endToEndMs: latencyMs } : { cpuMicrosPerMessage }), rounds };
}

/** Sorts `latencies` in place. */
export function percentiles(latencies: Float64Array): Percentiles {
  latencies.sort();
  const at = (share: number): number => rounded(latencies[Math.ceil(latencies.length * share) - 1] ?? 0);
  return { p50: at(0.5), p99: at(0.99), p999: at(0.999) };
}

/** Rounds to two decimals. */
export const rounded = (value: number): number => Math.round(value * 100) / 100;

/** Writes the median and the range of each figure. */
export async function writeReport(terminal: Terminal, report: Report): Promise<void> {
  await writeTable(terminal, seriesOf(report), {
    FIGURE: ([name]) => name,
    MEDIAN: ([, values]) => median(values),
    LOWEST: ([, values]) => Math.min(...values),
    HIGHEST: ([, values]) => Math.max(...values),
  });
  await writeSummary(terminal, summaryOf(report));
}

/** Writes the medians of both builds, their ratio, and the range of the ratio in single rounds. */
export async function writeComparison(terminal: Terminal, reports: Comparison): Promise<void> {
  const others = seriesOf(reports.other);
  const rows = [...seriesOf(reports.this)].map(([name, own]) => ({
    name,
    own,
    other: others.get(name) ?? [],
  }));
  const shown = (ratio: number): string => (Number.isFinite(ratio) ? ratio.toFixed(2) : '?');
  await writeTable(terminal, rows, {
    FIGURE: ({ name }) => name,
    OTHER: ({ other }) => median(other),
    THIS: ({ own }) => median(own),
    RATIO: ({ own, other }) => shown(median(own) / median(other)),
    RANGE: ({ own, other }) => {
      const ratios = own.map((value, round) => value / (other[round] ?? 0));
      return `${shown(Math.min(...ratios))}-${shown(Math.max(...ratios))}`;
    },
  });
  await writeSummary(terminal, `Other: ${summaryOf(reports.other)}\nThis: ${summaryOf(reports.this)}`);
}

/** The values of each figure, one per round. */
function seriesOf({ produce, consume, read }: Report): ReadonlyMap<string, readonly number[]> {
  const series = new Map<string, number[]>();
  const add = (name: string, value: number): void =>
    void series.set(name, [...(series.get(name) ?? []), value]);
  const addLatencies = (name: string, { p50, p99, p999 }: Percentiles): void => {
    add(`${name}: p50, ms`, p50);
    add(`${name}: p99, ms`, p99);
    add(`${name}: p99.9, ms`, p999);
  };
  const addCosts = (name: string, round: Round): void => {
    add(`${name}: messages/s`, round.messagesPerSecond);
    add(`${name}: CPU, µs/message`, round.cpuMicrosPerMessage);
  };
  for (const round of produce.rounds) {
    addCosts(consume?.endToEndMs === undefined ? 'produce' : 'produce + consume', round);
    if (round.latencyMs !== undefined) addLatencies('produce', round.latencyMs);
  }
  for (const round of consume?.rounds ?? []) {
    if (round.latencyMs === undefined) addCosts('consume', round);
    else addLatencies('end to end', round.latencyMs);
  }
  add('read back (once): messages/s', read.messagesPerSecond);
  return series;
}

function summaryOf({ produce, orderViolations, consume, rssBytes }: Report): string {
  const violations = orderViolations + (consume?.orderViolations ?? 0);
  const consumed =
    consume === undefined ? '' : `, ${consume.missing} missing, ${consume.repeats} delivered again`;
  const mebibytes = (bytes: number | null): string => (bytes === null ? '?' : (bytes / 2 ** 20).toFixed(0));
  const memory = `Memory, MiB: client ${mebibytes(rssBytes.client)}, nodes ${rssBytes.nodes.map(mebibytes).join(', ')}.`;
  const remote = rssBytes.nodes.includes(null)
    ? '\nThe CPU time of nodes on other machines is not counted.'
    : '';
  return `${produce.failed} not stored, ${violations} out of order${consumed}.\n${memory}${remote}`;
}

function mediansOf(rounds: readonly Round[]): Required<Round> {
  const latency = (name: keyof Percentiles): number =>
    median(rounds.map(({ latencyMs }) => latencyMs?.[name] ?? 0));
  return {
    messagesPerSecond: Math.round(median(rounds.map((round) => round.messagesPerSecond))),
    cpuMicrosPerMessage: median(rounds.map((round) => round.cpuMicrosPerMessage)),
    latencyMs: { p50: latency('p50'), p99: latency('p99'), p999: latency('p999') },
  };
}

/** 0 if there are no values. */
export function median(values: readonly number[]): number {
  const sorted = Float64Array.from(values).sort();
  return rounded(((sorted[(sorted.length - 1) >> 1] ?? 0) + (sorted[sorted.length >> 1] ?? 0)) / 2);
}
