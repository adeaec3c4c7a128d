/** Checks a ledger from its messages and its committed states alone. */
import { isDeepStrictEqual } from 'node:util';
import { type Account, digestWith, type Entry, OPENED, OPENING_CENTS, transferOf } from './account.ts';

/** What the cluster has stored for one account. The entries are in the order of their sequences. */
export interface Book {
  readonly group: string;
  readonly entries: readonly Entry[];
  readonly state: Account;
}

export interface Audit {
  /** The sum of all committed states. */
  readonly cents: number;
  /** The other transfers found too little money in their account, and must have no credit. */
  readonly paid: number;
  readonly problems: readonly string[];
}

export function audit(books: readonly Book[], transfers: number): Audit {
  const problems: string[] = [];
  /** For each transfer that was paid, its sequence in the paying account. */
  const paidAt = new Map<number, number>();
  for (const { group, entries, state } of books) {
    const replayed = replay(entries, paidAt);
    if (!isDeepStrictEqual(state, replayed))
      problems.push(`${group} has ${JSON.stringify(state)}, but a replay gives ${JSON.stringify(replayed)}`);
  }
  const counts = { transfer: new Uint32Array(transfers), credit: new Uint32Array(transfers) };
  for (const { group, entries } of books) {
    const lastOfPayer = new Map<string, number>();
    for (const { type, id, other, cents } of entries) {
      counts[type][id] = (counts[type][id] ?? 0) + 1;
      const [from, to] = type === 'transfer' ? [group, other] : [other, group];
      const sent = transferOf(id);
      if (id >= transfers || from !== sent.group || to !== sent.value.other || cents !== sent.value.cents)
        problems.push(`${type} ${id} in ${group} differs from what was sent`);
      if (type === 'transfer') continue;
      const sequence = paidAt.get(id) ?? 0;
      if (sequence < (lastOfPayer.get(from) ?? 0)) problems.push(`credit ${id} was overtaken`);
      lastOfPayer.set(from, sequence);
    }
  }
  for (let id = 0; id < transfers; id++) {
    if (counts.transfer[id] !== 1) problems.push(`transfer ${id} is stored ${counts.transfer[id]} times`);
    const due = paidAt.has(id) ? 1 : 0;
    if (counts.credit[id] !== due)
      problems.push(`transfer ${id} has ${counts.credit[id]} credits instead of ${due}`);
  }
  const cents = books.reduce((sum, { state }) => sum + state.cents, 0);
  const opening = books.length * OPENING_CENTS;
  if (cents !== opening) problems.unshift(`the sum is ${cents} instead of ${opening}`);
  return { cents, paid: paidAt.size, problems };
}

function replay(entries: readonly Entry[], paidAt: Map<number, number>): Account {
  const account = { ...OPENED };
  for (const { type, id, cents } of entries) {
    account.entries++;
    account.digest = digestWith(account.digest, id);
    if (type === 'credit') account.cents += cents;
    else if (account.cents >= cents) {
      account.cents -= cents;
      paidAt.set(id, account.entries);
    }
  }
  return account;
}
