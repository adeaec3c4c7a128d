/** What applications and operators do. An action may be refused; the run then goes on. */

import type { SubscriptionChanges } from '@seriatim/client';
import { backUp } from './backups.ts';
import { SUBSCRIPTION, unlessRefused } from './clients.ts';
import { type Command, REPLACEMENT } from './delivery-checker.ts';
import type { Period } from './knowledge.ts';
import { DEAD_LETTERS, isRemoved, ORDERS, type Stored } from './ledger.ts';
import { checkRead, checkRoute } from './look-ups.ts';
import type { Expiry } from './retention-checker.ts';
import type { Scene } from './scene.ts';

/** `group` is drawn anew each time. */
export type Action = (scene: Scene, group: string) => unknown;

type Resolution = 'retry' | 'skip' | 'replace' | 'discard';

const WORK = [ORDERS, SUBSCRIPTION] as const;
const PARTITIONS_MAX = 3;
const EXPIRIES: readonly Expiry['after'][] = ['retention', 1_000, 4_000, Number.POSITIVE_INFINITY];

export const ACTIONS: Readonly<Record<string, Action>> = {
  send: (scene, group) => scene.begin(scene.send(group, ['sound', scene.random.pick(['sound', 'flaky'])])),
  poison: (scene, group) => scene.begin(scene.send(group, ['poison', 'sound'])),
  refusedFirstSend: ({ clients, now }) =>
    clients.producer.send(ORDERS, { group: `new ${Math.round(now)}`, value: '' }, { expectedSequence: 7 }),
  wait: (scene) => scene.sleep(scene.random.between(1_000, 3_000)),

  move: async (scene, group) =>
    scene.begin(scene.clients.admin.routes.move(ORDERS, [group], await anyPartition(scene))),
  pin: async (scene, group) =>
    scene.begin(
      scene.clients.admin.routes.pin(
        ORDERS,
        group,
        scene.random.chance(0.6) ? await anyPartition(scene) : null,
      ),
    ),
  rebalance: async ({ clients: { admin } }) => {
    await admin.topics.alter(ORDERS, { autoBalance: 1 });
    for (const { group, toPartition } of (await admin.topics.traffic(ORDERS, 10)).moves)
      await admin.routes.move(ORDERS, [group], toPartition);
  },
  addPartition: async ({ clients: { admin } }) => {
    const { length } = (await admin.topics.get(ORDERS)).partitions;
    await admin.topics.alter(ORDERS, { partitions: Math.min(length + 1, PARTITIONS_MAX) });
  },

  retentionByAge: (scene) => retain(scene, ORDERS, scene.random.pick([500, 2_000, 3_600_000])),
  retentionBySize: (scene) => retain(scene, ORDERS, 0, scene.random.pick([0, 1, 8_000])),
  letterRetention: (scene) => retain(scene, DEAD_LETTERS, scene.random.pick([500, 2_000, 3_600_000])),
  groupExpiry: ({ clients, random }) =>
    clients.admin.topics.alter(random.pick([ORDERS, DEAD_LETTERS]), {
      ...QUICK_EXPIRY,
      groupsMax: random.pick([0, 0, 4]),
    }),
  idle: async (scene) => {
    await scene.clients.admin.topics.alter(ORDERS, QUICK_EXPIRY);
    await scene.sleep(scene.random.between(500, 1_500));
  },
  getRoute: (scene, group) => scene.begin(checkRoute(scene, group)),
  readGroup: (scene, group) => scene.begin(checkRead(scene, group)),
  alterSubscription: ({ clients, random }) =>
    clients.admin.subscriptions.alter(...WORK, {
      ...random.pick([
        { maxDeliveries: random.pick([1, 2, 5]) },
        { retryFor: random.pick([100, 3_600_000]) },
      ]),
      lease: random.pick([1_000, 30_000]),
    }),
  expiry: (scene) => expireAfter(scene, scene.random.pick(EXPIRIES)),
  deadLetters: (scene) =>
    scene.command({ type: 'policy', group: null }, () =>
      scene.clients.admin.subscriptions.alter(
        ...WORK,
        scene.random.chance(0.7) ? SKIP_POLICY : { poisonPolicy: 'park' },
      ),
    ),

  pause: async (scene, group) => {
    const { state } = await scene.clients.admin.groups.get(...WORK, group);
    const asked = scene.now;
    const pause = (why: string) =>
      scene.clients.admin.subscriptions.pause(...WORK, { group, why, onHint: () => {} });
    // Only these states show that the group is not paused yet, so that the pause gets an entry.
    await (['drained', 'ready', 'held'].includes(state) ? listed(scene, group, pause) : pause(''));
    scene.checker.paused(group, asked);
  },
  resume: (scene, group) => resume(scene, group),
  pauseAll: async (scene) => {
    const asked = scene.now;
    await scene.clients.admin.subscriptions.pause(...WORK, { onHint: () => {} });
    scene.checker.paused(null, asked);
  },
  resumeAll: (scene) => resume(scene, null),
  explain: (scene, group) => parkedHead(scene, group),
  retry: (scene, group) => resolve(scene, group, 'retry'),
  skip: (scene, group) => resolve(scene, group, 'skip'),
  replace: (scene, group) => resolve(scene, group, 'replace'),
  discard: (scene, group) => resolve(scene, group, 'discard'),
  repair: (scene) => repair(scene, scene.random.pick(['retry', 'skip', 'replace', 'discard'])),
  rewind: async (scene, group) => {
    const { checker, clients, knowledge, ledger, random } = scene;
    const sequence = Math.max(1, (ledger.of(group).at(-1)?.sequence ?? 0) - random.below(4));
    const { horizon } = knowledge;
    const messages = ledger.of(group).filter((message) => message.sequence >= sequence);
    await scene.command({ type: 'rewind', group }, () =>
      listed(scene, group, (why) => clients.admin.groups.rewind(...WORK, group, sequence, { why })),
    );
    // An acknowledgement that is under way can follow the rewind.
    checker.reopened(messages, horizon);
  },
  reset: (scene) => reset(scene, scene.random.pick(['earliest', 'earliest', 'latest'] as const)),
  listActions: (scene, group) => checkActionList(scene, group),
  backup: (scene) => backUp(scene),
};

