import type { OpenPartition } from '@seriatim/broker/internal';
import type { SeriatimError } from '@seriatim/client';
import { CALL_ACTIONS } from '../calls/call-actions.ts';
import { CallScene } from '../calls/call-scene.ts';
import { UPGRADE, upgrade } from '../calls/upgrade.ts';
import { isLower } from '../handled-history.ts';
import { PREVIOUS_LEVEL, type ServingNode } from '../nodes/simulated-cluster.ts';
import { Random } from '../simulation/random.ts';
import { Bank } from '../steps/bank.ts';
import {
  ACTIONS,
  type Action,
  checkActionList,
  expireAfter,
  QUICK_EXPIRY,
  resolve,
  resume,
  retain,
  SKIP_POLICY,
} from './actions.ts';
import { backUp, backupStartOf, removeBackup, restore } from './backups.ts';
import { SUBSCRIPTION, unlessRefused } from './clients.ts';
import { FAULTS } from './faults.ts';
import { endFollowers, FOLLOW_ACTIONS } from './followers.ts';
import { type Change, DEAD_LETTERS, nameOf, ORDERS } from './ledger.ts';
import { Scene } from './scene.ts';
import { SLEEP_ACTIONS } from './sleep-actions.ts';
import { countSleeps } from './sleep-counts.ts';
import { closeBank, moveAccount, restBank, STEP_ACTIONS, wakeAccount } from './step-actions.ts';
import { FAR_TIMER_ACTIONS, TIMER_ACTIONS } from './timer-actions.ts';
import { USER_ACTIONS, Users } from './users.ts';

const ROUNDS = 40;
/** Mean pause between two actions. */
const PAUSE_MILLISECONDS = 150;
/** The subscription with steps. It reads the same topic and groups as the one without steps. */
const ACCOUNTS = 'accounts';
const RUN_MILLISECONDS_MAX = 900_000;
const BANK_TABLE = { ...STEP_ACTIONS, ...SLEEP_ACTIONS };
/** One of so many seeds has calls. The seed's number decides, so the others draw nothing for it. */
const SEEDS_PER_CALLS = 4;
const COUNTED_CHANGES: readonly Change[] = ['sleep', 'wake', 'lastingSleep', 'lastingWake'];

/** What one run did. */
export interface OperationResult {
  /** Empty if all checks passed. */
  readonly violations: readonly string[];
  readonly events: readonly string[];
  /** Equal for equal runs. */
  readonly trace: string;
  /** How often each action ran without a refusal, and what was stored. */
  readonly counts: Readonly<Record<string, number>>;
}

/**
 * Runs one seed: a cluster of one or three nodes, and random actions from a random subset of the
 * actions and faults. `actions` replaces that subset. Then everything is settled and expires.
 *
 * Only some runs have steps, because a subscription with steps never gives up a message.
 */
export async function simulateOperations(
  seed: number,
  actions?: readonly string[],
  beforeStart?: (scene: Scene) => void,
): Promise<OperationResult> {
  const random = new Random(`operations ${seed}`);
  const scene = new Scene(random, random.pick([1, 3]));
  const { scheduler, faults, events } = scene.world;
  beforeStart?.(scene);
  const hasSteps = actions?.some((name) => name in BANK_TABLE) ?? random.chance(0.5);
  const bank = hasSteps ? new Bank(scene, ACCOUNTS, scene.groups) : undefined;
  const callNames = actions?.filter((name) => name in CALL_ACTIONS || name === UPGRADE) ?? drawCalls(seed);
  const run = async (): Promise<void> => {
    if (callNames.includes(UPGRADE)) scene.world.olderLevel = PREVIOUS_LEVEL;
    await form(scene, bank, actions === undefined);
    const calls = callNames.length > 0 ? await openCalls(scene, callNames) : undefined;
    const drawn = actions ?? [...drawActions(random, hasSteps), ...callNames];
    const names = drawn.filter((name) => name !== UPGRADE);
    const users = names.some((name) => name in USER_ACTIONS) ? new Users(scene) : undefined;
    await users?.open();
    await act(scene, tableOf(bank, users, calls), names, actions ? [] : drawExtras(random, bank));
    await settle(scene, bank, names.includes('retentionAsleep'));
    await endFollowers(scene);
    countSleeps(scene);
    await users?.close();
    await calls?.close();
    await expire(scene, bank);
    scene.count('messages', scene.ledger.all(ORDERS).length);
    scene.count(
      'letters',
      scene.ledger.all(DEAD_LETTERS).filter(({ origin }) => origin !== undefined).length,
    );
    const restores = faults.length === 0 && ((bank ?? users ?? calls) !== undefined || random.chance(0.25));
    if (restores && (await checkRestore(scene, bank, users, calls))) scene.count('restore');
  };
  await scheduler
    .finish(run(), RUN_MILLISECONDS_MAX)
    .catch((error: Error) => faults.push(error.message))
    .finally(() => removeBackup(scene));
  for (const change of scene.ledger.changes) if (COUNTED_CHANGES.includes(change)) scene.count(change);
  scene.count('virtualSeconds', Math.round(scene.now / 1_000));
  return { violations: faults, events, trace: scheduler.trace, counts: scene.counts };
}

