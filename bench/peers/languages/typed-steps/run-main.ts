/**
 * `npm run bench -- typed-steps --compare CLONE [--clients A,B] [--rounds N] [--warm-up N]`: the
 * rate of typed steps in each client, beside the client of another built clone. They take short
 * turns on one node of this clone. Each step changes one number of a state without unknown fields.
 * `--warm-up` is a number of rounds. The first run also builds the clients.
 *
 * A program's last arguments are the endpoint, and `keep` (with `keepUnknownFields`) or `plain`.
 * It answers each line `SUBSCRIPTION MILLISECONDS CONCURRENCY` with the number of its steps.
 */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { Cluster } from '@seriatim/client';
import { clientEndpoints } from '../../../../scripts/lib/local-cluster.mjs';
import { repository } from '../../../../test/support/source-files.ts';
import { median, percentile } from '../../../support/statistics.ts';
import { nodePorts, nodeProgramOf, spawnNodes, untilReady } from '../../clusters.ts';
import { cpuMicrosOfAll, Dialogue } from '../../processes.ts';
import { Sandbox } from '../../sandbox.ts';
import { chosen, count } from '../options.ts';
import { TYPED_CLIENTS, TYPED_PROGRAMS, type TypedClient } from '../programs.ts';

const TOPIC = 'accounts';
const GROUPS = 256;
const MESSAGES_PER_GROUP = 400;
const CONCURRENCY = 64;
const TURN_MILLISECONDS = 500;
/** The JVM compiles for much longer than the others. */
const JAVA_WARM_UP_FACTOR = 6;

interface Contestant {
  readonly name: string;
  readonly program: Dialogue;
  readonly turns: Figures[];
}

interface Figures {
  readonly stepsPerSecond: number;
  /** The client's CPU time for one step. */
  readonly micros: number;
}

let subscriptions = 0;

// The exit stops the processes and removes their data, so every path must end in it.
try {
  await benchmark();
  process.stdout.write('', () => process.exit(0));
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exit(1);
}

async function benchmark(): Promise<void> {
  const { other, clients, rounds, warmUpRounds } = readOptions();
  const builds = clients.map((client) => ({ client, variants: variantsOf(client, other) }));
  const sandbox = new Sandbox();
  const plan = { name: 'seriatim', clone: repository, ports: await nodePorts(1) };
  spawnNodes(sandbox, plan);
  await untilReady(plan);
  const endpoints = clientEndpoints(plan.ports);
  const cluster = new Cluster({ endpoints });
  await fill(cluster);

  console.log(`Medians of ${rounds} rounds. A ratio compares two turns of one round.\n`);
  console.log('| Client | Steps/s | Ratio (quartiles) | Client CPU per step |\n|---|---|---|---|');
  for (const { client, variants } of builds) {
    const contestants = variants.map(({ name, command, mode }): Contestant => {
      const child = sandbox.start(name, 'client', [...command, ...endpoints, mode]);
      return { name, program: new Dialogue(name, child), turns: [] };
    });
    for (let round = -warmUpRounds * (client === 'java' ? JAVA_WARM_UP_FACTOR : 1); round < rounds; round++) {
      for (const { program, turns } of round % 2 === 0 ? contestants : [...contestants].reverse()) {
        const figures = await takeTurn(cluster, program);
        if (round >= 0) turns.push(figures);
      }
    }
    for (const contestant of contestants) console.log(rowOf(contestant, contestants[0]?.turns ?? []));
    await Promise.all(contestants.map(({ program }) => sandbox.stop(program.process, 'SIGKILL')));
  }
}

function readOptions() {
  const { values } = parseArgs({
    options: {
      compare: { type: 'string' },
      clients: { type: 'string' },
      rounds: { type: 'string', default: '12' },
      'warm-up': { type: 'string', default: '3' },
    },
  });
  if (values.compare === undefined) throw new Error('--compare must name another built clone.');
  const other = resolve(process.env['INIT_CWD'] ?? '.', values.compare);
  // It throws unless the clone is built.
  nodeProgramOf(other);
  return {
    other,
    clients: chosen('--clients', TYPED_CLIENTS, values.clients),
    rounds: count('--rounds', values.rounds),
    warmUpRounds: count('--warm-up', values['warm-up']),
  };
}

/** The other clone comes first. TypeScript has no option, because it always keeps fields. */
function variantsOf(client: TypedClient, other: string) {
  const command = TYPED_PROGRAMS[client](repository);
  return [
    { name: `${client}, other clone`, command: TYPED_PROGRAMS[client](other), mode: 'plain' },
    { name: client, command, mode: 'plain' },
    ...(client === 'typescript' ? [] : [{ name: `${client}, keepUnknownFields`, command, mode: 'keep' }]),
  ];
}

async function fill(cluster: Cluster): Promise<void> {
  await cluster.admin.topics.create({ name: TOPIC, partitions: 1 });
  const producer = cluster.producer();
  const value = JSON.stringify({ cents: 250, by: 'card' });
  const messages = Array.from({ length: GROUPS }, (_, group) => ({ group: `g${group}`, value }));
  for (let sent = 0; sent < MESSAGES_PER_GROUP; sent++) await producer.send(TOPIC, messages);
  await producer.close();
}

async function takeTurn({ admin }: Cluster, program: Dialogue): Promise<Figures> {
  const name = `ledger-${subscriptions++}`;
  await admin.subscriptions.create({ topic: TOPIC, name, steps: true });
  const [micros, start] = [cpuMicrosOfAll([program.process]), performance.now()];
  const steps = Number(await program.ask(`${name} ${TURN_MILLISECONDS} ${CONCURRENCY}`));
  const figures = {
    stepsPerSecond: (1000 * steps) / (performance.now() - start),
    micros: (cpuMicrosOfAll([program.process]) - micros) / steps,
  };
  if (steps >= GROUPS * MESSAGES_PER_GROUP) throw new Error('A client has used up the backlog of its turn.');
  await admin.subscriptions.delete(TOPIC, name);
  return figures;
}

function rowOf({ name, turns }: Contestant, others: readonly Figures[]): string {
  const rates = turns.map(({ stepsPerSecond }) => stepsPerSecond);
  const ratios = rates.map((rate, round) => rate / (others[round]?.stepsPerSecond ?? Number.NaN));
  const quartiles = [25, 75].map((percent) => percentile(ratios, percent).toFixed(2)).join(' to ');
  const ratio = turns === others ? '' : `${median(ratios).toFixed(2)} (${quartiles})`;
  const cpu = median(turns.map(({ micros }) => micros));
  return `| ${name} | ${median(rates).toFixed(0)} | ${ratio} | ${cpu.toFixed(0)} µs |`;
}
