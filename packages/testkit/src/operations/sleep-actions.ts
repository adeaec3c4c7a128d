/** What applications, operators and retention do to an account while it sleeps with its state. */
import { audit } from '../steps/audit.ts';
import type { Bank } from '../steps/bank.ts';
import { BANK_ACTIONS, type BankAction } from '../steps/bank-actions.ts';
import { QUICK_EXPIRY, retain } from './actions.ts';
import { backUp } from './backups.ts';
import { unlessRefused } from './clients.ts';
import { FAULTS } from './faults.ts';
import { ORDERS } from './ledger.ts';
import type { Scene } from './scene.ts';
import { isLive, type Sleep } from './sleep-watch.ts';
import { farDelay } from './timer-actions.ts';

/** An account that only these actions use, so that nothing parks it or keeps it awake. */
const SAVER = 'saver';
/** Its messages fill the segments behind a sleeping state. */
const FILLER = 'filler';
/** A second subscription with steps. It has no consumer. */
const SPARE = 'spare';
/** How long an action waits for a sleep, or for retention. Faults can hold both up. */
const WAIT_MILLISECONDS = 4_000;

/** `group` is an account that is not meant to sleep. */
type SleepAction = (bank: Bank, sleep: Sleep, group: string) => unknown;

export const SLEEP_ACTIONS: Readonly<Record<string, BankAction>> = {
  transferAsleep: whileAsleep((bank) => bank.transfer(SAVER)),
  creditAsleep: whileAsleep((bank, _, group) => bank.transfer(group, { to: SAVER })),
  closeAsleep: whileAsleep((bank) => bank.close(SAVER)),
  setStateAsleep: whileAsleep(setState),
  rewindAsleep: whileAsleep((bank) => operate(bank, bank.scene.random.pick(['rewindKeep', 'rewindClear']))),
  resetKeepAsleep: whileAsleep((bank) => operate(bank, 'resetKeep')),
  resetClearAsleep: whileAsleep((bank) => operate(bank, 'resetClear')),
  moveAsleep: whileAsleep(({ scene }, { partition }) =>
    scene.clients.admin.routes.move(ORDERS, [SAVER], partition === 0 ? 1 : 0),
  ),
  backUpAsleep: whileAsleep(({ scene }) => backUp(scene)),
  replaceNodeAsleep: whileAsleep(({ scene }) => {
    scene.hasHadFault = true;
    return FAULTS[scene.random.pick(['wipeNode', 'removeNode'])]?.(scene, SAVER);
  }),
  unsubscribeAsleep: whileAsleep(unsubscribe),
  retentionAsleep: whileAsleep(async ({ scene }, sleep) => {
    await prepareRemoval(scene, sleep);
    const end = scene.now + WAIT_MILLISECONDS;
    while (scene.now < end && (await fillUnlessFreed(scene, sleep)) !== undefined) await scene.sleep(300);
  }),
  farHandlerTimer: (bank) => {
    const timer = farDelay(bank.scene);
    return timer !== undefined && bank.transfer(SAVER, { timer });
  },
};

/**
 * Without faults, an account must sleep, and retention must free the segment that has its state.
 * Call it when no message waits for an operator.
 */
export async function checkRest(bank: Bank): Promise<void> {
  const { scene } = bank;
  await scene.until('sleep', async () => {
    await scene.clients.admin.topics.alter(ORDERS, QUICK_EXPIRY);
    await retain(scene, ORDERS, 500);
    await bank.transfer(SAVER);
    return undefined;
  });
  await audit(bank);
  await scene.until('sleep', () => (sleepOfSaver(scene) === undefined ? `${SAVER} stays awake` : undefined));
  const sleep = sleepOfSaver(scene);
  if (sleep === undefined) return;
  await scene.until('freed', () => prepareRemoval(scene, sleep).then(() => undefined));
  await scene.until('freed', () => fillUnlessFreed(scene, sleep));
}

/** A call without an answer, or a restore, can leave the subscription behind. */
export async function removeSpare(scene: Scene): Promise<void> {
  if (!scene.active.has(SPARE)) return;
  const { subscriptions } = scene.clients.admin;
  await scene.until('left over', async () => {
    if ((await subscriptions.list(ORDERS)).some(({ name }) => name === SPARE))
      await subscriptions.delete(ORDERS, SPARE);
    return undefined;
  });
}

