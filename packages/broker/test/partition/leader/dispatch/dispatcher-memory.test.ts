import { expect, it } from 'vitest';
import { ManualClock } from '../../../../../testkit/test/support/manual-clock.ts';
import { ReadAllowance } from '../../../../src/runtime/read-allowance.ts';
import type { Setup } from '../../setup.ts';
import { store } from '../append/appending.ts';
import { withSteps } from '../steps/stepper.ts';
import type { FakeConsumer } from './fake-consumer.ts';
import { consumer, pass, produce, subscribed, turn } from './subscribed.ts';

const KIB = 1_024;
const MIB = KIB * KIB;
const MESSAGES = 120;

function node(bytesMax = 256 * MIB) {
  const clock = new ManualClock();
  const limit = { bytesMax };
  return { clock, limit, readAllowance: new ReadAllowance(clock, () => limit.bytesMax) };
}

/** A partition with almost 2 MiB in ten groups. */
async function withBacklog(readAllowance: ReadAllowance): Promise<Setup> {
  const setup = await subscribed({}, {}, { tailBytesMax: 1 }, { readAllowance });
  for (let at = 0; at < MESSAGES; at++)
    await store(setup, [{ group: `g${at % 10}`, values: [':'.padEnd(15_000, 'x')] }], { id: 0, epoch: 0 });
  return setup;
}

async function expectAllOnce(setup: Setup, one: FakeConsumer, eachRound = (): void => {}): Promise<void> {
  one.grant(MESSAGES, 10 * MIB);
  for (let round = 0; round < 200 && one.all.length < MESSAGES; round++) {
    one.ackAll();
    eachRound();
    await pass(setup, 10);
  }
  const byGroup = (a: number, b: number): number => (a % 10) - (b % 10);
  const offsets = one.all.map(({ offset }) => offset);
  expect(offsets.sort(byGroup)).toEqual([...Array(MESSAGES).keys()].sort(byGroup));
}

it('a dispatcher without a consumer frees its read-ahead, and stores no row for that', async () => {
  const { readAllowance } = node();
  const setup = await withBacklog(readAllowance);
  const first = await consumer(setup, 'first', 0);
  expect(readAllowance.usedBytes).toBeGreaterThan(MIB);
  void first.attachment?.detach('clean');
  await turn(setup);
  await pass(setup, 10_000);
  expect(readAllowance.usedBytes).toBe(0);
  const { progress, totals } = setup.partition.dispatch.dispatcher(1);
  expect([progress.rows.count, totals.unsettled]).toEqual([0, MESSAGES]);
  await expectAllOnce(setup, await consumer(setup, 'second', 0));
});

it.each([0, 1])('dispatchers with %d leases shrink when the allowance falls, and go on', async (credit) => {
  const { clock, limit, readAllowance } = node();
  const served: [Setup, FakeConsumer][] = [];
  for (let count = 0; count < 3; count++) {
    const setup = await withBacklog(readAllowance);
    served.push([setup, await consumer(setup, 'one', credit)]);
  }
  expect(readAllowance.usedBytes).toBeGreaterThan(5 * MIB);
  limit.bytesMax = MIB;
  clock.advance(1_000);
  for (const [setup] of served) await turn(setup);
  expect(readAllowance.usedBytes).toBeLessThan(MIB);
  limit.bytesMax = 0;
  for (const [setup, one] of served) await expectAllOnce(setup, one, () => clock.advance(1_000));
  for (const [setup] of served) setup.partition.close();
  expect(readAllowance.usedBytes).toBe(0);
});

it('an entry that exceeds the allowance is not read again and again', async () => {
  const { clock, readAllowance } = node(0);
  const setup = await subscribed({}, {}, { tailBytesMax: 1 }, { readAllowance });
  await store(setup, [{ group: 'a', values: Array(80).fill(':'.padEnd(15_000, 'x')) }], { id: 0, epoch: 0 });
  await consumer(setup, 'one', 0);
  clock.advance(1_000);
  expect(readAllowance.usedBytes).toBeGreaterThan(MIB);
});

it('an outbox sends everything without an allowance, and idle steps keep little', async () => {
  const { limit, readAllowance } = node(0);
  const { one, runs, setup } = await withSteps({}, { readAllowance });
  const step = async (): Promise<void> => {
    await produce(setup, 'a1');
    one.step('', ['b'.repeat(100 * KIB)]);
    await pass(setup, 10);
  };
  for (let count = 0; count < 20; count++) await step();
  expect(readAllowance.usedBytes).toBeLessThan(MIB / 2);
  const positions: number[] = [];
  for (let round = 0; round < 40; round++) {
    // The cache of the partition fills with the rest.
    if (positions.length >= 10) limit.bytesMax = 256 * MIB;
    for (const { done, sends } of runs.splice(0)) {
      positions.push(...sends.map(({ position }) => position));
      done(positions.at(-1));
    }
    await pass(setup, 50);
  }
  expect(positions).toEqual(Array.from({ length: 20 }, (_, at) => at + 1));
  expect(readAllowance.usedBytes).toBeGreaterThan(MIB / 2);
  for (let upkeep = 0; upkeep < 2; upkeep++) await pass(setup, 10_000);
  expect(readAllowance.usedBytes).toBeLessThan(128 * KIB);
});
