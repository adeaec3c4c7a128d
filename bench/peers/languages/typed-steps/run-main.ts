/**
 * `npm run bench -- typed-steps --compare CLONE [--clients A,B] [--cases A,B] [--rounds N]
 * [--warm-up N]`: the rate of typed steps in each client, beside the client of another built clone.
 * They take short turns on one node of this clone. Each step changes one number of a state from
 * cases.ts. `--warm-up` is a number of rounds. The first run also builds the clients.
 *
 * A program's last arguments are the endpoint, and `keep` (with `keepUnknownFields`) or `plain`.
 * It answers each line `SUBSCRIPTION MILLISECONDS CONCURRENCY` with the number of its steps.
 */
import type { ChildProcess } from 'node:child_process';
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
import { TYPED_CLIENTS, TYPED_PROGRAMS } from '../programs.ts';
import { Accounts, BACKLOG_MESSAGES } from './accounts.ts';
import { CASES, DEFAULT_CASES, firstStateOf, hasUnknownFields } from './cases.ts';

const CONCURRENCY = 64;
const TURN_MILLISECONDS = 500;
/** The JVM compiles for much longer than the others. */
const JAVA_WARM_UP_FACTOR = 6;

interface Contestant {
  /** Also the name of its subscription. */
  readonly name: string;
  readonly program: Dialogue;
  readonly turns: Figures[];
  /** With those of the warm-up. */
  steps: number;
}

interface Figures {
  readonly stepsPerSecond: number;
  /** The CPU time for one step. */
  readonly clientMicros: number;
  readonly nodeMicros: number;
}

// The exit stops the processes and removes their data, so every path must end in it.
try {
  await benchmark();
  process.stdout.write('', () => process.exit(0));
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exit(1);
}

async function benchmark(): Promise<void> {
  const { other, clients, cases, rounds, warmUpRounds } = readOptions();
  const builds = clients.map((client) => ({
    client,
    ours: TYPED_PROGRAMS[client](repository),
    theirs: TYPED_PROGRAMS[client](other),
  }));
  const sandbox = new Sandbox();
  const plan = { name: 'seriatim', clone: repository, ports: await nodePorts(1) };
  const nodes = spawnNodes(sandbox, plan);
  await untilReady(plan);
  const endpoints = clientEndpoints(plan.ports);
  const accounts = await Accounts.create(new Cluster({ endpoints }));
  const start = (name: string, command: readonly string[], mode: 'keep' | 'plain'): Contestant => {
    const child = sandbox.start(name, 'client', [...command, ...endpoints, mode]);
    return { name, program: new Dialogue(name, child), turns: [], steps: 0 };
  };

  console.log(`Medians of ${rounds} rounds, for the other clone → this one.`);
  console.log('A ratio compares two turns of one round. A client that loses fields has less to do.\n');
  console.log('| Client | State | Fields | Steps/s | Ratio (quartiles) | Client µs/step | Node µs/step |');
  console.log('|---|---|---|---|---|---|---|');
  for (const { client, ours, theirs } of builds) {
    for (const state of cases) {
      const first = firstStateOf(state);
      // In an earlier release, Go, Java and Python drop unknown fields unless they have the option.
      const before = start(`${client}-${state}-other`, theirs, hasUnknownFields(state) ? 'keep' : 'plain');
      const after = start(`${client}-${state}`, ours, 'plain');
      for (const { name } of [before, after]) await accounts.subscribe(name, first);
      const firstRound = -warmUpRounds * (client === 'java' ? JAVA_WARM_UP_FACTOR : 1);
      for (let round = firstRound; round < rounds; round++) {
        await accounts.fill(Math.max(before.steps, after.steps));
        for (const contestant of round % 2 === 0 ? [before, after] : [after, before]) {
          const figures = await takeTurn(contestant, nodes);
          if (round >= 0) contestant.turns.push(figures);
        }
      }
      const kept: string[] = [];
      for (const { name, program, steps } of [before, after]) {
        kept.push((await accounts.checkAndDelete(name, first, steps)) ? 'kept' : 'LOST');
        await sandbox.stop(program.process, 'SIGKILL');
      }
      console.log(
        `| ${[client, state, kept.join(' → '), ...cellsOf(before.turns, after.turns)].join(' | ')} |`,
      );
    }
  }
}

function readOptions() {
  const { values } = parseArgs({
    options: {
      compare: { type: 'string' },
      clients: { type: 'string' },
      cases: { type: 'string', default: DEFAULT_CASES.join() },
      rounds: { type: 'string', default: '10' },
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
    cases: chosen('--cases', CASES, values.cases),
    rounds: count('--rounds', values.rounds),
    warmUpRounds: count('--warm-up', values['warm-up']),
  };
}

async function takeTurn(contestant: Contestant, nodes: readonly ChildProcess[]): Promise<Figures> {
  const { name, program } = contestant;
  const [clientMicros, nodeMicros] = [cpuMicrosOfAll([program.process]), cpuMicrosOfAll(nodes)];
  const start = performance.now();
  const steps = Number(await program.ask(`${name} ${TURN_MILLISECONDS} ${CONCURRENCY}`));
  if (steps >= BACKLOG_MESSAGES) throw new Error(`${name} has used up the backlog of its turn.`);
  contestant.steps += steps;
  return {
    stepsPerSecond: (1000 * steps) / (performance.now() - start),
    clientMicros: (cpuMicrosOfAll([program.process]) - clientMicros) / steps,
    nodeMicros: (cpuMicrosOfAll(nodes) - nodeMicros) / steps,
  };
}

function cellsOf(before: readonly Figures[], after: readonly Figures[]): string[] {
  const both = (figure: keyof Figures): string =>
    [before, after].map((turns) => median(turns.map((turn) => turn[figure])).toFixed(0)).join(' → ');
  const ratios = after.map(
    (turn, round) => turn.stepsPerSecond / (before[round]?.stepsPerSecond ?? Number.NaN),
  );
  const quartiles = [25, 75].map((percent) => percentile(ratios, percent).toFixed(2)).join(' to ');
  const ratio = `${median(ratios).toFixed(2)} (${quartiles})`;
  return [both('stepsPerSecond'), ratio, both('clientMicros'), both('nodeMicros')];
}
