import type { OpenPartition } from '@seriatim/broker/internal';
import { readMessages } from '../nodes/stored-messages.ts';
import { unlessRefused } from '../operations/clients.ts';
import type { OperationResult } from '../operations/operation-simulation.ts';
import { Random } from '../simulation/random.ts';
import { checkEmitted } from './emit-checker.ts';
import {
  ANCHOR,
  MUTE,
  OutboxScene,
  PARTITIONS,
  ROOMY,
  SOURCE,
  SUBSCRIPTION,
  type Target,
  TIGHT,
} from './outbox-scene.ts';

/** The source groups that emit to stuck targets, and those that don't. */
const UNLUCKY = ['x', 'y'];
const LUCKY = ['a', 'b', 'c'];
const OUTAGES = 2;
const OUTAGE_MILLISECONDS_MAX = 25_000;
/** Without a recent action, a message's emit must arrive within this time. */
const PACE_MILLISECONDS = 1_000;
/** An election or a move may delay messages for this long. */
const ACTION_MILLISECONDS = 6_000;
const RUN_MILLISECONDS_MAX = 900_000;

/** What can happen while targets are stuck. `deleteSource` comes at the end of the last outage. */
const ACTIONS: Readonly<Record<string, (scene: OutboxScene) => unknown>> = {
  moveSource: ({ clients, random }) =>
    clients.admin.routes.move(SOURCE, [random.pick([...UNLUCKY, ...LUCKY])], random.below(PARTITIONS)),
  moveTarget: ({ clients, random }) => {
    const { topic, group } = random.pick([
      { topic: ROOMY, group: MUTE },
      { topic: TIGHT, group: ANCHOR },
    ]);
    return clients.admin.routes.move(topic, [group], random.below(PARTITIONS));
  },
  kill: (scene) => {
    const nodes = [...scene.world.nodes.keys()];
    if (nodes.length > 0) scene.kill(scene.random.pick(nodes), scene.random.between(0, 1_500));
  },
};
const ALL_ACTIONS = [...Object.keys(ACTIONS), 'deleteSource'];

/** Runs one seed: targets are stuck for long times, amid `actions` or a random subset of all. */
export async function simulateOutbox(seed: number, actions?: readonly string[]): Promise<OperationResult> {
  const random = new Random(`outbox ${seed}`);
  const scene = new OutboxScene(random, random.pick([1, 3]));
  const { scheduler, faults, events } = scene.world;
  const names = actions ?? ALL_ACTIONS.filter(() => random.chance(0.6));
  await scheduler
    .finish(run(scene, names), RUN_MILLISECONDS_MAX)
    .catch((error: Error) => faults.push(error.message));
  const counts = {
    ...scene.counts,
    messages: scene.orders.length,
    virtualSeconds: Math.round(scene.now / 1_000),
  };
  return { violations: faults, events, trace: scheduler.trace, counts };
}

async function run(scene: OutboxScene, names: readonly string[]): Promise<void> {
  const unknown = names.find((name) => !ALL_ACTIONS.includes(name));
  if (unknown !== undefined) throw new Error(`"${unknown}" is none of ${ALL_ACTIONS.join(', ')}`);
  const { admin } = scene.clients;
  const deletes = names.includes('deleteSource');
  await scene.open();
  for (let outage = 1; outage <= OUTAGES; outage++) {
    await setRoom(scene, 1);
    scene.isMute = true;
    const stuck = [
      { topic: TIGHT, group: `new-${outage}` },
      { topic: ROOMY, group: MUTE },
    ];
    await passOutage(
      scene,
      stuck,
      names.filter((name) => name in ACTIONS),
    );
    if (deletes && outage === OUTAGES) await deleteSource(scene);
    scene.isMute = false;
    await setRoom(scene, 100);
    await scene.until('no loss', async () => {
      if (!deletes || outage < OUTAGES)
        return (await busyPartition(scene, 0)) && 'messages are unsettled or unsent';
      const operations = await admin.operations.list();
      return operations.some(({ kind, endedMs }) => kind === 'sendEmits' && endedMs === 0)
        ? 'the deleted topic still sends'
        : undefined;
    });
  }
  if (scene.world.faults.length === 0) checkEmitted(scene.orders, await emitted(scene));
}

