/** What applications and operators do with the subscription that has steps. */
import { audit } from '../steps/audit.ts';
import { type Bank, RECEIPTS } from '../steps/bank.ts';
import { BANK_ACTIONS, type BankAction } from '../steps/bank-actions.ts';
import { countMeetings } from '../steps/meetings.ts';
import { QUICK_EXPIRY } from './actions.ts';
import { ORDERS } from './ledger.ts';
import type { Scene } from './scene.ts';
import { checkRest, removeSpare } from './sleep-actions.ts';

/** An account that gets no credits at random, and that no action moves. So it can sleep. */
const QUIET = 'quiet';
/** A group sleeps within this time, unless something keeps it awake. */
const SLEEP_MILLISECONDS_MAX = 4_000;

export const STEP_ACTIONS: Readonly<Record<string, BankAction>> = {
  transfer: (bank, group) => bank.scene.begin(bank.transfer(group)),
  closeAccount: (bank, group) => bank.scene.begin(bank.close(group)),
  wakeAccount: (bank, group) => wakeAccount(bank, group),
  moveAccount: (bank, group) => bank.scene.begin(moveAccount(bank, group)),
  ...BANK_ACTIONS,
};

/** Moves an account to another partition between two transfers. */
export async function moveAccount(bank: Bank, group: string): Promise<void> {
  const { clients, ledger } = bank.scene;
  await bank.transfer(group);
  await clients.admin.routes.move(ORDERS, [group], ledger.of(group).at(-1)?.partition === 0 ? 1 : 0);
  await bank.transfer(group);
}

/** Closes an account. When its group sleeps, it gets a transfer, or a credit from `payer`. */
export async function wakeAccount(bank: Bank, payer: string): Promise<void> {
  const { scene } = bank;
  const { clients, ledger, random } = scene;
  for (const topic of [ORDERS, RECEIPTS]) await clients.admin.topics.alter(topic, QUICK_EXPIRY);
  await bank.close(QUIET);
  const end = scene.now + SLEEP_MILLISECONDS_MAX;
  while (scene.now < end && !ledger.of(QUIET).at(-1)?.sleptAfter) await scene.sleep(100);
  await (random.chance(0.5) ? bank.transfer(QUIET) : bank.transfer(payer, { to: QUIET }));
}

/** Lets an account sleep while retention works. See {@link checkRest}. */
export async function restBank(bank: Bank): Promise<void> {
  await removeObstacles(bank.scene);
  await checkRest(bank);
}

/** Checks the accounts. Then it closes them, so that their groups can end. */
export async function closeBank(bank: Bank): Promise<void> {
  const { scene } = bank;
  await removeObstacles(scene);
  let open = await audit(bank);
  if (scene.world.faults.length === 0) countMeetings(bank);
  await scene.until('left over', async () => {
    for (const group of open) await bank.close(group);
    open = await audit(bank);
    return open.length > 0 ? `${open} still have a state` : undefined;
  });
}

async function removeObstacles(scene: Scene): Promise<void> {
  await removeSpare(scene);
  // An emit to a new group waits for ever in a topic that is at its limit.
  await scene.until('no loss', async () => {
    for (const topic of [ORDERS, RECEIPTS]) await scene.clients.admin.topics.alter(topic, { groupsMax: 0 });
    return undefined;
  });
}
