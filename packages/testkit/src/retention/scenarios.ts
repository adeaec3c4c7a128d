/** What retention promises, at a small scale. A subscription has no option that is not named here. */
import type { NewSubscription, SeriatimError } from '@seriatim/client';
import { resolve, retain } from '../operations/actions.ts';
import { SUBSCRIPTION, unlessRefused } from '../operations/clients.ts';
import { isRemoved, nameOf, ORDERS, type Stored } from '../operations/ledger.ts';
import { handleAll } from '../operations/operation-simulation.ts';
import { RETENTION_CHECK_MILLISECONDS, type Scene } from '../operations/scene.ts';

const RETENTION_MILLISECONDS = 2_000;
const EXPIRY_MILLISECONDS = 8_000;
const OUTAGE_MESSAGES = 1_000;
const LIMIT_BYTES = 64 * 1024;
/** A partition refuses before it has this many bytes. */
const REFUSED_BYTES = 100 * 1024;
const SEND_PAUSE_MILLISECONDS = 50;
/** A send that takes longer has been refused, or has met a fault. */
const SEND_MILLISECONDS = 300;
/** The time for the worker to catch up, and for its progress to be committed. */
const CATCH_UP_MILLISECONDS = 300;

/** `disturb` takes one random disturbance, if the run has any. */
type Scenario = (scene: Scene, disturb: () => Promise<void>) => Promise<void>;

export const SCENARIOS: Readonly<Record<string, Scenario>> = { outage, limit, expiry };

/** A worker that was down for three retention periods gets all messages, without an operator. */
async function outage(scene: Scene, disturb: () => Promise<void>): Promise<void> {
  const { groups, ledger } = scene;
  await begin(scene, disturb);
  stopWorker(scene);
  await disturb();
  await setLimits(scene, RETENTION_MILLISECONDS, 0);
  const before = ledger.all(ORDERS).length;
  const sendTen = (group: string): Promise<void> =>
    scene.sendValues(
      group,
      Array.from({ length: 10 }, () => scene.nextValue('sound').trim()),
    );
  for (let sent = 0; sent < OUTAGE_MESSAGES; sent += 10 * groups.length) {
    await Promise.all(groups.map(sendTen));
    await disturb();
  }
  await pass(scene, 3 * RETENTION_MILLISECONDS, disturb);
  scene.addConsumer();
  await disturb();
  // With no group to repair, this only waits.
  await handleAll(scene, new Set());
  scene.count('arrived', ledger.all(ORDERS).filter((one) => scene.checker.mayBeSettled(one)).length - before);
  await untilRemoved(scene, ledger.all(ORDERS));
}

/** One parked group makes a partition refuse near its size limit, until the group is repaired. */
async function limit(scene: Scene, disturb: () => Promise<void>): Promise<void> {
  const { checker, groups, knowledge, ledger, random } = scene;
  const [parked = '', ...healthy] = groups;
  await begin(scene, disturb);
  await setLimits(scene, 0, LIMIT_BYTES);
  // Settled messages pass the limit freely.
  while (bytesOf(ledger.all(ORDERS)) < 3 * LIMIT_BYTES)
    if (await isRefused(scene, healthy)) throw new Error('refused: nothing is held back');

  await scene.send(parked, ['poison', 'sound']);
  const head = ledger.of(parked).at(-2) as Stored;
  const held = (): number =>
    bytesOf(
      ledger.all(ORDERS).filter((one) => one.partition === head.partition && one.offset >= head.offset),
    );
  // A move must not take all senders away from the partition.
  const neighbours = async (): Promise<string[]> => {
    const here = healthy.filter((group) => ledger.of(group).at(-1)?.partition === head.partition);
    if (here.length === 0)
      await scene.clients.admin.routes.move(ORDERS, healthy, head.partition).catch(unlessRefused);
    return here.length > 0 ? here : healthy;
  };
  const fill = async (disturbances: number): Promise<void> => {
    while (scene.world.faults.length === 0 && !(await isRefused(scene, await neighbours()))) {
      if (held() >= REFUSED_BYTES) throw new Error(`not refused: ${parked} holds back ${held()} bytes`);
      if (random.chance(disturbances)) await disturb();
    }
  };
  await fill(0.15);
  // Besides the values, the log has their headers and the subscription's progress.
  if (held() < LIMIT_BYTES / 2 && checker.commands.length === 0)
    throw new Error(`refused: ${parked} holds back only ${held()} bytes`);
  await pass(scene, 2_000, disturb);
  await fill(0);

  ledger.onChange = () => {};
  await scene.until('faults end', () => (knowledge.horizon > scene.now - 2_000 ? undefined : 'they go on'));
  await scene.until('parked', async () => {
    const { state } = await scene.clients.admin.groups.get(ORDERS, SUBSCRIPTION, parked);
    return state === 'parked' ? undefined : `${parked} is ${state}`;
  });
  scene.handlersFail = false;
  await resolve(scene, parked, random.pick(['retry', 'skip', 'discard'] as const));
  await scene.sleep(RETENTION_CHECK_MILLISECONDS + CATCH_UP_MILLISECONDS);
  if (await isRefused(scene, await neighbours())) throw new Error(`refused: ${parked} is repaired`);
  await handleAll(scene, new Set());
}

