/** Measures what states of 4 KiB take in memory and on the disk. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LARGE_STATE_BYTES, largeState, nameOf, SUBSCRIPTION } from '../../test/long/ledger/steps/account.ts';
import { SPREAD_LEADERS, StepCluster } from '../../test/long/ledger/steps/step-cluster.ts';
import { bytesIn, megabytes } from '../../test/support/image-watch.ts';
import { type Memory, memoryOf } from '../support/probe.ts';

const TOPIC = 'accounts';
/** Only the run with states would fill the default cache, whose size is no cost of a group. */
const MEMORY_SETTINGS = { ...SPREAD_LEADERS, entryCacheBytesMax: '16MiB' };
const GROUPS_AT_ONCE = 50_000;
const CHECKED_GROUPS = 1_000;
const MEASURES = { live: 'heap and buffers', own: 'own memory', rss: 'RSS' } as const;

/** With small files and frequent checks, a minute has many rounds of retention. */
const DISK_SETTINGS = {
  retentionCheckMilliseconds: 1_000,
  storage: { segmentBytes: '1MiB', imageAfterBytes: '1MiB' },
};
const RETENTION_MILLISECONDS = 3_000;
/** The disk counts as bounded if the last third of a run exceeds the second by at most this. */
const GROWTH_MAX = 1.2;

/** Compares two clusters with the same groups. Only one of them keeps states. */
export async function measureMemory(groups: number): Promise<void> {
  const half = Math.floor(groups / 2);
  const without = await memoryAt([half, groups], 'stateless');
  const withState = await memoryAt([half, groups], 'large');
  for (const measure of ['live', 'own', 'rss'] as const) {
    const [atHalf = [], atEnd = []] = withState.map((nodes, at) =>
      nodes.map((memory, node) => memory[measure] - (without[at]?.[node]?.[measure] ?? 0)),
    );
    const each = atEnd.map((bytes) => Math.round(bytes / groups));
    // Buffers of a fixed size are full after the first half, and so don't count here.
    const later = atEnd.map((bytes, node) => Math.round((bytes - (atHalf[node] ?? 0)) / (groups - half)));
    console.log(
      `${MEASURES[measure]}, more bytes a group with state, by node: ${each.join(', ')}; in the second half: ${later.join(', ')}`,
    );
  }
}

/** For each number of groups, gives the memory of each node after a garbage collection. */
function memoryAt(counts: readonly number[], handler: 'stateless' | 'large'): Promise<Memory[][]> {
  return StepCluster.run({ settings: MEMORY_SETTINGS }, async (steps) => {
    const { cluster, nodes } = steps.nodes;
    // No group may sleep for lack of room.
    await cluster.admin.topics.create({ name: TOPIC, partitions: 6, groupsMax: 2 * Math.max(...counts) });
    await cluster.admin.subscriptions.create({ topic: TOPIC, name: SUBSCRIPTION, steps: true });
    steps.startWorker(handler, TOPIC);
    const samples: Memory[][] = [];
    let sent = 0;
    for (const count of counts) {
      const start = performance.now();
      while (sent < count) {
        const to = Math.min(count, sent + GROUPS_AT_ONCE);
        await steps.send(TOPIC, sent, to);
        await steps.drained(TOPIC);
        sent = to;
      }
      const seconds = ((performance.now() - start) / 1_000).toFixed(0);
      const sample = await Promise.all(nodes.map(({ pid }) => memoryOf(pid)));
      const list = (measure: keyof Memory): string =>
        `${MEASURES[measure]} ${sample.map((one) => megabytes(one[measure])).join(', ')}`;
      console.log(
        `${count} groups, ${handler} (${seconds} s): ${list('live')}; ${list('own')}; ${list('rss')}`,
      );
      samples.push(sample);
    }
    const checked = Array.from({ length: CHECKED_GROUPS }, (_, at) =>
      Math.floor((at * sent) / CHECKED_GROUPS),
    );
    if (handler === 'large') await checkStates(steps, checked, () => 1);
    return samples;
  });
}

/** Half of the states change in each round, at most once a second. The others never change. */
export function measureDisk(groups: number, rounds: number): Promise<void> {
  return StepCluster.run({ settings: DISK_SETTINGS }, async (steps) => {
    const { nodes } = steps;
    const { topics, subscriptions } = nodes.cluster.admin;
    await topics.create({ name: TOPIC, partitions: 3, retention: `${RETENTION_MILLISECONDS}ms` });
    await subscriptions.create({ topic: TOPIC, name: SUBSCRIPTION, steps: true });
    steps.startWorker('large', TOPIC);
    const change = (count: number) => steps.send(TOPIC, 0, count).then(() => steps.drained(TOPIC));
    const changing = Math.ceil(groups / 2);
    await change(groups);
    const sizes: number[] = [];
    for (let round = 1; round <= rounds; round++) {
      await Promise.all([change(changing), sleep(1_000)]);
      const size = Math.max(...nodes.nodes.map(({ directory }) => bytesIn(directory)));
      sizes.push(size);
      const written = megabytes((groups + round * changing) * LARGE_STATE_BYTES);
      if (round % Math.ceil(rounds / 10) === 0)
        console.log(`${written} of states written: the largest node has ${megabytes(size)}`);
    }
    const peaks = [0, 1, 2].map((third) =>
      Math.max(0, ...sizes.slice((third * rounds) / 3, ((third + 1) * rounds) / 3)),
    );
    console.log(
      `disk: ${megabytes(groups * LARGE_STATE_BYTES)} of live states; peak in each third: ${peaks.map(megabytes).join(', ')}`,
    );

    const all = Array.from({ length: groups }, (_, number) => number);
    const stepsOf = (number: number): number => (number < changing ? 1 + rounds : 1);
    await checkStates(steps, all, stepsOf);
    await nodes.killAll();
    await nodes.startAll();
    await checkStates(steps, all, stepsOf);
    await change(groups);
    await checkStates(steps, all, (number) => stepsOf(number) + 1);
    console.log(`all ${groups} states are right, also after a kill of all nodes and after one more step`);
    const [, second = 0, last = 0] = peaks;
    if (last > GROWTH_MAX * second) throw new Error('the data on the disk keeps growing');
  });
}

async function checkStates(
  steps: StepCluster,
  numbers: readonly number[],
  stepsOf: (number: number) => number,
): Promise<void> {
  const states = await steps.states(TOPIC, numbers.map(nameOf));
  const wrong = numbers.filter(
    (number, at) => !states[at]?.equals(largeState(nameOf(number), stepsOf(number))),
  );
  if (wrong.length > 0)
    throw new Error(`${wrong.length} states are wrong, such as ${wrong.slice(0, 5).map(nameOf)}`);
}
