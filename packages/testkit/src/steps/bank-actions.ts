import type { OpenPartition } from '@seriatim/broker/internal';
import { ACTIONS, QUICK_EXPIRY, retain } from '../operations/actions.ts';
import { backUp } from '../operations/backups.ts';
import { SUBSCRIPTION } from '../operations/clients.ts';
import { FAULTS } from '../operations/faults.ts';
import { ORDERS } from '../operations/ledger.ts';
import { entryOf } from './account-checker.ts';
import { ACCOUNTS, type Bank, RECEIPTS } from './bank.ts';

const WORK = [ORDERS, SUBSCRIPTION] as const;
const { move, addPartition, pause, resume } = ACTIONS;
const { killAfterMessage, killAfterLetter, powerCut, freeze, cutOff, killConsumer, wipeNode, removeNode } =
  FAULTS;

/** An action returns false if it found nothing to do. */
export const BANK_ACTIONS: Readonly<Record<string, ((bank: Bank, group: string) => unknown) | undefined>> = {
  ...{ move, addPartition, pause, resume, powerCut, freeze, cutOff, killConsumer, wipeNode, removeNode },
  ...{ killAfterMessage, killAfterReceipt: killAfterLetter },
  killLeader: (bank) => {
    const leaders = [...bank.world.nodes.values()].filter(({ partitions }) =>
      ([...partitions.all()] as OpenPartition[]).some(({ leader }) => leader?.leads),
    );
    return leaders.length > 0 && bank.kill(bank.random.pick(leaders).node, bank.random.exponential(500));
  },
  // A new leader sends its outbox again, to targets that have moved since the first time.
  moveAndKill: async (bank, group) => {
    bank.begin(bank.clients.admin.moveGroups(ORDERS, ACCOUNTS, bank.random.below(2)));
    await bank.sleep(bank.random.exponential(20));
    return BANK_ACTIONS['killLeader']?.(bank, group);
  },
  freezeConsumer: ({ consumers, random }) =>
    consumers.length > 0 && random.pick(consumers).process.pause(random.between(100, 2_500)),
  breakStream: ({ consumers, random }) =>
    consumers.length > 0 && random.pick(consumers).transport.breakStream(random),
  retry: (bank, group) => repair(bank, group, 'retry'),
  skip: (bank, group) => repair(bank, group, 'skip'),
  setState: (bank, group) => repair(bank, group, 'setState'),
  rewindKeep: (bank, group) => rewind(bank, group, 'keep'),
  rewindClear: (bank, group) => rewind(bank, group, 'clear'),
  resetKeep: (bank) => reset(bank, 'keep'),
  resetClear: (bank) => reset(bank, 'clear'),
  retention: (bank) => retain(bank, ORDERS, 500).then(() => bank.sleep(1_000)),
  idle: (bank) => bank.clients.admin.alterTopic(RECEIPTS, QUICK_EXPIRY).then(() => bank.sleep(2_000)),
  backup: async (bank) => {
    await backUp(bank);
    bank.backedUp = bank.interventions.length;
  },
};

async function repair(bank: Bank, group: string, type: 'retry' | 'skip' | 'setState'): Promise<unknown> {
  const { subscriptions } = bank.clients;
  await bank.transfer(group, true).then(() => bank.sleep(bank.random.exponential(100)));
  const { state, settledSequence } = await subscriptions.explainGroup(...WORK, group);
  const options = { headSequence: settledSequence + 1 };
  const head = bank.ledger.of(group).findLast(({ sequence }) => sequence === options.headSequence);
  if (state !== 'parked' || head === undefined || entryOf(head).type !== 'transfer') return false;
  if (type === 'skip')
    return bank.intervene(
      { type, head, state: 'keep' },
      subscriptions.resolveGroup(...WORK, group, { type }, options),
    );
  if (type === 'setState') {
    const state = { ...(await bank.account(group)), cents: bank.random.below(999), hash: `${bank.now}` };
    await bank.intervene(
      { type, head, state },
      subscriptions.setState(...WORK, group, JSON.stringify(state), options),
    );
  }
  return subscriptions.resolveGroup(...WORK, group, { type: 'retry' }, options);
}

function rewind(bank: Bank, group: string, state: 'keep' | 'clear'): unknown {
  const head = bank.ledger.of(group).at(-1 - bank.random.below(4));
  if (head === undefined) return false;
  const call = bank.clients.subscriptions.rewindGroup(...WORK, group, head.sequence, { state });
  return bank.intervene({ type: 'rewind', head, state }, call);
}

function reset(bank: Bank, state: 'keep' | 'clear'): unknown {
  const call = bank.clients.subscriptions.reset(...WORK, 'earliest', { state });
  return bank.intervene({ type: 'reset', state }, call);
}