/** Lets emits get stuck, and checks that everything else goes on. */
async function passOutage(
  scene: OutboxScene,
  stuck: readonly Target[],
  actions: readonly string[],
): Promise<void> {
  const { random, world } = scene;
  // These steps also have emits that arrive, so their entries are partly confirmed.
  const mixed = (): Target[] => [...stuck, ...healthyTargets(scene)];
  const sent = await Promise.all([...UNLUCKY, ...UNLUCKY].map((group) => scene.send(group, mixed())));
  const unsent = sent.length * stuck.length;
  await scene.until('unsent', async () => {
    const { partitions } = await scene.clients.admin.subscriptions.get(SOURCE, SUBSCRIPTION);
    const count = partitions.reduce((sum, one) => sum + (one.unsent ?? 0), 0);
    return (
      (await busyPartition(scene, unsent)) ??
      (count === unsent ? undefined : `${count} are unsent, not ${unsent}`)
    );
  });
  const stuckAt = new Map<number, number>();
  for (const { partition, state } of scene.replicas(SOURCE))
    if (state.steps.outboxes.size > 0)
      stuckAt.set(partition, Math.max(stuckAt.get(partition) ?? 0, state.appliedIndex));

  let calmFrom = scene.now + ACTION_MILLISECONDS * Number(scene.counts['kill'] !== undefined);
  for (const end = scene.now + random.between(0, OUTAGE_MILLISECONDS_MAX); scene.now < end; ) {
    if (actions.length > 0 && random.chance(0.15)) {
      const name = random.pick(actions);
      world.note(`> ${name}`);
      await Promise.resolve(ACTIONS[name]?.(scene)).catch(unlessRefused);
      scene.count(name);
      calmFrom = scene.now + ACTION_MILLISECONDS;
    }
    await checkPace(scene, random.pick(LUCKY), scene.now >= calmFrom);
    await world.scheduler.sleep(random.exponential(700));
  }

  await scene.until('retention', async () => {
    // New groups go to all partitions. Retention copies sends only if that frees enough.
    await checkPace(scene, `filler-${scene.orders.length}`, false);
    const held = scene
      .replicas(SOURCE)
      .find(({ partition, state }) => state.firstIndex <= (stuckAt.get(partition) ?? -1));
    return held && `partition ${held.partition} keeps its log from entry ${held.state.firstIndex} on`;
  });
  await scene.until('sleep', async () => {
    const awake = (await scene.clients.admin.topics.get(ROOMY)).partitions.reduce(
      (sum, { groups }) => sum + groups,
      0,
    );
    return awake > 1 ? `${awake} groups of ${ROOMY} are awake, but only one has a stuck send` : undefined;
  });
  const { next } =
    (await scene.clients.admin.groups.get(SOURCE, SUBSCRIPTION, 'x').catch(unlessRefused)) ?? {};
  if (next?.includes('no further message')) scene.count('heldBack');
  // These must not overtake the stuck emits.
  for (const group of UNLUCKY) await scene.send(group, mixed());
  scene.count('outages');
}

/**
 * Sends a message whose targets all take emits, and waits for its emit to the full topic. The other
 * target may sleep, and the simulated index can take seconds to find it.
 */
async function checkPace(scene: OutboxScene, group: string, isCalm: boolean): Promise<void> {
  const stored = async (): Promise<number> =>
    (await scene.clients.admin.topics.get(TIGHT)).partitions.reduce((sum, one) => sum + one.highWatermark, 0);
  let before = 0;
  await scene.until('pace', async () => {
    const { partitions } = await scene.clients.admin.topics.get(TIGHT);
    before = partitions.reduce((sum, one) => sum + one.highWatermark, 0);
    return partitions.some(({ leader, silent }) => leader === 0 || silent)
      ? 'a target has no leader'
      : undefined;
  });
  const start = scene.now;
  if (!(await scene.send(group, healthyTargets(scene)))) return;
  await scene.until('pace', async () =>
    (await stored()) > before ? undefined : `the emit of ${group} does not arrive`,
  );
  if (!isCalm) return;
  scene.count('paced');
  if (scene.now - start > PACE_MILLISECONDS)
    throw new Error(`pace: the emit of ${group} took ${Math.round(scene.now - start)} ms`);
}

const healthyTargets = ({ random }: OutboxScene): Target[] => [
  { topic: ROOMY, group: `target-${random.below(4)}` },
  { topic: TIGHT, group: ANCHOR },
];

/** Describes a partition with unsettled messages, or with more unsent ones than these. */
async function busyPartition({ clients }: OutboxScene, unsentMax: number): Promise<string | undefined> {
  const { partitions } = await clients.admin.subscriptions.get(SOURCE, SUBSCRIPTION);
  const busy = partitions.find(
    ({ code, unsettled, unsent = 0 }) => code !== '' || unsettled > 0 || unsent > unsentMax,
  );
  return busy && JSON.stringify(busy);
}

function setRoom(scene: OutboxScene, groupsMax: number): Promise<void> {
  return scene.until('start', () =>
    scene.clients.admin.topics.alter(TIGHT, { groupsMax }).then(() => undefined),
  );
}

/**
 * Deletes the source while its emits are stuck, and lets the targets ask for their forwarded
 * positions.
 */
async function deleteSource(scene: OutboxScene): Promise<void> {
  const { admin } = scene.clients;
  // A deletion drops the messages that no step has handled, and the last ones may be among them.
  for (const order of scene.orders.slice(-UNLUCKY.length)) order.isStored = false;
  await admin.topics.delete(SOURCE);
  await scene.until('doctor', async () => {
    const { findings } = await admin.cluster.overview();
    return findings.some(({ problem }) => problem.includes(`deleted topic ${SOURCE}`))
      ? undefined
      : 'it does not list the deleted topic';
  });
  await scene.world.scheduler.sleep(scene.random.between(1_000, 5_000));
  scene.count('deleteSource');
}

/** The ids that each target has stored, in their order. */
async function emitted(scene: OutboxScene): Promise<(Target & { readonly id: number })[]> {
  const found = [];
  for (const topic of [ROOMY, TIGHT]) {
    const leaders = (): OpenPartition[] => scene.replicas(topic).filter(({ dispatch }) => dispatch.leads);
    await scene.until('no loss', () =>
      leaders().length === PARTITIONS ? undefined : `${topic} lacks a leader`,
    );
    for (const replica of leaders()) {
      for (let offset = 0; offset < replica.highWatermark; ) {
        const messages = await readMessages(replica, offset);
        offset += messages.length;
        for (const { group, sequence, value } of messages)
          if (value !== '') found.push({ topic, group, sequence, id: Number(value) });
      }
    }
  }
  return found.sort((a, b) => a.sequence - b.sequence);
}
