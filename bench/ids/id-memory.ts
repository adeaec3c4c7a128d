/**
 * Measures the heap and the buffers that ids take in a node, during their window and after it.
 *
 * Messages take memory too: the index of an open segment has 8 to 16 bytes for each run. So a
 * control topic gets the same sends without ids, and its growth is subtracted.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { inParallel } from '../../test/long/ledger/calls/in-parallel.ts';
import { SPREAD_LEADERS, StepCluster } from '../../test/long/ledger/steps/step-cluster.ts';
import { memoryOf } from '../support/probe.ts';
import { groupOf, VALUE } from './rounds.ts';

const TOPIC = 'ids';
const CONTROL = 'control';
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
    for (const name of [TOPIC, CONTROL, WARM_UP.topic]) await topics.create({ name });
    const producer = nodes.cluster.producer();
    const numbers = Array.from({ length: ids }, (_, number) => number);
    const send = (topic: string, number: number, options?: { id: string }) =>
      producer.send(topic, { group: `account-${number % GROUPS}`, value: VALUE }, options);
    const measure = (): Promise<number[]> =>
      Promise.all(nodes.nodes.map(async ({ pid }) => (await memoryOf(pid)).live));

    await inParallel(SENDS_AT_ONCE, numbers.slice(0, WARM_UP.ids), (number) =>
      producer.send(WARM_UP.topic, { group: groupOf(number), value: VALUE }, { id: `send-${number}` }),
    );
    // An index grows by doubling, so both topics need the same history.
    const start = performance.now();
    await inParallel(SENDS_AT_ONCE, numbers, (number) => send(TOPIC, number));
    const idWindow = Math.ceil(WINDOW_FACTOR * (performance.now() - start) + MEASURE_MILLISECONDS);
    await topics.alter(TOPIC, { idWindow: `${idWindow}ms` });
    await inParallel(SENDS_AT_ONCE, numbers, (number) => send(CONTROL, number));
    const beforeControl = await measure();
    await inParallel(SENDS_AT_ONCE, numbers, (number) => send(CONTROL, number));
    const before = await measure();
    const control = minus(before, beforeControl);
    const perSend = (bytes: readonly number[]): string =>
      bytes.map((one) => (one / ids).toFixed(1)).join(', ');
    const perId = (bytes: readonly number[]): string => perSend(minus(minus(bytes, before), control));
    console.log(`memory: bytes for each of ${ids} sends without an id, by node: ${perSend(control)}`);

    await inParallel(SENDS_AT_ONCE, numbers, (number) => send(TOPIC, number, { id: `send-${number}` }));
    const end = performance.now() + idWindow + LINGER_MILLISECONDS;
    const during = await measure();
    const repeat = await send(TOPIC, 0, { id: 'send-0' });
    if (!repeat.duplicate) throw new Error('ids ended before the measurement');
    console.log(`memory: further bytes for each id: ${perId(during)}`);
    await sleep(end - performance.now());
    console.log(`memory: the same after their window of ${idWindow} ms: ${perId(await measure())}`);
  });
}

const minus = (bytes: readonly number[], less: readonly number[]): number[] =>
  bytes.map((one, node) => one - (less[node] ?? 0));
