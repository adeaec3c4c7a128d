import { expect, test } from 'vitest';
import { ManualClock } from '../../../../testkit/test/support/manual-clock.ts';
import { RepairWaits } from '../../../src/control/member/repair-waits.ts';

/** A leader that awaits a repair. Returns a function that lets time pass, and asks. */
function waiting() {
  const clock = new ManualClock();
  const node = { isUp: true, isRemoved: false, hasRoom: true, repaired: 0 };
  const waits = new RepairWaits({
    clock,
    alive: () => node.isUp,
    isRemoved: () => node.isRemoved,
    diskHasRoom: () => node.hasRoom,
    repairedSegments: () => node.repaired,
    awaitsRepair: () => true,
    leavingNode: () => 2,
  } as never);
  const shard = { id: 5, status: () => ({ term: 1 }) };
  const after = (seconds: number, replica = 12) => {
    clock.advance(seconds * 1000);
    return waits.review(shard as never, [replica as never]);
  };
  return { node, after };
}

test('a later move in the same term gets a wait of its own', () => {
  const { after } = waiting();
  expect([after(0), after(150), after(1, 13), after(150, 13)]).toEqual(['keep', 'drop', 'keep', 'drop']);
});

test('a repair that makes progress keeps the replica', () => {
  const { after, node } = waiting();
  after(0);
  node.repaired++;
  expect([after(150), after(149), after(1)]).toEqual(['keep', 'keep', 'drop']);
});

test('a repair that waits for free space keeps the replica', () => {
  const { after, node } = waiting();
  node.hasRoom = false;
  expect([after(0), after(3_600)]).toEqual(['keep', 'keep']);
});

test('the wait for a node that is down ends only when an operator removes that node', () => {
  const { after, node } = waiting();
  node.isUp = false;
  expect([after(0), after(3_600)]).toEqual(['keep', 'keep']);
  node.isRemoved = true;
  expect([after(0), after(150)]).toEqual(['keep', 'drop']);
});

test('a removed node that comes back gets a whole wait', () => {
  const { after, node } = waiting();
  Object.assign(node, { isUp: false, isRemoved: true });
  after(0);
  node.isUp = true;
  expect([after(140), after(149), after(1)]).toEqual(['keep', 'keep', 'drop']);
});
