/** The table of one load, in Markdown. */

import { median } from '../../support/statistics.ts';
import { line, range, ratio, shown } from '../report.ts';
import { type Client, type Load, RIVALS } from './options.ts';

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

/** `results` has each client's rounds, in their order. */
export function report(load: Load, results: ReadonlyMap<Client, readonly Figures[]>): string {
  const ratesOf = (client: Client): number[] =>
    results.get(client)?.map((one) => one.messagesPerSecond) ?? [];
  const lines = [...results].map(([client, rounds]) => {
    const rates = ratesOf(client);
    const rivals = RIVALS[client]?.filter((rival) => results.has(rival)) ?? [];
    const early = rounds.filter(({ endedEarly }) => endedEarly).length;
    return line([
      early === 0 ? client : `${client} (${early} of ${rounds.length} turns ended early)`,
      shown(median(rates)),
      range(rates),
      rivals.map((rival) => `${ratio(median(rates), median(ratesOf(rival)))} of ${rival}`).join(', '),
      shown(median(rounds.map(({ clientMicros }) => clientMicros))),
      shown(median(rounds.map(({ nodeMicros }) => nodeMicros.reduce((sum, micros) => sum + micros)))),
      shown(median(rounds.map(({ nodeMicros }) => Math.max(...nodeMicros)))),
    ]);
  });
  return [line([load, ...COLUMNS]), `|${'---|'.repeat(COLUMNS.length + 1)}`, ...lines].join('\n');
}
