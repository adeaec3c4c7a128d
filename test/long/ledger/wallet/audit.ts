/** Checks the stored wallets against what the visitors were told. */
import { isDeepStrictEqual } from 'node:util';
import { EMPTY, type Wallet } from './wallets.mjs';
import type { Answer, WalletRequest } from './web-client.ts';

export interface Booking {
  readonly request: WalletRequest;
  readonly answer: Answer;
}

type Wallets = ReadonlyMap<string, Wallet>;

/** Gives the problems. All holds must have ended, and all credits must have arrived. */
export function audit(bookings: readonly Booking[], stored: Wallets): string[] {
  const booked = bookings.filter(({ answer }) => answer.slip !== undefined).map(({ request }) => request);
  const centsOf = (wanted: string): number =>
    booked.reduce((sum, { method, input }) => sum + (method === wanted ? (input.cents ?? 0) : 0), 0);
  const [sum, due] = [total(stored, 'cents'), centsOf('deposit') - centsOf('capture')];
  const problems = sum === due ? [] : [`the sum is ${sum} instead of ${due}`];
  const expected = walletsAfter(booked);
  for (const account of new Set([...expected.keys(), ...stored.keys()])) {
    const [found, wanted] = [stored.get(account), expected.get(account)];
    if (!isDeepStrictEqual(found, wanted))
      problems.push(
        `${account} has ${JSON.stringify(found)}, but the replies give ${JSON.stringify(wanted)}`,
      );
    if ((found?.cents ?? 0) < 0) problems.push(`${account} is overdrawn`);
  }
  return problems;
}

export function total(wallets: Wallets, field: 'cents' | 'timeouts'): number {
  return [...wallets.values()].reduce((sum, wallet) => sum + wallet[field], 0);
}

/** How often an old worker has run `wanted` on a state that had the new release's field. */
export function oldStepsOnNewStates(bookings: readonly Booking[], wanted: string): number {
  const giftAt = new Map<string, number>();
  let steps = 0;
  for (const {
    request: { account, method },
    answer: { slip },
  } of bookings) {
    if (slip === undefined) continue;
    if (method === 'sendGift' && !giftAt.has(account)) giftAt.set(account, slip.sequence);
    const hasField = slip.sequence > (giftAt.get(account) ?? Number.POSITIVE_INFINITY);
    if (hasField && method === wanted && slip.release === 'old') steps++;
  }
  return steps;
}

function walletsAfter(booked: readonly WalletRequest[]): Wallets {
  const wallets = new Map<string, Wallet>();
  const walletOf = (account: string): Wallet => {
    const wallet = wallets.get(account) ?? { ...EMPTY, gifts: 0 };
    wallets.set(account, wallet);
    return wallet;
  };
  for (const { account, method, input } of booked) {
    const { cents = 0, to = '' } = input;
    const wallet = walletOf(account);
    if (method === 'deposit') {
      wallet.cents += cents;
      wallet.deposited += cents;
    } else if (method === 'hold') {
      wallet.timeouts++;
    } else if (method === 'capture') {
      wallet.timeouts--;
      wallet.cents -= cents;
    } else {
      wallet.cents -= cents;
      walletOf(to).cents += cents;
      if (method === 'sendGift') for (const party of [wallet, walletOf(to)]) party.gifts++;
    }
  }
  return wallets;
}
