import { expect, it } from 'vitest';
import { sentBy, setUpSteps, stored } from '../../client/test/consumer/steps/step-setup.ts';
import { idsOf, setUpTelemetry } from './telemetry-setup.ts';

it("passes the handler's span to emits and timers that have room and no context", async () => {
  const { spans } = setUpTelemetry();
  const { consumer, deliver, steps } = setUpSteps();
  const own = `00-${'1'.repeat(32)}-${'2'.repeat(16)}-01`;
  void consumer().run((_message, step) => {
    step.emit('t', { group: 'h', value: '' });
    step.emit('t', { group: 'h', value: '', headers: [{ name: 'traceparent', value: own }] });
    step.setTimer('small', { after: 1, value: '' });
    step.setTimer('full', { after: 1, value: 'x'.repeat(2000) });
  });
  await deliver(stored(), ['a']);
  const parent = expect.stringMatching(`^traceparent=.*-${idsOf(spans('process t'))[0]}-`);
  expect(
    steps()
      .flatMap(sentBy)
      .map(({ headers }) => headers),
  ).toEqual([[parent], [`traceparent=${own}`], [parent, 'seriatim-step=s:1'], ['seriatim-step=s:1']]);
});