/** The action runs only if the account sleeps. Before it, the state is read for the audit. */
function whileAsleep(action: SleepAction): BankAction {
  return async (bank, group) => {
    const { scene } = bank;
    await scene.clients.admin.topics.alter(ORDERS, QUICK_EXPIRY);
    // Without a new message, the account sleeps with what the last action has made of its state.
    if ((await bank.account(SAVER)) === undefined) await bank.transfer(SAVER);
    const sleep = await untilAsleep(scene);
    if (sleep === undefined) return false;
    const [at, state] = [scene.now, await bank.account(SAVER)];
    if (!isLive(sleep) || sleepOfSaver(scene) !== sleep) return false;
    bank.reads.push({ group: SAVER, from: at, until: scene.now, state });
    return action(bank, sleep, group);
  };
}

const sleepOfSaver = ({ ledger }: Scene): Sleep | undefined => ledger.sleepers.current(ORDERS, SAVER);

async function untilAsleep(scene: Scene): Promise<Sleep | undefined> {
  const end = scene.now + WAIT_MILLISECONDS;
  while (scene.now < end && sleepOfSaver(scene) === undefined) await scene.sleep(100);
  return sleepOfSaver(scene);
}

const operate = (bank: Bank, name: string): unknown => BANK_ACTIONS[name]?.(bank, SAVER);

async function setState(bank: Bank, { record }: Sleep): Promise<unknown> {
  const { scene } = bank;
  const [head, account] = [scene.ledger.of(SAVER).at(-1), bank.reads.at(-1)?.state];
  // A replay could set a timer between the read and the change.
  const mayReplay = bank.interventions.some(
    ({ type, until }) => (type === 'reset' || type === 'rewind') && until > scene.now - WAIT_MILLISECONDS,
  );
  if (head === undefined || account === undefined || mayReplay) return false;
  const state = { ...account, cents: scene.random.below(999), hash: `${scene.now}` };
  return bank.intervene(
    { type: 'setState', head, state },
    scene.clients.admin.subscriptions.setState(ORDERS, bank.subscription, SAVER, JSON.stringify(state), {
      headSequence: record.lastSequence + 1,
    }),
  );
}

/** Deletes a subscription whose state sleeps in one record with the account. */
async function unsubscribe({ scene }: Bank): Promise<boolean> {
  const { subscriptions } = scene.clients.admin;
  scene.active.add(SPARE);
  try {
    await subscriptions.create({ topic: ORDERS, name: SPARE, steps: true, start: 'latest' });
    if ((await subscriptions.state(ORDERS, SPARE, SAVER)) !== undefined)
      scene.world.faults.push(`state: a new subscription has a state of ${SAVER}`);
    await subscriptions.setState(ORDERS, SPARE, SAVER, 'spare');
    return ((await untilAsleep(scene))?.parts.states.length ?? 0) > 1;
  } finally {
    await removeSpare(scene);
  }
}

async function prepareRemoval(scene: Scene, { partition }: Sleep): Promise<void> {
  await retain(scene, ORDERS, 500);
  await scene.send(FILLER, ['sound']);
  await scene.clients.admin.routes.move(ORDERS, [FILLER], partition);
}

/** Says which node still has the segment of a sleeping state, and then sends more messages. */
async function fillUnlessFreed(scene: Scene, { parts, record, shard }: Sleep): Promise<string | undefined> {
  const { world } = scene;
  const index = Math.min(record.index, ...parts.states.map((state) => state.index));
  const keeper = [...world.nodes.keys()].find((node) =>
    world.segments(node, shard).some(({ firstIndex }) => firstIndex <= index),
  );
  if (keeper === undefined && world.nodes.size > 0) {
    scene.count('sleepingSegmentsFreed');
    return undefined;
  }
  await scene.send(FILLER, ['sound', 'sound', 'sound']).catch(unlessRefused);
  return `node ${keeper} keeps entry ${index}, with which ${SAVER} slept`;
}
