import { decodeStoredState } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import type { Step } from '../../../../src/index.ts';
import { fired, setUpSteps, stored } from '../step-setup.ts';

/** Handles the messages with the timers `a` and `b` listed. Gives the names that each step leaves. */
async function listsAfter(messages: ReturnType<typeof fired>[], act: (step: Step) => void = () => {}) {
  const { consumer, deliver, steps } = setUpSteps();
  void consumer().run((_message, step) => {
    step.set('x');
    act(step);
  });
  await deliver(stored('', { a: 7, b: 8 }), messages);
  return steps().map(({ effects }) =>
    decodeStoredState(effects?.state ?? stored())
      .timers.map(({ name }) => name)
      .join(),
  );
}

it('takes a timer off the list when its handler gets it, also from a later step of a replay', async () => {
  expect(await listsAfter([fired('a', 's:7'), fired('b', 's:9')])).toEqual(['b', '']);
});

it('keeps a timer listed for the message of an earlier step or another subscription, and for a copy', async () => {
  const copy = { value: 'copy', headers: fired('a', 's:7').headers.slice(0, 1) };
  expect(await listsAfter([fired('b', 's:7'), fired('a', 'other:7'), copy])).toEqual(['a,b', 'a,b', 'a,b']);
});

it.each<[string, (step: Step) => void]>([
  ['cancels', (step) => step.cancelTimer('a')],
  ['replaces', (step) => step.setTimer('a', { after: '1s', value: 'late' })],
])('takes a timer off the list when a step %s it', async (_name, act) => {
  expect(await listsAfter([{ value: 'paid', headers: [] }], act)).toEqual(['b']);
});

it('gives the message of a listed timer a task of its own', async () => {
  const { consumer, deliver } = setUpSteps();
  const tasks: string[][] = [];
  void consumer().run((messages) => void tasks.push(messages.map(({ value }) => `${value}`)), {
    messagesPerTask: 9,
  });
  await deliver(stored('', { a: 7 }), ['1', '2', fired('a', 's:7'), '3']);
  expect(tasks).toEqual([['1', '2'], ['a s:7'], ['3']]);
});
