/** The table of one load, in Markdown. */

import { median } from '../../support/statistics.ts';
import { line, range, ratio, shown } from '../report.ts';
import { type Client, RIVALS } from './options.ts';

/** What one client did in one turn. CPU times are microseconds per message. */
export interface Figures {
  readonly messagesPerSecond: number;
  readonly clientMicros: number;
  /** One figure for each node. */
  readonly nodeMicros: readonly number[];
  /** Whether the time ran out before the last message. */
  readonly endedEarly: boolean;
}

const COLUMNS = ['Messages/s', 'Range', 'Ratio', 'Client, µs', 'Nodes, µs', 'Busiest node, µs'];

/** Each client's rounds, in their order. */
export type Results = ReadonlyMap<Client, readonly Figures[]>;

/** `baselines` has further results, by their title, with which each client is compared. */
export function report(
  title: string,
  results: Results,
  baselines: Readonly<Record<string, Results | undefined>> = {},
): string {
  const ratesOf = (client: Client, from: Results | undefined): number[] =>
    from?.get(client)?.map((one) => one.messagesPerSecond) ?? [];
  const lines = [...results].map(([client, rounds]) => {
    const rates = ratesOf(client, results);
    const others = [
      ...(RIVALS[client] ?? []).map((name) => ({ name, theirs: ratesOf(name, results) })),
      ...Object.entries(baselines).map(([name, from]) => ({ name, theirs: ratesOf(client, from) })),
    ].filter(({ theirs }) => theirs.length > 0);
    const early = rounds.filter(({ endedEarly }) => endedEarly).length;
    return line([
      early === 0 ? client : `${client} (${early} of ${rounds.length} turns ended early)`,
      shown(median(rates)),
      range(rates),
      others.map(({ name, theirs }) => `${ratio(median(rates), median(theirs))} of ${name}`).join(', '),
      shown(median(rounds.map(({ clientMicros }) => clientMicros))),
      shown(median(rounds.map(({ nodeMicros }) => nodeMicros.reduce((sum, micros) => sum + micros)))),
      shown(median(rounds.map(({ nodeMicros }) => Math.max(...nodeMicros)))),
    ]);
  });
  return [line([title, ...COLUMNS]), `|${'---|'.repeat(COLUMNS.length + 1)}`, ...lines].join('\n');
}
