/** `npm run bench -- peers`: prints the tables of docs/reference/peers.md. */
import { availableParallelism, cpus } from 'node:os';
import { resolve } from 'node:path';
import { repository } from '../support/source-files.ts';
import { nodeProgramOf, type Processes, startKafka, startNats, startSeriatim } from './clusters.ts';
import { Disk } from './disk.ts';
import { installKafka, installNats, VERSIONS } from './install.ts';
import { type Options, parseOptions, USAGE } from './options.ts';
import { type Figures, report, shown } from './report.ts';
import { PEERS, type Peer, type Row } from './rows.ts';
import { Sandbox } from './sandbox.ts';
import { System } from './system.ts';

/** For each kind of load. Compilers need this time, and a journal to release its first files. */
const WARM_UP_SECONDS = { Seriatim: 30, NATS: 8, Kafka: 90 };

// The exit stops the clusters and removes their data, so every path must end in it.
try {
  const options = optionsOrExit(process.argv.slice(2));
  const tables = await benchmark(options);
  process.stdout.write(`${heading(options)}\n\n${tables}\n`, () => process.exit(0));
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exit(1);
}

function optionsOrExit(args: readonly string[]): Options {
  if (args.includes('--help')) {
    console.log(USAGE);
    process.exit(0);
  }
  try {
    const options = parseOptions(args);
    if (options.compare === undefined) return options;
    // npm runs a script at the top of the clone, and names the caller's directory in INIT_CWD.
    const compare = resolve(process.env['INIT_CWD'] ?? '', options.compare);
    nodeProgramOf(compare);
    return { ...options, compare };
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : error}\n\n${USAGE}`);
    process.exit(2);
  }
}

async function benchmark({ rounds, rows, peers, compare, warmUpFactor }: Options): Promise<string> {
  if (process.platform !== 'linux') throw new Error('This benchmark needs Linux, because it reads /proc.');
  const starters = new Map(peers.map((peer) => [peer, install(peer)]));
  const sandbox = new Sandbox();
  const disk = new Disk(sandbox.directory);
  if (!disk.hasCounters) progress('The file system names no device, so written bytes are not counted');
  progress(`Starting Seriatim in ${sandbox.directory}`);
  const builds = [new System('Seriatim', await startSeriatim(sandbox, 'seriatim', repository), disk)];
  if (compare !== undefined) {
    builds.push(new System('other clone', await startSeriatim(sandbox, 'other', compare), disk));
  }

  const results = new Map(rows.map((row) => [row, new Map<string, Figures[]>()]));
  for (const peer of PEERS) {
    const peerRows = rows.filter((row) => row.peer === peer);
    if (peerRows.length === 0) continue;
    const warmUp = async (system: System, seconds: number): Promise<void> => {
      for await (const [row, rate] of system.warmUp(peerRows, seconds * warmUpFactor)) {
        progress(`Warm-up: ${row.title}: ${system.name} ${shown(rate)}`);
      }
    };
    const systems = [...builds];
    const start = starters.get(peer);
    if (start !== undefined) {
      progress(`Starting ${peer}`);
      const system = new System(peer, await start(sandbox), disk);
      systems.push(system);
      await warmUp(system, WARM_UP_SECONDS[peer]);
    }
    for (const build of builds) await warmUp(build, WARM_UP_SECONDS.Seriatim);
    for (let round = 0; round < rounds; round++) {
      await disk.settle();
      await measureRound(round, systems, peerRows, results);
    }
  }
  return report([...builds.map(({ name }) => name), ...peers], results);
}

/** Installs now, so that a missing tool is reported before anything runs. */
function install(peer: Peer): (sandbox: Sandbox) => Promise<Processes> {
  if (peer === 'NATS') {
    const program = installNats();
    return (sandbox) => startNats(sandbox, program);
  }
  const java = installKafka();
  return (sandbox) => startKafka(sandbox, java);
}

async function measureRound(
  round: number,
  systems: readonly System[],
  rows: readonly Row[],
  results: ReadonlyMap<Row, Map<string, Figures[]>>,
): Promise<void> {
  // Each round starts with another system.
  const first = round % systems.length;
  for (const row of rows) {
    const bySystem = results.get(row);
    for (const system of [...systems.slice(first), ...systems.slice(0, first)]) {
      const figures = await system.measure(row);
      bySystem?.set(system.name, [...(bySystem.get(system.name) ?? []), figures]);
      progress(`Round ${round + 1}: ${row.title}: ${system.name} ${shown(figures.result)}`);
    }
  }
  for (const system of systems) await system.deleteHeavyTopic();
}

function heading({ rounds, peers, compare }: Options): string {
  const machine = [`${availableParallelism()} cores`, cpus()[0]?.model, `Node ${process.version}`];
  return [
    `${[...machine, ...peers.map((peer) => `${peer} ${VERSIONS[peer]}`)].join(', ')}.`,
    ...(compare === undefined ? [] : [`The other clone is ${compare}.`]),
    `Medians of ${rounds} ${rounds === 1 ? 'round' : 'rounds'}.`,
    'In brackets: the figure of Seriatim divided by that of the column.',
  ].join('\n');
}

function progress(text: string): void {
  console.error(`${process.uptime().toFixed(0).padStart(4)} s  ${text}`);
}
