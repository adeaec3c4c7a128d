import { removeBackup, restore } from '../operations/backups.ts';
import { SUBSCRIPTION, unlessRefused } from '../operations/clients.ts';
import { ORDERS } from '../operations/ledger.ts';
import { formCluster, type OperationResult } from '../operations/operation-simulation.ts';
import { Scene } from '../operations/scene.ts';
import { Random } from '../simulation/random.ts';
import { entryOf } from './account-checker.ts';
import { audit } from './audit.ts';
import { Bank } from './bank.ts';
import { countMeetings } from './meetings.ts';
import { ROUND_ACTIONS } from './round-actions.ts';

const ACCOUNTS: readonly string[] = ['a', 'b', 'c'];
const ROUNDS = 12;
const RUN_MILLISECONDS_MAX = 900_000;

/** Runs one seed: transfers between accounts, amid `actions` or a random subset of all actions. */
export async function simulateSteps(seed: number, actions?: readonly string[]): Promise<OperationResult> {
  const random = new Random(`steps ${seed}`);
  const scene = new Scene(random, random.pick([1, 3]));
  const bank = new Bank(scene, SUBSCRIPTION, ACCOUNTS);
  const { scheduler, faults, events } = scene.world;
  scene.ledger.onRemoved = () => {};
  scene.ledger.onStored = (message) => {
    const earlier = scene.ledger.of(message.group, message.topic);
    const stay = earlier.findLastIndex(({ partition }) => partition === message.partition);
    if (stay < earlier.length - 1) scene.count(stay < 0 ? 'moved' : 'movedBack');
    if (message.topic === ORDERS) scene.count(`${entryOf(message).type}s`);
  };
  const names = actions ?? ['move', 'move', ...Object.keys(ROUND_ACTIONS).filter(() => random.chance(0.3))];
  await scheduler
    .finish(run(bank, names), RUN_MILLISECONDS_MAX)
    .catch((error: Error) => faults.push(error.message))
    .finally(() => removeBackup(scene));
  scene.count('virtualSeconds', Math.round(scene.now / 1_000));
  scene.count('runs', bank.runs.size);
  for (const change of scene.ledger.changes)
    if (change !== 'message' && change !== 'letter') scene.count(change);
  return { violations: faults, events, trace: scheduler.trace, counts: scene.counts };
}

async function run(bank: Bank, names: readonly string[]): Promise<void> {
  const { scene } = bank;
  const { random, world } = scene;
  await formCluster(scene);
  await bank.open();
  while (scene.consumers.length < 2) scene.addConsumer();
  for (let round = 0; round < ROUNDS && world.faults.length === 0; round++) {
    const [name, group] = [random.pick(names), random.pick(ACCOUNTS)];
    const action = ROUND_ACTIONS[name];
    if (action === undefined)
      throw new Error(`"${name}" is none of ${Object.keys(ROUND_ACTIONS).join(', ')}`);
    // The action comes while the steps of a transfer are under way.
    await bank
      .transfer(group)
      .catch(unlessRefused)
      .then(() => scene.sleep(random.exponential(15)));
    world.note(`> ${name} ${group}`);
    const result = await Promise.resolve(action(bank, group)).catch((error) => unlessRefused(error) ?? false);
    if (result !== false) scene.count(name);
    await scene.sleep(random.exponential(50));
  }
  scene.ledger.onChange = () => {};
  await Promise.all(scene.pending);
  if (scene.active.has('removed'))
    await scene.until('nodes', async () =>
      (await scene.clients.admin.nodes.list()).settled ? undefined : 'replicas still move',
    );
  await audit(bank);
  countMeetings(bank);
  const backedUpAt = world.faults.length === 0 ? await restore(scene) : undefined;
  if (backedUpAt === undefined) return;
  bank.rollBack(backedUpAt);
  scene.addConsumer();
  for (const group of ACCOUNTS) await bank.transfer(group);
  await audit(bank);
  countMeetings(bank);
  scene.count('restore');
}