/** With a few actions at a time, each meets the others more often than with all of them. */
function drawActions(random: Random, hasSteps: boolean): string[] {
  const part = random.pick([0.2, 0.4]);
  const actions = Object.keys({ ...ACTIONS, ...TIMER_ACTIONS, ...FOLLOW_ACTIONS }).filter(() =>
    random.chance(part),
  );
  const faults = Object.keys(FAULTS).filter(() => random.chance(part / 2));
  const ofSteps = hasSteps ? Object.keys(STEP_ACTIONS).filter(() => random.chance(part)) : [];
  const transfers = hasSteps ? Array.from({ length: 2 + actions.length / 2 }, () => 'transfer') : [];
  // The following actions wait for a sleep, or for a whole minute, so fewer runs take them.
  const ofSleep =
    hasSteps && random.chance(0.5) ? Object.keys(SLEEP_ACTIONS).filter(() => random.chance(0.3)) : [];
  const far = random.chance(0.15) ? ['farTimer', ...Object.keys(FAR_TIMER_ACTIONS)] : [];
  const ofUsers = random.chance(0.2) ? ['deleteUser', ...Object.keys(USER_ACTIONS), 'backup'] : [];
  return [
    'send',
    'poison',
    ...actions,
    ...actions,
    ...faults,
    ...ofSteps,
    ...transfers,
    ...ofSleep,
    ...far,
    ...ofUsers,
  ];
}

function drawCalls(seed: number): string[] {
  if (seed % SEEDS_PER_CALLS !== SEEDS_PER_CALLS - 1) return [];
  const random = new Random(`calls ${seed}`);
  const some = Object.keys(CALL_ACTIONS).filter(() => random.chance(0.6));
  return ['call', 'repeat', 'backup', ...some, ...some, ...(random.chance(0.2) ? [UPGRADE] : [])];
}

async function openCalls(scene: Scene, names: readonly string[]): Promise<CallScene> {
  const calls = new CallScene(scene);
  await calls.open();
  if (names.includes(UPGRADE)) await upgrade(calls);
  return calls;
}

/** Actions that a run takes once, whichever subset it has drawn. */
function drawExtras(random: Random, bank: Bank | undefined): Action[] {
  const extras = Object.values({ ...TIMER_ACTIONS, ...FOLLOW_ACTIONS });
  if (bank === undefined) return extras;
  extras.push((scene, group) => scene.begin(wakeAccount(bank, group)));
  extras.push((scene, group) => scene.begin(moveAccount(bank, group)));
  if (random.chance(0.3)) extras.push((scene) => retain(scene, ORDERS, 500).catch(unlessRefused));
  if (random.chance(0.4)) extras.push((scene) => backUp(scene).catch(unlessRefused));
  return extras;
}

function tableOf(
  bank: Bank | undefined,
  users: Users | undefined,
  calls: CallScene | undefined,
): Readonly<Record<string, Action>> {
  const table = { ...ACTIONS, ...TIMER_ACTIONS, ...FAR_TIMER_ACTIONS, ...FOLLOW_ACTIONS, ...FAULTS };
  for (const [name, action] of Object.entries(BANK_TABLE))
    table[name] = (_, group) => bank !== undefined && action(bank, group);
  for (const [name, action] of Object.entries(USER_ACTIONS))
    table[name] = (_, group) => users !== undefined && action(users, group);
  for (const [name, action] of Object.entries(CALL_ACTIONS))
    table[name] = (scene, group) => calls !== undefined && scene.begin(action(calls, group));
  return table;
}

/** Starts the nodes, and creates the topics. */
export async function formCluster(scene: Scene): Promise<void> {
  const { random, clients } = scene;
  for (const node of scene.founders) scene.start(node);
  scene.supervise();
  await scene.until('start', async () =>
    (await clients.admin.nodes.list()).featureLevel > 0 ? undefined : 'no cluster',
  );
  for (const [name, partitions] of [
    [ORDERS, 2],
    [DEAD_LETTERS, 1],
  ] as const)
    await clients.admin.topics.create({
      name,
      partitions,
      compress: 1,
      ...(random.chance(0.5) ? QUICK_EXPIRY : {}),
    });
  for (const topic of [ORDERS, DEAD_LETTERS]) await retain(scene, topic, 3_600_000);
}

