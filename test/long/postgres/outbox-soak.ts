import { ProcessCluster } from '../../support/process-cluster.ts';
import { Application } from './application.ts';
import { commitsOutOfOrder } from './audit.ts';
import type { Books } from './books.ts';
import { FAULTS } from './faults.ts';
import { Load, type Transaction } from './load.ts';

/** Each kind of fault comes once in so many transactions. */
const CYCLE_TRANSACTIONS_MAX = 50_000;
/** With fewer, a fault could find no work to disturb. */
export const TRANSACTIONS_MIN = 5_000;

export interface SoakResult {
  readonly books: Books;
  readonly transactions: readonly Transaction[];
  /** How often each outcome and each fault occurred. */
  readonly counts: Readonly<Record<string, number>>;
}

type Report = (line: string) => void;

/** Runs transactions through two relays, three nodes and two workers, with all {@link FAULTS}. */
export async function outboxSoak(transactions: number, report: Report): Promise<SoakResult> {
  const nodes = await ProcessCluster.start();
  try {
    return await Application.run(nodes, (application) => soak(application, nodes, transactions, report));
  } finally {
    await nodes.destroy();
  }
}

async function soak(
  application: Application,
  nodes: ProcessCluster,
  total: number,
  report: Report,
): Promise<SoakResult> {
  await application.start('relay', 'relay', 'worker', 'worker');
  const load = new Load(application);
  const cycles = Math.ceil(total / CYCLE_TRANSACTIONS_MAX);
  const rounds = Array.from({ length: cycles }, () => Object.entries(FAULTS)).flat();
  const firstOf = (round: number): number => Math.floor((round * total) / rounds.length);
  const faults: Record<string, number> = {};
  for (const [round, [name, fault]] of rounds.entries()) {
    let startLoad = (): void => {};
    const loading = new Promise<void>((resolve) => {
      startLoad = () => resolve(load.run(firstOf(round + 1) - firstOf(round), name === 'PostgreSQL killed'));
    });
    await Promise.all([loading, fault({ application, nodes, startLoad })]);
    faults[name] = (faults[name] ?? 0) + 1;
    const waiting = await application.rowsIn('seriatim_public.seriatim_outbox');
    const projected = await application.rowsIn('projected_bookings');
    report(`${firstOf(round + 1)} transactions, ${waiting} rows wait, ${projected} projected: ${name}`);
    // The next fault should meet a relay that sends while transactions commit.
    await application.countDown(
      'rows to a takeover',
      async () => (await application.rowsIn('seriatim_public.seriatim_outbox')) - waiting / 2,
    );
  }
  await application.drained();
  if (nodes.unexpectedEnds.length > 0) throw new Error(nodes.unexpectedEnds.join('\n'));
  const books = await application.books();
  const counts = {
    commits: load.count('committed'),
    rollbacks: load.count('rolled back'),
    'interrupted transactions': load.count('interrupted'),
    'commits out of order in their group': commitsOutOfOrder(books.source, load.transactions),
    messages: Object.values(books.topic).flat().length,
    ...faults,
  };
  return { books, transactions: load.transactions, counts };
}
