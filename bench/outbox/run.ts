/**
 * `npm run bench -- outbox [--rounds N] [--rows N]`: `seriatim/postgres` and the outbox in recipe/
 * take turns, on three nodes and a PostgreSQL that syncs its commits. It prints the medians of the
 * application's commit rate, the relay's rate, and the time from COMMIT to the handler.
 */
import { parseArgs } from 'node:util';
import { ProcessCluster } from '../../test/support/process-cluster.ts';
import { startPostgres } from '../../test/support/servers.ts';
import { median } from '../support/statistics.ts';
import { type Contender, MODULE, RECIPE } from './contenders.ts';
import { type Figures, turn } from './turn.ts';

const WARM_UP_ROWS = 2_000;

const { values } = parseArgs({
  options: { rounds: { type: 'string', default: '2' }, rows: { type: 'string', default: '8000' } },
});
for (const [name, value] of Object.entries(values))
  if (!/^[1-9]\d*$/.test(value)) throw new Error(`--${name} needs a whole number above 0`);

const results: { contender: Contender; figures: Figures }[] = [];
// Leaders that gather between two turns would make the turns differ.
const nodes = await ProcessCluster.start({ settings: { spreadLeaders: true } });
try {
  await measure(RECIPE, 'warm-up', WARM_UP_ROWS);
  for (let round = 1; round <= Number(values.rounds); round++) {
    for (const contender of round % 2 === 1 ? [MODULE, RECIPE] : [RECIPE, MODULE]) {
      const name = `${contender.name}-${round}`;
      const figures = await measure(contender, name, Number(values.rows));
      console.error(
        `${process.uptime().toFixed(0)} s, ${name}: ${Object.values(figures).map(rounded).join(', ')}`,
      );
      results.push({ contender, figures });
    }
  }
} finally {
  await nodes.destroy();
}
console.table(Object.fromEntries(Object.keys(results[0]?.figures ?? {}).map((name) => [name, rowOf(name)])));

async function measure(contender: Contender, topic: string, rows: number): Promise<Figures> {
  const postgres = await startPostgres({ fsync: 'on' });
  try {
    return await turn(contender, nodes, postgres.url, topic, rows);
  } finally {
    await postgres.stop();
  }
}

function rowOf(name: string): Figures {
  const of = (wanted: Contender): number =>
    median(results.flatMap(({ contender, figures }) => (contender === wanted ? (figures[name] ?? []) : [])));
  return {
    module: rounded(of(MODULE)),
    recipe: rounded(of(RECIPE)),
    ratio: rounded(of(MODULE) / of(RECIPE)),
  };
}

function rounded(figure: number): number {
  return Number(figure.toPrecision(3));
}
