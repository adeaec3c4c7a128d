import { pause } from '../../../scripts/lib/node-process.mjs';
import { type ChaosContext, count, type Disturbance, oneOf } from './disturbance.ts';
import { ENDING, GROUP_TTL_MILLISECONDS, LASTING, TOPICS } from './topics.ts';
import { someGroup } from './workload.ts';

/** Moves of groups. */
export const moves: readonly Disturbance[] = [
  { name: 'move a group there and back', weight: 2, run: moveThereAndBack },
  { name: 'move half of the groups', weight: 1, run: moveHalf },
];

/** What else operators do to topics and subscriptions. */
export const changes: readonly Disturbance[] = [
  { name: 'add partitions', weight: 1, run: addPartitions },
  { name: 'rewind a group', weight: 16, run: rewindGroup },
  { name: 'reset a subscription', weight: 1, run: resetSubscription },
  { name: 'leave messages unread', weight: 1, run: leaveUnread },
];

/** No topic gets more. */
const PARTITIONS_MAX = 12;
/** A rewind goes back by fewer messages. */
const REWOUND_MAX = 10;

async function moveThereAndBack(context: ChaosContext): Promise<void> {
  const { admin } = context.cluster;
  const { name, groups } = oneOf(TOPICS, context.random);
  const group = someGroup(groups, context.random);
  const { partition } = await admin.routes.get(name, group);
  for (const to of [await somePartition(context, name), partition]) {
    count(context, 'groups moved', await admin.routes.move(name, [group], to));
  }
}

async function moveHalf(context: ChaosContext): Promise<void> {
  const { cluster, random } = context;
  const { name } = oneOf(TOPICS, random);
  const groups: string[] = [];
  for await (const { group } of cluster.admin.routes.list({ topic: name })) {
    if (random() < 0.5) groups.push(group);
  }
  const to = await somePartition(context, name);
  count(context, 'groups moved', await cluster.admin.routes.move(name, groups, to));
}

async function addPartitions({ cluster, random }: ChaosContext): Promise<void> {
  const { name } = oneOf(TOPICS, random);
  const { partitions } = await cluster.admin.topics.get(name);
  if (partitions.length >= PARTITIONS_MAX) throw new Error(`${name} has all its partitions`);
  await cluster.admin.topics.alter(name, { partitions: partitions.length + 2 });
}

async function rewindGroup(context: ChaosContext): Promise<void> {
  const { cluster, repetitions, random } = context;
  const group = someGroup(LASTING.groups, random);
  const { lastSequence } = await cluster.admin.routes.get(LASTING.name, group);
  const sequence = Math.max(1, lastSequence - Math.floor(random() * REWOUND_MAX));
  const at = Date.now();
  await cluster.admin.groups.rewind(LASTING.name, LASTING.name, group, sequence);
  repetitions.push({ at, group, sequence });
}

async function resetSubscription({ cluster, repetitions }: ChaosContext): Promise<void> {
  const at = Date.now();
  await cluster.admin.subscriptions.reset(LASTING.name, LASTING.name, 'earliest');
  repetitions.push({ at, group: null, sequence: 1 });
}

/** For longer than unused groups live: those with unread messages must stay. */
async function leaveUnread({ cluster }: ChaosContext): Promise<void> {
  await cluster.admin.subscriptions.pause(ENDING.name, ENDING.name, { onHint: () => {} });
  await pause(GROUP_TTL_MILLISECONDS * 1.2);
  await cluster.admin.subscriptions.resume(ENDING.name, ENDING.name, { timeout: 60_000 });
}

async function somePartition({ cluster, random }: ChaosContext, topic: string): Promise<number> {
  const { partitions } = await cluster.admin.topics.get(topic);
  return oneOf(partitions, random).partition;
}
