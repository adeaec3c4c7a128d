import { ByteReader, ByteWriter } from '@seriatim/bytes';
import { expect, it } from 'vitest';
import { Random } from '../../../../../testkit/src/simulation/random.ts';
import { ReplyTable } from '../../../../src/partition/state/replies/reply-table.ts';

const replyAt = (offset: number, group = 0, name = 'g') => ({
  offset,
  group,
  name: Buffer.from(name),
  start: 3,
  length: 20,
});

function bytesOf(write: ReturnType<ReplyTable['image']>): Uint8Array {
  const writer = new ByteWriter(1_024);
  for (const _ of write(writer));
  return writer.copy();
}

function tableOf(bytes: Uint8Array): ReplyTable {
  const steps = ReplyTable.read(new ByteReader(bytes));
  for (let step = steps.next(); ; step = steps.next()) if (step.done) return step.value;
}

it('agrees with a map through additions, expiry, renewals and images', () => {
  const random = new Random('replies');
  const below = (end: number): number => Math.floor(random.next() * end);
  const model = new Map<string, number>();
  let table = new ReplyTable();
  for (let index = 1; index <= 400; index++) {
    const subscription = 1 + below(3);
    const offsets = Array.from({ length: below(100) }, () => 2 ** 40 + 100 * index + below(3_000));
    table.add(
      subscription,
      index,
      offsets.map((offset) => replyAt(offset)),
    );
    for (const offset of offsets)
      if (!model.has(`${subscription} ${offset}`)) model.set(`${subscription} ${offset}`, index);
    if (index % 20 !== 0) continue;
    const leaving = [...model].slice(0, index % 100 === 0 ? model.size : below(model.size));
    const renewed = leaving.flatMap(([key, value], at) => {
      model.delete(key);
      if (index === 200 || below(10) > 0) return [];
      model.set(key, value);
      return table.rows.first + at;
    });
    table.expire({ time: index, end: table.rows.first + leaving.length, renewed });
    if (index % 60 === 0) table = tableOf(bytesOf(table.image()));
    const keys = [...leaving.map(([key]) => key), ...model.keys()];
    const found = keys.map((key) => table.find(...(key.split(' ').map(Number) as [number, number]))?.index);
    expect(found).toEqual(keys.map((key) => model.get(key)));
    expect([table.count, table.bytes]).toEqual([model.size, 20 * model.size]);
  }
});

it('needs at most 56 bytes for a reply, and none after they have left', () => {
  const table = new ReplyTable();
  const reply = replyAt(0);
  for (let offset = 0; offset < 100_000; offset++) table.add(1, 1, [{ ...reply, offset }]);
  expect(table.memoryBytes / table.count).toBeLessThanOrEqual(56);
  table.expire({ time: 0, end: 90_000, renewed: [] });
  expect(table.memoryBytes / table.count).toBeLessThanOrEqual(64);
  table.expire({ time: 0, end: 100_000, renewed: [] });
  expect(table.memoryBytes).toBe(0);
});

it('writes an image as it was when the image began', () => {
  const table = new ReplyTable();
  table.add(1, 5, [replyAt(0), replyAt(1)]);
  const [before, later] = [bytesOf(table.image()), table.image()];
  table.carry([{ subscription: 1, replaces: 5, reply: replyAt(0) }], 9);
  table.add(1, 10, [replyAt(2)]);
  table.deleteSubscription(1);
  expect(bytesOf(later)).toEqual(before);
});

it('deletes the replies of an ended stay of a name, but not those of a group that had the number', () => {
  const table = new ReplyTable();
  table.add(1, 5, [replyAt(0, 1, 'g'), replyAt(1, 0, 'h'), replyAt(2, 0, 'g'), replyAt(3, 2, 'g')]);
  table.deleteGroup(0, Buffer.from('g'), 2);
  expect([0, 1, 2, 3].filter((offset) => table.find(1, offset))).toEqual([1, 3]);
});

it('does not revive a deleted reply with a late copy', () => {
  const table = new ReplyTable();
  table.add(1, 5, [replyAt(0)]);
  table.deleteGroup(0, Buffer.from('g'), 0);
  table.carry([{ subscription: 1, replaces: 5, reply: replyAt(0) }], 9);
  expect(table.find(1, 0)).toBeUndefined();
});
