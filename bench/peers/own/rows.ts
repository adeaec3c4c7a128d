/** The rows of `npm run bench -- peers` that have no peer. */
import { setTimeout as sleep } from 'node:timers/promises';
import { median } from '../../support/statistics.ts';
import { nodePorts, spawnNodes, untilReady } from '../clusters.ts';
import { poll } from '../processes.ts';
import { Bystander, millisecondsOf, PHASE_MILLISECONDS_MIN, type Phase, timed } from './bystander.ts';
import { allowProbes, Deployment, memoryLines, memoryPerItem } from './deployment.ts';
import type { OwnRow, Sample } from './own-row.ts';

const COUNT_PAUSE_MILLISECONDS = 250;
/** Setting the timers may take this many times as long as in the turn before. */
const SET_MARGIN = 1.5;
const WARM_UP_TIMERS_PART = 0.25;
const CHAIN_WARM_UP_SECONDS = 16;
const CHAIN_TURN_SECONDS = 2;
const WARM_UP_TOPICS = 40;
const TOPIC_BATCHES = 10;
const STARTS_IN_A_TURN = 3;
const START_PAUSE_MILLISECONDS = 10;
/** Those of `seriatim dev`. */
const SINGLE_NODE_SETTINGS = { raft: { electionTimeoutMilliseconds: 200, heartbeatMilliseconds: 50 } };

const timers: OwnRow = {
  name: 'timers',
  items: 200_000,
  isOwnYardstick: true,
  lines: (count) => ({
    results: [
      [`another topic's p99 while ${count()} timers are set, wait and fire, in ms`, 'total', 'quiet'],
      ['the same while they are set', 'set', 'quiet'],
      ['the same while they wait', 'wait', 'quiet'],
      ['the same while they fire', 'fire', 'quiet'],
    ],
    perItem: [
      [`${count()} timers: time to set one, in µs`, 'setMicros'],
      [`${count()} timers: time to fire one, in µs`, 'fireMicros'],
    ],
  }),
  async open(setting) {
    const deployment = await Deployment.startEmpty(setting);
    const client = await deployment.client();
    const bystander = await Bystander.start(deployment, setting.warmUpFactor);
    let bursts = 0;
    let setMillisecondsEach = 0;

    const burst = async (topic: string, count: number, waitMilliseconds: number) => {
      const expected = Math.max(waitMilliseconds, SET_MARGIN * setMillisecondsEach * count);
      const due = Math.round(Date.now() + expected + waitMilliseconds);
      const set = await timed(() => client('fill', topic, 0, count, due));
      setMillisecondsEach = millisecondsOf(set) / count;
      await sleep(Math.max(0, due - Date.now()));
      const haveFired = async (): Promise<boolean> => (await client('count', topic)).messages >= 2 * count;
      await poll('Firing the timers', COUNT_PAUSE_MILLISECONDS, haveFired);
      return { set, wait: [set[1], due], fire: [due, Date.now()], total: [set[0], Date.now()] } as const;
    };
    const withTopic = async <T>(use: (topic: string) => Promise<T>): Promise<T> => {
      const topic = `timers-${++bursts}`;
      await client('create', { name: topic });
      const result = await use(topic);
      await client('delete', topic);
      return result;
    };
    const turn = async (): Promise<Sample> => {
      const { p99, phases } = await withTopic((topic) =>
        bystander.watch(() => burst(topic, setting.items, PHASE_MILLISECONDS_MIN)),
      );
      // The phases have overlapped if setting took longer than expected.
      if (millisecondsOf(phases.wait) < PHASE_MILLISECONDS_MIN) return turn();
      const microsEach = (phase: Phase): number => (1000 * millisecondsOf(phase)) / setting.items;
      return { ...p99, setMicros: microsEach(phases.set), fireMicros: microsEach(phases.fire) };
    };
    await withTopic((topic) => burst(topic, Math.ceil(setting.items * WARM_UP_TIMERS_PART), 0));
    return { turn, close: () => deployment.destroy() };
  },
};

const steps: OwnRow = {
  name: 'steps',
  isOwnYardstick: true,
  lines: () => ({ results: [['five steps in a row, median in ms', 'five steps', 'five sends']] }),
  async open(setting) {
    const deployment = await Deployment.startEmpty(setting);
    const client = await deployment.client();
    for (const hop of ['step', 'send'] as const) await client('openChain', hop);
    const turn = async (): Promise<Sample> => ({
      'five steps': await client('passChain', 'step', CHAIN_TURN_SECONDS),
      'five sends': await client('passChain', 'send', CHAIN_TURN_SECONDS),
    });
    const end = performance.now() + CHAIN_WARM_UP_SECONDS * setting.warmUpFactor * 1000;
    while (performance.now() < end) await turn();
    return { turn, close: () => deployment.destroy() };
  },
};

const start: OwnRow = {
  name: 'start',
  lines: () => ({ results: [['start of an empty node, in ms', 'start']] }),
  async open({ sandbox, build: { folder, clone } }) {
    const plan = { name: folder, clone, ports: await nodePorts(1), settings: () => SINGLE_NODE_SETTINGS };
    const startOnce = async (): Promise<number> => {
      const begun = performance.now();
      const nodes = spawnNodes(sandbox, plan);
      await untilReady(plan, START_PAUSE_MILLISECONDS);
      const milliseconds = performance.now() - begun;
      for (const node of nodes) await sandbox.stop(node);
      sandbox.remove(folder);
      return milliseconds;
    };
    // The first start reads the program from the disk.
    await startOnce();
    return {
      async turn() {
        const times: number[] = [];
        while (times.length < STARTS_IN_A_TURN) times.push(await startOnce());
        return { start: median(times) };
      },
    };
  },
};

const topics: OwnRow = {
  name: 'topics',
  items: 1_000,
  isOwnYardstick: true,
  lines: (count) => ({
    results: [
      [`creating the last ${count(1 / TOPIC_BATCHES)} of ${count()} topics, in s`, 'last', 'the first'],
    ],
    perItem: [[`${count()} topics: time to create one, in ms`, 'each'], ...memoryLines(`${count()} topics`)],
  }),
  async open(setting) {
    await allowProbes();
    const namesOf = (prefix: string, count: number): string[] =>
      Array.from({ length: Math.round(count) }, (_, number) => `${prefix}-${number}`);
    return {
      async turn() {
        const deployment = await Deployment.startEmpty(setting);
        const client = await deployment.client();
        // Code that is not compiled yet would make the first topics slow, and the ratio too good.
        const warmUp = namesOf('warm-up', WARM_UP_TOPICS * setting.warmUpFactor);
        await client('createMany', warmUp);
        for (const topic of warmUp) await client('delete', topic);
        const before = await deployment.memory();
        const seconds: number[] = [];
        while (seconds.length < TOPIC_BATCHES) {
          const names = namesOf(`batch-${seconds.length}`, setting.items / TOPIC_BATCHES);
          seconds.push(millisecondsOf(await timed(() => client('createMany', names))) / 1000);
        }
        const memory = memoryPerItem(before, await deployment.memory(), setting.items);
        await deployment.destroy();
        const each = (1000 * seconds.reduce((sum, one) => sum + one)) / setting.items;
        return { 'the first': seconds[0] ?? 0, last: seconds.at(-1) ?? 0, each, ...memory };
      },
    };
  },
};

/** `topics` is last, because its probe would slow down the starts of `start`. */
export const OWN_ROWS: readonly OwnRow[] = [timers, steps, start, topics];
