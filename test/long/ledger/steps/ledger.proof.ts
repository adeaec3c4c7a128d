import { beforeAll, expect, it } from 'vitest';
import { audit, type Book } from './audit.ts';
import { type LedgerResult, ledger } from './ledger.ts';

const TRANSFERS = 24_000;
let result: LedgerResult;

beforeAll(async () => {
  result = await ledger(TRANSFERS);
}, 300_000);

it('applies each transfer once, with kills and moves', () => {
  expect(audit(result.books, TRANSFERS).problems).toEqual([]);
  expect(result.killsDuringWork).toBeGreaterThan(0);
  expect(result.moved).toBeGreaterThan(0);
});

const only = (type: string, { entries }: Book) => entries.filter((entry) => entry.type === type);

it.each<[string, (book: Book) => Partial<Book>]>([
  ['the sum is', ({ state }) => ({ state: { ...state, cents: state.cents + 1 } })],
  ['a replay gives', ({ state }) => ({ state: { ...state, digest: 0 } })],
  ['2 credits instead of 1', (book) => ({ entries: [...book.entries, ...only('credit', book)] })],
  ['0 credits instead of 1', (book) => ({ entries: only('transfer', book) })],
  ['is stored 0 times', (book) => ({ entries: only('credit', book) })],
  ['was overtaken', (book) => ({ entries: [...only('credit', book).reverse(), ...only('transfer', book)] })],
  ['differs from what was sent', () => ({ group: 'another' })],
])('reports "%s" for falsified books', (problem, falsify) => {
  const books = result.books.map((book) => ({ ...book, ...falsify(book) }));
  expect(audit(books, TRANSFERS).problems.some((line) => line.includes(problem))).toBe(true);
});
