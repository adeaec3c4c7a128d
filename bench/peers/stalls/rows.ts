/** The rows of `npm run bench -- stalls`, which have millions of items. */
import { once } from 'node:events';
import { join } from 'node:path';
import { programOf } from '../clusters.ts';
import { Bystander, millisecondsOf, type Phase, timed } from '../own/bystander.ts';
import { type Client, memoryLines, memoryPerItem } from '../own/deployment.ts';
import type { OwnRow, Setting } from '../own/own-row.ts';
import { poll } from '../processes.ts';
import { dataSet, type Recipe, TOPIC } from './data-sets.ts';
import { provokeImage } from './images.ts';

const COUNT_PAUSE_MILLISECONDS = 250;
const AWAKE: Recipe = { name: 'awake' };
const ONE_PARTITION: Recipe = { name: 'one-partition', topic: () => ({ partitions: 1 }) };
const TIMERS: Recipe = { name: 'timers', hasTimers: true };
/** The same part of the groups is awake at each scale, so the costs of one can be compared. */
const AWAKE_PART = 1 / 40;
/** Each group stays awake for 2 s, so a lower limit would make the fill very slow. */
const AWAKE_GROUPS_MIN = 20_000;
/** The older groups sleep to make space for the newer ones. */
const ASLEEP: Recipe = {
  name: 'asleep',
  topic: (items) => ({ groupsMax: Math.max(AWAKE_GROUPS_MIN, Math.round(items * AWAKE_PART)) }),
};

const sleep: OwnRow = {
  name: 'sleep',
  items: 1_000_000,
  lines: (count) => ({
    results: [[`another topic's p99 while ${count()} groups go to sleep, in ms`, 'during', 'quiet']],
    perItem: [
      [`${count()} sleeping groups: time to put one to sleep, in µs`, 'micros'],
      ...memoryLines(`${count()} sleeping groups`),
    ],
  }),
  async open(setting) {
    const data = await dataSet(setting, AWAKE);
    return {
      async turn() {
        const { deployment, client, bystander } = await startCopy(setting, AWAKE);
        const areAsleep = async (): Promise<boolean> => {
          const { sleeping, routes } = await client('count', TOPIC);
          return sleeping >= setting.items && routes === 0;
        };
        const { p99, phase } = await watchPhase(bystander, async () => {
          await client('alter', TOPIC, { groupTtl: '2s', cleanupInterval: '1s' });
          return timed(() => poll('Putting the groups to sleep', COUNT_PAUSE_MILLISECONDS, areAsleep));
        });
        const memory = memoryPerItem(data.emptyMemory, await deployment.memory(), setting.items);
        await deployment.destroy();
        return { ...p99, micros: (1000 * millisecondsOf(phase)) / setting.items, ...memory };
      },
    };
  },
};

const image: OwnRow = {
  name: 'image',
  items: 1_000_000,
  lines: (count) => ({
    results: [
      [`another topic's p99 while an image of ${count()} groups is written, in ms`, 'during', 'quiet'],
      ['the time of that image, in s', 'seconds'],
      ['the nodes that wrote it in that time', 'nodes'],
    ],
  }),
  async open(setting) {
    await dataSet(setting, ONE_PARTITION);
    return {
      async turn() {
        // Each turn has a copy of its own, so the large messages do not pile up on the disk.
        const { deployment, client, bystander } = await startCopy(setting, ONE_PARTITION);
        const waiting = new Set(deployment.plan.ports.keys());
        let worst = { quiet: 0, during: 0, seconds: 0, nodes: 0 };
        while (waiting.size > 0) {
          const { size } = waiting;
          const { p99, phase } = await watchPhase(bystander, () => provokeImage(deployment, client, waiting));
          if (p99.during > worst.during)
            worst = { ...p99, seconds: millisecondsOf(phase) / 1000, nodes: size - waiting.size };
        }
        await deployment.destroy();
        return worst;
      },
    };
  },
};

const backup: OwnRow = {
  name: 'backup',
  items: 1_000_000,
  lines: (count) => ({
    results: [
      [`another topic's p99 while a backup of ${count()} groups runs, in ms`, 'during', 'quiet'],
      ['the time of that backup, in s', 'seconds'],
    ],
  }),
  async open(setting) {
    const { build, sandbox } = setting;
    const { deployment, bystander } = await startCopy(setting, AWAKE);
    const create = [
      'backup',
      'create',
      join(sandbox.directory, 'backup'),
      '--endpoints',
      deployment.endpoints,
    ];
    const command = [process.execPath, programOf(build.clone, 'cli/bin/seriatim.js'), ...create];
    return {
      async turn() {
        const run = () => timed(() => once(sandbox.start('backup', 'tool', command), 'exit'));
        const { p99, phase } = await watchPhase(bystander, run);
        sandbox.remove('backup');
        return { ...p99, seconds: millisecondsOf(phase) / 1000 };
      },
      close: () => deployment.destroy(),
    };
  },
};

/** `serve` resolves when the cluster has shown that it works with all its data. */
function restart(
  noun: 'timers' | 'groups',
  items: number,
  recipe: Recipe,
  serve: (client: Client, items: number) => Promise<void>,
): OwnRow {
  return {
    name: `restart-${noun}`,
    items,
    lines: (count) => ({
      results: [[`restart of all nodes with ${count()} ${noun}, in s`, 'seconds']],
      perItem: [
        [`${count()} ${noun}: time to store one, in µs (measured once)`, 'fillMicros'],
        [`${count()} ${noun}: time of the restart, in µs`, 'micros'],
        ...memoryLines(`${count()} ${noun}`),
      ],
    }),
    async open(setting) {
      const data = await dataSet(setting, recipe);
      const microsEach = (milliseconds: number): number => (1000 * milliseconds) / setting.items;
      return {
        async turn() {
          const deployment = await data.copy();
          const client = await deployment.client();
          const milliseconds = millisecondsOf(
            await timed(() => deployment.start().then(() => serve(client, setting.items))),
          );
          const memory = memoryPerItem(data.emptyMemory, await deployment.memory(), setting.items);
          await deployment.destroy();
          const figures = { seconds: milliseconds / 1000, micros: microsEach(milliseconds), ...memory };
          return data.isOfBuild ? { ...figures, fillMicros: microsEach(data.fillMilliseconds) } : figures;
        },
      };
    },
  };
}

async function listAllTimers(client: Client, timers: number): Promise<void> {
  const listed = await client('countTimers', TOPIC);
  if (listed !== timers) throw new Error(`The nodes list ${listed} of ${timers} timers.`);
}

async function sendToOldAndNewGroup(client: Client, groups: number): Promise<void> {
  for (const group of [0, groups]) await client('fill', TOPIC, group, group + 1, null);
}

async function startCopy(setting: Setting, recipe: Recipe) {
  const deployment = await (await dataSet(setting, recipe)).copy();
  await deployment.start();
  const client = await deployment.client();
  return { deployment, client, bystander: await Bystander.start(deployment, setting.warmUpFactor) };
}

async function watchPhase(bystander: Bystander, work: () => Promise<Phase>) {
  const { p99, phases } = await bystander.watch(async () => ({ during: await work() }));
  return { p99, phase: phases.during };
}

export const ROWS: readonly OwnRow[] = [
  sleep,
  image,
  backup,
  restart('timers', 1_000_000, TIMERS, listAllTimers),
  restart('groups', 20_000_000, ASLEEP, sendToOldAndNewGroup),
];