export const QUICK_EXPIRY = { groupTtl: '500ms', cleanupInterval: '500ms' } as const;
export const SKIP_POLICY: SubscriptionChanges = { poisonPolicy: 'skip', deadLetterTopic: DEAD_LETTERS };

/** Changes a topic's retention. */
export function retain(scene: Scene, topic: string, retentionMs: number, retentionBytes = 0): Promise<void> {
  const { retentions } = scene.ledger;
  const earlier = retentions.filter((one) => one.topic === topic);
  return replaceSetting(scene, earlier, (call) => {
    retentions.push({ ...call, call, topic, retentionMs, retentionBytes });
    return scene.clients.admin.topics.alter(topic, { retention: `${retentionMs}ms`, retentionBytes });
  });
}

/** Changes when the subscription gives up a message. */
export function expireAfter(scene: Scene, after: Expiry['after']): Promise<void> {
  const { expiries } = scene.retention;
  const isNamed = after !== 'retention' && Number.isFinite(after);
  const changes = isNamed ? { expireAfter: `${after}ms` } : { retainUnread: after !== 'retention' };
  return replaceSetting(scene, expiries, (call) => {
    expiries.push({ ...call, call, after });
    return scene.clients.admin.subscriptions.alter(...WORK, changes);
  });
}

/** The earlier values of a setting may be in force until the call is confirmed. */
async function replaceSetting(
  scene: Scene,
  earlier: readonly (Period & { readonly call: Period })[],
  set: (call: Period) => Promise<unknown>,
): Promise<void> {
  // A call that has not returned yet can take effect after this one.
  const replaced = earlier.filter(({ call }) => Number.isFinite(call.until));
  const call = { from: scene.now, until: Number.POSITIVE_INFINITY };
  await scene.within(call, set(call));
  for (const one of replaced) one.until = Math.min(one.until, call.until);
}

