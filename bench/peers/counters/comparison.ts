import { inOrderOf, progress } from '../command.ts';
import { Deployment } from '../own/deployment.ts';
import type { Run } from '../own/own-row.ts';
import { type Line, OTHER, OWN, shown } from '../report.ts';
import type { Sandbox } from '../sandbox.ts';
import { type Counters, MANY_KEYS, type Way } from './counter-loads.ts';
import type { CallPeer, CallRow } from './rows.ts';
import { startSeriatimCounters } from './seriatim.ts';

/** The warm-up of a row, as a multiple of its turn. PostgreSQL has little code to compile. */
const WARM_UP_TURNS: Readonly<Record<Way, number>> = { SDK: 6, HTTP: 3, transaction: 1, procedure: 1 };
/** A system has been idle before its turn, so its load runs this long before the clock starts. */
const LEAD_IN_SECONDS = 0.2;

export type CountersStarter = (sandbox: Sandbox) => Promise<Counters>;

/** One way to call one system in one row, with the rates of its rounds. */
interface Cell {
  readonly system: string;
  readonly way: Way;
  readonly caller: Counters['caller'];
  readonly rates: number[];
}

/** Lets the builds and the peers take turns. It clears the sandbox at the end. */
export async function compareCalls(
  rows: readonly CallRow[],
  peers: ReadonlyMap<CallPeer, CountersStarter>,
  run: Run,
): Promise<Line[]> {
  if (rows.length === 0) return [];
  const systems = await startSystems(peers, run);
  const table = rows.map((row) => {
    const wanted = [...run.builds.map(({ name }) => ({ system: name, way: row.way })), ...row.rivals];
    const cells = wanted.flatMap(({ system, way }): Cell[] => {
      const caller = systems.get(system)?.caller;
      return caller === undefined ? [] : [{ system, way, caller, rates: [] }];
    });
    return { ...row, cells };
  });
  // Light loads come last, because their rows come first.
  for (const { title, load, cells } of table.toReversed()) {
    for (const { system, way, caller } of cells) {
      await caller('check', way);
      const seconds = load.seconds * WARM_UP_TURNS[way] * run.warmUpFactor;
      progress(
        `Warm-up: ${title}: ${system}, ${way} ${shown(await caller('call', way, { ...load, seconds }))}`,
      );
    }
  }
  for (let round = 0; round < run.rounds; round++) {
    await run.disk.settle();
    for (const { title, load, cells } of table) {
      for (const { system, way, caller, rates } of inOrderOf(round, cells)) {
        await caller('call', way, { ...load, seconds: LEAD_IN_SECONDS });
        const rate = await caller('call', way, load);
        rates.push(rate);
        progress(`Round ${round + 1}: ${title}: ${system}, ${way} ${shown(rate)}`);
      }
    }
  }
  for (const system of systems.values()) await system.close?.();
  await run.sandbox.clear();
  return table.flatMap(({ title, cells }) => linesOf(title, cells));
}

async function startSystems(
  peers: ReadonlyMap<CallPeer, CountersStarter>,
  run: Run,
): Promise<Map<string, Counters>> {
  const systems = new Map<string, Counters>();
  for (const [peer, start] of peers) {
    progress(`Starting ${peer}`);
    systems.set(peer, await start(run.sandbox));
  }
  for (const build of run.builds) {
    progress(`Starting ${build.name}`);
    const deployment = await Deployment.startEmpty({ ...run, build, items: MANY_KEYS.keys });
    systems.set(build.name, { caller: await startSeriatimCounters(deployment, MANY_KEYS.keys) });
  }
  return systems;
}

function linesOf(title: string, cells: readonly Cell[]): Line[] {
  const ratesOf = (build: string): number[] => cells.find(({ system }) => system === build)?.rates ?? [];
  const line = { title, own: ratesOf(OWN), other: ratesOf(OTHER) };
  const rivals = cells.filter(({ system }) => system !== OWN && system !== OTHER);
  if (rivals.length === 0) return [line];
  return rivals.map(({ system, way, rates }) => ({
    ...line,
    against: { name: `${system}, ${way}`, values: rates },
  }));
}
