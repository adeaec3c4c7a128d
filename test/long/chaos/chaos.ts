import { OrderedProducer } from '@seriatim/client';
import { checkHandled, type HandledReport, History, type Verdict } from '@seriatim/testkit';
import { until } from '../../../scripts/lib/node-process.mjs';
import { ConsumerFleet } from '../../support/consumer-fleet.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { seededRandom } from '../../support/random.mjs';
import { subscribe, untilSettled } from '../../support/subscriptions.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';
import { changes, moves } from './changes.ts';
import { type ChaosContext, disturb } from './disturbance.ts';
import { EndingGroups } from './ending-groups.ts';
import { faults, LEASE_MILLISECONDS } from './faults.ts';
import { type ChaosTopic, ENDING, GROUP_TTL_MILLISECONDS, LASTING, TOPICS } from './topics.ts';
import { ChaosProducer, ChaosReader } from './workload.ts';

/** Part of the messages that fail at first. */
const NACK_PART = 0.02;
/** What was stored until producing ended is settled within this time. */
const SETTLE_MILLISECONDS = 60_000;
/**
 * After the last fault the cluster must be whole within this time (ten election timeouts, and the
 * starts), and then moves must end within this time.
 */
const HEAL_MILLISECONDS = 20_000;
/** Small files, so that retention removes messages early, and nodes often start from images. */
const SETTINGS = {
  storage: { segmentBytes: 64 * 1024, imageAfterBytes: 512 * 1024 },
  retentionCheckMilliseconds: 200,
};

export interface ChaosOptions {
  readonly seconds: number;
  readonly seed: number;
  readonly log: (line: string) => void;
}

/** What a run showed. `problems` is empty when every guarantee held. */
export interface ChaosReport {
  readonly verdict: Verdict;
  readonly handled: HandledReport;
  /** How often each fault and each change succeeded, and what came of them. */
  readonly counts: ReadonlyMap<string, number>;
  readonly longestGapMilliseconds: number;
  readonly problems: readonly string[];
}

/**
 * Nodes and consumers are killed, frozen and started again while all work, and topics change. At
 * the end everything is read, settled and checked.
 */
export async function runChaos(options: ChaosOptions): Promise<ChaosReport> {
  let peerPorts: readonly number[] = [];
  const hearing = await TcpProxy.open(() => peerPorts[2] ?? 0);
  const cluster = await ProcessCluster.start({
    settings: SETTINGS,
    advertisedPeers: [undefined, undefined, hearing.port],
    ports: (_, peer) => {
      peerPorts = peer;
    },
  });
  const fleets: ConsumerFleet[] = [];
  try {
    for (const topic of TOPICS) fleets.push(await prepare(cluster, topic));
    const { seed, log } = options;
    const notes = { repetitions: [], counts: new Map<string, number>() };
    const random = seededRandom(seed);
    return await torment({ cluster, fleets, hearing, random, ...notes, log }, options);
  } finally {
    await Promise.all(fleets.map((fleet) => fleet.killAll()));
    await cluster.destroy();
    hearing.close();
  }
}

/** Creates a topic with its subscription, and starts the consumers. */
async function prepare(cluster: ProcessCluster, topic: ChaosTopic): Promise<ConsumerFleet> {
  const { endpoints } = cluster;
  const { groups: _ofTheLoad, consumers, ...definition } = topic;
  const { name } = topic;
  await cluster.admin.topics.create({ ...definition, compress: 1 });
  // Whoever is killed or frozen counts a failure for what it held: none is to be parked.
  const settings = { maxDeliveries: 1_000, leaseMs: LEASE_MILLISECONDS, retainUnread: true };
  await subscribe(endpoints[0] ?? '', name, name, settings);
  const { directory } = cluster;
  const fleet = new ConsumerFleet({
    endpoints,
    topic: name,
    subscription: name,
    directory,
    nackPart: NACK_PART,
  });
  for (let started = 0; started < consumers; started++) fleet.start();
  return fleet;
}