export async function reset(scene: Scene, start: 'earliest' | 'latest'): Promise<void> {
  const { checker, clients, ledger, now } = scene;
  const type = start === 'latest' ? 'resetToLatest' : 'reset';
  await scene.command({ type, group: null }, () => clients.admin.subscriptions.reset(...WORK, start));
  checker.lastResetFrom = Math.max(checker.lastResetFrom, now);
  if (start === 'earliest') checker.reopened(ledger.all(ORDERS), now);
}

export function resume(scene: Scene, group: string | null): Promise<void> {
  const options = group === null ? {} : { group };
  return scene.command({ type: 'resume', group }, () =>
    scene.clients.admin.subscriptions.resume(...WORK, options),
  );
}

export async function resolve(scene: Scene, group: string, type: Resolution): Promise<void> {
  const head = await parkedHead(scene, group);
  if (head === undefined) return;
  const all = scene.ledger.of(head.group);
  const behind = all.slice(all.indexOf(head));
  const asked = scene.now;
  await scene.command({ type, group, head }, () =>
    listed(scene, group, (why) =>
      scene.clients.admin.groups.resolve(...WORK, group, resolutionOf(type), {
        why,
        headSequence: head.sequence,
      }),
    ),
  );
  const settled = { retry: [], replace: [], skip: [head], discard: behind };
  for (const message of settled[type]) scene.checker.settled(message, asked);
}

/** A group's list has each action, while the last message before that action is stored. */
export async function checkActionList(scene: Scene, group: string): Promise<void> {
  const actions = await scene.clients.admin.subscriptions.listActions(...WORK, { group });
  for (const { why, message } of scene.listed) {
    if (message.group === group && !isRemoved(message) && !actions.some((action) => action.why === why))
      scene.world.faults.push(`action list: "${why}" is missing for ${group}`);
  }
}

async function parkedHead(scene: Scene, group: string): Promise<Stored | undefined> {
  const explanation = await scene.clients.admin.groups.get(...WORK, group);
  scene.world.note(`${group} is ${explanation.state} behind #${explanation.settledSequence}`);
  const head = scene.checker.explained(explanation);
  return explanation.state === 'parked' ? head : undefined;
}

async function repair(scene: Scene, type: Resolution): Promise<void> {
  const { admin } = scene.clients;
  // A repair whose start has no answer may run until the end.
  const command: Command = { type, group: null, from: scene.now, until: Number.POSITIVE_INFINITY };
  scene.checker.commands.push(command);
  const request = { topic: ORDERS, subscription: SUBSCRIPTION, cause: 'all', resolution: resolutionOf(type) };
  const started = await admin.repairs.create({ ...request, trial: scene.random.below(2) }).catch((error) => {
    if (error.outcome !== 'unknown')
      scene.checker.commands.splice(scene.checker.commands.indexOf(command), 1);
    throw error;
  });
  const control = async (): Promise<void> => {
    for (const state of ['paused', 'running', 'cancelled'] as const) {
      await scene.sleep(scene.random.exponential(700));
      await admin.repairs.alter(started, state).catch(unlessRefused);
    }
  };
  scene.begin(control());
}

async function listed(scene: Scene, group: string, act: (why: string) => Promise<unknown>): Promise<void> {
  const why = `action at ${Math.round(scene.now)}`;
  const message = scene.ledger.of(group).at(-1);
  await act(why);
  if (message !== undefined) scene.listed.push({ why, message });
}

async function anyPartition({ clients, random }: Scene): Promise<number> {
  return random.pick((await clients.admin.topics.get(ORDERS)).partitions).partition;
}

const resolutionOf = (type: Resolution) => (type === 'replace' ? { type, value: REPLACEMENT } : { type });
