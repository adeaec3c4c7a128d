/** What operators do to a subscription with steps. Both simulations with accounts use these. */
import { ORDERS } from '../operations/ledger.ts';
import { entryOf } from './account-checker.ts';
import type { Bank } from './bank.ts';

/** It returns false if it found nothing to do. */
export type BankAction = (bank: Bank, group: string) => unknown;

export const BANK_ACTIONS: Readonly<Record<string, BankAction>> = {
  retryStep: (bank, group) => repair(bank, group, 'retry'),
  skipStep: (bank, group) => repair(bank, group, 'skip'),
  setState: (bank, group) => repair(bank, group, 'setState'),
  rewindKeep: (bank, group) => rewind(bank, group, 'keep'),
  rewindClear: (bank, group) => rewind(bank, group, 'clear'),
  resetKeep: (bank) => reset(bank, 'keep'),
  resetClear: (bank) => reset(bank, 'clear'),
};

async function repair(bank: Bank, group: string, type: 'retry' | 'skip' | 'setState'): Promise<unknown> {
  const { scene } = bank;
  const { admin } = scene.clients;
  await bank.transfer(group, { isPoison: true }).then(() => scene.sleep(scene.random.exponential(100)));
  const { state, settledSequence } = await admin.groups.get(ORDERS, bank.subscription, group);
  const options = { headSequence: settledSequence + 1 };
  const head = scene.ledger.of(group).findLast(({ sequence }) => sequence === options.headSequence);
  if (state !== 'parked' || head === undefined || entryOf(head).type !== 'transfer') return false;
  if (type === 'skip')
    return bank.intervene(
      { type, head, state: 'keep' },
      admin.groups.resolve(ORDERS, bank.subscription, group, { type }, options),
    );
  if (type === 'setState') {
    const account = await bank.account(group);
    // A group can show as parked before its earlier steps are committed. The read then gives an
    // older state, whose `timer` is not the live one.
    const last = [...bank.runs.values()].findLast(({ message }) => message?.group === group);
    if (account?.hash !== last?.after?.hash) {
      scene.world.note(`${group} has the state ${account?.hash}, and not ${last?.after?.hash}`);
      return false;
    }
    const state = { ...account, cents: scene.random.below(999), hash: `${scene.now}` };
    await bank.intervene(
      { type, head, state },
      admin.subscriptions.setState(ORDERS, bank.subscription, group, JSON.stringify(state), options),
    );
  }
  return admin.groups.resolve(ORDERS, bank.subscription, group, { type: 'retry' }, options);
}

function rewind(bank: Bank, group: string, state: 'keep' | 'clear'): unknown {
  const { ledger, random } = bank.scene;
  const messages = ledger.of(group);
  // A group that has ended counts from 1 again, so an earlier message can have the same sequence.
  const current = messages.slice(messages.findLastIndex(({ sequence }) => sequence === 1));
  const head = current.at(-1 - random.below(4));
  if (head === undefined) return false;
  const call = bank.scene.clients.admin.groups.rewind(ORDERS, bank.subscription, group, head.sequence, {
    state,
  });
  return bank.intervene({ type: 'rewind', head, state }, call);
}

function reset(bank: Bank, state: 'keep' | 'clear'): unknown {
  const call = bank.scene.clients.admin.subscriptions.reset(ORDERS, bank.subscription, 'earliest', { state });
  return bank.intervene({ type: 'reset', state }, call);
}