/** With `expireAfter`, retention removes old messages, also of a parked group, and counts each. */
async function expiry(scene: Scene, disturb: () => Promise<void>): Promise<void> {
  const { groups, ledger, random, retention } = scene;
  const [parked = ''] = groups;
  const call = { from: 0, until: 0 };
  retention.expiries.push({ after: EXPIRY_MILLISECONDS, from: 0, until: Number.POSITIVE_INFINITY, call });
  await begin(scene, disturb, { expireAfter: `${EXPIRY_MILLISECONDS}ms` });
  await scene.send(parked, ['poison', 'sound']);
  await sendToAll(scene);
  await pass(scene, 1_000, disturb);
  stopWorker(scene);
  for (let left = 1 + random.below(3); left > 0; left--) await sendToAll(scene).then(disturb);
  const old = ledger.all(ORDERS);
  await setLimits(scene, RETENTION_MILLISECONDS, 0);
  await pass(scene, EXPIRY_MILLISECONDS / 2, disturb);
  await sendToAll(scene);
  await untilRemoved(scene, old);
  await disturb();
  // The count needs no worker.
  await scene.until('lost', async () => {
    const [least] = retention.lostRange();
    const { partitions } = await scene.clients.admin.subscriptions.get(ORDERS, SUBSCRIPTION);
    const lost = partitions.reduce((sum, partition) => sum + partition.lost, 0);
    const [, most] = retention.lostRange();
    return lost < least || lost > most ? `it is ${lost}, and not from ${least} to ${most}` : undefined;
  });
  scene.addConsumer();
  const lost = await handleAll(scene, new Set([parked]));
  const [least, most] = retention.lostRange();
  scene.count('lost', lost);
  scene.count('lostExactly', least === most ? lost : 0);
}

/** Creates the subscription, and lets its worker handle some messages, so that groups can sleep. */
async function begin(
  scene: Scene,
  disturb: () => Promise<void>,
  options: Pick<NewSubscription, 'expireAfter'> = {},
): Promise<void> {
  await scene.clients.admin.subscriptions.create({ topic: ORDERS, name: SUBSCRIPTION, ...options });
  scene.programs.push((worker) => worker.consume((message) => scene.handle(message)));
  scene.addConsumer();
  await sendToAll(scene);
  await pass(scene, 1_500, disturb);
}

function stopWorker({ consumers }: Scene): void {
  for (const { process } of consumers.splice(0)) process.kill();
}

function setLimits(scene: Scene, retentionMs: number, retentionBytes: number): Promise<void> {
  return scene.until('limits', () =>
    retain(scene, ORDERS, retentionMs, retentionBytes).then(() => undefined),
  );
}

async function sendToAll(scene: Scene): Promise<void> {
  await Promise.all(scene.groups.map((group) => scene.send(group, ['sound', 'sound'])));
}

/** Sends two messages to one of these groups. A fault is no refusal. */
async function isRefused(scene: Scene, groups: readonly string[]): Promise<boolean> {
  await scene.sleep(SEND_PAUSE_MILLISECONDS);
  return scene.send(scene.random.pick(groups), ['sound', 'sound'], SEND_MILLISECONDS).then(
    () => false,
    (error: SeriatimError) => unlessRefused(error) ?? error.code === 'BACKLOG_FULL',
  );
}

async function pass(scene: Scene, milliseconds: number, disturb: () => Promise<void>): Promise<void> {
  for (const end = scene.now + milliseconds; scene.now < end; await disturb())
    await scene.sleep(scene.random.between(300, 1_200));
}

function untilRemoved(scene: Scene, messages: readonly Stored[]): Promise<void> {
  return scene.until('left over', () => {
    const kept = messages.find((message) => !isRemoved(message));
    return kept && `retention keeps ${nameOf(kept)}`;
  });
}

const bytesOf = (messages: readonly Stored[]): number =>
  messages.reduce((sum, { value }) => sum + value.length, 0);
