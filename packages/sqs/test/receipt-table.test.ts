import { expect, it } from 'vitest';
import { LAG_MILLISECONDS_MAX, ReceiptTable } from '../src/receipt-table.ts';
import type { Receipt } from '../src/receipts.ts';

/** Applies a record to the group `key`. In this log, each offset is also the time stamp. */
function write(table: ReceiptTable, at: number, seen: number, key = 'g', receipts: Receipt[] = []): boolean {
  const record = {
    id: '',
    floor: 0,
    seen: { offset: seen, timestamp: seen },
    rows: [[key, { receipts }] as const],
  };
  return table.apply(record, { offset: at, timestamp: at }).length > 0;
}

const receipt = (until: number): Receipt => ({
  id: '',
  sequence: 1,
  sentAt: 0,
  count: 1,
  firstAt: 0,
  receivedAt: 0,
  until,
  state: 'open',
});

it('takes a row only from a writer that has seen all writes to its group', () => {
  const table = new ReceiptTable(10);
  const results = [write(table, 1, 0), write(table, 2, 0), write(table, 3, 1), write(table, 4, 3)];
  expect([...results, write(table, 5, 0, 'other')]).toEqual([true, false, false, true, true]);
});

it('takes nothing from a writer that is far behind', () => {
  expect(write(new ReceiptTable(10), LAG_MILLISECONDS_MAX + 1, 0)).toBe(false);
});

it('uses records before `neededFrom` only to find conflicts', () => {
  const table = new ReceiptTable(10);
  table.neededFrom = 2;
  expect([write(table, 1, 0), write(table, 2, 0), write(table, 3, 2)]).toEqual([false, false, true]);
});

it('keeps a row in flight beyond its limit, holds `neededFrom` back, and asks to write it again', () => {
  const table = new ReceiptTable(1);
  write(table, 1, 0, 'expired', [receipt(0)]);
  write(table, 2, 1, 'hidden', [receipt(Number.MAX_SAFE_INTEGER)]);
  write(table, 600_000, 2);
  expect([[...table.rows.keys()], table.neededFrom, table.keysToRewrite]).toEqual([
    ['hidden'],
    2,
    ['hidden'],
  ]);
});
