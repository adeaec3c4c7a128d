import { expect, it } from 'vitest';
import { StateListeners } from '../../../src/partition/state/state-listeners.ts';

it('skips listeners that are added or removed during an event, and no others', () => {
  const listeners = new StateListeners();
  const calls: string[] = [];
  const removeFirst = listeners.add({
    sealed() {
      calls.push('first');
      removeFirst();
      removeThird();
      listeners.add({ sealed: () => calls.push('new') });
    },
  });
  listeners.add({ sealed: () => calls.push('second') });
  const removeThird = listeners.add({ sealed: () => calls.push('third') });
  listeners.notify((listener) => listener.sealed?.());
  listeners.notify((listener) => listener.sealed?.());
  expect(calls).toEqual(['first', 'second', 'second', 'new']);
});
