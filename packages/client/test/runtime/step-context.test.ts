import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { isInStep, outsideStep, runStep } from '../../src/runtime/step-context.ts';

type Look = () => void;

it.each<[string, (look: Look) => unknown]>([
  ['at once', (look) => look()],
  [
    'after an await',
    async (look) => {
      await setImmediate();
      look();
    },
  ],
  ['in then', (look) => setImmediate().then(look)],
  ['in a callback', (look) => new Promise((resolve) => setTimeout(() => resolve(look())))],
  // biome-ignore lint/suspicious/noThenProperty: the test needs a thenable
  ['in a thenable', (look) => ({ then: (resolve: (value: unknown) => void) => resolve(look()) })],
])('finds the step %s', async (_name, handler) => {
  const seen: boolean[] = [];
  await runStep(handler as () => void, () => seen.push(isInStep()), null);
  expect([seen, isInStep()]).toEqual([[true], false]);
});

it.each<[string, () => void | Promise<void>]>([
  ['returned', () => {}],
  ['thrown', () => JSON.parse('{')],
  ['resolved', () => Promise.resolve()],
  ['rejected', () => Promise.reject(new Error('no'))],
])('finds no step in work that goes on after the handler has %s', async (_name, end) => {
  let later: Promise<boolean> | undefined;
  const handler = (): void | Promise<void> => {
    later = setImmediate().then(isInStep);
    return end();
  };
  await Promise.allSettled([(async () => runStep(handler, null, null))()]);
  expect(await later).toBe(false);
});

it('finds no step beside a pending one, nor in what is called outside of it', async () => {
  const seen: boolean[] = [];
  const handler = async (): Promise<void> => {
    seen.push(await outsideStep(() => setImmediate().then(isInStep)), isInStep());
  };
  const working = runStep(handler, null, null);
  seen.push(isInStep());
  await working;
  expect(seen).toEqual([false, false, true]);
});
