import { writeFileSync } from 'node:fs';
import type { Cluster } from '@seriatim/client';
import { pause, until } from '../../../scripts/lib/node-process.mjs';
import { agedBuild } from './counters/aged-build.ts';
import { ageData } from './counters/aged-data.ts';
import { Crossings } from './counters/crossings.ts';
import { StreamIds } from './counters/stream-ids.ts';
import { FIGURES, type Figure, MIB, type Sample, sum } from './figures.ts';
import { type Finding, growthFindings } from './growth-limits.ts';
import { LimitedCluster } from './limited-cluster.ts';
import { plot } from './plot.ts';
import { takeSample } from './sample.ts';
import { Activities } from './shop/activities.ts';
import { foundShop, ORDERS, openCheckout } from './shop/checkout.ts';
import { startChurn } from './shop/churn.ts';
import { ORDER_STEPS } from './shop/order-checker.ts';
import { OrderLoad } from './shop/order-load.ts';

/** With the default, the cache of a node that leads only quiet shards fills for the whole run. */
const SETTINGS = { entryCacheBytesMax: 16 * MIB };
const SAMPLES_PER_MINUTE = 3;
/** A sample can fail while a node is slow. This part of them must succeed. */
const SAMPLES_PART_MIN = 0.9;
const DRAIN_MILLISECONDS_MAX = 180_000;
/** A run must make this part of the steps that its rate asks for. */
const STEPS_PART_MIN = 0.95;

export interface AgingOptions {
  readonly minutes: number;
  /** Steps a second. */
  readonly rate: number;
  readonly limitBytes: number;
  readonly plotFile: string | undefined;
}

/** Runs the soak. The nodes and the steady client end with this process. */
export async function aging(options: AgingOptions): Promise<Finding[]> {
  const cluster = await LimitedCluster.prepare({ nodes: 3, settings: SETTINGS }, options.limitBytes);
  const { processes } = cluster;
  const build = await agedBuild(processes.directory);
  for (const node of processes.nodes) node.program = build.program;
  await processes.startAll();
  await foundShop(processes.cluster);
  const sequences = await ageData(processes, ORDERS);
  await processes.startAll();
  processes.cluster.close();
  console.log(`The nodes run on aged data. Their logs are in ${processes.directory} until the end.`);

  const streamIds = new StreamIds();
  const activities = new Activities();
  const crossings = new Crossings();
  const connect = (): Cluster => new build.Cluster({ endpoints: processes.endpoints, quiet: true });
  const steady = connect();
  await activities.retry('opening', () => openCheckout(steady));
  const samples = [await takeSample(cluster, crossings, 0)];
  const orders = new OrderLoad(steady, activities, crossings);
  const { checker } = orders;
  const steps = (): number => checker.completed * ORDER_STEPS;
  orders.start(options.rate);
  startChurn({ steady, connect, sequences, activities, crossings, streamIds });

  const start = performance.now();
  const turns = Math.ceil(options.minutes * SAMPLES_PER_MINUTE);
  let shownCrossings = 0;
  for (let turn = 1; turn <= turns && cluster.deaths.length === 0; turn++) {
    const minute = Math.min(turn / SAMPLES_PER_MINUTE, options.minutes);
    await pause(Math.max(0, start + minute * 60_000 - performance.now()));
    try {
      const sample = await takeSample(cluster, crossings, minute);
      samples.push(sample);
      if (turn % SAMPLES_PER_MINUTE !== 0 && turn < turns) continue;
      const retries = sum(Object.values(activities.retries));
      console.log(
        `${minute} min: ${steps()} steps, ${checker.open} open orders, ${retries} retries, ${lineOf(sample, samples.at(-2) ?? sample)}`,
      );
      if (crossings.crossed.size > shownCrossings)
        console.log(`crossed: ${[...crossings.crossed].sort().join(', ')}`);
      shownCrossings = crossings.crossed.size;
      writePlot(options, samples, steps());
    } catch (error) {
      console.log(`the sample of minute ${minute.toFixed(1)} failed: ${error}`);
    }
  }

  activities.isStopping = true;
  await until(
    'the end of the load',
    DRAIN_MILLISECONDS_MAX,
    () => cluster.deaths.length > 0 || checker.open + activities.running.size === 0,
  ).catch(() =>
    activities.problem(`the load does not end: ${[...activities.running].join(', ') || 'orders'}`),
  );
  checker.finish();
  writePlot(options, samples, steps());
  console.log({ rounds: activities.rounds, retries: activities.retries });
  const stepsMin = Math.ceil(STEPS_PART_MIN * options.rate * options.minutes * 60);
  const usesIndex = samples.some(({ nodes }) => nodes.some(({ index, sleeping }) => index && sleeping));
  return [
    ...growthFindings(samples),
    { text: `${samples.length - 1} of ${turns} samples`, isGood: samples.length > SAMPLES_PART_MIN * turns },
    { text: `${steps()} checked steps (at least ${stepsMin})`, isGood: steps() >= stepsMin },
    { text: 'groups have slept, with the LevelDB index', isGood: usesIndex },
    none('counters that have not crossed', crossings.missing),
    none('problems of the load (order, loss, repeats)', activities.problems),
    none('nodes that have ended', cluster.deaths),
  ];
}

function none(what: string, found: readonly string[]): Finding {
  return { text: `${what}: ${found.join('; ') || 'none'}`, isGood: found.length === 0 };
}

/** Each figure is given for the nodes, and then for the client. */
function lineOf(sample: Sample, previous: Sample): string {
  const valuesOf = ({ nodes, client }: Sample, figure: Figure | 'cpuSeconds'): number[] =>
    [...nodes, client].flatMap((usage) => usage[figure] ?? []);
  const cores =
    (sum(valuesOf(sample, 'cpuSeconds')) - sum(valuesOf(previous, 'cpuSeconds'))) /
    (60 * (sample.minute - previous.minute));
  const figures = (Object.keys(FIGURES) as Figure[]).map(
    (figure) => `${figure} ${valuesOf(sample, figure).map(Math.round).join('/')}`,
  );
  return [`${cores.toFixed(2)} cores`, ...figures].join(', ');
}

function writePlot(
  { plotFile, limitBytes, minutes }: AgingOptions,
  samples: readonly Sample[],
  steps: number,
): void {
  if (plotFile === undefined) return;
  const title = `${steps.toLocaleString('en')} steps on three nodes with ${Math.round(limitBytes / MIB)} MiB each`;
  writeFileSync(plotFile, plot(title, samples, minutes));
}
