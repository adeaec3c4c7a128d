import { GROUP_STATE_DELAYED, GROUP_STATE_PARKED } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import {
  type GroupAction,
  RETRY_FOREVER,
  type SubscriptionId,
} from '../../../../src/contracts/subscription.ts';
import { pauseAfter } from '../../../../src/partition/leader/dispatch/retry-policy.ts';
import {
  POSTPONED_TIME_SINCE,
  STREAKS_SINCE,
} from '../../../../src/partition/state/subscription-progress.ts';
import { definition } from '../../fake-definitions.ts';
import { consumer, pass, produce, progress, restart, subscribed, turn } from './subscribed.ts';

const ID = 1 as SubscriptionId;
const HOUR = 3_600_000;
const ACTOR = { who: '', why: '' };

async function setUp(retryForMilliseconds: number, level = 10) {
  const setup = await subscribed(
    { maxDeliveries: 2, retryForMilliseconds },
    {},
    {},
    { keepsPostponedTime: () => level >= 11 },
  );
  await produce(setup, 'a1 a2');
  const leader = () => setup.partition.administration;
  const answer = async <T>(asked: Promise<T>): Promise<T> => (await Promise.all([asked, turn(setup)]))[0];
  const act = (action: GroupAction) => answer(leader().act(ID, 'a', action, setup.clock.time + 1_000));
  /** A new consumer makes the next attempt. Returns the explanation of the group after it. */
  const attempt = async (end: 'fail' | 'crash' | 'next fails' | 'rate limit' = 'fail', delay = 10_000) => {
    await pass(setup, 30_000);
    const one = await consumer(setup, `at-${setup.clock.time}`);
    if (end === 'next fails') one.ack(one.open[0]);
    if (end === 'crash' || end === 'rate limit') one.begin(one.open[0]);
    if (end === 'rate limit') one.postpone(one.open[0], delay, end, true);
    else if (end !== 'crash') one.nack(one.open[0], 10_000);
    const at = setup.clock.wall;
    await progress(setup);
    void one.attachment?.detach(end === 'crash' ? 'broken' : 'clean');
    await pass(setup, 2_000);
    await progress(setup);
    return { at, ...(await answer(leader().explain(ID, 'a', setup.clock.time + 1_000))) };
  };
  return { setup, act, attempt };
}

it('leaves a gap of the clock out of the time, and out of its explanation', async () => {
  const { setup, attempt } = await setUp(HOUR);
  await attempt();
  await pass(setup, HOUR);
  Object.assign(setup.clock, { ago: (age: number) => setup.clock.wall - age - HOUR / 2 });
  expect(await attempt()).toMatchObject({
    state: GROUP_STATE_DELAYED,
    next: expect.stringContaining('still fails in 29 minutes'),
  });
});

it('parks by the time since the first failure, through a pause and a restart', async () => {
  const { setup, act, attempt } = await setUp(HOUR);
  const { at } = await attempt();
  await attempt();
  await act({ type: 'pause', ...ACTOR });
  await act({ type: 'resume', ...ACTOR });
  const hash = setup.partition.state.hash();
  const image = [...setup.partition.state.image()];
  await restart(setup);
  await pass(setup, HOUR / 2);
  const third = await attempt();
  expect(third).toMatchObject({ state: GROUP_STATE_DELAYED, failures: 3, failingSinceMs: at });
  expect(third.next).toMatch(/still fails in 2\d min.*, the group is parked/);
  await pass(setup, HOUR / 2);
  expect(await attempt()).toMatchObject({ state: GROUP_STATE_PARKED, failingSinceMs: at });
  await act({ type: 'retry', headSequence: 0, ...ACTOR });
  const afresh = await attempt();
  expect(afresh).toMatchObject({ state: GROUP_STATE_DELAYED, failingSinceMs: afresh.at });
  setup.shard.lose();
  setup.partition.state.restore(image);
  expect(setup.partition.state.hash()).toBe(hash);
});

