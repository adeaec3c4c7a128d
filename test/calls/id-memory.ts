/** Measures the heap and the buffers that ids take in a node, during their window and after it. */
import { setTimeout as sleep } from 'node:timers/promises';
import { memoryOf } from '../steps/probe.ts';
import { SPREAD_LEADERS, StepCluster } from '../steps/step-cluster.ts';
import { inParallel } from './in-parallel.ts';
import { groupOf, VALUE } from './rounds.ts';

const TOPIC = 'ids';
/** These ids make the nodes compile their code first. They stay for the whole run. */
const WARM_UP = { topic: 'warm-up', ids: 30_000 };
const GROUPS = 10_000;
const SENDS_AT_ONCE = 4_096;
/** The sends without ids fill this cache, whose size is no cost of an id. */
const SETTINGS = { ...SPREAD_LEADERS, entryCacheBytesMax: '4MiB' };
/** The window lasts this many times as long as the sends without ids, plus one measurement. */
const WINDOW_FACTOR = 2;
const MEASURE_MILLISECONDS = 5_000;
/** A node drops ids within this time after their window. */
const LINGER_MILLISECONDS = 5_000;

export function measureIdMemory(ids: number): Promise<void> {
  return StepCluster.run({ settings: SETTINGS }, async ({ nodes }) => {
    const { topics } = nodes.cluster.admin;
    for (const name of [TOPIC, WARM_UP.topic]) await topics.create({ name });
    const producer = nodes.cluster.producer();
    const numbers = Array.from({ length: ids }, (_, number) => number);
    const send = (number: number, options?: { id: string }) =>
      producer.send(TOPIC, { group: `account-${number % GROUPS}`, value: VALUE }, options);
    const measure = (): Promise<number[]> =>
      Promise.all(nodes.nodes.map(async ({ pid }) => (await memoryOf(pid)).live));

    await inParallel(SENDS_AT_ONCE, numbers.slice(0, WARM_UP.ids), (number) =>
      producer.send(WARM_UP.topic, { group: groupOf(number), value: VALUE }, { id: `send-${number}` }),
    );
    const start = performance.now();
    await inParallel(SENDS_AT_ONCE, numbers, (number) => send(number));
    const idWindow = Math.ceil(WINDOW_FACTOR * (performance.now() - start) + MEASURE_MILLISECONDS);
    await topics.alter(TOPIC, { idWindowMs: idWindow });
    const before = await measure();
    const perId = (bytes: readonly number[]): string =>
      bytes.map((one, node) => ((one - (before[node] ?? 0)) / ids).toFixed(1)).join(', ');

    await inParallel(SENDS_AT_ONCE, numbers, (number) => send(number, { id: `send-${number}` }));
    const end = performance.now() + idWindow + LINGER_MILLISECONDS;
    const during = await measure();
    if (!(await send(0, { id: 'send-0' })).duplicate) throw new Error('ids ended before the measurement');
    console.log(`memory: bytes for each of ${ids} ids, by node: ${perId(during)}`);
    await sleep(end - performance.now());
    console.log(`memory: the same after their window of ${idWindow} ms: ${perId(await measure())}`);
  });
}
