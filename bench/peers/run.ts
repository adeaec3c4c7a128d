/**
 * `npm run bench -- peers`: Seriatim beside NATS and Kafka, for docs/reference/performance.md.
 * options.ts has the options, and rows.ts and own/rows.ts have the loads. To try a change, use
 * `--rounds 1 --scale 0.02 --warm-up 0`. If the rates still rise after the warm-up, lengthen it.
 *
 * It needs Linux, Go for NATS, and a JDK 17 and Maven for Kafka. It installs the peers into
 * `~/.cache/seriatim-peers` or `$SERIATIM_PEERS_CACHE`. A run with `--compare` takes about 30
 * minutes. It keeps some GB of data in `$TMPDIR`, which must be on a real disk.
 */
import { type Processes, startKafka, startNats, startSeriatim } from './clusters.ts';
import { heading, inOrderOf, progress, runCommand } from './command.ts';
import { Disk } from './disk.ts';
import { installKafka, installNats, VERSIONS } from './install.ts';
import { type Options, parseOptions, USAGE } from './options.ts';
import { itemTable, keepingOnFailure, measureOwnRow, type OwnLines } from './own/own-row.ts';
import { costTables, type Figures, linesOf, type Results, shown, table } from './report.ts';
import { PEERS, type Peer, type Row } from './rows.ts';
import { Sandbox } from './sandbox.ts';
import { System } from './system.ts';

/** For each kind of load. Compilers need this time, and a journal to release its first files. */
const WARM_UP_SECONDS = { Seriatim: 30, NATS: 8, Kafka: 90 };

/** Starts a peer. Gives its processes for each of its settings, by their name. */
type Starter = (sandbox: Sandbox) => Promise<ReadonlyMap<string, Processes>>;

await runCommand(USAGE, parseOptions, benchmark);

async function benchmark(options: Options): Promise<string[]> {
  const { areRowsNamed, builds, ownRows, peers } = options;
  const starters = new Map(peers.map((peer) => [peer, install(peer)]));
  const sandbox = new Sandbox();
  const disk = new Disk(sandbox.directory);
  if (!disk.hasCounters) progress('The file system names no device, so written bytes are not counted');
  progress(`Starting in ${sandbox.directory}`);
  const results = await measureRows(options, starters, sandbox, disk);
  await sandbox.clear();

  const own: OwnLines[] = [];
  const tables = (): string[] => [
    heading(
      options,
      peers.map((peer) => `${peer} ${VERSIONS[peer]}`),
    ),
    table('Messages per second, or the unit of the row', [
      ...linesOf(results, 'result'),
      ...own.flatMap(({ results }) => results),
    ]),
    itemTable(own),
    ...costTables(results),
  ];
  for (const row of ownRows) {
    const measured = areRowsNamed || !row.isOwnYardstick ? builds : builds.slice(0, 1);
    const run = { ...options, builds: measured, sandbox, disk };
    own.push(await keepingOnFailure(tables, row.name, () => measureOwnRow(row, run)));
  }
  return tables();
}

async function measureRows(
  { builds, rounds, rows, warmUpFactor }: Options,
  starters: ReadonlyMap<Peer, Starter>,
  sandbox: Sandbox,
  disk: Disk,
): Promise<Results> {
  const results = new Map(rows.map((row) => [row, new Map<string, Figures[]>()]));
  if (rows.length === 0) return results;
  const clones: System[] = [];
  for (const { name, folder, clone } of builds) {
    clones.push(new System(name, await startSeriatim(sandbox, folder, clone), disk));
  }
  for (const peer of PEERS) {
    const peerRows = rows.filter((row) => row.peer === peer);
    if (peerRows.length === 0) continue;
    if (starters.has(peer)) progress(`Starting ${peer}`);
    const started = [...((await starters.get(peer)?.(sandbox)) ?? [])];
    const rivals = started.map(([name, processes]) => new System(name, processes, disk));
    for (const rival of rivals) {
      await warmUp([rival], peerRows, (WARM_UP_SECONDS[peer] * warmUpFactor) / rivals.length);
    }
    await warmUp(clones, peerRows, WARM_UP_SECONDS.Seriatim * warmUpFactor);
    // A heavy load can spread the leaders of all topics, which would change the next round's rows.
    const series = [peerRows.filter((row) => !row.followsLoad), peerRows.filter((row) => row.followsLoad)];
    for (const together of series.filter(({ length }) => length > 0)) {
      for (let round = 0; round < rounds; round++) {
        await disk.settle();
        await measureRound(round, [...clones, ...rivals], together, results);
      }
    }
  }
  return results;
}

/** The systems take turns, because a cluster that waits after its warm-up is slower afterwards. */
async function warmUp(systems: readonly System[], rows: readonly Row[], seconds: number): Promise<void> {
  const warming = new Map(systems.map((system) => [system.name, system.warmUp(rows, seconds)]));
  while (warming.size > 0) {
    for (const [name, turns] of warming) {
      const turn = await turns.next();
      if (turn.done === true) {
        warming.delete(name);
        continue;
      }
      const [row, rate] = turn.value;
      progress(`Warm-up: ${row.title}: ${name} ${shown(rate)}`);
    }
  }
}

/** Installs now, so that a missing tool is reported before anything runs. */
function install(peer: Peer): Starter {
  if (peer === 'NATS') {
    const program = installNats();
    return async (sandbox) => new Map([[peer, await startNats(sandbox, program)]]);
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
  for (const row of rows) {
    const bySystem = results.get(row);
    for (const system of inOrderOf(round, systems)) {
      const figures = await system.measure(row);
      bySystem?.set(system.name, [...(bySystem.get(system.name) ?? []), figures]);
      progress(`Round ${round + 1}: ${row.title}: ${system.name} ${shown(figures.result)}`);
    }
  }
  for (const system of systems) await system.deleteHeavyTopic();
}
