import { RefusalError } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { setUpSteps, stored } from './step-setup.ts';

function setUp(shared: unknown = true) {
  const fake = setUpSteps();
  const timer = { after: '1s', value: 'late', shared: shared as boolean };
  void fake.consumer().run((_message, step) => step.setTimer('t', timer));
  return { ...fake, sent: () => fake.steps().map(({ effects }) => effects?.timers[0]?.shared) };
}

it('refuses a value of shared that is no flag', async () => {
  const { deliver, failures } = setUp('perhaps');
  await deliver(stored(), ['a']);
  expect(failures).toEqual([expect.stringContaining('shared')]);
});

it('keeps a timer shared after a fail-over', async () => {
  const { clock, deliver, end, sent } = setUp();
  await deliver(stored(), ['a']);
  end(new RefusalError('SHUTTING_DOWN', 'it stops'));
  await clock.pass(900);
  expect(sent()).toEqual([true, true]);
});
