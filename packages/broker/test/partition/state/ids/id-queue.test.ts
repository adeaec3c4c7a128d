import { ByteReader, ByteWriter } from '@seriatim/bytes';
import { expect, it } from 'vitest';
import { IdQueue } from '../../../../src/partition/state/ids/id-queue.ts';
import {
  groupIn,
  lastOffsetIn,
  lastSequenceIn,
  newRow,
  setRun,
} from '../../../../src/partition/state/ids/id-row.ts';

const row = newRow();
const idOf = (number: number): Int32Array => Int32Array.of(1, 0, 0, number, 0);

function push(queue: IdQueue, group: number, number: number): void {
  setRun(row, idOf(number), 0, group, number, 1);
  queue.push(row);
}

function offsetOf(queue: IdQueue, group: number, number: number): number | null {
  const found = queue.find(group, idOf(number), 0);
  return found && lastOffsetIn(found);
}

it('keeps offsets and sequences beyond 32 bits, and the highest group number', () => {
  setRun(row, idOf(1), 0, 2 ** 31 - 1, 2 ** 48 - 2, 2 ** 47 + 2 ** 31);
  expect([groupIn(row), lastOffsetIn(row), lastSequenceIn(row)]).toEqual([
    2 ** 31 - 1,
    2 ** 48 - 2,
    2 ** 47 + 2 ** 31,
  ]);
});

it('agrees with a list while it grows, shrinks and loses groups', () => {
  const queue = new IdQueue();
  const groupOf = (number: number): number => (Math.imul(number, 7_919) % 701) * 1_024;
  let list: number[] = [];
  let next = 0;
  for (let round = 0; round < 24; round++) {
    for (const end = next + (round % 8 < 4 ? 2_500 : 100); next < end; next++) {
      push(queue, groupOf(next), next);
      list.push(next);
    }
    queue.pop();
    list.pop();
    const taken = new Set([groupOf(list[0] ?? 0), groupOf(round)]);
    queue.take(taken);
    list = list.filter((number) => !taken.has(groupOf(number)));
    for (const _ of list.splice(0, 1_290)) queue.shift();
    const all = Array.from({ length: next }, (_, number) => offsetOf(queue, groupOf(number), number));
    expect(all.filter((offset) => offset !== null).join()).toBe(list.join());
    const counts = new Array(701).fill(0);
    for (const number of list) counts[groupOf(number) / 1_024]++;
    expect(counts.map((_, group) => queue.countOf(group * 1_024))).toEqual(counts);
    expect(offsetOf(queue, groupOf(next - 2) + 1, next - 2)).toBeNull();
  }
});

it('writes an image of the rows as they were, whatever happens meanwhile', () => {
  const queue = new IdQueue();
  for (let number = 0; number < 3_000; number++) push(queue, number % 3, number);
  queue.take(new Set([2]));
  const write = queue.image();
  queue.take(new Set([1]));
  for (let left = 900; left > 0; left--) queue.shift();
  push(queue, 2, 3_000);
  const writer = new ByteWriter(64);
  for (const _ of write(writer));
  const copy = new IdQueue();
  for (const _ of copy.read(new ByteReader(writer.view())));
  expect([0, 1, 2].map((group) => copy.countOf(group))).toEqual([1_000, 1_000, 0]);
  expect([offsetOf(copy, 0, 0), offsetOf(copy, 1, 2_998)]).toEqual([0, 2_998]);
});

it('takes at most 64 bytes for an id, even if each one has a group of its own', () => {
  const queue = new IdQueue();
  let most = 0;
  const measure = (): void => {
    if (queue.size >= 100_000) most = Math.max(most, queue.memoryBytes / queue.size);
  };
  for (let number = 0; number < 300_000; number++, measure()) push(queue, number, number);
  for (; queue.size > 0; measure()) queue.shift();
  expect(most).toBeGreaterThan(44);
  expect(most).toBeLessThanOrEqual(64);
  expect(queue.memoryBytes).toBeLessThan(64 * 1_024);
});

it.each([1, 2])('without group %i, the other rows keep their order, marks and checks', (group) => {
  const [taken, other] = [new IdQueue(), new IdQueue()];
  for (const queue of [taken, other]) {
    for (const [at, owner] of [1, 2, 3, 1, 2, 1, 2, 1, 1].entries())
      queue.push({ rows: Int32Array.of(at + 1, 0, 0, 0, 0, at, at, 0, owner, 7), at: 0 });
    for (let at = 0; at < 6; at++) queue.check(at < 2);
    queue.take(new Set([3]));
  }
  taken.take(new Set([group]));
  const content = (queue: IdQueue) => [
    queue.checkedCount,
    queue.sample(9, ({ rows, at }) => rows.slice(at, at + 10)),
  ];
  expect(content(other.without(group))).toEqual(content(taken));
});

it('finds the other rows without a large group, also while they leave', () => {
  const queue = new IdQueue();
  for (let number = 0; number < 6_000; number++) push(queue, number % 2, number);
  const rest = queue.without(1);
  for (let number = 0; number < 6_000; number += 2) {
    expect([offsetOf(rest, 0, number), offsetOf(rest, 1, number + 1)]).toEqual([number, null]);
    rest.shift();
  }
  expect(rest.size).toBe(0);
});