/**
 * Also creates the subscriptions, and starts their consumers. Unless it `varies`, the subscription
 * without steps keeps its defaults for retries and retention.
 */
export async function form(scene: Scene, bank: Bank | undefined, varies: boolean): Promise<void> {
  const { random, clients } = scene;
  await formCluster(scene);
  const policy = random.chance(0.3) ? SKIP_POLICY : {};
  const settings = random.fork('settings');
  await clients.admin.subscriptions.create({
    topic: ORDERS,
    name: SUBSCRIPTION,
    backoff: 50,
    ...policy,
    ...(varies && settings.chance(0.5) && { maxDeliveries: 5 }),
  });
  if (varies && settings.chance(0.4))
    await expireAfter(scene, settings.pick(['retention', 1_000] as const)).catch(unlessRefused);
  scene.programs.push((worker) => worker.consume((message) => scene.handle(message)));
  await bank?.open();
  for (let left = 1 + random.below(2); left > 0; left--) scene.addConsumer();
}

/** Each of the `extras` runs once, just before a random action and on its group. */
async function act(
  scene: Scene,
  table: Readonly<Record<string, Action>>,
  names: readonly string[],
  extras: readonly Action[],
): Promise<void> {
  const { random, world } = scene;
  const places = extras.map(() => random.below(ROUNDS));
  for (let round = 0; round < ROUNDS && world.faults.length === 0; round++) {
    const [name, group] = [random.pick(names), random.pick(scene.groups)];
    const action = table[name];
    if (action === undefined) throw new Error(`"${name}" is none of ${Object.keys(table).join(', ')}`);
    for (const [at, extra] of extras.entries()) if (places[at] === round) await extra(scene, group);
    scene.hasHadFault ||= name in FAULTS;
    world.note(`> ${name} ${group}`);
    try {
      if ((await action(scene, group)) !== false) scene.count(name);
    } catch (error) {
      unlessRefused(error);
      world.note(`${name} is refused: ${error}`);
    }
    await scene.sleep(random.exponential(PAUSE_MILLISECONDS));
  }
  scene.ledger.onChange = () => {};
  await Promise.all(scene.pending);
  // A run can draw no send. Settling and expiry would then check nothing.
  if (scene.ledger.all(ORDERS).length === 0)
    await scene.send(random.pick(scene.groups), ['sound']).catch(unlessRefused);
}

/** Waits for all timers and messages. With `rests`, an account sleeps before all are closed. */
async function settle(scene: Scene, bank: Bank | undefined, rests: boolean): Promise<void> {
  const { ledger, timers } = scene;
  const groups = new Set([
    ...scene.groups,
    ...timers.calls.map(({ group }) => group),
    ...ledger.groups(ORDERS),
  ]);
  scene.world.note('> settle');
  if (timers.calls.length > 0) await scene.until('timer lost', () => timers.owed()[0]);
  for (const group of groups) await checkActionList(scene, group).catch(unlessRefused);
  scene.handlersFail = false;
  // At a size limit, a parked group would stop the sends that follow.
  await handleAll(scene, groups);
  if (bank !== undefined && rests) await restBank(bank);
  if (bank !== undefined) await closeBank(bank);
  await checkSendsWork(scene);
  scene.count('lost', await handleAll(scene, groups));
}

/** When all is settled, no size limit refuses a send. */
async function checkSendsWork(scene: Scene): Promise<void> {
  if (scene.ledger.retentions.every(({ retentionBytes }) => retentionBytes === 0)) return;
  for (const group of scene.groups)
    await scene.until('refused', () =>
      scene.send(group, ['sound']).then(
        () => undefined,
        (error: SeriatimError) => (error.code === 'BACKLOG_FULL' ? error.message : unlessRefused(error)),
      ),
    );
}

/**
 * Lets these groups go on, until the subscription without steps is done with each message. Then it
 * checks the count of lost messages, and returns it.
 */
export async function handleAll(scene: Scene, groups: ReadonlySet<string>): Promise<number> {
  const { ledger, checker, clients, retention, world } = scene;
  let lost = 0;
  await scene.until('no loss', async () => {
    const [least] = retention.lostRange();
    const { subscription, partitions } = await clients.admin.subscriptions.get(ORDERS, SUBSCRIPTION);
    if (subscription.paused) await resume(scene, null);
    for (const group of groups) {
      await resume(scene, group).catch(unlessRefused);
      await resolve(scene, group, 'retry').catch(unlessRefused);
    }
    const open = ledger.all(ORDERS).find((message) => !checker.isDone(message, subscription.generation));
    if (open !== undefined) return `${nameOf(open)} is not handled`;
    const busy = partitions.find(({ code, unsettled }) => code !== '' || unsettled > 0);
    if (busy !== undefined) return `the subscription is not done: ${JSON.stringify(busy)}`;
    lost = partitions.reduce((sum, partition) => sum + partition.lost, 0);
    const [, most] = retention.lostRange();
    if (lost < least || lost > most)
      world.faults.push(`lost: it is ${lost}, and not from ${least} to ${most}`);
    return undefined;
  });
  return lost;
}

