/**
 * `npm run bench -- inbox [--rounds N] [--file FILE] [--seconds N] [--compare CLONE]`: one worker
 * writes a backlog of file changes into an empty PostgreSQL that syncs its commits. An inbox that
 * takes single messages and one that takes batches take turns, on three nodes. With `--compare`, the
 * single messages go through that built clone's SDK. A turn ends with the backlog or after
 * `--seconds`, and must leave the exact table for what it has applied.
 */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import pg from 'pg';
import { fileChanges, sendChanges } from '../../test/long/postgres/projection/file-changes.ts';
import { readFiles, wrongPaths } from '../../test/long/postgres/projection/files-table.ts';
import { ProcessCluster } from '../../test/support/process-cluster.ts';
import { Program } from '../../test/support/program.ts';
import { startPostgres } from '../../test/support/servers.ts';
import { repository } from '../../test/support/source-files.ts';
import { median } from '../support/statistics.ts';

interface Contender {
  readonly name: string;
  readonly env: { readonly BUILD: string; readonly BATCH: string };
  /** Messages per second, for each round. */
  readonly rates: number[];
}

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '15' },
    file: { type: 'string' },
    compare: { type: 'string', default: repository },
  },
});
for (const name of ['rounds', 'seconds'] as const)
  if (!/^[1-9]\d*$/.test(values[name])) throw new Error(`--${name} needs a whole number above 0`);

const changes = fileChanges(values.file);
const single: Contender = { name: 'single', env: { BUILD: resolve(values.compare), BATCH: '' }, rates: [] };
const batch: Contender = { name: 'batch', env: { BUILD: repository, BATCH: '1000' }, rates: [] };

// Leaders that gather between two turns would make the turns differ.
const nodes = await ProcessCluster.start({ settings: { spreadLeaders: true } });
try {
  await nodes.admin.topics.create({ name: 'changes' });
  await sendChanges(nodes.cluster, 'changes', changes);
  await measure(batch, 'warm-up');
  for (let round = 1; round <= Number(values.rounds); round++) {
    for (const contender of round % 2 === 1 ? [single, batch] : [batch, single]) {
      const name = `${contender.name}-${round}`;
      const rate = await measure(contender, name);
      console.error(`${process.uptime().toFixed(0)} s, ${name}: ${rate.toFixed(0)} messages/s`);
      contender.rates.push(rate);
    }
  }
} finally {
  await nodes.destroy();
}
console.table({
  'single, messages/s': rowOf(single.rates),
  'batch, messages/s': rowOf(batch.rates),
  ratio: rowOf(batch.rates.map((rate, round) => rate / (single.rates[round] as number))),
});

async function measure({ env }: Contender, subscription: string): Promise<number> {
  await nodes.admin.subscriptions.create({ topic: 'changes', name: subscription });
  const postgres = await startPostgres({ fsync: 'on' });
  const pool = new pg.Pool({ connectionString: postgres.url });
  try {
    const worker = Program.node('bench/inbox/worker-main.ts', {
      ...env,
      CHANGES: `${changes.length}`,
      TURN_SECONDS: values.seconds,
      DATABASE_URL: postgres.url,
      SERIATIM_ENDPOINTS: nodes.endpoints.join(),
      SUBSCRIPTION: subscription,
    });
    if ((await worker.ended) !== 0) throw new Error(`the worker has failed:\n${worker.stderr}`);
    for (const line of worker.complaints) console.error(line);
    const { applied, milliseconds } = JSON.parse(worker.stdout);
    const files = await readFiles(pool);
    const reached = changes.filter(({ group, seq }) => seq <= (files.get(group)?.history.length ?? 0));
    if (reached.length !== applied) throw new Error(`the table has ${reached.length} of ${applied} changes`);
    const wrong = wrongPaths(files, reached);
    if (wrong.length > 0) throw new Error(`${wrong.length} rows are wrong, such as ${wrong[0]}`);
    return (applied * 1000) / milliseconds;
  } finally {
    // The pool's connections may still be closing when the server ends.
    await pool.on('error', () => {}).end();
    await postgres.stop();
  }
}

function rowOf(figures: readonly number[]): Record<string, number> {
  const rounded = (figure: number): number => Number(figure.toPrecision(3));
  return {
    median: rounded(median([...figures])),
    least: rounded(Math.min(...figures)),
    most: rounded(Math.max(...figures)),
  };
}
