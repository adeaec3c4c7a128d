/** A leader whose node has not heard of feature level 9, although the log shows it. */
import { encodeGroupField, TIMER_KEEPING_BROKER, TIMER_KEEPING_CONSUMER } from '@seriatim/protocol';
import { expect, it, vi } from 'vitest';
import { batch } from '../batches.ts';
import { receipt } from '../setup.ts';
import { nextLeader, pass } from './dispatch/subscribed.ts';
import { withCalls } from './replies/replying.ts';
import { Stepper } from './steps/stepper.ts';

const TIMER = { name: 't', cancel: false, atMs: 0, afterMs: 600_000, message: encodeGroupField('a') };
const origin = { subscription: 1, generation: 1, first: 1, last: 1, inOrder: false };
const timers = (change: object) => ({ timers: [{ timersOnly: false, changes: [change] }] });

it.each([
  ['a plain message', {}, TIMER_KEEPING_CONSUMER],
  ['a timer of level 8', timers(TIMER), TIMER_KEEPING_CONSUMER],
  ['an id', { ids: Int32Array.of(1, 0, 0, 0, 0) }, TIMER_KEEPING_BROKER],
  ['a timer with an origin', timers({ ...TIMER, origin }), TIMER_KEEPING_BROKER],
])('a new leader delivers at the level that %s in its log shows', async (_name, fields, timerKeeping) => {
  let level = timerKeeping === TIMER_KEEPING_BROKER ? 9 : 8;
  const { setup, done } = await withCalls({}, { featureLevel: () => level });
  const run = { ...batch([{ group: 'a', values: [':x'] }]), ...fields };
  receipt(await done(setup.partition.append(run, setup.clock.time + 1_000)));
  // The new leader's node has not heard of the upgrade.
  level = 8;
  await nextLeader(setup);
  const consumer = new Stepper('two');
  const deliver = vi.spyOn(consumer, 'deliver');
  await done(consumer.attach(setup.partition));
  for (let second = 0; second < 40 && consumer.all.length === 0; second++) await pass(setup, 1_000);
  expect(deliver.mock.calls).toMatchObject([[{ timerKeeping }]]);
});

it.each([
  [8, 1],
  [9, 2],
])('at level %d, a step that shares a listed timer needs %d deliveries', async (level, deliveries) => {
  const { setup, done } = await withCalls({}, { featureLevel: () => level });
  receipt(
    await done(setup.partition.append(batch([{ group: 'a', values: [':x'] }]), setup.clock.time + 1_000)),
  );
  await nextLeader(setup);
  const consumer = new Stepper('two');
  await done(consumer.attach(setup.partition));
  for (let second = 0; second < 40 && consumer.all.length === 0; second++) await pass(setup, 1_000);
  consumer.step('x', [], '', { timers: [{ ...TIMER, shared: true }], needsListedTimers: true });
  await pass(setup, 1_000);
  expect(consumer.all).toHaveLength(deliveries);
});
