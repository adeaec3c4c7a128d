import { expect, it } from 'vitest';
import { ManualClock } from '../../../../testkit/test/support/manual-clock.ts';
import { ConsumeCredit, type CreditTaker } from '../../../src/api/consume/consume-credit.ts';
import { NOTHING } from './consuming.ts';

// The consumer gives back the groups that came last, so a fixed order would slow one partition.
it('lets each partition come last in turn when the credit divides evenly', async () => {
  const clock = new ManualClock();
  const credit = new ConsumeCredit(clock);
  const served: number[] = [];
  for (const partition of [0, 1, 2]) {
    const taker: CreditTaker = {
      portion: 0,
      creditGranted: () =>
        clock.soon(() => {
          served.push(partition);
          credit.spend(taker, taker.portion, 0);
        }),
    };
    credit.join(taker);
  }
  const last = [];
  for (let grant = 0; grant < 3; grant++) {
    credit.grant({ ...NOTHING, creditMessages: 6, creditBytes: 1_000 });
    await clock.pass(1);
    last.push(served.at(-1));
  }
  expect(served).toHaveLength(9);
  expect(last.toSorted()).toEqual([0, 1, 2]);
});

it('gives scarce retries to each partition in turn, also to one that always has other work', async () => {
  const clock = new ManualClock();
  const credit = new ConsumeCredit(clock);
  const retried: number[] = [];
  const takers = [0, 1, 2].map((partition) => {
    const retry = (): void => {
      if (credit.retries === 0) return;
      retried.push(partition);
      credit.spend(taker, 1, 0);
      credit.spendRetries(taker, 1);
    };
    const taker: CreditTaker = { portion: 0, creditGranted: () => clock.soon(retry) };
    credit.join(taker);
    return taker;
  });
  credit.grant({ ...NOTHING, creditMessages: 100, creditBytes: 1_000, retriesBelow: 1 });
  await clock.pass(1);
  for (let retriesBelow = 2; retriesBelow <= 7; retriesBelow++) {
    credit.spend(takers[0], 1, 0);
    credit.grant({ ...NOTHING, retriesBelow });
    await clock.pass(1);
  }
  expect(retried).toEqual([1, 2, 0, 1, 2, 0]);
});

it('shares scarce messages equally while retries are limited', async () => {
  const clock = new ManualClock();
  const credit = new ConsumeCredit(clock);
  const served: number[] = [];
  const takers = [0, 1].map((partition) => {
    const take = (): void => {
      if (credit.messages <= 0) return;
      served.push(partition);
      credit.spend(taker, 1, 0);
    };
    const taker: CreditTaker = { portion: 0, creditGranted: () => clock.soon(take) };
    credit.join(taker);
    return taker;
  });
  credit.spendRetries(takers[1], 1);
  for (let left = 4; left > 0; left--) {
    credit.grant({ ...NOTHING, creditMessages: 1, creditBytes: 1_000, retriesBelow: 13 });
    await clock.pass(1);
  }
  expect(served).toEqual([0, 1, 0, 1]);
});
