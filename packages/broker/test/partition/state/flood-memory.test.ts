/** The tables of a partition give their memory back after a flood, although a few rows stay. */
import { expect, it } from 'vitest';
import { newRow, setRun, setWindow } from '../../../src/partition/state/ids/id-row.ts';
import { PartitionState } from '../../../src/partition/state/partition-state.ts';

const FLOOD = 200_000;
const newState = (): PartitionState => new PartitionState({ tailBytesMax: 0 });

it('frees the names and records of groups, and can fill their rows again', () => {
  const { names, records } = newState();
  const nameOf = (row: number): Buffer => Buffer.from(`${row}`.padStart(8));
  const add = (row: number): void => {
    names.add(row, row + 5, nameOf(row), 0, 8);
    records.add(row + 5);
    records.advance(row + 5, row, 0, 0);
  };
  for (let row = 0; row <= FLOOD; row++) add(row);
  const peak = { names: names.memoryBytes, records: records.memoryBytes };
  for (let row = 1; row < FLOOD; row++) {
    records.remove(row + 5);
    names.remove(row + 5);
  }
  expect(names.memoryBytes).toBeLessThan(peak.names / 10);
  expect(records.memoryBytes).toBeLessThan(peak.records / 100);
  for (const row of [2 ** 15, 2 ** 16]) add(row);
  const rows = [0, 2 ** 15, 2 ** 16, FLOOD];
  expect(rows.map((row) => records.lastSequence(names.find(nameOf(row), 0, 8)))).toEqual(rows);
  expect(rows.map((row) => names.rowOf(row + 5))).toEqual(rows);
});

it('frees ids', () => {
  const { ids } = newState();
  const row = newRow();
  for (let at = 1; at <= FLOOD; at++) {
    setRun(row, new Int32Array(5).fill(Math.imul(at, 0x2c1b3c6d)), 0, at, at, 1);
    setWindow(row, at < FLOOD ? 10 : 20, false);
    ids.add(row);
  }
  const peak = ids.memoryBytes;
  for (let round = 0; round < 30; round++)
    ids.expire({ now: 20, dueBefore: 15, overdueBefore: 0 }, 0, () => false);
  expect(ids.size).toBe(1);
  expect(ids.memoryBytes).toBeLessThan(peak / 100);
});

it('frees replies', () => {
  const { replies } = newState();
  const name = Buffer.from('a');
  for (let offset = 0; offset <= FLOOD; offset++)
    replies.add(1, 1, [{ offset, start: 0, length: 1, group: 0, name }]);
  const peak = replies.memoryBytes;
  replies.expire({ time: 1, end: FLOOD, renewed: [] });
  expect(replies.find(1, FLOOD)).toBeDefined();
  expect(replies.memoryBytes).toBeLessThan(peak / 100);
});
