import { ByteReader, ByteWriter } from '@seriatim/bytes';
import { expect, it } from 'vitest';
import {
  FLAG_BEHIND,
  FLAG_PARKED,
  SubscriptionRows,
} from '../../../src/partition/state/subscription-rows.ts';

it('a row that was written when delays were times of day has none', () => {
  const rows = new SubscriptionRows();
  const row = rows.add(7);
  rows.setFailures(row, 2, 1_700_000_000_000);
  expect([rows.failures(row), rows.delay(row)]).toEqual([2, 0]);
  rows.setFailures(row, 2, 30_000);
  expect(rows.delay(row)).toBe(30_000);
});

it('counts groups that are behind, parked and retrying, also in a copy and after reading an image', () => {
  const rows = new SubscriptionRows();
  for (const key of [7, 8, 9]) rows.setFlags(rows.add(key), FLAG_BEHIND | FLAG_PARKED);
  for (const key of [7, 8, 9]) rows.setFailures(rows.find(key), 2, 0);
  for (const key of [10, 11]) rows.setFailures(rows.add(key), 1, 100);
  rows.forgetHead(rows.find(10));
  rows.setFlags(rows.find(8), FLAG_BEHIND);
  rows.clear(9);
  const writer = new ByteWriter(64);
  for (const _ of rows.write(writer));
  const reading = SubscriptionRows.read(new ByteReader(writer.view()));
  let read = reading.next();
  while (read.done !== true) read = reading.next();
  for (const one of [rows, rows.copy(), read.value])
    expect([one.behind, one.parked, one.retrying]).toEqual([2, 1, 2]);
});
