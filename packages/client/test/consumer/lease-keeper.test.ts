import { expect, it, vi } from 'vitest';
import { DEFAULT_CONSUMER_CONFIG } from '../../src/consumer/consumer-config.ts';
import { Demand } from '../../src/consumer/demand.ts';
import { Lease } from '../../src/consumer/lease.ts';
import { LeaseKeeper } from '../../src/consumer/lease-keeper.ts';

/** A keeper whose only handler is busy, so each group that arrives has to wait. */
function setUp() {
  const demand = new Demand(100);
  demand.pace.began(false);
  const leases: Lease[] = [];
  const registry = { detachedPartitions: [], all: () => leases, overdue: () => [] };
  const keeper = new LeaseKeeper(DEFAULT_CONSUMER_CONFIG, registry as never, { demand, takenAt: 0 } as never);
  const arrive = (group: number): Lease => {
    const lease = new Lease('t', 0, `g${group}`, 1, 1, () => {});
    lease.last = 1;
    leases.push(lease);
    return lease;
  };
  const look = (...times: number[]): void => {
    for (const now of times) keeper.look(now, 0);
  };
  return { demand, pace: demand.pace, arrive, look };
}

it('frees the credit of a quiet group that it gives back, except while the handlers hang', () => {
  const { pace, arrive, look } = setUp();
  const givesBack = (group: number, now: number): { ended: boolean; freed: number } => {
    const lease = arrive(group);
    lease.keptUntil = now;
    const free = vi.spyOn(lease, 'freeMessageCredit');
    look(now, now + 10);
    return { ended: lease.ended, freed: free.mock.calls.length };
  };
  expect(givesBack(1, 0)).toEqual({ ended: true, freed: 1 });
  look(300);
  expect(givesBack(2, 400)).toEqual({ ended: true, freed: 0 });
  pace.began(false);
  expect(givesBack(3, 500)).toEqual({ ended: true, freed: 1 });
});

it('does not count suspects that wait for room against other groups', () => {
  const { demand, arrive, look } = setUp();
  vi.spyOn(demand, 'waitingMax', 'get').mockReturnValue(1);
  const leases = [1, 2, 3].map(arrive);
  leases[0].awaitsRoom = true;
  look(0, 10);
  expect(leases.map(({ ended }) => ended)).toEqual([false, false, true]);
});

it('keeps a group that comes again, if it is among the last 1,024 that were given back', () => {
  const { arrive, look } = setUp();
  for (let group = 0; group <= 1_024; group++) arrive(group);
  look(0, 10);
  const again = [0, 1, 1_023, 1_024].map(arrive);
  look(20, 30);
  expect(again.map(({ ended }) => ended)).toEqual([true, false, false, false]);
});
