/** The account that older and newer workers share, and what a deposit must do to it. */
import type { Deposit, Payment } from '../driver-protocol.ts';

/** Only the newer type declares `label`, and neither declares `serial`. */
interface Entry {
  readonly count: number;
  readonly label?: string;
  readonly serial?: string;
}

/** A text that begins with `#` stands for a JSON number with these digits. */
export interface Account {
  readonly cents: number;
  readonly cards: Readonly<Record<string, Entry>>;
  readonly lines: readonly (Entry & { readonly id: string })[];
  readonly notes: readonly (Entry & { readonly text: string })[];
  readonly [unchanged: string]: unknown;
}

/** Each collection has an entry for each payer, and then `main`. */
export function openAccount(payers: readonly string[]): Account {
  const entries = <Named>(named: (name: string, entry: Entry) => Named): Named[] =>
    [...payers, 'main'].map((name, at) => named(name, { count: at, label: `Zoë ${at}` }));
  const serialOf = ({ count }: Entry): string => `#${2n ** 63n + BigInt(count)}`;
  return {
    cents: 0,
    // Neither type declares `taxId`, `audit` and `closed`.
    owner: { name: 'Ann', email: 'ann@example.com', taxId: '#9007199254740993' },
    cards: Object.fromEntries(entries((name, entry) => [name, { ...entry, serial: serialOf(entry) }])),
    lines: entries((id, entry) => ({ id, ...entry, serial: serialOf(entry) })),
    notes: entries((text, entry) => ({ text, ...entry })),
    frozen: true,
    ledger: '#1234567890123456789',
    rate: '#0.123456789012345678900',
    opened: '2026-03-01T12:00:00.123456+05:30',
    audit: { fee: '#1234567890.123456789012', checks: [{ id: '#18446744073709551615' }, [], {}] },
    closed: null,
  };
}

/** Does what {@link Deposit} asks of a worker, and keeps all fields. */
export function afterPayment(account: Account, shape: Deposit['shape'], payment: Payment): Account {
  const { cents, by, reversesNotes } = payment;
  const added: Entry = { count: cents, ...(shape === 'newer' && { label: by }) };
  const booked = <Booked extends Entry>(name: string, entry: Booked): Booked[] =>
    name === by ? [] : [name === 'main' ? { ...entry, count: entry.count + 1 } : entry];
  const cards = Object.entries(account.cards).flatMap(([name, card]) =>
    booked(name, card).map((kept) => [name, kept]),
  );
  const lines = [...account.lines.flatMap((line) => booked(line.id, line)), { id: `${by}+`, ...added }];
  const notes = [...account.notes.flatMap((note) => booked(note.text, note)), { text: `${by}+`, ...added }];
  return {
    ...account,
    cents: account.cents + cents,
    cards: { ...Object.fromEntries(cards), [`${by}+`]: added },
    lines: lines.reverse(),
    notes: reversesNotes ? notes.reverse() : notes,
  };
}

export const jsonOf = (account: Account): string => JSON.stringify(account).replace(/"#([\d.]+)"/g, '$1');

/** Parses a state, and keeps the digits of each number. A label that is null counts as missing. */
export function exactly(json: string): unknown {
  const keepDigits = (token: string): string => (token.startsWith('"') ? token : `{"digits":"${token}"}`);
  return JSON.parse(json.replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g, keepDigits), (key, value) =>
    key === 'label' && value === null ? undefined : value,
  );
}
