/** Whole nodes under a mixed load, while one link after the other is cut and healed. */
import { Cluster } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { defaultStorageConfig } from '@seriatim/storage';
import { MixedLoad } from '../../src/mixed-load/mixed-load.ts';
import { clientPorts } from '../../src/nodes/cut-transport.ts';
import { SimulatedCluster } from '../../src/nodes/simulated-cluster.ts';
import { Random } from '../../src/simulation/random.ts';
import { lastingWorkers } from '../slow/work/lasting-worker.ts';

/** No work may take longer than this. */
const BOUND_MILLISECONDS = 3_000;
const ROUND_MILLISECONDS = 370;
/** The load runs this long in each phase. A phase lasts until its last work has had its time. */
const ROUNDS = 4;
/** After this, the rounds cover the moment at which the nodes use a healed link again. */
const HEALING_MILLISECONDS = 4_400;
/** A link that is cut again sooner has a relapse, and then stays unused for longer. */
const RESTING_MILLISECONDS = 6_500;
/** The second of two cuts comes after these rounds, while the first one has its detour. */
const STAGGER_ROUNDS = 3;
const DISK_BYTES = 2 ** 40;

/** Frames from one node to another vanish, and with `isBothWays` also those that come back. */
export interface CutLink {
  readonly from: number;
  readonly to: number;
  readonly isBothWays: boolean;
  /** This link is cut about a second later. */
  readonly andThen?: CutLink;
}

export interface LinkScenario {
  readonly nodes: number;
  /** The nodes that the SDK can reach. Each of the nodes 1 and 2 also has a worker. */
  readonly reachable: readonly number[];
  /** A worker whose stream ends goes to the next node. Otherwise it keeps to its node. */
  readonly doWorkersMove?: boolean;
  readonly cuts: readonly CutLink[];
}

export interface LinkResult {
  /** The longest milliseconds of each kind of work, by phase. */
  readonly longest: Record<string, Record<string, number>>;
  /** Work beyond the bound, failed calls, and broken guarantees. */
  readonly violations: readonly string[];
}

/** Each link between these nodes: cut in both ways, and in each way alone. */
export const allCuts = (ids: readonly number[]): CutLink[] =>
  ids.flatMap((from) =>
    ids.flatMap((to) => [
      ...(from < to ? [{ from, to, isBothWays: true }] : []),
      ...(from === to ? [] : [{ from, to, isBothWays: false }]),
    ]),
  );

/** One of three nodes loses its link to `first`, and then the other link, which has the detour. */
export const staggeredCut = (node: number, first: number, second: number): CutLink => ({
  from: node,
  to: first,
  isBothWays: true,
  andThen: { from: node, to: second, isBothWays: true },
});

/** Clients that may use all nodes. */
export const FREE_CLIENTS = { nodes: 3, reachable: [1, 2, 3], doWorkersMove: true } as const;

/** A client of only node 1, which loses each of its links, and each direction of one. */
export const SHORT_SCENARIO: LinkScenario = {
  nodes: 3,
  reachable: [1],
  cuts: [{ from: 1, to: 3, isBothWays: true }, ...allCuts([1, 2])],
};

export async function cutLinks(scenario: LinkScenario): Promise<LinkResult> {
  const random = new Random('links 1');
  const world = new SimulatedCluster(random.fork('world'), { storage: defaultStorageConfig });
  const { network, scheduler } = world;
  const pass = (milliseconds: number): Promise<void> => scheduler.run(scheduler.now + milliseconds);
  const load = await startLoad(world, random, scenario);
  await pass(15_000);
  const longest: LinkResult['longest'] = {};
  const runRounds = async (rounds: number): Promise<void> => {
    for (let round = 0; round < rounds; round++) {
      load.round();
      await pass(ROUND_MILLISECONDS);
    }
  };
  const cutNow = ({ from, to, isBothWays }: CutLink): void => {
    network.cut(from as NodeId, to as NodeId);
    if (isBothWays) network.cut(to as NodeId, from as NodeId);
  };
  const measure = async (phase: string): Promise<void> => {
    await runRounds(ROUNDS);
    await pass(BOUND_MILLISECONDS);
    longest[phase] = load.watches.take();
  };
  for (const cut of scenario.cuts) {
    const name = nameOf(cut);
    // Work is under way when the link breaks.
    load.round();
    await pass(random.between(0, 15));
    cutNow(cut);
    if (cut.andThen !== undefined) {
      await runRounds(STAGGER_ROUNDS);
      cutNow(cut.andThen);
    }
    await measure(`${name} cut`);
    network.heal();
    await pass(HEALING_MILLISECONDS);
    await measure(`${name} healed`);
    await pass(RESTING_MILLISECONDS);
  }
  return { longest, violations: [...slowWork(longest), ...load.violations, ...world.faults] };
}

function nameOf({ from, to, isBothWays, andThen }: CutLink): string {
  const name = `${from} ${isBothWays ? '<->' : '->'} ${to}`;
  return andThen === undefined ? name : `${name}, then ${nameOf(andThen)}`;
}

async function startLoad(
  world: SimulatedCluster,
  random: Random,
  scenario: LinkScenario,
): Promise<MixedLoad> {
  const { scheduler } = world;
  const ids = Array.from({ length: scenario.nodes }, (_, at) => (at + 1) as NodeId);
  for (const id of ids) {
    world.disk(id).capacityBytes = DISK_BYTES;
    // Each node leads partitions, so work crosses every link.
    world.start(id, ids, ['--spread-leaders']);
  }
  await scheduler.run(5_000);
  const nodes = new Map([...world.nodes].filter(([id]) => scenario.reachable.includes(id)));
  const ports = clientPorts({ scheduler, nodes }, nodes.keys(), random.fork('client'));
  const load = new MixedLoad({
    compress: 1,
    cluster: new Cluster({ ...ports, quiet: true }),
    now: () => scheduler.now,
    topic: 'orders',
    partitions: ids.length,
    workerNodes: [1, 2],
    runWorker: lastingWorkers(world, (node) => (scenario.doWorkersMove ? (node % ids.length) + 1 : node)),
  });
  await scheduler.finish(load.start(), 60_000);
  return load;
}

function slowWork(longest: LinkResult['longest']): string[] {
  return Object.entries(longest).flatMap(([phase, kinds]) =>
    Object.entries(kinds).flatMap(([kind, milliseconds]) =>
      milliseconds > BOUND_MILLISECONDS ? `too slow: ${kind} took ${milliseconds} ms with ${phase}` : [],
    ),
  );
}
