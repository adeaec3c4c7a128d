/**
 * `npm run bench -- fairness [NODES] [PARTITIONS] [NAME]`: how long quiet groups wait beside busy,
 * slow and large ones, how busy the handlers are, and how late old messages come. NAME chooses the
 * mixes whose name contains it.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from '@seriatim/client';
import { backlog, FairnessLoad, type Mix, placesLate, quietP99 } from '@seriatim/testkit';
import { ProcessCluster } from '../test/support/process-cluster.ts';
import { random } from '../test/support/random.mjs';

const KIB = 1024;
const [nodeCount = '3', partitions = '8', chosen = ''] = process.argv.slice(2);
const usual = { milliseconds: 7_000, quietEveryMilliseconds: 20 };

const MIXES: Readonly<Record<string, Mix>> = {
  '4 busy groups, 4 handlers of 100 ms': { ...usual, backlogs: [backlog(4, 1_000, 100, 100)], handlers: 4 },
  '100 groups, 4 handlers of 1 ms': { ...usual, backlogs: [backlog(100, 500, 100, 1)], handlers: 4 },
  'a slow group of 10 KiB, 16 handlers of 1 s': {
    ...usual,
    backlogs: [backlog(1, 1_000, 10 * KIB, 1_000)],
    handlers: 16,
  },
  '100 groups of 10 KiB, 64 handlers of 100 ms': {
    ...usual,
    backlogs: [backlog(100, 100, 10 * KIB, 100)],
    handlers: 64,
  },
  '100 groups of 1 KiB, 64 handlers of 10 ms': {
    ...usual,
    backlogs: [backlog(100, 600, KIB, 10)],
    handlers: 64,
  },
  '12 groups of 900 kB, 2 × 4 handlers of 500 ms': {
    ...usual,
    backlogs: [backlog(12, 10, 900_000, 500)],
    handlers: 4,
    consumers: 2,
    quietEveryMilliseconds: 100,
  },
  '10 groups of 10 KiB, a loop of 100 ms': {
    ...usual,
    backlogs: [backlog(10, 200, 10 * KIB, 100)],
    handlers: 0,
  },
  'oldest first: 3,000 groups, 4 handlers of 5 ms': {
    backlogs: [backlog(3_000, 1, 100, 5)],
    handlers: 4,
    milliseconds: 0,
  },
};

const nodes = await ProcessCluster.start({ nodes: Number(nodeCount) });
try {
  for (const [number, [name, mix]] of Object.entries(MIXES).entries()) {
    if (!name.includes(chosen)) continue;
    const names = { topic: `mix-${number}`, subscription: 'all' };
    await nodes.admin.topics.create({ name: names.topic, partitions: Number(partitions) });
    await nodes.cluster.admin.subscriptions.create({
      topic: names.topic,
      name: names.subscription,
      start: 'earliest',
    });
    const clusters: Cluster[] = [];
    const connect = (): Cluster => {
      const cluster = new Cluster({ endpoints: nodes.endpoints });
      clusters.push(cluster);
      return cluster;
    };
    const world = { ...names, connect, now: () => performance.now(), sleep, random };
    const report = await new FairnessLoad(world, mix).run();
    for (const cluster of clusters) await cluster.close();
    const figure =
      mix.milliseconds === 0
        ? `the 10 oldest by place ${Math.max(...report.places.slice(0, 10)) + 1}, at most ${placesLate(report)} places late`
        : `quiet p99 ${quietP99(report).toFixed(0).padStart(5)} ms, longest ${report.quietWaits.at(-1)?.toFixed(0)} ms of ${report.quietWaits.length}`;
    console.log(`${name.padEnd(48)} busy ${(report.busyPart * 100).toFixed(0).padStart(3)} %  ${figure}`);
  }
} finally {
  await nodes.destroy();
}
