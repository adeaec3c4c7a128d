/**
 * `npm run bench -- peers`: Seriatim beside NATS, Kafka, Restate and PostgreSQL, for
 * docs/reference/performance.md. options.ts has the options, and the files rows.ts have the loads.
 * To try a change, use `--rounds 1 --scale 0.02 --warm-up 0`. If the rates still rise after the
 * warm-up, lengthen it.
 *
 * It needs Linux, Go for NATS, a JDK 17 and Maven for Kafka, and PostgreSQL. It installs the other
 * peers into `~/.cache/seriatim-peers` or `$SERIATIM_PEERS_CACHE`. Allow an hour for a run with
 * `--compare`. It keeps some GB of data in `$TMPDIR`, which must be on a real disk.
 */

import { type Processes, startKafka, startNats, startSeriatim } from './clusters.ts';
import { heading, inOrderOf, progress, runCommand } from './command.ts';
import { type CountersStarter, compareCalls } from './counters/comparison.ts';
import { startPostgresCounters } from './counters/postgres.ts';
import { startRestateCounters } from './counters/restate.ts';
import type { CallPeer } from './counters/rows.ts';
import { Disk } from './disk.ts';
import { installKafka, installNats, installRestate, postgresPrograms, versionOf } from './install.ts';
import { jsonNote, plainCopy } from './json-option.ts';
import { type Options, parseOptions, USAGE } from './options.ts';
import { itemTable, keepingOnFailure, measureOwnRow, type OwnLines } from './own/own-row.ts';
import { costTables, type Figures, type Line, linesOf, type Results, shown, table } from './report.ts';
import { PEERS, type Peer, type Row } from './rows.ts';
import { Sandbox } from './sandbox.ts';
import { System } from './system.ts';

/** For each kind of load. Compilers need this time, and a journal to release its first files. */
const WARM_UP_SECONDS = { Seriatim: 30, NATS: 8, Kafka: 90 };

/** Starts a peer. Gives its processes for each of its settings, by their name. */
type Starter = (sandbox: Sandbox) => Promise<ReadonlyMap<string, Processes>>;

await runCommand(USAGE, parseOptions, benchmark);

async function benchmark(options: Options): Promise<string[]> {
  const { areRowsNamed, builds, callPeers, callRows, ownRows, peers, rows } = options;
  const starters = new Map(peers.map((peer) => [peer, install(peer, rows)]));
  const callStarters = new Map(callPeers.map((peer) => [peer, installForCalls(peer)]));
  const sandbox = new Sandbox();
  const disk = new Disk(sandbox.directory);
  if (!disk.hasCounters) progress('The file system names no device, so written bytes are not counted');
  progress(`Starting in ${sandbox.directory}`);
  const results = await measureRows(options, starters, sandbox, disk);
  await sandbox.clear();

  const run = { ...options, sandbox, disk };
  const calls: Line[] = [];
  const own: OwnLines[] = [];
  const tables = (): string[] => [
    heading(
      options,
      [...peers, ...callPeers].map((peer) => `${peer} ${versionOf(peer)}`),
    ),
    rows.some(({ kind }) => kind === 'json') ? jsonNote(options.json) : '',
    table('Messages per second, or the unit of the row', [
      ...linesOf(results, 'result'),
      ...own.flatMap(({ results }) => results),
    ]),
    table('Bytes stored per message and replica', linesOf(results, 'storedBytesPerMessage')),
    table('Calls per second', calls),
    itemTable(own),
    ...costTables(results),
  ];
  calls.push(...(await keepingOnFailure(tables, 'calls', () => compareCalls(callRows, callStarters, run))));
  for (const row of ownRows) {
    const measured = areRowsNamed || !row.isOwnYardstick ? builds : builds.slice(0, 1);
    own.push(
      await keepingOnFailure(tables, row.name, () => measureOwnRow(row, { ...run, builds: measured })),
    );
  }
  return tables();
}

async function measureRows(
  { builds, json, rounds, rows, warmUpFactor }: Options,
  starters: ReadonlyMap<Peer, Starter>,
  sandbox: Sandbox,
  disk: Disk,
): Promise<Results> {
  const results = new Map(rows.map((row) => [row, new Map<string, Figures[]>()]));
  if (rows.length === 0) return results;
  const jsonFile = plainCopy(json, sandbox.directory);
  const clones: System[] = [];
  for (const { name, folder, clone } of builds) {
    clones.push(new System(name, await startSeriatim(sandbox, folder, clone), disk, jsonFile));
  }
  for (const peer of PEERS) {
    const peerRows = rows.filter((row) => row.peer === peer);
    if (peerRows.length === 0) continue;
    if (starters.has(peer)) progress(`Starting ${peer}`);
    const started = [...((await starters.get(peer)?.(sandbox)) ?? [])];
    const settings = started.map(([name, processes]) => new System(name, processes, disk, jsonFile));
    // JSON has other settings of the peer, and other topics.
    for (const alike of split(peerRows, ({ kind }) => kind === 'json')) {
      const rivals = settings.filter((rival) => alike.every((row) => rival.suits(row)));
      for (const rival of rivals) {
        await warmUp([rival], alike, (WARM_UP_SECONDS[peer] * warmUpFactor) / rivals.length);
      }
      await warmUp(clones, alike, WARM_UP_SECONDS.Seriatim * warmUpFactor);
      // A heavy load can spread the leaders of all topics, which would change the next round.
      for (const together of split(alike, ({ followsLoad }) => followsLoad === true)) {
        for (let round = 0; round < rounds; round++) {
          await disk.settle();
          await measureRound(round, [...clones, ...rivals], together, results);
        }
      }
    }
  }
  return results;
}

/** The earlier rows and the later ones, without an empty list. */
function split(rows: readonly Row[], isLater: (row: Row) => boolean): Row[][] {
  return [rows.filter((row) => !isLater(row)), rows.filter(isLater)].filter(({ length }) => length > 0);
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
function install(peer: Peer, rows: readonly Row[]): Starter {
  if (peer === 'NATS') {
    const program = installNats();
    return async (sandbox) => new Map([[peer, await startNats(sandbox, program)]]);
  }
  const java = installKafka();
  const kinds = rows.map(({ kind }) => kind);
  return (sandbox) => startKafka(sandbox, java, kinds);
}

function installForCalls(peer: CallPeer): CountersStarter {
  if (peer === 'Restate') {
    const folder = installRestate();
    return (sandbox) => startRestateCounters(sandbox, folder);
  }
  const programs = postgresPrograms();
  return (sandbox) => startPostgresCounters(sandbox, programs);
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
