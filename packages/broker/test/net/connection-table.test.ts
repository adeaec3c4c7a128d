import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { expect, test } from 'vitest';
import { ConnectionTable } from '../../src/net/connection-table.ts';

class FakeSocket extends EventEmitter {
  readonly _handle: { readonly fd: number };
  destroyed = false;
  constructor(fd: number) {
    super();
    this._handle = { fd };
  }
  destroy(): void {
    this.destroyed = true;
    this.emit('close');
  }
}

const socket = (fd = 1): Socket => new FakeSocket(fd) as unknown as Socket;

test('a full port closes the connection that has been idle longest for a new one', () => {
  const table = new ConnectionTable({ connectionsMax: 3, descriptorMax: 100 });
  const [a, b, c, d] = [socket(), socket(), socket(), socket()] as const;
  for (const one of [a, b, c]) table.take(one);
  table.began(a);
  table.began(b);
  table.ended(b);
  expect(table.take(d)).toBe(true);
  expect([a, b, c, d].map(({ destroyed }) => destroyed)).toEqual([false, false, true, false]);
});

test('where every connection has calls the new one is closed', () => {
  const table = new ConnectionTable({ connectionsMax: 1, descriptorMax: 100 });
  const [busy, late, later] = [socket(), socket(), socket()] as const;
  table.take(busy);
  table.began(busy);
  expect(table.take(late)).toBe(false);
  expect([busy.destroyed, late.destroyed]).toEqual([false, true]);
  table.ended(busy);
  expect(table.take(later)).toBe(true);
});

test("connections never take the node's own descriptors", () => {
  const table = new ConnectionTable({ connectionsMax: 1_000, descriptorMax: 100 });
  // The system gives the lowest free number. Twenty are the node's.
  const used = new Set<number>(Array.from({ length: 20 }, (_, number) => number));
  for (let connection = 0; connection < 500; connection++) {
    let number = 0;
    while (used.has(number)) number++;
    used.add(number);
    const one = socket(number);
    one.once('close', () => used.delete(number));
    expect(table.take(one)).toBe(true);
  }
  expect(used.size).toBeLessThanOrEqual(102);
});

test('a port has a few connections even when others have taken all descriptors', () => {
  const table = new ConnectionTable({ connectionsMax: 1_000, descriptorMax: 100 });
  const all = Array.from({ length: 9 }, (_, index) => socket(200 + index));
  expect(all.map((one) => table.take(one))).toEqual(all.map(() => true));
  expect(all.filter(({ destroyed }) => destroyed)).toHaveLength(1);
});

test('a port grows again after a short lack of descriptors', () => {
  const table = new ConnectionTable({ connectionsMax: 1_000, descriptorMax: 100 });
  const take = (descriptor: number): boolean => {
    const one = socket(descriptor);
    const taken = table.take(one);
    table.began(one);
    return taken;
  };
  for (let descriptor = 20; descriptor < 40; descriptor++) take(descriptor);
  expect(take(101)).toBe(false);
  expect([take(40), take(41)]).toEqual([true, true]);
});

test('a connection has spare ones beside it only while descriptors are left too', () => {
  const table = new ConnectionTable({ connectionsMax: 2_048, descriptorMax: 100 });
  expect([75, 76].map((fd) => table.hasSpare(socket(fd), 1 / 4))).toEqual([true, false]);
});

test('a port whose connections are all busy takes only its extra ones', () => {
  const table = new ConnectionTable({ connectionsMax: 2, descriptorMax: 100 }, 1);
  const results = [20, 21, 22, 23].map(socket).map((one) => {
    const isTaken = table.take(one);
    table.began(one);
    return [isTaken, table.isOverfull].join();
  });
  expect(results).toEqual(['true,false', 'true,false', 'true,true', 'false,true']);
});

test('an extra connection does not close another one that has not sent its request yet', () => {
  const table = new ConnectionTable({ connectionsMax: 1, descriptorMax: 100 }, 2);
  const [busy, first, second] = [socket(20), socket(21), socket(22)];
  table.take(busy);
  table.began(busy);
  expect([table.take(first), table.take(second)]).toEqual([true, true]);
  expect(first.destroyed).toBe(false);
});
