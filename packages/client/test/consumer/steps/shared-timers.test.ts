import { CONSUME_EVENT_KIND_ATTACHED, RefusalError, TIMER_KEEPING_BROKER } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { setUpSteps, stored } from './step-setup.ts';

function setUp(shared: unknown = true) {
  const fake = setUpSteps();
  const timer = { after: '1s', value: 'late', shared: shared as boolean };
  void fake.consumer().run((_message, step) => step.setTimer('t', timer));
  return { ...fake, sent: () => fake.steps().map(({ effects }) => effects?.timers[0]?.shared) };
}

it('fails a step that shares a timer at feature level 9', async () => {
  const { deliver, delivery, failures, sent } = setUp();
  delivery.timerKeeping = TIMER_KEEPING_BROKER;
  await deliver(stored(), ['a']);
  expect([sent(), failures]).toEqual([[], [expect.stringContaining('need feature level 10')]]);
});

it('refuses a value of shared that is no flag', async () => {
  const { deliver, failures } = setUp('perhaps');
  await deliver(stored(), ['a']);
  expect(failures).toEqual([expect.stringContaining('shared')]);
});

it.each([
  ['leaves the field out for an older node at level 8', {}, false],
  ['keeps the field at level 10', { timerKeeping: TIMER_KEEPING_BROKER, canShareTimers: true }, true],
])('after a fail-over, %s', async (_name, fields, again) => {
  const { clock, deliver, delivery, end, say, sent } = setUp();
  Object.assign(delivery, fields);
  await clock.pass(100);
  say({ events: [{ kind: CONSUME_EVENT_KIND_ATTACHED, fillsTasks: true, knowsSharedTimers: true }] });
  await deliver(stored(), ['a']);
  end(new RefusalError('SHUTTING_DOWN', 'it stops'));
  await clock.pass(900);
  expect(sent()).toEqual([true, again]);
});
