import { beforeAll, describe, expect, it } from 'vitest';
import { audit, commitsOutOfOrder } from './audit.ts';
import type { Books, Entries } from './books.ts';
import { FAULTS } from './faults.ts';
import { outboxSoak, type SoakResult, TRANSACTIONS_MIN } from './outbox-soak.ts';

let result: SoakResult;

beforeAll(async () => {
  result = await outboxSoak(TRANSACTIONS_MIN, console.log);
  console.log(result.counts);
}, 300_000);

const problemsWith = (changes: Partial<Books>): string[] =>
  audit({ ...result.books, ...changes }, result.transactions);
const rolledBack = (): number[] =>
  result.transactions.flatMap(({ outcome, entries }) => (outcome === 'rolled back' ? entries : []));
const asAdded = (entries: number[]): number[] => entries.toSorted((a, b) => a - b);
const changed = (all: Entries, change: (entries: number[]) => number[]): Entries =>
  Object.fromEntries(Object.entries(all).map(([account, entries]) => [account, change(entries)]));

it('stores and projects each committed row once, in the order of the commits', () => {
  expect(problemsWith({})).toEqual([]);
  for (const name of ['commits', 'rollbacks', 'commits out of order in their group', ...Object.keys(FAULTS)])
    expect(result.counts[name], name).toBeGreaterThan(0);
});

describe.each(['topic', 'projection'] as const)('the checker of the %s', (part) => {
  it.each<[string, (all: Entries) => Entries]>([
    ['lacks', (all) => changed(all, (entries) => entries.slice(0, -1))],
    ['repeats', (all) => changed(all, (entries) => [...entries, ...entries])],
    ['reorders', (all) => changed(all, asAdded)],
    ['has the uncommitted', (all) => ({ ...all, another: rolledBack() })],
  ])('reports "%s" for falsified books', (problem, falsify) => {
    expect(problemsWith({ [part]: falsify(result.books[part]) })[0]).toContain(`the ${part} ${problem}`);
  });
});

it('reports source tables that contradict the answers of PostgreSQL', () => {
  expect(problemsWith({ source: {}, topic: {}, projection: {} })[0]).toContain('the source lacks');
  const source = { ...result.books.source, another: rolledBack() };
  expect(problemsWith({ source })[0]).toContain('the source has the rolled back');
});

it('counts no commit as out of order if none has overtaken another', () => {
  expect(commitsOutOfOrder(changed(result.books.source, asAdded), result.transactions)).toBe(0);
});
