import { unlessRefused } from '../operations/clients.ts';
import { nameOf, ORDERS, type Stored } from '../operations/ledger.ts';
import {
  type Account,
  checkAccount,
  checkDueTimes,
  checkEmits,
  checkStateRead,
  type Run,
} from './account-checker.ts';
import { type Bank, RECEIPTS } from './bank.ts';

/**
 * Lets every account go on until nothing is left to do, and throws if a rule is broken. Returns the
 * groups that have a state.
 */
export async function audit(bank: Bank): Promise<string[]> {
  const { ledger, timers, world } = bank.scene;
  const ends = await drain(bank);
  if (world.faults.length > 0) return [];
  let sum = 0;
  for (const group of ends.keys()) {
    checkStoredOnce(ledger.of(group));
    checkStoredOnce(ledger.of(group, RECEIPTS).filter(({ origin }) => origin === undefined));
    if (!timers.isTimeLost) checkDueTimes(ledger.of(group));
  }
  for (const [group, end] of ends) {
    const calls = bank.interventions.filter(({ head }) => head === undefined || head.group === group);
    sum += (end.before?.cents ?? 0) - checkAccount(ledger.of(group), [...bank.committed(group), end], calls);
    for (const read of bank.reads)
      if (read.group === group) checkStateRead(read, bank.committed(group), calls);
  }
  const accounts = [...ends.keys()].map((group) => bank.committed(group));
  for (const group of new Set([...bank.accounts, ...ends.keys()]))
    checkEmits(group, ledger.of(group), accounts);
  if (sum !== 0) throw new Error(`sum: the accounts have ${sum} cents too many`);
  return [...ends].flatMap(([group, { before }]) => (before === undefined ? [] : group));
}

/** Waits until nothing is unsettled or unsent. Returns the last read of each group's state. */
async function drain(bank: Bank): Promise<Map<string, Run>> {
  const { scene, subscription } = bank;
  const { ledger, timers } = scene;
  const { admin } = scene.clients;
  const ends = new Map<string, Run>();
  scene.handlersFail = false;
  await scene.until('no loss', async () => {
    const changes = ledger.changes.length;
    const { partitions } = await admin.subscriptions.get(ORDERS, subscription);
    const busy = partitions.find(({ code, unsettled, unsent }) => code !== '' || unsettled > 0 || unsent);
    for (const group of busy ? ledger.groups(ORDERS) : []) {
      await admin.subscriptions.resume(ORDERS, subscription, { group }).catch(unlessRefused);
      await admin.groups.resolve(ORDERS, subscription, group, { type: 'retry' }).catch(unlessRefused);
    }
    if (busy) return `the subscription with steps is not done: ${JSON.stringify(busy)}`;
    for (const group of ledger.groups(ORDERS)) {
      const before = await bank.account(group);
      // A timer that was set by a wrong clock may be due in a year.
      if (before?.timer !== undefined && !timers.isTimeLost) return `the timer of ${group} is not seen`;
      ends.set(group, { at: scene.now, generation: Number.POSITIVE_INFINITY, before });
    }
    const asleep = ledger.groups(ORDERS).filter((group) => ledger.sleepers.current(ORDERS, group));
    const listed = await bank.list();
    const arrives = ledger.changes
      .slice(changes)
      .some((change) => change === 'message' || change === 'letter');
    if (arrives) return 'messages still arrive';
    checkList(listed, ends);
    scene.count('statesListedAsleep', listed.filter(([group]) => asleep.includes(group)).length);
    return undefined;
  });
  return ends;
}

/** While nothing changes, the list has each state exactly once. */
function checkList(listed: readonly (readonly [string, Account])[], ends: ReadonlyMap<string, Run>): void {
  const read = [...ends].flatMap(([group, { before }]) => (before === undefined ? [] : [[group, before]]));
  const [got, wanted] = [listed, read].map((pairs) => pairs.map((pair) => JSON.stringify(pair)).sort());
  if (`${got}` !== `${wanted}`) throw new Error(`list: it has ${got}, and not ${wanted}`);
}

function checkStoredOnce(messages: readonly Stored[]): void {
  const values = new Set<string>();
  for (const message of messages) {
    if (values.has(message.value)) throw new Error(`stored once: ${nameOf(message)} is stored twice`);
    values.add(message.value);
  }
}
