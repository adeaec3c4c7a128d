/** What the simulation of steps can do in a round, while the steps of a transfer are under way. */
import type { OpenPartition } from '@seriatim/broker/internal';
import { ACTIONS, type Action, QUICK_EXPIRY, retain } from '../operations/actions.ts';
import { FAULTS } from '../operations/faults.ts';
import { ORDERS } from '../operations/ledger.ts';
import type { Scene } from '../operations/scene.ts';
import { SLEEP_ACTIONS } from '../operations/sleep-actions.ts';
import { RECEIPTS } from './bank.ts';
import { BANK_ACTIONS, type BankAction } from './bank-actions.ts';

export const ROUND_ACTIONS: Readonly<Record<string, BankAction>> = {
  ...borrow(ACTIONS, ['move', 'addPartition', 'pause', 'resume', 'backup']),
  ...borrow(FAULTS, ['powerCut', 'freeze', 'cutOff', 'killConsumer', 'wipeNode', 'removeNode']),
  ...borrow(FAULTS, ['killAfterMessage']),
  ...BANK_ACTIONS,
  creditAsleep: (bank, group) => SLEEP_ACTIONS['creditAsleep']?.(bank, group),
  killAfterReceipt: ({ scene }, group) => FAULTS['killAfterLetter']?.(scene, group),
  killLeader: ({ scene }) => killLeader(scene),
  // A new leader sends its outbox again, to targets that have moved since the first time.
  moveAndKill: async ({ scene, accounts }) => {
    scene.begin(scene.clients.admin.routes.move(ORDERS, accounts, scene.random.below(2)));
    await scene.sleep(scene.random.exponential(20));
    return killLeader(scene);
  },
  freezeConsumer: ({ scene: { consumers, random } }) =>
    consumers.length > 0 && random.pick(consumers).process.pause(random.between(100, 2_500)),
  breakStream: ({ scene: { consumers, random } }) =>
    consumers.length > 0 && random.pick(consumers).transport.breakStream(random),
  retention: ({ scene }) => retain(scene, ORDERS, 500).then(() => scene.sleep(1_000)),
  idle: ({ scene }) =>
    scene.clients.admin.topics.alter(RECEIPTS, QUICK_EXPIRY).then(() => scene.sleep(2_000)),
};

function killLeader(scene: Scene): unknown {
  const leaders = [...scene.world.nodes.values()].filter(({ partitions }) =>
    ([...partitions.all()] as OpenPartition[]).some(({ leader }) => leader?.leads),
  );
  return leaders.length > 0 && scene.kill(scene.random.pick(leaders).node, scene.random.exponential(500));
}

/** Takes actions from a table of the simulation of operations. */
function borrow(
  table: Readonly<Record<string, Action>>,
  names: readonly string[],
): Record<string, BankAction> {
  const borrowed: Record<string, BankAction> = {};
  for (const name of names) {
    const action = table[name];
    if (action === undefined) throw new Error(`there is no action "${name}"`);
    borrowed[name] = ({ scene }, group) => action(scene, group);
  }
  return borrowed;
}