async function torment(context: ChaosContext, { seconds, seed }: ChaosOptions): Promise<ChaosReport> {
  const { cluster, fleets, counts, repetitions } = context;
  const { endpoints } = cluster;
  const history = new History();
  const ending = new EndingGroups(GROUP_TTL_MILLISECONDS);
  const producers = producersOf(endpoints, history, ending, seconds, seed);
  const reader = new ChaosReader(LASTING.name, endpoints, history);
  const reading = reader.follow().then(
    () => [],
    (error: unknown) => [`the reader failed: ${error}`],
  );
  const producing = Promise.all(producers.map((producer) => producer.run()));
  const end = performance.now() + seconds * 1_000;
  await Promise.all([
    disturb(faults, 1_000, end, context),
    disturb(moves, 100, end, { ...context, random: seededRandom(seed + 1) }),
    disturb(changes, 1_000, end, { ...context, random: seededRandom(seed + 2) }),
  ]);
  await provesAlive(cluster);
  for (const producer of producers) producer.stop();
  await producing;
  for (const { name } of TOPICS) await untilSettled(endpoints, name, name, SETTLE_MILLISECONDS);
  await Promise.all(fleets.map((fleet) => fleet.stopAll()));
  const final = new ChaosReader(LASTING.name, endpoints, history);
  await final.readAll();
  reader.stop();
  const readErrors = await reading;
  const verdict = history.verdict();
  const [entries = [], endingEntries = []] = fleets.map((fleet) => fleet.entries());
  const handled = checkHandled(entries, history.stored(), repetitions);
  const failures = producers.flatMap((producer) =>
    producer.topic === ENDING.name ? ending.realFailures(producer.failures) : producer.failures,
  );
  const { violations } = checkHandled(ending.withoutEnds(endingEntries), ending.stored);
  counts.set('groups ended and begun again', ending.ended);
  return {
    verdict,
    handled,
    counts,
    longestGapMilliseconds: Math.max(...producers.map((producer) => producer.longestGap)),
    problems: [
      ...(['lost', 'duplicated', 'outOfOrder', 'gaps', 'phantom', 'changed'] as const).flatMap((kind) =>
        verdict[kind].map((found) => `${kind}: ${found.group}/${found.id}: ${found.detail}`),
      ),
      ...[...reader.skips, ...final.skips].map((skip) => `skipped: ${skip}`),
      ...readErrors,
      ...failures.map(
        ({ group, id, error }) =>
          `not acknowledged: ${group}/${id}: ${error.code} (${error.outcome}): ${error.message}`,
      ),
      ...handled.violations.map((violation) => `consumed: ${violation}`),
      ...[...ending.problems, ...violations].map((problem) => `of groups that end: ${problem}`),
      ...fleets.flatMap((fleet) => fleet.unexpectedEnds),
      ...cluster.unexpectedEnds,
    ],
  };
}

function producersOf(
  endpoints: readonly string[],
  history: History,
  ending: EndingGroups,
  seconds: number,
  seed: number,
): ChaosProducer[] {
  // The history keeps every message: longer runs send less often, so that it stays below about a
  // million.
  const pauseMilliseconds = Math.max(10, seconds / 7);
  const lasting = { topic: LASTING.name, groups: LASTING.groups, history, calls: 6, pauseMilliseconds };
  // A group that ended would take a late retry for a new message.
  const soon = { pauseMilliseconds: 60, attemptTimeout: 2_000 };
  const short = { topic: ENDING.name, groups: ENDING.groups, history: ending, calls: 1, ...soon };
  return [lasting, lasting, lasting, { ...short, ballastBytes: 2_048 }].map((options, number) => {
    const random = seededRandom(seed * 31 + number + 1);
    return new ChaosProducer({ name: `p${number + 1}`, endpoints, random, ...options });
  });
}

/**
 * The cluster is whole soon after the last fault. Then a write to a new group is acknowledged soon,
 * and all operations end (C14).
 */
async function provesAlive(nodes: ProcessCluster): Promise<void> {
  const { admin, cluster } = nodes;
  for (const node of nodes.nodes) if (!node.running) nodes.launch(node);
  await nodes.ready(HEAL_MILLISECONDS);
  await admin.topics.create({ name: 'after', partitions: 2, replicas: 3 });
  const producer = new OrderedProducer({ cluster });
  await producer.sendSingleOrderedMessage('after', 'fresh', undefined, 'alive', {
    timeout: 10_000,
  });
  await producer.close();
  await until('the end of all operations', HEAL_MILLISECONDS, async () => {
    const running = (await admin.operations.list()).filter(({ endedMs }) => endedMs === 0);
    if (running.length > 0) throw new Error(JSON.stringify(running));
    return true;
  });
}