/** Lets everything expire. No node may keep anything of a group. */
async function expire(scene: Scene, bank: Bank | undefined): Promise<void> {
  const { clients } = scene;
  scene.world.note('> expire');
  await scene.until('expiry', async () => {
    for (const topic of [ORDERS, DEAD_LETTERS]) {
      await retain(scene, topic, 500);
      await clients.admin.topics.alter(topic, QUICK_EXPIRY);
    }
    // A timer that was set by a wrong clock may be due in a year.
    if (scene.timers.isTimeLost && (scene.timers.calls.length > 0 || bank !== undefined))
      for (const { group, name } of (await clients.cluster.admin.timers.list(ORDERS)).timers)
        await clients.cluster.admin.timers.cancel(ORDERS, group, name);
    return undefined;
  });
  await scene.until('left over', () => [...scene.world.nodes.values()].flatMap(leftovers)[0]);
  await scene.until('nodes', async () =>
    (await clients.admin.nodes.list()).settled ? undefined : 'replicas still move',
  );
}

function leftovers({ node, state, partitions }: ServingNode): string[] {
  const found: (readonly [number, string])[] = state
    .topics()
    .map(({ id, name }) => [state.routeCount(id), `routes of ${name}`] as const);
  for (const { topic, partition, state: replica } of partitions.all() as Iterable<OpenPartition>) {
    const place = `${state.topicById(topic)?.name}/${partition}`;
    found.push([replica.nextOffset - replica.lowWatermark, `messages in ${place}`]);
    found.push([replica.timers.count, `timers in ${place}`]);
    found.push([replica.names.size, `group records in ${place}`]);
    found.push([replica.sleep.count, `sleeping groups in ${place}`]);
    found.push([replica.steps.stateBytes, `bytes of states in ${place}`]);
    found.push([replica.steps.outboxes.size, `outboxes in ${place}`]);
    for (const { rows, floor } of replica.subscriptions.all()) {
      // A row that says nothing only waits for the next sweep.
      const kept = Array.from({ length: rows.count }, (_, row) => row).filter(
        (row) => !rows.saysNothing(row, floor),
      );
      found.push([kept.length, `rows in ${place}`]);
    }
  }
  return found.filter(([count]) => count > 0).map(([count, what]) => `node ${node} has ${count} ${what}`);
}

/**
 * A restored cluster has the backup's messages, gives higher tokens, continues the accounts,
 * hides what was deleted, answers repeats, and can end every group.
 */
async function checkRestore(
  scene: Scene,
  bank: Bank | undefined,
  users: Users | undefined,
  calls: CallScene | undefined,
): Promise<boolean> {
  const { world, checker, groups } = scene;
  const backedUpAt = await restore(scene);
  if (backedUpAt === undefined) return false;
  const { clients } = scene;
  bank?.rollBack(backedUpAt);
  bank?.work(clients);
  users?.rollBack(backedUpAt);
  users?.work(clients);
  calls?.rollBack({ from: backupStartOf(scene), until: backedUpAt });
  const { admin, producer } = clients;
  const waiting = new Set(groups);
  clients.consume((message) => {
    const { group, token, value } = message;
    const highest = checker.highestToken(group);
    if (highest !== undefined && !isLower(highest, token))
      world.faults.push(
        `tokens: ${group} has ${JSON.stringify(token)} after the restore, ${JSON.stringify(highest)} before`,
      );
    if (`${value}` === 'last') waiting.delete(group);
    message.ack();
  });
  await retain(scene, ORDERS, 0);
  await clients.admin.topics.alter(ORDERS, { groupsMax: 0 });
  await producer.send(
    ORDERS,
    groups.map((group) => ({ group, value: 'last' })),
  );
  await scene.until('restore', async () => {
    await admin.subscriptions.resume(ORDERS, SUBSCRIPTION);
    for (const group of groups) {
      await admin.subscriptions.resume(ORDERS, SUBSCRIPTION, { group }).catch(unlessRefused);
      await admin.groups.resolve(ORDERS, SUBSCRIPTION, group, { type: 'retry' }).catch(unlessRefused);
    }
    return waiting.size > 0 ? `${[...waiting]} get no messages` : undefined;
  });
  if (bank !== undefined) {
    for (const group of groups) await bank.transfer(group);
    await closeBank(bank);
  }
  await users?.close();
  await calls?.close('repeatsAfterRestore');
  await expire(scene, bank);
  return true;
}