it('leaves postponed time out, also through a restart and an image', async () => {
  const { setup, attempt } = await setUp(HOUR, 11);
  const { at } = await attempt();
  await attempt('rate limit', 2 * HOUR);
  const hash = setup.partition.state.hash();
  const image = [...setup.partition.state.image()];
  expect(image[0]?.[0]).toBe(POSTPONED_TIME_SINCE);
  await restart(setup);
  await pass(setup, 2 * HOUR);
  await attempt('rate limit', HOUR);
  await pass(setup, HOUR);
  const second = await attempt();
  expect(second).toMatchObject({ state: GROUP_STATE_DELAYED, failures: 2, failingSinceMs: at });
  expect(second.next).toMatch(/still fails in 5\d min/);
  await pass(setup, HOUR);
  expect(await attempt()).toMatchObject({ state: GROUP_STATE_PARKED, failures: 3 });
  setup.shard.lose();
  setup.partition.state.restore(image);
  expect(setup.partition.state.hash()).toBe(hash);
});

it('stores no postponed time at feature level 10', async () => {
  const { setup, attempt } = await setUp(HOUR, 10);
  await attempt();
  expect(await attempt('rate limit')).toMatchObject({ postponed: true, failures: 1 });
  expect([...setup.partition.state.image()][0]?.[0]).toBe(STREAKS_SINCE);
});

it('gives each message its own time', async () => {
  const { setup, attempt } = await setUp(HOUR);
  await attempt();
  await pass(setup, HOUR);
  const next = await attempt('next fails');
  expect(next).toMatchObject({ state: GROUP_STATE_DELAYED, failingSinceMs: next.at });
});

it('counts from now if a wrong clock has stamped the first failure', async () => {
  const { setup, attempt } = await setUp(HOUR);
  setup.clock.wall += 1_000 * HOUR;
  await attempt();
  setup.clock.wall -= 1_000 * HOUR;
  const { at, failingSinceMs } = await attempt();
  expect(failingSinceMs).toBe(at);
});

it('counts crashes in a row whatever failed before, also through a restart', async () => {
  const { setup, attempt } = await setUp(RETRY_FOREVER);
  for (let left = 3; left > 0; left--) await attempt();
  // The first crash only makes the head a suspect.
  await attempt('crash');
  expect(await attempt('crash')).toMatchObject({ state: GROUP_STATE_DELAYED, failures: 4 });
  await restart(setup);
  for (let left = 2; left > 0; left--) await attempt('crash');
  expect(await attempt('crash')).toMatchObject({ state: GROUP_STATE_DELAYED, failures: 7 });
  expect(await attempt('crash')).toMatchObject({ state: GROUP_STATE_PARKED });
});

it('leaves a run of crashes out of maxDeliveries', async () => {
  const { attempt } = await setUp(0);
  for (let left = 4; left > 0; left--) await attempt('crash');
  expect(await attempt()).toMatchObject({ state: GROUP_STATE_DELAYED });
  expect(await attempt()).toMatchObject({ state: GROUP_STATE_PARKED });
});

it('explains that crashes end the retries before their time', async () => {
  const { attempt } = await setUp(HOUR);
  await attempt('crash');
  expect((await attempt('crash')).next).toContain('in a row: 2. After 4 more, the retries end');
});

it('forgets the crashes at a postponement that keeps the failures', async () => {
  const { attempt } = await setUp(RETRY_FOREVER);
  for (let left = 5; left > 0; left--) await attempt('crash');
  expect(await attempt('rate limit')).toMatchObject({ failures: 4 });
  expect((await attempt('crash')).next).toContain('in a row: 1.');
});

it('stores the streak of a failure also without a time of retries', async () => {
  const { setup, attempt } = await setUp(0);
  expect(await attempt()).toMatchObject({ failures: 1, failingSinceMs: 0 });
  expect([...setup.partition.state.image()][0]?.[0]).toBe(STREAKS_SINCE);
});

it('spreads the pauses over their upper half, and only with a time of retries', () => {
  const pauses = (retryForMilliseconds: number) =>
    Array.from({ length: 200 }, (_, key) =>
      pauseAfter(definition(1, { retryForMilliseconds }), 1e9, `0/${key}`),
    );
  expect(new Set(pauses(0))).toEqual(new Set([30_000]));
  expect(new Set(pauses(HOUR).map((pause) => Math.floor(pause / 3_000)))).toEqual(new Set([5, 6, 7, 8, 9]));
});
