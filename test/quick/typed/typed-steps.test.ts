import { describe, expect, expectTypeOf, it } from 'vitest';
import { z } from 'zod';
import {
  sentBy,
  setUpSteps,
  stateOf,
  stored,
} from '../../../packages/client/test/consumer/steps/step-setup.ts';

const Digits = z.string().regex(/^\d+$/).transform(Number);
const LateDigits = Digits.refine(async (value) => value !== 13);

describe.each([
  ['a synchronous', Digits.refine((value) => value !== 13)],
  ['an asynchronous', LateDigits],
])('steps with %s schema that transforms', (_name, schema) => {
  function setUp() {
    const fake = setUpSteps();
    const topic = fake.cluster.topic('t', { schema });
    return { ...fake, topic, consumer: fake.watched(topic.consumer({ subscription: 's', state: schema })) };
  }

  it('store its input, and give its output', async () => {
    const { topic, consumer, deliver, steps } = setUp();
    void consumer.run(({ value }, step) => {
      expectTypeOf(step.state).toEqualTypeOf<number | undefined>();
      step.set(`${(step.state ?? 0) + value}`);
      step.emit(topic, { group: 'h', value: `${value}` });
    });
    await deliver(stored(), ['"1"', '"2"']);
    expect(steps().map(stateOf)).toEqual(['"1"', '"3"']);
    expect(steps().flatMap(sentBy)).toMatchObject([{ value: '"1"' }, { value: '"2"' }]);
  });

  it('never give the input as the state', async () => {
    const { consumer, deliver, rows } = setUp();
    void consumer.run((_message, step) => {
      step.set('5');
      if (schema === LateDigits) expect(() => step.state).toThrow('asynchronous');
      else expect(step.state).toBe(5);
    });
    await deliver(stored(), ['"1"']);
    expect(rows()).toEqual(['ack 1']);
  });

  it.each(['"13"', '{'])('park the group if the stored state is %s', async (state) => {
    const { consumer, deliver, rows, reasons } = setUp();
    void consumer.run(() => {});
    await deliver(stored(state), ['"1"']);
    expect(rows()).toEqual(['reject 1']);
    expect(reasons()).toContain('the stored state does not fit');
  });

  it.each(['state', 'emitted value', "timer's value"])('fail if the %s does not fit', async (what) => {
    const { topic, consumer, deliver, rows, reasons } = setUp();
    void consumer.run((_message, step) => {
      if (what === 'state') step.set('13');
      else if (what === 'emitted value') step.emit(topic, { group: 'h', value: '13' });
      else step.setTimer('a', { after: 1, value: '13' });
    });
    await deliver(stored(), ['"1"']);
    expect(rows()).toEqual(['nack 1']);
    expect(reasons()).toContain(`the ${what} does not fit`);
  });

  it.each([true, false])(
    'refuse an emit with a field timers that has no timers; typed: %s',
    async (isTyped) => {
      const { topic, consumer, deliver, rows } = setUp();
      const row = { group: 'h', value: '2', timers: { total: 7 } } as never;
      void consumer.run((_message, step) => (isTyped ? step.emit(topic, row) : step.emit('t', row)));
      await deliver(stored(), ['"1"']);
      expect(rows()).toEqual(['nack 1']);
    },
  );

  it.each([
    [{ after: 5, value: '2' }, "an emit can't change timers"],
    [{ after: 'soon', value: '2' }, 'timers.lap'],
  ])('fail for an emit with the timer %o', async (lap, reason) => {
    const { topic, consumer, deliver, rows, reasons } = setUp();
    const row = { group: 'h', value: '2', timers: { lap } };
    void consumer.run((_message, step) => step.emit(topic, row));
    await deliver(stored(), ['"1"']);
    expect(rows()).toEqual(['nack 1']);
    expect(reasons()).toContain(reason);
  });

  it('give a message that can be rejected', async () => {
    const { consumer, deliver, reasons } = setUp();
    void consumer.run(({ group, token, settled, reject }) => reject(`${group} ${token.epoch} ${settled}`));
    await deliver(stored(), ['"1"']);
    expect(reasons()).toBe('g 1 false');
  });

  it('split a task that has a wrong value', async () => {
    const { consumer, deliver, rows } = setUp();
    void consumer.run((messages, step) => step.set(`${messages.length}`), { messagesPerTask: 5 });
    await deliver(stored(), ['"1"', '"13"']);
    expect(rows()).toEqual(['release 2']);
  });
});
