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
  ).toEqual([[parent], [`traceparent=${own}`], [parent], []]);
});

it('leaves out the context where it would exceed a limit of the whole step', async () => {
  setUpTelemetry();
  const { consumer, deliver, steps, rows } = setUpSteps();
  void consumer().run(({ value }, step) => {
    for (let count = 0; count < 64; count++) {
      if (`${value}` === 'emits') step.emit('t', { group: 'h', value: 'x'.repeat(32 * 1024 - 40) });
      else step.setTimer(`${count}`.padEnd(128), { after: 1, value: 'x'.repeat(1_870) });
    }
  });
  await deliver(stored(), ['timers', 'emits']);
  expect(rows().at(-1)).toBe('ack 2');
  const [timers, emits] = steps().map((step) =>
    sentBy(step).map(({ headers }) => `${headers}`.includes('traceparent')),
  );
  expect(timers).toEqual(Array(64).fill(false));
  expect([emits?.[0], emits?.[63]]).toEqual([true, false]);
});
