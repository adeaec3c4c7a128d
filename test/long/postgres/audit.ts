import type { Books, Entries } from './books.ts';
import type { Transaction } from './load.ts';

/** Compares the topic and the projection with the source tables. Returns the problems. */
export function audit(books: Books, transactions: readonly Transaction[]): string[] {
  return [
    ...wrongOutcomes(books.source, transactions),
    ...differences('the topic', books.topic, books.source),
    ...differences('the projection', books.projection, books.source),
    ...books.wrongBalances.map((account) => `${account} has a wrong balance`),
  ];
}

/** Counts the commits that came after one of the same group which had added its messages later. */
export function commitsOutOfOrder(source: Entries, transactions: readonly Transaction[]): number {
  const byFirstEntry = new Map(transactions.map((transaction) => [transaction.entries[0], transaction]));
  let count = 0;
  for (const entries of Object.values(source)) {
    let highest = 0;
    for (const entry of entries) {
      if (highest > (byFirstEntry.get(entry)?.lastEntryWhenAdded ?? highest)) count++;
      highest = Math.max(highest, entry);
    }
  }
  return count;
}

/** The source is the measure for the rest, so it must agree with what the application was told. */
function* wrongOutcomes(source: Entries, transactions: readonly Transaction[]): Generator<string> {
  const booked = new Set(Object.values(source).flat());
  for (const { entries, outcome } of transactions) {
    for (const entry of entries) {
      if (outcome === 'committed' && !booked.has(entry)) yield `the source lacks ${entry}`;
      if (outcome === 'rolled back' && booked.has(entry)) yield `the source has the rolled back ${entry}`;
    }
  }
}

function* differences(name: string, copy: Entries, source: Entries): Generator<string> {
  for (const account of Object.keys({ ...source, ...copy })) {
    const places = new Map(source[account]?.map((entry, place) => [entry, place]));
    const seen = new Set<number>();
    let lastPlace = -1;
    for (const entry of copy[account] ?? []) {
      const place = places.get(entry);
      if (place === undefined) yield `${name} has the uncommitted ${entry} in ${account}`;
      else if (seen.has(entry)) yield `${name} repeats ${entry} in ${account}`;
      else if (place < lastPlace) yield `${name} reorders ${entry} in ${account}`;
      else lastPlace = place;
      seen.add(entry);
    }
    for (const entry of places.keys()) if (!seen.has(entry)) yield `${name} lacks ${entry} in ${account}`;
  }
}
