import { removeBackup, rollBack } from '../operations/backups.ts';
import { Clients, SUBSCRIPTION, unlessRefused } from '../operations/clients.ts';
import { nameOf, ORDERS } from '../operations/ledger.ts';
import { formCluster, type OperationResult } from '../operations/operation-simulation.ts';
import { Random } from '../simulation/random.ts';
import { checkAccount, checkEmits, entryOf, type Run } from './account-checker.ts';
import { ACCOUNTS, Bank, RECEIPTS } from './bank.ts';
import { BANK_ACTIONS } from './bank-actions.ts';

const ROUNDS = 12;
const RUN_MILLISECONDS_MAX = 900_000;

/** Runs one seed: transfers between accounts, amid `actions` or a random subset of all actions. */
export async function simulateSteps(seed: number, actions?: readonly string[]): Promise<OperationResult> {
  const random = new Random(`steps ${seed}`);
  const bank = new Bank(random, random.pick([1, 3]));
  const { scheduler, faults, events } = bank.world;
  bank.ledger.onExpired = () => {};
  bank.ledger.onStored = (message) => {
    const earlier = bank.ledger.of(message.group, message.topic);
    if (earlier.some(({ value }) => value === message.value)) faults.push(`stored once: ${nameOf(message)}`);
    const stay = earlier.findLastIndex(({ partition }) => partition === message.partition);
    if (stay < earlier.length - 1) bank.count(stay < 0 ? 'moved' : 'movedBack');
    if (message.partition > 1 && message.offset === 0) bank.count('addedPartitionsUsed');
    bank.count(message.topic === ORDERS ? `${entryOf(message).type}s` : 'committedRuns');
  };
  const names = actions ?? ['move', 'move', ...Object.keys(BANK_ACTIONS).filter(() => random.chance(0.3))];
  await scheduler
    .finish(run(bank, names), RUN_MILLISECONDS_MAX)
    .catch((error: Error) => faults.push(error.message))
    .finally(() => removeBackup(bank));
  bank.count('virtualSeconds', Math.round(bank.now / 1_000));
  bank.count('runs', bank.runs.size);
  for (const change of bank.ledger.changes)
    if (change !== 'message' && change !== 'letter') bank.count(change);
  return { violations: faults, events, trace: scheduler.trace, counts: bank.counts };
}

async function run(bank: Bank, names: readonly string[]): Promise<void> {
  const { random, world } = bank;
  await formCluster(bank);
  const settings = {
    steps: true,
    emitsTo: [ORDERS, RECEIPTS],
    backoffMilliseconds: 50,
    leaseMilliseconds: 1_000,
  };
  await bank.clients.subscriptions.create({ topic: ORDERS, name: SUBSCRIPTION, ...settings });
  while (bank.consumers.length < 2) bank.addConsumer();
  for (let round = 0; round < ROUNDS && world.faults.length === 0; round++) {
    const [name, group] = [random.pick(names), random.pick(ACCOUNTS)];
    const action = BANK_ACTIONS[name];
    if (action === undefined) throw new Error(`"${name}" is none of ${Object.keys(BANK_ACTIONS).join(', ')}`);
    // The action comes while the steps of a transfer are under way.
    await bank
      .transfer(group)
      .catch(unlessRefused)
      .then(() => bank.sleep(random.exponential(15)));
    world.note(`> ${name} ${group}`);
    const result = await Promise.resolve(action(bank, group)).catch((error) => unlessRefused(error) ?? false);
    if (result !== false) bank.count(name);
    await bank.sleep(random.exponential(50));
  }
  bank.ledger.onChange = () => {};
  await Promise.all(bank.pending);
  if (bank.active.has('removed'))
    await bank.until('nodes', async () =>
      (await bank.clients.nodes.listNodes()).settled ? undefined : 'replicas still move',
    );
  await check(bank);
  if (bank.backedUp === undefined || world.faults.length > 0) return;
  bank.stopSupervising();
  for (const { process } of [bank.clients, ...bank.consumers]) process.kill();
  await rollBack(bank);
  bank.interventions.length = bank.backedUp;
  bank.clients = new Clients(world, random.fork('restored'));
  bank.addConsumer();
  for (const group of ACCOUNTS) await bank.transfer(group);
  await check(bank);
  bank.count('restore');
}

/** Lets every account go on until nothing is left to do, and checks all rules. */
async function check(bank: Bank): Promise<void> {
  const { ledger, clients } = bank;
  const ends = new Map<string, Run>();
  bank.handlersFail = false;
  await bank.until('no loss', async () => {
    const changes = ledger.changes.length;
    const { partitions } = await clients.subscriptions.describe(ORDERS, SUBSCRIPTION);
    const busy = partitions.find(({ code, unsettled, unsent }) => code !== '' || unsettled > 0 || unsent);
    for (const group of busy ? ACCOUNTS : []) {
      await clients.subscriptions.resume(ORDERS, SUBSCRIPTION, { group }).catch(unlessRefused);
      await clients.subscriptions
        .resolveGroup(ORDERS, SUBSCRIPTION, group, { type: 'retry' })
        .catch(unlessRefused);
    }
    if (busy) return `the subscription is not done: ${JSON.stringify(busy)}`;
    for (const group of ACCOUNTS) {
      const before = await bank.account(group);
      if (before?.timer !== undefined) return `the timer of ${group} is not seen`;
      ends.set(group, { at: bank.now, generation: Number.POSITIVE_INFINITY, before });
    }
    return ledger.changes.length > changes ? 'messages still arrive' : undefined;
  });
  let sum = 0;
  const accounts = [...ends].map(([group, end]) => {
    const runs = ledger.of(group, RECEIPTS).map(({ value }) => bank.runs.get(value));
    if (!runs.every((run) => run !== undefined))
      throw new Error(`one run: a failed run of ${group} has emitted`);
    const calls = bank.interventions.filter(({ head }) => head === undefined || head.group === group);
    sum += (end.before?.cents ?? 0) - checkAccount(ledger.of(group), [...runs, end], calls);
    return runs;
  });
  for (const group of ACCOUNTS) checkEmits(group, ledger.of(group), accounts);
  if (sum !== 0) throw new Error(`sum: the accounts have ${sum} cents too many`);
}
