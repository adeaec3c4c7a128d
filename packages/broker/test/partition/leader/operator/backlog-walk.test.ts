import { expect, it, vi } from 'vitest';
import { renewSurveys } from '../../../../src/contracts/backlog-survey.ts';
import type { SubscriptionId } from '../../../../src/contracts/subscription.ts';
import { timeSlices } from '../../../../src/runtime/time-slices.ts';
import type { Setup } from '../../setup.ts';
import { awake, sleep, subscribe, withGroups } from '../../sleep/sleeping.ts';
import { store } from '../append/appending.ts';
import { consumer, nextLeader, pass, produce, progress, subscribed, turn } from '../dispatch/subscribed.ts';

const HOUR = 3_600_000;

/** The standing after a second, with a new survey. */
async function surveyed(setup: Setup) {
  await pass(setup, 1_000);
  while (setup.partition.dispatch.survey() !== null) await turn(setup);
  return [...setup.partition.dispatch.standings()][0];
}

function dispatcherOf({ partition }: Setup) {
  const dispatcher = partition.dispatch.dispatcher(1 as SubscriptionId);
  if (dispatcher === undefined) throw new Error('the replica does not lead');
  return dispatcher;
}

it('counts the ready groups without a consumer, and reads nothing ahead', async () => {
  const setup = await subscribed();
  await produce(setup, 'a1 b1 a2 c1');
  expect(await surveyed(setup)).toMatchObject({
    consumers: 0,
    survey: { ready: 3, oldest: { ready: 1_000 } },
  });
  const { groups } = dispatcherOf(setup);
  expect([groups.active.size, groups.readAheadBytes]).toEqual([0, 0]);
});

it('stops counting at 10,000 groups beyond the scan', async () => {
  const setup = await subscribed();
  for (let batch = 0; batch < 11; batch++) {
    const runs = Array.from({ length: 1_000 }, (_, at) => ({ group: `${batch}-${at}`, values: [':1'] }));
    await store(setup, runs, { id: 0, epoch: 0 });
  }
  expect(await surveyed(setup)).toMatchObject({ unsettled: 11_000, survey: { ready: 10_000 } });
});

it('counts sleeping groups with unsettled messages, and lets them sleep', async () => {
  const setup = await withGroups('abca');
  await sleep(setup);
  await subscribe(setup);
  expect(await surveyed(setup)).toMatchObject({ unsettled: 4, survey: { ready: 3 } });
  expect(awake(setup, 'abc')).toBe('');
});

it('gives each state its own age, also at a new leader without a consumer', async () => {
  const setup = await subscribed();
  const one = await consumer(setup, 'one', 5);
  for (const group of 'abcdef') {
    await produce(setup, `${group}1`);
    await pass(setup, 1_000);
  }
  const [a, b, c, , e] = one.open;
  one.reject(a);
  one.nack(b, HOUR);
  one.postpone(c, 2 * HOUR);
  one.ack(e);
  await produce(setup, 'a2 b2 c2 f2');
  const oldest = { parked: 7_000, retrying: 6_000, postponed: 5_000, running: 4_000, ready: 2_000 };
  const counts = { parked: 1, retrying: 1, running: 1, consumers: 1, failures: 2 };
  expect(await surveyed(setup)).toMatchObject({ ...counts, survey: { ready: 1, oldest } });
  await nextLeader(setup);
  expect((await surveyed(setup)).survey).toMatchObject({
    ready: 2,
    oldest: { retrying: 7_000, ready: 5_000 },
  });
  // Otherwise no worker would be started for the next attempt.
  await pass(setup, HOUR);
  expect(await surveyed(setup)).toMatchObject({ retrying: 1, survey: { ready: 3 } });
});

it('has no ready group in a paused subscription', async () => {
  const setup = await subscribed({ paused: true });
  await produce(setup, 'a1 b1');
  expect((await surveyed(setup)).survey).toMatchObject({ ready: 0, oldest: { paused: 1_000 } });
});

it('counts the groups that are awake although the log is unreadable', async () => {
  const setup = await subscribed();
  await produce(setup, 'a1 b1');
  vi.spyOn(dispatcherOf(setup).log, 'read').mockRejectedValue(new Error('damaged'));
  expect((await surveyed(setup)).survey).toMatchObject({ ready: 2, oldest: { ready: 1_000 } });
});

it('does not wait for a disk that hangs, and leaves the figures unknown', async () => {
  const setup = await subscribed();
  await produce(setup, 'a1');
  vi.spyOn(dispatcherOf(setup).log, 'read').mockReturnValue(new Promise(() => {}));
  const renewed = renewSurveys(setup.clock, timeSlices(setup.clock), [setup.partition]);
  await turn(setup);
  await pass(setup, 500);
  await renewed;
  expect([...setup.partition.dispatch.standings()]).toMatchObject([{ unsettled: 1, survey: undefined }]);
});

it('waits for its own turn, and lets an overview pass with the failures', async () => {
  const setup = await subscribed();
  await produce(setup, 'a1');
  const one = await consumer(setup, 'one');
  one.nack(one.open[0], HOUR);
  await progress(setup);
  const rest = vi.fn();
  timeSlices(setup.clock, 'surveys').interruptions = { isOver: () => true, rest };
  void setup.partition.dispatch.survey();
  await turn(setup);
  expect(rest).toHaveBeenCalledOnce();
  expect(await setup.partition.dispatch.figures()).toMatchObject([{ oldest: undefined, failuresMax: 1 }]);
});
